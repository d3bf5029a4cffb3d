/** Producer ids are allocated in blocks, so that not every id needs a record (KIP-730). */
import type { ControllerResult, ControllerContext } from './decision.ts';

export interface ProducerIdBlock {
  readonly firstProducerId: number;
  readonly size: number;
}

/** Kafka's block size. */
const PRODUCER_ID_BLOCK_SIZE = 1000;

export function allocateProducerIds(
  request: { readonly brokerId: number; readonly brokerEpoch: number },
  context: ControllerContext,
): ControllerResult<ProducerIdBlock> {
  const firstProducerId = context.image.nextProducerId;
  const nextProducerId = firstProducerId + PRODUCER_ID_BLOCK_SIZE;
  return {
    records: [{ kind: 'ProducerIdsRecord', value: { ...request, nextProducerId } }],
    reply: { firstProducerId, size: PRODUCER_ID_BLOCK_SIZE },
  };
}
