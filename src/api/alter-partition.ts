/**
 * AlterPartition, versions 2 and 3 (KIP-497, KIP-903): a leader reports changes of its ISRs. Only
 * controllers serve it.
 */
import type { Handler, Request } from './context.ts';

export const alterPartition: Handler<'alterPartition'> = (request, { apiVersion, controller }) =>
  controller.submit(
    'alterPartition',
    apiVersion >= 3 ? request : { ...request, topics: request.topics.map(withUnknownBrokerEpochs) },
  );

type Topic = Request<'alterPartition'>['topics'][number];

/** Before version 3, requests contain no broker epochs. */
function withUnknownBrokerEpochs(topic: Topic): Topic {
  const partitions = topic.partitions.map((partition) => ({
    ...partition,
    newIsrWithEpochs: partition.newIsr.map((brokerId) => ({ brokerId, brokerEpoch: -1n })),
  }));
  return { ...topic, partitions };
}
