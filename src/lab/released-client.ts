/**
 * The method names that `broker.laboratory.kafka` had in earlier Blumfeld releases, so that
 * programs which use them keep working.
 */
import type { Kafka } from '../client/kafka.ts';

export interface LegacyClientMethods {
  readonly any: Kafka['sendToAnyBroker'];
  readonly controller: Kafka['sendToController'];
  readonly broker: Kafka['sendToBroker'];
  readonly coordinator: Kafka['sendToCoordinator'];
  readonly brokerIds: Kafka['listBrokerIds'];
  readonly takes: Kafka['supportsApi'];
}

export function withLegacyMethodNames(kafka: Kafka): Kafka & LegacyClientMethods {
  return Object.assign(kafka, {
    any: kafka.sendToAnyBroker,
    controller: kafka.sendToController,
    broker: kafka.sendToBroker,
    coordinator: kafka.sendToCoordinator,
    brokerIds: kafka.listBrokerIds,
    takes: kafka.supportsApi,
  });
}
