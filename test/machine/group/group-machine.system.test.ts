import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { Groups, type JoinOptions } from './groups.ts';

/** Mulberry32: short, and the same on every platform. */
function randomOf(seed: number): (bound: number) => number {
  let state = seed >>> 0;
  return (bound) => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) % bound;
  };
}

/** A client of one group that reacts to responses as consumers do. */
class Client {
  readonly options: JoinOptions & { readonly groupId: string };
  memberId = '';
  generation = -1;
  state: 'out' | 'joining' | 'syncing' | 'in' = 'out';
  request: number | undefined;
  constructor(options: JoinOptions & { readonly groupId: string }) {
    this.options = options;
  }

  forget(): void {
    this.memberId = '';
    this.generation = -1;
    this.leaveOut();
  }

  leaveOut(): void {
    this.state = 'out';
    this.request = undefined;
  }

  join(groups: Groups): void {
    this.state = 'joining';
    this.request = groups.join({ ...this.options, memberId: this.memberId });
  }

  /** Handles the response, if there is one. */
  react(groups: Groups): void {
    if (this.request === undefined) return;
    const answer = groups.answers.get(this.request);
    if (answer === undefined) return;
    this.request = undefined;
    if (answer.kind === 'join') this.joined(groups, answer.response);
    else if (answer.kind === 'sync') this.synced(answer.response.errorCode);
    else this.leaveOut();
  }

  joined(
    groups: Groups,
    response: {
      errorCode: number;
      memberId: string;
      generationId?: number;
      leader: string;
      members: readonly { memberId: string }[];
      skipAssignment?: boolean;
    },
  ): void {
    if (response.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
      this.memberId = response.memberId;
      this.join(groups);
    } else if (response.errorCode === ErrorCode.NONE) {
      this.memberId = response.memberId;
      this.generation = response.generationId ?? -1;
      this.state = 'syncing';
      const isLeader = response.leader === this.memberId && response.skipAssignment !== true;
      const assignments = Object.fromEntries(
        isLeader ? response.members.map((member) => [member.memberId, `${this.generation} ${member.memberId}`]) : [],
      );
      this.request = groups.sync({ ...this.identity(), assignments });
    } else this.lost(response.errorCode);
  }

  identity() {
    const { groupId, instanceId } = this.options;
    return { groupId, memberId: this.memberId, generation: this.generation, ...(instanceId !== undefined && { instanceId }) };
  }

  synced(errorCode: number): void {
    if (errorCode === ErrorCode.NONE) this.state = 'in';
    else this.lost(errorCode);
  }

  lost(errorCode: number): void {
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.FENCED_INSTANCE_ID) this.forget();
    else this.leaveOut();
  }

  beat(groups: Groups): void {
    const { groupId, instanceId } = this.options;
    const error = groups.heartbeat(this.memberId, this.generation, instanceId ?? null, groupId);
    if (error === ErrorCode.REBALANCE_IN_PROGRESS) this.leaveOut();
    else if (error !== ErrorCode.NONE) this.lost(error);
  }
}

const GROUP_IDS = ['g', 'h'];

class Run {
  readonly groups = new Groups({
    groupMaxSize: 5,
    groupInitialRebalanceDelayMs: 1000,
    offsetsRetentionMs: 120_000,
    offsetsRetentionCheckIntervalMs: 30_000,
  });
  readonly clients: Client[] = [];
  readonly random: (bound: number) => number;
  readonly generations = new Map<string, number>();
  checks = 0;

  constructor(seed: number) {
    this.random = randomOf(seed);
    for (let index = 0; index < 12; index++) {
      this.clients.push(
        new Client({
          groupId: GROUP_IDS[index % 2] ?? 'g',
          clientId: `client${index}`,
          version: index < 10 ? 9 : 3,
          sessionTimeoutMs: 6000 + 1000 * this.random(5),
          rebalanceTimeoutMs: 8000 + 1000 * this.random(10),
          protocols: index % 3 === 0 ? ['range', 'other'] : ['range'],
          topics: [`t${this.random(3)}`],
          ...(index % 4 === 1 && { instanceId: `instance${index % 8}` }),
        }),
      );
    }
  }

