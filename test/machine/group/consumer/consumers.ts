/**
 * Members of consumer groups that follow the new or the classic protocol, and that sometimes lose requests and responses. Like
 * consumers, they read from the committed offset on, and commit what they have read.
 */
import { decodeAssignment } from '../../../../src/wire/consumer-protocol.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { writeConsumerProtocolAssignment } from '../../../../src/wire/generated/records/consumer-protocol-assignment.ts';
import { writeConsumerProtocolSubscription } from '../../../../src/wire/generated/records/consumer-protocol-subscription.ts';
import { Writer } from '../../../../src/wire/writer.ts';
import type { Groups } from '../groups.ts';

/** The next offset to read, by partition. Tests compare these positions with the committed offsets. */
export type Reading = Map<string, number>;

const GROUP = 'g';

abstract class Reader {
  readonly groups: Groups;
  readonly name: string;
  readonly instanceId: string | null;
  topics: readonly string[] = [];
  /** Position by partition, such as t1-0. */
  readonly positions: Reading = new Map();
  memberId: string;
  isOut = true;

  constructor(groups: Groups, name: string, instanceId: string | null) {
    this.groups = groups;
    this.name = name;
    this.instanceId = instanceId;
    this.memberId = '';
  }

  abstract get epoch(): number;
  abstract turn(): void;
  abstract leave(): void;

  /** Drops partitions that are no longer assigned, and starts to read new partitions at the committed offset. */
  protected assign(partitions: readonly string[]): void {
    for (const partition of this.positions.keys()) if (!partitions.includes(partition)) this.positions.delete(partition);
    for (const partition of partitions) {
      if (!this.positions.has(partition)) this.positions.set(partition, Math.max(0, this.committed(partition)));
    }
  }

  protected ids(): { memberId: string; instanceId?: string } {
    const { memberId, instanceId } = this;
    return instanceId === null ? { memberId } : { memberId, instanceId };
  }

  committed(partition: string): number {
    const [topic, index] = parted(partition);
    return Number(this.groups.machine.durable.offsets.get(GROUP, topic, index)?.committedOffset ?? -1);
  }

  /** Reads one record of each partition and commits. Returns the error of the commit. */
  read(): ErrorCode {
    let error: ErrorCode = ErrorCode.NONE;
    for (const [partition, position] of this.positions) {
      const [topic, index] = parted(partition);
      const topicId = this.groups.topics.getByName(topic)?.id;
      if (topicId === undefined) continue;
      const own = { ...this.ids(), generation: this.epoch };
      const result = this.groups.offset({ ...own, topic, topicId, partition: index, offset: position + 1 }) as ErrorCode;
      if (result === ErrorCode.NONE) this.positions.set(partition, position + 1);
      else error = result;
    }
    return error;
  }
}

function parted(partition: string): readonly [string, number] {
  const at = partition.lastIndexOf('-');
  return [partition.slice(0, at), Number(partition.slice(at + 1))];
}

/** A member of the new protocol. */
export class NewReader extends Reader {
  #epoch = 0;
  /** Whether the next heartbeat must contain all fields, because the last response was lost. */
  #saysAll = true;
  #saidToOwn = '';
  topicRegex: string | null = null;
  /** Whether the next request or response gets lost. */
  loses: () => boolean = () => false;

  constructor(groups: Groups, name: string, instanceId: string | null) {
    super(groups, name, instanceId);
    this.memberId = name;
  }

  get epoch(): number {
    return this.#epoch;
  }

  /** Joins, or sends the next heartbeat. */
  turn(): void {
    this.#beat(this.isOut ? 0 : this.#epoch);
  }

  leave(): void {
    if (!this.isOut) this.#ask(this.instanceId !== null && this.name.endsWith('1') ? -2 : -1);
    this.#forget();
  }

  subscribe(topics: readonly string[], topicRegex: string | null = null): void {
    this.topics = topics;
    this.topicRegex = topicRegex;
    this.#saysAll = true;
  }

