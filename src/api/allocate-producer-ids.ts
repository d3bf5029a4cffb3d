/**
 * AllocateProducerIds, version 0 (KIP-730): allocates a block of producer ids for another broker.
 * Only controllers serve it.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';

export const allocateProducerIds: Handler<'allocateProducerIds'> = async (
  { brokerId, brokerEpoch },
  { controller },
) => {
  const broker = { brokerId, brokerEpoch: Number(brokerEpoch) };
  const isCurrentBroker = await controller.submit('isCurrentBroker', broker);
  if (!isCurrentBroker) {
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.STALE_BROKER_EPOCH,
      producerIdStart: 0,
      producerIdLen: 0,
    };
  }

  const { firstProducerId, size } = await controller.submit('allocateProducerIds', broker);
  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    producerIdStart: firstProducerId,
    producerIdLen: size,
  };
};
