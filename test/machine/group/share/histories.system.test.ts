/**
 * Random histories of share groups, reproducible with their seed: members join, leave and pause, topics change, and the share
 * coordinator sometimes fails.
 */
import { expect } from 'chai';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { randomOf } from '../../../support/property.ts';
import type { Groups } from '../groups.ts';
import { SHARE_CONFIG, Sharer, askShare, initialize, outcomeOf, shareGroups } from './sharers.ts';

const TOPICS = ['t1', 't2', 'u1'];
const STEPS = 200;

class History {
  readonly #random: () => number;
  readonly groups: Groups;
  readonly sharers: Sharer[] = [];
  readonly seen = new Set<string>();
  #epoch = 0;

  constructor(seed: number) {
    this.#random = randomOf(seed);
    const assignmentIntervalMs = this.#pick([0, 0, 1000]);
    const settings = { ...SHARE_CONFIG.getGroupSettings('s'), assignmentIntervalMs };
    this.groups = shareGroups({ getGroupSettings: () => settings });
    for (const name of TOPICS) this.#grow(name, 1 + this.#below(5));
    const members = 1 + this.#below(7);
    for (let at = 0; at < members; at++) this.sharers.push(new Sharer(this.groups, `member${at}`, this.#topics()));
  }

  #below(bound: number): number {
    return Math.floor(this.#random() * bound);
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#below(items.length)] as T;
  }

  #topics(): string[] {
    return this.#below(2) === 0 ? TOPICS : [this.#pick(TOPICS)];
  }

  #grow(name: string, partitions: number): void {
    const { id } = this.groups.topics.put(name, partitions);
    this.groups.ask({
      kind: 'topicsChanged',
      change: { deletedTopics: [], createdOrExpandedTopics: [{ name, id, partitions }] },
    });
  }

  #remove(name: string): void {
    const topic = this.groups.topics.getByName(name);
    if (topic === undefined || this.groups.refusing !== undefined) return;
    this.groups.topics.remove(name);
    this.groups.ask({ kind: 'topicsChanged', change: { deletedTopics: [{ name, id: topic.id }], createdOrExpandedTopics: [] } });
    this.seen.add('a topic deleted');
  }

  step(): void {
    const sharer = this.#pick(this.sharers);
    switch (this.#below(26)) {
      case 0:
        sharer.leave();
        break;
      case 1:
        for (const one of this.sharers) if (this.#below(3) > 0) one.leave();
        this.#administer();
        break;
      case 2:
        sharer.subscribe(this.#topics());
        break;
      case 3: {
        const name = this.#pick(TOPICS);
        this.#grow(name, (this.groups.topics.getByName(name)?.partitions ?? 0) + 1);
        break;
      }
      case 4:
        this.#remove(this.#pick(TOPICS));
        break;
      case 5:
        // The share coordinator may carry out a request although its result is lost.
        this.groups.restart();
        this.groups.effects.length = 0;
        break;
      case 6:
        this.groups.refusing = this.groups.refusing === undefined ? ErrorCode.NOT_ENOUGH_REPLICAS : undefined;
        break;
      case 7:
        this.groups.pass(this.#below(50_000));
        break;
      default:
        sharer.turn();
        this.groups.pass(this.#below(800));
    }
    if (this.#below(3) > 0) this.#answer();
    this.#check();
  }

  #answer(): void {
    const isDone = this.#below(5) > 0;
    const outcome = outcomeOf(this.groups, isDone);
    if (outcome !== undefined) this.groups.ask(outcome);
    if (outcome !== undefined && !isDone) this.seen.add('a failed initialization');
  }

  #administer(): void {
    const topicName = this.#pick(TOPICS);
    const partitions = [{ partitionIndex: this.#below(3), startOffset: 5n }];
    const altered = askShare(this.groups, {
      kind: 'alterOffsets',
      request: { groupId: 's', topics: [{ topicName, partitions }] },
    });
    if (altered?.kind === 'alterShareOffsets' && 'response' in altered.outcome) this.seen.add('altered offsets');
    const deleted = askShare(this.groups, { kind: 'deleteOffsets', groupId: 's', topicNames: [topicName] });
    if (deleted?.kind !== 'deleteShareOffsets' || !('deleteStateRequest' in deleted.outcome)) return;
    const topicIds = deleted.outcome.deleteStateRequest.topics.map(({ topicId }) => topicId);
    if (topicIds.length === 0) return;
    this.seen.add('deleted offsets');
    if (this.#below(2) === 0) askShare(this.groups, { kind: 'offsetsDeleted', groupId: 's', topicIds });
  }

  /** S6. The other invariants are checked by `Groups`. */
  #check(): void {
    const group = this.groups.machine.durable.groups.get('s');
    if (group?.type !== 'share') return;
    expect(group.epoch, 'S6 epoch').to.be.at.least(this.#epoch);
    this.#epoch = group.epoch;
    if (group.members.size > 2) this.seen.add('several members');
  }

  /**
   * S7: once all members follow the protocol, each partition has a member, and the members have equally many partitions or one
   * more.
   */
  settle(): void {
    this.groups.refusing = undefined;
    for (const name of TOPICS) if (this.groups.topics.getByName(name) === undefined) this.#grow(name, 1 + this.#below(5));
    for (const sharer of this.sharers) sharer.subscribe(TOPICS);
    for (let round = 0; round < 20; round++) {
      for (const sharer of this.sharers) sharer.turn();
      initialize(this.groups);
      this.groups.pass(5000);
    }
    const counts = new Map<string, number>();
    const sizes = this.sharers.map(({ assigned }) => {
      const own = Object.entries(assigned).flatMap(([topicId, indexes]) => indexes.map((index) => `${topicId}-${index}`));
      for (const partition of own) counts.set(partition, (counts.get(partition) ?? 0) + 1);
      return own.length;
    });
    const all = TOPICS.map((name) => this.groups.topics.getByName(name)).flatMap((topic) =>
      Array.from({ length: topic?.partitions ?? 0 }, (_, index) => `${topic?.id}-${index}`),
    );
    expect([...counts.keys()].toSorted(), 'S7 partitions with members').to.deep.equal(all.toSorted());
    expect(Math.max(...sizes) - Math.min(...sizes), 'S7 difference between members').to.be.at.most(1);
  }
}

function run(seed: number, seen: Set<string>): void {
  try {
    const history = new History(seed);
    for (let step = 0; step < STEPS; step++) history.step();
    history.settle();
    expect(history.groups.replayed().durable.groups, 'replayed').to.deep.equal(history.groups.machine.durable.groups);
    for (const one of history.seen) seen.add(one);
  } catch (error) {
    throw new Error(`SEED=${seed}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
}

describe('Share groups with random members and failures', function () {
  // A timeout cannot end a synchronous test. It would only fail it afterwards on a busy machine.
  this.timeout(0);

  it('assign only initialized partitions, never lower an epoch, and reach a stable assignment', () => {
    const fixed = process.env['SEED'];
    if (fixed !== undefined) return run(Number(fixed), new Set());
    const seeds = Number(process.env['SEEDS'] ?? 30);
    const seen = new Set<string>();
    const first = Number(process.env['FIRST_SEED'] ?? 1);
    for (let seed = first; seed < first + seeds; seed++) run(seed, seen);
    expect([...seen].toSorted()).to.deep.equal([
      'a failed initialization',
      'a topic deleted',
      'altered offsets',
      'deleted offsets',
      'several members',
    ]);
  });
});