  #forget(): void {
    this.isOut = true;
    this.#epoch = 0;
    this.#saysAll = true;
    this.positions.clear();
  }

  #ask(memberEpoch: number) {
    const joins = memberEpoch === 0;
    const saysAll = joins || this.#saysAll;
    const owned = [...this.positions.keys()].sort().join();
    const reportedPartitions = saysAll || owned !== this.#saidToOwn ? this.#owned() : null;
    const topicPartitions = joins ? [] : reportedPartitions;
    const request = {
      groupId: GROUP,
      memberId: this.memberId,
      memberEpoch,
      instanceId: this.instanceId,
      rackId: null,
      rebalanceTimeoutMs: saysAll ? 30_000 : -1,
      subscribedTopicNames: saysAll ? [...this.topics] : null,
      subscribedTopicRegex: saysAll ? (this.topicRegex ?? '') : null,
      serverAssignor: null,
      topicPartitions,
    };
    this.#saidToOwn = owned;
    const client = { apiVersion: 1, clientId: this.name, host: '127.0.0.1' };
    const asked = this.groups.ask({ kind: 'consumerHeartbeat', request, client, newMemberUuid: this.groups.freshUuid() });
    return this.groups.answers.get(asked);
  }

  #owned() {
    const topics = new Map<string, number[]>();
    for (const partition of this.positions.keys()) {
      const [name, index] = parted(partition);
      const topicId = this.groups.topics.getByName(name)?.id;
      if (topicId !== undefined) topics.set(topicId, [...(topics.get(topicId) ?? []), index]);
    }
    return [...topics].map(([topicId, partitions]) => ({ topicId, partitions }));
  }

  #beat(memberEpoch: number): void {
    if (this.loses()) {
      this.#saysAll = true;
      return;
    }
    const answer = this.#ask(memberEpoch);
    if (answer === undefined || answer.kind === 'refused' || this.loses()) {
      this.#saysAll = true;
      return;
    }
    if (answer.kind !== 'consumerHeartbeat') throw new Error(`heartbeat answered with ${answer.kind}`);
    const { errorCode, memberEpoch: epoch, assignment } = answer.response;
    switch (errorCode) {
      case ErrorCode.NONE:
        break;
      case ErrorCode.FENCED_MEMBER_EPOCH:
      case ErrorCode.UNKNOWN_MEMBER_ID:
      case ErrorCode.FENCED_INSTANCE_ID:
      case ErrorCode.GROUP_ID_NOT_FOUND:
        return this.#forget();
      case ErrorCode.UNRELEASED_INSTANCE_ID:
      case ErrorCode.UNKNOWN_SERVER_ERROR:
        return;
      default:
        throw new Error(`${this.name} got error ${errorCode}: ${answer.response.errorMessage}`);
    }
    this.isOut = false;
    this.#epoch = epoch;
    this.#saysAll = false;
    if (assignment === undefined || assignment === null) return;
    const { topics } = this.groups;
    this.assign(
      assignment.topicPartitions.flatMap(({ topicId, partitions }) => {
        const name = topics.getById(topicId)?.name;
        return name === undefined ? [] : partitions.map((index) => `${name}-${index}`);
      }),
    );
  }
}

/** A member of the classic protocol. As leader, it divides the partitions equally among the members. */
export class ClassicReader extends Reader {
  #generation = -1;
  #joining: number | undefined;
  #syncing: number | undefined;

  get epoch(): number {
    return this.#generation;
  }

