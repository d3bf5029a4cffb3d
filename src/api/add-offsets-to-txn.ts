/**
 * AddOffsetsToTxn, versions 0 to 4: adds the group's partition of `__consumer_offsets` to the
 * transaction.
 *
 * Fenced producers get PRODUCER_FENCED from version 2 on, and INVALID_PRODUCER_EPOCH in earlier
 * versions (KIP-588).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { OFFSETS_TOPIC } from '../wire/topic-name.ts';
import type { Handler } from './context.ts';
import { waitForMetadataCatchUp } from './shared/metadata-catch-up.ts';
import {
  toTransactionalProducer,
  adaptFencingErrorToVersion,
} from './shared/transactional-producer.ts';

const FENCED_FROM_VERSION = 2;

export const addOffsetsToTxn: Handler<'addOffsetsToTxn'> = async (request, context) => {
  const { apiVersion, transactions, groups } = context;

  // Create `__consumer_offsets` first, by looking up the coordinator. A partition that this broker
  // does not know gets no transaction marker, so offsets that were committed through another broker
  // would stay pending.
  if (!groups.topic.exists) await groups.topic.coordinatorOf(request.groupId);
  // The controller's response may arrive before the topic is in this broker's metadata.
  if (!groups.topic.exists) {
    await (waitForMetadataCatchUp(context) ?? context.controller.waitUntilPublished?.());
  }
  if (!groups.topic.exists) {
    return { throttleTimeMs: 0, errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE };
  }

  const offsetsPartition = groups.topic.partitionOf(request.groupId);
  const partitions = new Map([[OFFSETS_TOPIC, new Set([offsetsPartition])]]);
  // 0 is the client's transaction version: its epoch is not bumped by every transaction.
  const error = await transactions.addPartitions(toTransactionalProducer(request), partitions, 0);
  return {
    throttleTimeMs: 0,
    errorCode: adaptFencingErrorToVersion(error, apiVersion, FENCED_FROM_VERSION),
  };
};
