import type { BrokerSources } from './options.ts';

/**
 * Reads `kafkaDefaults` or its alias `likeProduction`. Both are checked here, because the options
 * of `Broker.startFrom` pass no parser.
 */
export const usesKafkaDefaults = ({ kafkaDefaults, likeProduction }: BrokerSources): boolean =>
  (kafkaDefaults ?? likeProduction) === true;