  step(): void {
    const client = this.clients[this.random(this.clients.length)] as Client;
    const { groups } = this;
    client.react(groups);
    switch (this.random(20)) {
      case 0:
        return client.forget();
      case 1:
        if (client.memberId !== '')
          groups.ask({
            kind: 'leave',
            request: {
              groupId: client.options.groupId,
              memberId: '',
              members: [{ memberId: client.memberId, groupInstanceId: client.options.instanceId ?? null, reason: null }],
            },
          });
        return client.forget();
      case 2:
        groups.offset({
          groupId: client.options.groupId,
          memberId: client.memberId,
          generation: client.generation,
          topic: `t${this.random(4)}`,
          partition: this.random(3),
          offset: this.random(100),
        });
        return;
      case 3:
        groups.offset({
          groupId: ['g', 'h', 'simple'][this.random(3)] ?? 'g',
          topic: `t${this.random(4)}`,
          retentionMs: this.random(2) === 0 ? -1 : 5000,
        });
        return;
      case 4:
        groups.ask({ kind: 'deleteGroups', groupIds: [client.options.groupId, 'simple'] });
        return;
      case 5:
        groups.ask({
          kind: 'deleteOffsets',
          request: {
            groupId: client.options.groupId,
            topics: [{ name: `t${this.random(4)}`, partitions: [{ partitionIndex: 0 }] }],
          },
        });
        return;
      case 6:
        groups.commitsAtOnce = this.random(3) > 0;
        if (groups.commitsAtOnce) groups.commit();
        return;
      case 7:
        groups.refusing = this.random(4) === 0 ? ErrorCode.NOT_ENOUGH_REPLICAS : undefined;
        return;
      case 8:
        if (this.random(10) === 0) this.restart();
        return;
      case 9:
        groups.pass(this.random(9000));
        return;
      case 10:
        // A join that repeats or changes the pending join.
        if (client.state !== 'out') client.join(groups);
        return;
      case 11:
        groups.ask({
          kind: 'topicsChanged',
          change: { deletedTopics: [{ name: `t${this.random(4)}`, id: 'x' }], createdOrExpandedTopics: [] },
        });
        return;
      default:
        if (client.state === 'out') client.join(groups);
        else if (client.state === 'in') client.beat(groups);
        groups.pass(this.random(1500));
    }
  }

  /** Restarts the broker. The clients keep their member ids and generations. */
  restart(): void {
    this.generations.clear();
    this.groups.restart();
    for (const client of this.clients) client.leaveOut();
  }

  check(): void {
    const { groups } = this;
    if (this.checks++ % 5 === 0) expect(groups.replayed().durable, 'G11').to.deep.equal(groups.machine.durable);
    for (const group of groups.machine.volatile.groups.values()) {
      expect(group.generation, 'G12').to.be.at.least(this.generations.get(group.groupId) ?? 0);
      this.generations.set(group.groupId, group.generation);
    }
    for (const groupId of this.generations.keys())
      if (!groups.machine.volatile.groups.has(groupId)) this.generations.delete(groupId);
    this.checkAnswers();
  }

  /** G6: every unanswered request is pending in the machine. */
  checkAnswers(): void {
    const waiting = new Set<number>();
    for (const group of this.groups.machine.volatile.groups.values()) {
      for (const { pendingJoinRequestId, pendingSyncRequestId } of group.members.values()) {
        if (pendingJoinRequestId !== null) waiting.add(pendingJoinRequestId);
        if (pendingSyncRequestId !== null) waiting.add(pendingSyncRequestId);
      }
    }
    for (const client of this.clients) {
      if (client.request !== undefined && !this.groups.answers.has(client.request)) {
        expect(waiting.has(client.request), `request ${client.request} of ${client.options.clientId} is forgotten`).to.equal(
          true,
        );
      }
    }
  }

  /** G14: with well-behaved clients and no failures, every group settles. */
  settle(): void {
    const { groups } = this;
    groups.refusing = undefined;
    groups.commitsAtOnce = true;
    groups.commit();
    for (let round = 0; round < 250; round++) {
      for (const client of this.clients) {
        client.react(groups);
        // Two clients with the same instance id would fence each other forever, and a full group would refuse joins forever.
        if (this.clients.indexOf(client) >= 6) client.forget();
        else if (client.state === 'out') client.join(groups);
        else if (client.state === 'in') client.beat(groups);
      }
      groups.pass(500);
    }
    for (const groupId of GROUP_IDS) expect(groups.state(groupId), `G14 ${groupId}`).to.be.oneOf(['Stable', 'Empty', 'Dead']);
    for (const client of this.clients.slice(0, 6)) expect(client.state, `G14 ${client.options.clientId}`).to.equal('in');
  }
}

function run(seed: number, steps: number, seen: Set<string>): void {
  const one = new Run(seed);
  try {
    for (let step = 0; step < steps; step++) {
      one.step();
      one.check();
      for (const groupId of GROUP_IDS) seen.add(one.groups.state(groupId));
    }
    one.settle();
    one.check();
  } catch (error) {
    throw new Error(`SEED=${seed}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
}

describe('The group machine with random clients and failures', function () {
  this.timeout(60_000);

  it('keeps its invariants, answers every request once, equals its replay, and reaches a stable state', () => {
    const fixed = process.env['SEED'];
    if (fixed !== undefined) return run(Number(fixed), 250, new Set());
    const seen = new Set<string>();
    for (let seed = 1; seed <= 25; seed++) run(seed, 250, seen);
    expect([...seen].toSorted()).to.deep.equal(['CompletingRebalance', 'Dead', 'Empty', 'PreparingRebalance', 'Stable']);
  });
});
