/** Producer ids are allocated in blocks, so that not every id needs a record (KIP-730). */
import { internalSizes } from '../../config/internal-sizes.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';

export interface ProducerIdBlock {
  readonly firstProducerId: number;
  readonly size: number;
}

export function allocateProducerIds(
  request: { readonly brokerId: number; readonly brokerEpoch: number },
  context: ControllerContext,
): ControllerResult<ProducerIdBlock> {
  const firstProducerId = context.image.nextProducerId;
  const nextProducerId = firstProducerId + internalSizes.producerIdsPerBlock;
  return {
    records: [{ kind: 'ProducerIdsRecord', value: { ...request, nextProducerId } }],
    reply: { firstProducerId, size: internalSizes.producerIdsPerBlock },
  };
}
