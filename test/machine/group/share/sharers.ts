/** Members of share groups, and a share coordinator for their groups, for tests. */
import { expect } from 'chai';
import type { GroupInput } from '../../../../src/machine/group/input.ts';
import type { ShareGroupConfig, ShareInput } from '../../../../src/machine/group/share-input.ts';
import { createShareProtocol } from '../../../../src/machine/group/share/protocol.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import type { ShareGroupHeartbeatResponseDraft } from '../../../../src/wire/generated/share-group-heartbeat.ts';
import { Groups } from '../groups.ts';

export const SHARE_CONFIG: ShareGroupConfig = {
  maxSize: 200,
  initializeRetryIntervalMs: 30_000,
  getGroupSettings: () => ({ sessionTimeoutMs: 45_000, heartbeatIntervalMs: 5000, assignmentIntervalMs: 0 }),
};

export function shareGroups(config: Partial<ShareGroupConfig> = {}): Groups {
  return new Groups({}, { share: createShareProtocol({ ...SHARE_CONFIG, ...config }) });
}

export function askShare(groups: Groups, input: ShareInput) {
  return groups.answers.get(groups.ask({ kind: 'share', input }));
}

interface Beat {
  readonly epoch?: number;
  readonly topics?: string[] | null;
  readonly groupId?: string;
}

export function beat(groups: Groups, memberId: string, o: Beat = {}): ShareGroupHeartbeatResponseDraft {
  const { epoch: memberEpoch = 0, topics = memberEpoch === 0 ? ['t'] : null, groupId = 's' } = o;
  const request = { groupId, memberId, memberEpoch, rackId: null, subscribedTopicNames: topics };
  const client = { apiVersion: 1, clientId: 'c', host: '127.0.0.1' };
  const answer = askShare(groups, { kind: 'heartbeat', request, client });
  if (answer?.kind === 'refused') {
    return { throttleTimeMs: 0, errorCode: answer.error, memberEpoch: 0, heartbeatIntervalMs: 0 };
  }
  if (answer?.kind !== 'shareHeartbeat') throw new Error(`a heartbeat is answered with ${answer?.kind}`);
  return answer.response;
}

/** The assignment in a response, as partitions by topic id. */
export function assignmentOf({ assignment }: ShareGroupHeartbeatResponseDraft): Record<string, number[]> | undefined {
  if (assignment === undefined || assignment === null) return undefined;
  return Object.fromEntries(
    assignment.topicPartitions.map(({ topicId, partitions }) => [topicId, partitions.toSorted((a, b) => a - b)]),
  );
}

/** The result of the effect `initialize`. */
export function outcomeOf(groups: Groups, isDone: boolean): GroupInput | undefined {
  const effect = groups.effects.shift();
  if (effect === undefined) return undefined;
  if (effect.kind !== 'share') throw new Error(`share groups ask for ${effect.kind}`);
  const { groupId, topics } = effect.effect.request;
  const partitions = new Map(
    topics.map(({ topicId, partitions: all }) => [topicId, new Set(all.map(({ partition }) => partition))]),
  );
  return { kind: 'share', input: { kind: 'initialized', groupId, partitions, hasSucceeded: isDone } };
}

/** Lets the share coordinator carry out all requested initializations. */
export function initialize(groups: Groups): void {
  for (let outcome = outcomeOf(groups, true); outcome !== undefined; outcome = outcomeOf(groups, true)) groups.ask(outcome);
}

/** A member that follows the protocol. */
export class Sharer {
  readonly #groups: Groups;
  readonly memberId: string;
  topics: string[];
  epoch = 0;
  assigned: Record<string, number[]> = {};
  #isTold = false;

  constructor(groups: Groups, memberId: string, topics: string[]) {
    this.#groups = groups;
    this.memberId = memberId;
    this.topics = topics;
  }

  subscribe(topics: string[]): void {
    this.topics = topics;
    this.#isTold = false;
  }

  turn(): void {
    const topics = this.epoch === 0 || !this.#isTold ? this.topics : null;
    const answer = beat(this.#groups, this.memberId, { epoch: this.epoch, topics });
    switch (answer.errorCode) {
      case ErrorCode.NONE:
        this.epoch = answer.memberEpoch;
        this.#isTold = true;
        this.assigned = assignmentOf(answer) ?? this.assigned;
        return;
      case ErrorCode.FENCED_MEMBER_EPOCH:
      case ErrorCode.UNKNOWN_MEMBER_ID:
      case ErrorCode.GROUP_ID_NOT_FOUND:
        this.epoch = 0;
        this.assigned = {};
        return;
      default:
        expect(answer.errorCode).to.equal(ErrorCode.NOT_ENOUGH_REPLICAS);
    }
  }

  leave(): void {
    if (this.epoch > 0) beat(this.#groups, this.memberId, { epoch: -1 });
    this.epoch = 0;
    this.assigned = {};
  }
}

/** Group `s`, whose member `a` has epoch 3 and both partitions of `t`. The topic `u` has one partition. */
export function assignedShareGroup(config: Partial<ShareGroupConfig> = {}): Groups {
  const groups = shareGroups(config);
  groups.topics.put('t', 2);
  groups.topics.put('u', 1);

  beat(groups, 'a');
  initialize(groups);
  groups.pass(1000);
  expect(beat(groups, 'a', { epoch: 2 }).memberEpoch).to.equal(3);
  return groups;
}

/** The last record of the partitions with state, such as `initialized t 0,1`. */
export function recordedStates({ log }: Groups): string[] {
  const value = log.findLast((record) => record.kind === 'ShareGroupStatePartitionMetadata')?.value ?? expect.fail('no states');
  return [
    ...value.initializingTopics.map(({ topicName, partitions }) => `initializing ${topicName} ${partitions.join()}`),
    ...value.initializedTopics.map(({ topicName, partitions }) => `initialized ${topicName} ${partitions.join()}`),
    ...value.deletingTopics.map(({ topicName }) => `deleting ${topicName}`),
  ];
}
