/** AllocateProducerIds, version 0 (KIP-730): allocates a block of producer ids for another broker. Only controllers serve it. */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';

export const allocateProducerIds: Handler<'allocateProducerIds'> = async ({ brokerId, brokerEpoch }, { controller, image }) => {
  if (image.brokers.get(brokerId)?.epoch !== Number(brokerEpoch)) {
    const errorCode = controller.isActive ? ErrorCode.STALE_BROKER_EPOCH : ErrorCode.NOT_CONTROLLER;
    return { throttleTimeMs: 0, errorCode, producerIdStart: 0, producerIdLen: 0 };
  }
  const { firstProducerId, size } = await controller.submit('allocateProducerIds', {
    brokerId,
    brokerEpoch: Number(brokerEpoch),
  });
  return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, producerIdStart: firstProducerId, producerIdLen: size };
};