  turn(): void {
    if (this.#joining !== undefined) return this.#joined();
    if (this.#syncing !== undefined) return this.#synced();
    if (this.isOut) return this.#join();
    this.#react(this.groups.heartbeat(this.memberId, this.#generation, this.instanceId) as ErrorCode);
  }

  leave(): void {
    if (this.memberId !== '') this.groups.leave(this.ids());
    this.#forget();
  }

  #forget(): void {
    this.memberId = '';
    this.#generation = -1;
    this.#joining = undefined;
    this.#syncing = undefined;
    this.isOut = true;
    this.positions.clear();
  }

  /** Pending requests are never answered after a restart of the broker. */
  lost(): void {
    if (this.#joining === undefined && this.#syncing === undefined) return;
    this.#joining = undefined;
    this.#syncing = undefined;
    this.isOut = true;
  }

  #react(error: ErrorCode): void {
    if (error === ErrorCode.NONE) return;
    // An eager consumer gives up everything before it joins again.
    this.positions.clear();
    if (error === ErrorCode.REBALANCE_IN_PROGRESS) this.isOut = true;
    else this.#forget();
  }

  #join(): void {
    const protocols = [{ name: 'range', metadata: subscription(this.topics) }];
    const request = {
      groupId: GROUP,
      sessionTimeoutMs: 45_000,
      rebalanceTimeoutMs: 30_000,
      memberId: this.memberId,
      groupInstanceId: this.instanceId,
      protocolType: 'consumer',
      protocols,
      reason: null,
    };
    const client = { apiVersion: 9, clientId: this.name, host: '127.0.0.1' };
    const fresh = { newMemberIdSuffix: this.groups.freshId(), newMemberUuid: this.groups.freshUuid() };
    this.#joining = this.groups.ask({ kind: 'join', request, client, ...fresh });
    this.#joined();
  }

  #joined(): void {
    const answer = this.groups.answers.get(this.#joining ?? -1);
    if (answer === undefined) return;
    this.#joining = undefined;
    if (answer.kind !== 'join') return this.#forget();
    const { errorCode, memberId, generationId = -1, leader, members } = answer.response;
    if (errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
      this.memberId = memberId;
      return this.#join();
    }
    if (errorCode !== ErrorCode.NONE) return this.#react(errorCode as ErrorCode);
    this.memberId = memberId;
    this.#generation = generationId;
    const isLeader = leader === memberId && members.length > 0;
    const assignments = isLeader ? this.#assignments(members) : [];
    const own = { groupId: GROUP, generationId, memberId, groupInstanceId: this.instanceId };
    const request = { ...own, protocolType: 'consumer', protocolName: 'range', assignments };
    this.#syncing = this.groups.ask({ kind: 'sync', request });
    this.#synced();
  }

  #assignments(members: readonly { readonly memberId: string; readonly metadata: unknown }[]) {
    const all = this.topics.flatMap((topic) =>
      Array.from({ length: this.groups.topics.getByName(topic)?.partitions ?? 0 }, (_, index) => [topic, index] as const),
    );
    return members.map(({ memberId }, at) => ({
      memberId,
      assignment: assignment(all.filter((_, number) => number % members.length === at)),
    }));
  }

  #synced(): void {
    const answer = this.groups.answers.get(this.#syncing ?? -1);
    if (answer === undefined) return;
    this.#syncing = undefined;
    if (answer.kind === 'refused') return this.#react(answer.error as ErrorCode);
    if (answer.kind !== 'sync') throw new Error(`sync answered with ${answer.kind}`);
    const { errorCode, assignment: bytes } = answer.response;
    if (errorCode !== ErrorCode.NONE) return this.#react(errorCode as ErrorCode);
    this.isOut = false;
    const read = decodeAssignment(bytes as Buffer);
    this.assign(
      (read?.assignedPartitions ?? []).flatMap(({ topic, partitions }) => partitions.map((index) => `${topic}-${index}`)),
    );
  }
}

function subscription(topics: readonly string[]): Buffer {
  const writer = new Writer();
  writer.int16(0);
  writeConsumerProtocolSubscription(writer, { topics }, 0);
  return writer.concat();
}

function assignment(partitions: readonly (readonly [string, number])[]): Buffer {
  const topics = new Map<string, number[]>();
  for (const [topic, index] of partitions) topics.set(topic, [...(topics.get(topic) ?? []), index]);
  const writer = new Writer();
  writer.int16(0);
  const assignedPartitions = [...topics].map(([topic, indexes]) => ({ topic, partitions: indexes }));
  writeConsumerProtocolAssignment(writer, { assignedPartitions }, 0);
  return writer.concat();
}
