/**
 * Encodes and decodes what members of the classic protocol tell their leader, and what the leader
 * tells them.
 */
import {
  encodeAssignment,
  decodeAssignment,
  encodeSubscription,
  decodeSubscription,
} from '../../wire/consumer-protocol.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import {
  readConsumerProtocolAssignmentTopicPartition,
  writeConsumerProtocolAssignmentTopicPartition,
} from '../../wire/generated/records/consumer-protocol-assignment.ts';
import { Reader } from '../../wire/reader.ts';
import { Refusal } from '../../wire/refusal.ts';
import { Writer } from '../../wire/writer.ts';
import type { ApiResponse } from '../kafka.ts';
import { groupByTopic, type TopicPartition } from '../partition-offsets.ts';
import type { AssignorName, Subscriber } from './assignors.ts';

type GroupedPartitions = readonly {
  readonly topic: string;
  readonly partitions: readonly number[];
}[];

/** The partitions that a member had last. */
export type PreviousAssignment = Pick<Subscriber, 'owned' | 'generationId'>;

export const NO_PREVIOUS_ASSIGNMENT: PreviousAssignment = { owned: [], generationId: -1 };

const groupPartitions = (partitions: readonly TopicPartition[]): GroupedPartitions =>
  groupByTopic(partitions).map(([topic, topicPartitions]) => ({
    topic,
    partitions: topicPartitions.map(({ partition }) => partition),
  }));

const flattenPartitions = (topics: GroupedPartitions): TopicPartition[] =>
  topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })));

/**
 * Encodes the subscription for JoinGroup. It lists no owned partitions, because the member gives up
 * all of them before it joins. Only the `sticky` assignor gets the previous assignment, as user
 * data.
 */
export const encodeJoinMetadata = (
  assignor: AssignorName,
  topics: readonly string[],
  previousAssignment: PreviousAssignment,
): Buffer =>
  encodeSubscription({
    topics,
    userData: assignor === 'sticky' ? encodeStickyUserData(previousAssignment) : null,
  });

function encodeStickyUserData({ owned, generationId }: PreviousAssignment): Buffer {
  const topics = groupPartitions(owned);

  const writer = new Writer();
  writer.arrayLength(topics.length);
  for (const topic of topics) writeConsumerProtocolAssignmentTopicPartition(writer, topic, 0);
  writer.int32(generationId);
  return writer.concat();
}

/**
 * Decodes the previous assignment that a member sends to the `sticky` assignor. Invalid data counts
 * as no partitions, as it does in Java's assignor.
 */
function decodeStickyUserData(userData: Buffer | null): PreviousAssignment {
  if (userData === null) return NO_PREVIOUS_ASSIGNMENT;

  try {
    const reader = new Reader(userData);
    const topics = Array.from({ length: reader.arrayLength() }, () =>
      readConsumerProtocolAssignmentTopicPartition(reader, 0),
    );
    return {
      owned: flattenPartitions(topics),
      generationId: reader.remaining > 0 ? reader.int32() : -1,
    };
  } catch (error) {
    if (error instanceof DecodeError) return NO_PREVIOUS_ASSIGNMENT;
    throw error;
  }
}

export function decodeSubscriber(
  assignor: AssignorName,
  { memberId, groupInstanceId, metadata }: ApiResponse<'joinGroup'>['members'][number],
): Subscriber {
  const subscription = decodeSubscription(metadata);
  if (subscription === null) {
    throw new Refusal('invalid', `the subscription of member ${memberId} cannot be decoded`);
  }

  const { topics, userData, ownedPartitions } = subscription;
  const { owned, generationId } =
    assignor === 'sticky'
      ? decodeStickyUserData(userData)
      : { owned: flattenPartitions(ownedPartitions), generationId: subscription.generationId };
  return { memberId, instanceId: groupInstanceId, topics: new Set(topics), owned, generationId };
}

/** Uses version 0, because every client can read it, and later versions have the same fields. */
export const encodeMemberAssignment = (partitions: readonly TopicPartition[]): Buffer =>
  encodeAssignment(groupPartitions(partitions), 0);

/**
 * Empty bytes mean no partitions: the coordinator sends them to a member that the leader has left
 * out.
 */
export function decodeAssignedPartitions(assignment: Buffer): TopicPartition[] {
  if (assignment.length === 0) return [];

  const decodedAssignment = decodeAssignment(assignment);
  if (decodedAssignment === null) {
    throw new Refusal('invalid', "the assignment from the group's leader cannot be decoded");
  }
  return flattenPartitions(decodedAssignment.assignedPartitions);
}
