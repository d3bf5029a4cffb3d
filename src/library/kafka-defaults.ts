import type { BrokerSources } from './options.ts';

/**
 * Reads `kafkaDefaults` or its alias `likeProduction`. The alias is resolved here, because the
 * options of `Broker.startFrom` do not go through the option parser.
 */
export const usesKafkaDefaults = ({ kafkaDefaults, likeProduction }: BrokerSources): boolean =>
  (kafkaDefaults ?? likeProduction) === true;
