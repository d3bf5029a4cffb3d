/**
 * OffsetForLeaderEpoch, versions 2 to 4 (KIP-101, KIP-320): returns the end offset of a leader epoch. Consumers and followers use
 * it to find where their log diverges.
 *
 * Only the leader serves this request. For an unknown epoch, the response contains epoch -1 and offset -1 without an error.
 */
import { mapped } from '../basics/stepwise.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Context, Request, Response } from './context.ts';
import { hostedPartition } from './shared/hosted-partition.ts';
import { sliced } from './shared/sliced.ts';

export const offsetForLeaderEpoch = sliced<'offsetForLeaderEpoch'>(function* (request, context) {
  const topics = [];
  for (const { partitions, topic } of request.topics)
    topics.push({ topic, partitions: yield* mapped(partitions, (wanted) => endOffset(topic, wanted, context)) });
  return { topics };
});

function endOffset(
  topic: string,
  wanted: Request<'offsetForLeaderEpoch'>['topics'][number]['partitions'][number],
  context: Context,
): Response<'offsetForLeaderEpoch'>['topics'][number]['partitions'][number] {
  const { partition: index } = wanted;
  const partition = hostedPartition(topic, index, context);
  if (typeof partition === 'number') return { partition: index, errorCode: partition };
  const errorCode = partition.checkLeader(wanted.currentLeaderEpoch);
  if (errorCode !== ErrorCode.NONE) return { partition: index, errorCode };
  return { partition: index, errorCode, ...partition.log.endOffsetForEpoch(wanted.leaderEpoch) };
}
