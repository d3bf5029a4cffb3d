/** A member's side of the protocol `consumer`, in which the coordinator assigns the partitions: ConsumerGroupHeartbeat. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { groupBy } from '../../basics/grouped-by.ts';
import { Refusal } from '../../wire/refusal.ts';
import { randomUuid } from '../../wire/uuid.ts';
import type { TopicPartition } from '../partition-offsets.ts';
import { refuse } from '../refused.ts';
import { Retries } from '../retries.ts';
import { Alarm } from './alarm.ts';
import { type Group, HEARTBEAT_LANE, type Membership } from './group.ts';
import type { OwnedPartitions } from './owned-partitions.ts';
import type { Subscription } from './subscription.ts';
import { JOIN_GROUP_MEMBER_EPOCH, LEAVE_GROUP_MEMBER_EPOCH, LEAVE_GROUP_STATIC_MEMBER_EPOCH } from '../../wire/special-values.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

export interface ConsumerProtocolOptions {
  /** `group.remote.assignor`. */
  readonly serverAssignor?: string | undefined;
}

interface Assigned {
  readonly topicId: string;
  readonly partition: number;
}

/** The coordinator has removed the member, or the whole group. */
const FENCED: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND,
]);

export class ConsumerMembership implements Membership {
  memberId: string;
  epoch = JOIN_GROUP_MEMBER_EPOCH;
  readonly #group: Group;
  readonly #o: ConsumerProtocolOptions;
  readonly #subscription: Subscription;
  readonly #owned: OwnedPartitions;
  readonly #heartbeat: Alarm;
  readonly #reconciliation: Alarm;
  /** The coordinator's last assignment. The keys consist of the topic id and the partition. */
  #target: ReadonlyMap<string, Assigned> = new Map();
  /** The partitions that were passed to `#owned`, with the same keys. */
  #current = new Map<string, Assigned & TopicPartition>();
  #hasAsked = false;

  constructor(group: Group, o: ConsumerProtocolOptions, subscription: Subscription, owned: OwnedPartitions) {
    this.memberId = randomUuid(group.kafka.random);
    this.#group = group;
    this.#o = o;
    this.#subscription = subscription;
    this.#owned = owned;
    this.#heartbeat = new Alarm(group.kafka.clock);
    this.#reconciliation = new Alarm(group.kafka.clock);
  }

  async run(): Promise<void> {
    const { kafka, signal, spawn } = this.#group;
    if (!(await new Retries(kafka, Infinity).run(() => kafka.takes('consumerGroupHeartbeat'), signal)))
      throw new Refusal('conflict', 'This cluster does not support group.protocol=consumer; use group.protocol=classic');
    spawn(this.#reconcile());
    while (!signal.aborted) {
      const intervalMs = await new Retries(kafka, Infinity).run(() => this.#sendHeartbeat(), signal);
      await this.#heartbeat.sleep(intervalMs, signal);
    }
  }

  onMetadata(): void {
    this.#heartbeat.ring();
  }

  async leave(signal: AbortSignal): Promise<void> {
    if (!this.#hasAsked) return;
    const { kafka, groupId, instanceId } = this.#group;
    const memberEpoch = instanceId === null ? LEAVE_GROUP_MEMBER_EPOCH : LEAVE_GROUP_STATIC_MEMBER_EPOCH;
    const request = { groupId, memberId: this.memberId, memberEpoch, instanceId };
    await kafka.coordinator(groupId, 'consumerGroupHeartbeat', request, { lane: HEARTBEAT_LANE, signal });
  }

  /** Returns the time until the next heartbeat. Each request has all fields, so that a lost response loses nothing. */
  async #sendHeartbeat(): Promise<number> {
    const { kafka, groupId, instanceId, rebalanceTimeoutMs, signal } = this.#group;
    // The target counts as owned, because the member may begin to read it while the request is in flight.
    const held = groupBy(new Map([...this.#target, ...this.#current]).values(), ({ topicId }) => topicId);
    const request = {
      groupId,
      memberId: this.memberId,
      memberEpoch: this.epoch,
      instanceId,
      rebalanceTimeoutMs,
      subscribedTopicNames: this.#subscription.topics,
      serverAssignor: this.#o.serverAssignor ?? null,
      topicPartitions: [...held].map(([topicId, of]) => ({ topicId, partitions: of.map(({ partition }) => partition) })),
    };
    this.#hasAsked = true;
    const answer = await kafka.coordinator(groupId, 'consumerGroupHeartbeat', request, { lane: HEARTBEAT_LANE, signal });
    if (FENCED.has(answer.errorCode) && this.epoch !== JOIN_GROUP_MEMBER_EPOCH) {
      this.epoch = JOIN_GROUP_MEMBER_EPOCH;
      this.#target = new Map();
      this.#current = new Map();
      this.#owned.lose();
      return 0;
    }
    refuse(`group ${groupId}`, 'does not accept this member', answer.errorCode, answer.errorMessage);
    this.memberId = answer.memberId ?? this.memberId;
    this.epoch = answer.memberEpoch;
    if (answer.assignment !== null) {
      const target = answer.assignment.topicPartitions.flatMap(({ topicId, partitions }) =>
        partitions.map((partition) => [formatPartitionName(topicId, partition), { topicId, partition }] as const),
      );
      this.#target = new Map(target);
      this.#reconciliation.ring();
    }
    return answer.heartbeatIntervalMs;
  }

  /** Gives up and takes partitions until the member owns its target. Heartbeats continue meanwhile. */
  async #reconcile(): Promise<void> {
    const { kafka, signal } = this.#group;
    for (let retries = new Retries(kafka, Infinity); !signal.aborted; ) {
      const current = this.#current;
      const revoked = [...current].filter(([key]) => !this.#target.has(key));
      if (revoked.length > 0) {
        await this.#owned.revoke(revoked.map(([, one]) => one));
        for (const [key] of revoked) current.delete(key);
        this.#heartbeat.ring();
      } else if (this.#takeTarget()) {
        await this.#reconciliation.sleep(Infinity, signal);
        retries = new Retries(kafka, Infinity);
      } else {
        await retries.pause(signal);
        await this.#subscription.refresh();
      }
    }
  }

  /** Returns false if the metadata lacks a topic of the target. */
  #takeTarget(): boolean {
    const added: (Assigned & TopicPartition)[] = [];
    for (const [key, { topicId, partition }] of this.#target) {
      const topic = this.#current.has(key) ? undefined : this.#subscription.nameOf(topicId);
      if (topic === undefined) continue;
      this.#current.set(key, { topicId, topic, partition });
      added.push({ topicId, topic, partition });
    }
    if (added.length > 0) this.#owned.add(added);
    return this.#current.size === this.#target.size;
  }
}
