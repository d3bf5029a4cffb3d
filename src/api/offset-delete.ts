/**
 * OffsetDelete, version 0 (KIP-496): deletes committed offsets of a group. Partitions must exist, and the group must not
 * subscribe to the topic.
 *
 * The response lists an unknown topic even if the request contains none of its partitions.
 */
import { getOrAdd } from '../basics/map-entries.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler, Request, Response } from './context.ts';

type Result = Response<'offsetDelete'>['topics'][number]['partitions'][number];

export const offsetDelete: Handler<'offsetDelete'> = async (request, context) => {
  const answers = new Map<string, Result[]>();
  const answersOf = (topic: string): Result[] => {
    return getOrAdd(answers, topic, () => []);
  };
  const topics: Request<'offsetDelete'>['topics'][number][] = [];
  for (const { name, partitions } of request.topics) {
    const known = context.image.topicsByName.get(name)?.partitions;
    const there = partitions.filter(({ partitionIndex }) => known?.has(partitionIndex));
    if (there.length > 0) topics.push({ name, partitions: there });
    const unknown = partitions.filter(({ partitionIndex }) => !known?.has(partitionIndex));
    if (known !== undefined && unknown.length === 0) continue;
    const errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    answersOf(name).push(...unknown.map(({ partitionIndex }) => ({ partitionIndex, errorCode })));
  }
  const response = await context.groups.deleteOffsets({ ...request, topics });
  if (response.errorCode !== ErrorCode.NONE) return response;
  // Topics need to be merged only if some of them were refused here.
  if (answers.size === 0) return response;
  for (const { name, partitions } of response.topics) answersOf(name).push(...partitions);
  return { errorCode: ErrorCode.NONE, topics: [...answers].map(([name, partitions]) => ({ name, partitions })) };
};
