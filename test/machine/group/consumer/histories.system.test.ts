/**
 * Random histories of consumer groups, reproducible with their seed: members of both protocols join, leave, pause, and lose
 * requests and responses.
 */
import { expect } from 'chai';
import type { ComputeAssignmentEffect, ResolveRegexesEffect } from '../../../../src/machine/group/input.ts';
import { computeEpochGroupState } from '../../../../src/machine/group/epoch-group.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { randomOf } from '../../../support/property.ts';
import { CONSUMER_CONFIG, CONSUMER_SETTINGS, Groups, assignedElsewhere } from '../groups.ts';
import { ClassicReader, NewReader } from './consumers.ts';

const TOPICS = ['t1', 't2', 'u1'];
const STEPS = 250;

class History {
  readonly #random: () => number;
  readonly groups: Groups;
  readonly readers: (NewReader | ClassicReader)[] = [];
  readonly seen = new Set<string>();
  #epoch = 0;
  /** The highest offset that was ever committed, by partition. */
  readonly #committed = new Map<string, number>();
  #isCalm = false;
  readonly #assigning: ComputeAssignmentEffect[] = [];

  constructor(seed: number) {
    this.#random = randomOf(seed);
    const assignmentIntervalMs = this.#pick([0, 0, 1000]);
    // With 0, another thread computes every assignment.
    const mostAssignedAtOnce = this.#pick([Number.POSITIVE_INFINITY, 0, 8]);
    const settings = { ...CONSUMER_SETTINGS, assignmentIntervalMs, maxInlineAssignmentSize: mostAssignedAtOnce };
    this.groups = new Groups({ consumer: { ...CONSUMER_CONFIG, getGroupSettings: () => settings } });
    for (const name of TOPICS) this.#grow(name, 1 + this.#below(5));
    const classic = this.#pick([0, 0, 2, 3]);
    for (let at = 0; at < 5; at++) {
      const name = `reader${at}`;
      const instanceId = this.#below(4) === 0 ? `instance${at}` : null;
      const reader =
        at < classic ? new ClassicReader(this.groups, name, instanceId) : new NewReader(this.groups, name, instanceId);
      if (reader instanceof NewReader) reader.loses = () => !this.#isCalm && this.#below(10) === 0;
      this.readers.push(reader);
      this.#subscribe(reader);
    }
  }

  #below(bound: number): number {
    return Math.floor(this.#random() * bound);
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#below(items.length)] as T;
  }

