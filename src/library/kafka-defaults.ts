import type { BrokerSources } from './options.ts';

/** The option has two names, and `Broker.startFrom` gets them without a parser. */
export const usesKafkaDefaults = ({ kafkaDefaults, likeProduction }: BrokerSources): boolean =>
  (kafkaDefaults ?? likeProduction) === true;
