/** Encodes and decodes what members of the classic protocol tell their leader, and what the leader tells them. */
import { encodeAssignment, decodeAssignment, encodeSubscription, decodeSubscription } from '../../wire/consumer-protocol.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import {
  readConsumerProtocolAssignmentTopicPartition,
  writeConsumerProtocolAssignmentTopicPartition,
} from '../../wire/generated/records/consumer-protocol-assignment.ts';
import { Reader } from '../../wire/reader.ts';
import { Refusal } from '../../wire/refusal.ts';
import { Writer } from '../../wire/writer.ts';
import type { Answer } from '../kafka.ts';
import { byTopic, type TopicPartition } from '../partition-offsets.ts';
import type { AssignorName, Subscriber } from './assignors.ts';

type Listed = readonly { readonly topic: string; readonly partitions: readonly number[] }[];

/** The partitions that a member had last. */
export type Previous = Pick<Subscriber, 'owned' | 'generationId'>;

export const NO_PREVIOUS: Previous = { owned: [], generationId: -1 };

const listed = (partitions: readonly TopicPartition[]): Listed =>
  byTopic(partitions).map(([topic, of]) => ({ topic, partitions: of.map(({ partition }) => partition) }));

const unlisted = (topics: Listed): TopicPartition[] =>
  topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })));

/** Names no owned partitions, because the member gives up all of them before it joins. */
export const metadataFor = (assignor: AssignorName, topics: readonly string[], previous: Previous): Buffer =>
  encodeSubscription({ topics, userData: assignor === 'sticky' ? stickyUserData(previous) : null });

function stickyUserData({ owned, generationId }: Previous): Buffer {
  const topics = listed(owned);
  const writer = new Writer();
  writer.arrayLength(topics.length);
  for (const topic of topics) writeConsumerProtocolAssignmentTopicPartition(writer, topic, 0);
  writer.int32(generationId);
  return writer.concat();
}

/** As in Java, a member whose user data cannot be decoded had no partitions. */
function previousIn(userData: Buffer | null): Previous {
  if (userData === null) return NO_PREVIOUS;
  try {
    const reader = new Reader(userData);
    const topics = Array.from({ length: reader.arrayLength() }, () => readConsumerProtocolAssignmentTopicPartition(reader, 0));
    return { owned: unlisted(topics), generationId: reader.remaining > 0 ? reader.int32() : -1 };
  } catch (error) {
    if (error instanceof DecodeError) return NO_PREVIOUS;
    throw error;
  }
}

export function subscriberOf(
  assignor: AssignorName,
  { memberId, groupInstanceId, metadata }: Answer<'joinGroup'>['members'][number],
): Subscriber {
  const subscription = decodeSubscription(metadata);
  if (subscription === null) throw new Refusal('invalid', `the subscription of member ${memberId} cannot be decoded`);
  const { topics, userData, ownedPartitions } = subscription;
  const { owned, generationId } =
    assignor === 'sticky' ? previousIn(userData) : { owned: unlisted(ownedPartitions), generationId: subscription.generationId };
  return { memberId, instanceId: groupInstanceId, topics: new Set(topics), owned, generationId };
}

/** All versions of an assignment have the same fields, and every client reads version 0. */
export const assignmentOf = (partitions: readonly TopicPartition[]): Buffer => encodeAssignment(listed(partitions), 0);

/** The coordinator sends no bytes to a member that the leader has left out. */
export function partitionsIn(assignment: Buffer): TopicPartition[] {
  if (assignment.length === 0) return [];
  const decoded = decodeAssignment(assignment);
  if (decoded === null) throw new Refusal('invalid', "the assignment from the group's leader cannot be decoded");
  return unlisted(decoded.assignedPartitions);
}