  #grow(name: string, partitions: number): void {
    const { id } = this.groups.topics.put(name, partitions);
    this.groups.ask({
      kind: 'topicsChanged',
      change: { deletedTopics: [], createdOrExpandedTopics: [{ name, id, partitions }] },
    });
  }

  #subscribe(reader: NewReader | ClassicReader): void {
    if (reader instanceof ClassicReader) {
      // The leader of a classic group gives every member a part of its own topics.
      reader.topics = TOPICS;
      return;
    }
    const kind = this.#below(4);
    if (kind === 0) reader.subscribe([], this.#pick(['t.*', '.*', 'u1|t2']));
    else if (kind === 1) reader.subscribe([this.#pick(TOPICS)]);
    else reader.subscribe(TOPICS);
  }

  step(): void {
    const reader = this.#pick(this.readers);
    switch (this.#below(24)) {
      case 0:
        reader.leave();
        break;
      case 1:
        // This is longer than the session timeout, so the group removes `reader`, which sends no heartbeats meanwhile.
        for (let at = 0; at < 10; at++) {
          this.groups.pass(5000);
          for (const other of this.readers) if (other !== reader) other.turn();
        }
        break;
      case 2:
        this.#subscribe(reader);
        break;
      case 3: {
        const name = this.#pick(TOPICS);
        this.#grow(name, (this.groups.topics.getByName(name)?.partitions ?? 0) + 1);
        break;
      }
      case 4:
        this.groups.restart();
        for (const other of this.readers) if (other instanceof ClassicReader) other.lost();
        break;
      case 5:
        this.groups.refusing = this.groups.refusing === undefined ? ErrorCode.NOT_ENOUGH_REPLICAS : undefined;
        break;
      case 6:
        this.groups.pass(this.#below(20_000));
        break;
      default:
        reader.turn();
        reader.read();
        this.groups.pass(this.#below(800));
    }
    this.#carryOut();
  }

  /**
   * Carries out effects as the host does. Assignments take a while, during which the group continues, and sometimes they fail.
   */
  #carryOut(): void {
    for (const effect of this.groups.effects.splice(0)) {
      if (effect.kind === 'assign') this.#assigning.push(effect);
      else if (effect.kind === 'resolveExpressions') this.#resolve(effect);
    }
    if (!this.#isCalm && this.#below(3) > 0) return;
    for (const effect of this.#assigning.splice(0)) {
      const { groupId, group } = effect;
      const hasFailed = !this.#isCalm && this.#below(10) === 0;
      const outcome = assignedElsewhere(effect, this.groups.topics);
      this.groups.ask(hasFailed ? { kind: 'assigned', groupId, group, outcome: undefined } : outcome);
      this.seen.add('assigned elsewhere');
    }
  }

  #resolve({ groupId, expressions }: ResolveRegexesEffect): void {
    const { metadataRevision } = this.groups.topics;
    const resolved = new Map(
      expressions.map((expression) => {
        const pattern = new RegExp(`^(?:${expression})$`);
        const topics = new Set(this.groups.topics.names().filter((name) => pattern.test(name)));
        return [expression, { topics, version: metadataRevision, timestampMs: this.groups.now.timeMs }];
      }),
    );
    this.groups.ask({ kind: 'expressionsResolved', groupId, resolvedRegexes: resolved });
  }

  check(): void {
    const group = this.groups.machine.durable.groups.get('g');
    if (group?.type === 'consumer') {
      this.seen.add(computeEpochGroupState(group));
      expect(group.epoch, 'C8').to.be.at.least(this.#epoch);
      this.#epoch = group.epoch;
      if (group.classicMemberCount > 0 && group.classicMemberCount < group.members.size) this.seen.add('mixed');
    } else {
      this.seen.add(group === undefined ? 'none' : 'classic');
      this.#epoch = 0;
    }
    for (const name of TOPICS) {
      const { partitions = 0 } = this.groups.topics.getByName(name) ?? {};
      for (let partition = 0; partition < partitions; partition++) {
        const { offsets } = this.groups.machine.durable;
        const committed = Number(offsets.get('g', name, partition)?.committedOffset ?? -1);
        const before = this.#committed.get(`${name}-${partition}`) ?? -1;
        if (committed < before) expect.fail(`C10 ${name}-${partition} went from ${before} to ${committed}`);
        this.#committed.set(`${name}-${partition}`, committed);
      }
    }
  }

  /** C9: once nothing fails any more, every partition of a subscribed topic has exactly one owner. */
  settle(): void {
    this.#isCalm = true;
    this.groups.refusing = undefined;
    for (let round = 0; round < 60; round++) {
      for (const reader of this.readers) {
        reader.turn();
        reader.read();
      }
      this.#carryOut();
      this.groups.pass(5000);
    }
    const owned = this.readers.flatMap((reader) => [...reader.positions.keys()]).sort();
    const wanted = new Set(
      this.readers.flatMap((reader) => {
        const pattern = reader instanceof NewReader && reader.topicRegex ? new RegExp(`^(?:${reader.topicRegex})$`) : undefined;
        return TOPICS.filter((name) => reader.topics.includes(name) || pattern?.test(name));
      }),
    );
    const all = [...wanted].flatMap((name) =>
      Array.from({ length: this.groups.topics.getByName(name)?.partitions ?? 0 }, (_, index) => `${name}-${index}`),
    );
    expect(owned, 'C9').to.deep.equal(all.sort());
  }
}

function run(seed: number, seen: Set<string>): void {
  const history = new History(seed);
  try {
    for (let step = 0; step < STEPS; step++) {
      history.step();
      history.check();
      if (step % 25 === 0) expect(history.groups.replayed().durable, 'G11').to.deep.equal(history.groups.machine.durable);
    }
    history.settle();
    history.check();
  } catch (error) {
    throw new Error(`SEED=${seed}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
  for (const state of history.seen) seen.add(state);
}

describe('Consumer groups with random members of both protocols', function () {
  // A timeout cannot end a synchronous test. It would only fail it afterwards on a busy machine.
  this.timeout(0);

  it('give each partition one owner, never lower an epoch or offset, and reach a stable assignment', () => {
    const fixed = process.env['SEED'];
    if (fixed !== undefined) return run(Number(fixed), new Set());
    const seeds = Number(process.env['SEEDS'] ?? 12);
    const seen = new Set<string>();
    const first = Number(process.env['FIRST_SEED'] ?? 1);
    for (let seed = first; seed < first + seeds; seed++) run(seed, seen);
    expect([...seen].toSorted()).to.include.members([
      'Assigning',
      'Reconciling',
      'assigned elsewhere',
      'Stable',
      'classic',
      'mixed',
    ]);
  });
});
