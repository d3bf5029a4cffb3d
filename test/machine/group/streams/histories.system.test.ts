/**
 * Random histories of streams groups, reproducible with their seed: instances of an application start, stop, pause, and lose
 * requests and responses.
 */
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'chai';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { type StreamsGroup, computeStreamsGroupState } from '../../../../src/machine/group/streams/streams-group.ts';
import { randomOf } from '../../../support/property.ts';
import { Streams, StreamsThread } from './applications.ts';
import { streamsViolations } from './invariants.ts';

const STEPS = 200;
const PROCESSES = ['p1', 'p2', 'p3'];

class History {
  readonly #random: () => number;
  readonly streams: Streams;
  readonly threads: StreamsThread[];
  readonly seen = new Set<string>();
  #isCalm = false;
  #epoch = 0;
  /** Epoch of each member when it was seen last. */
  readonly #memberEpochs = new Map<string, number>();

  constructor(seed: number) {
    this.#random = randomOf(seed);
    this.streams = new Streams({
      assignmentIntervalMs: this.#pick([0, 0, 1000]),
      initialRebalanceDelayMs: this.#pick([0, 3000]),
      standbyReplicas: this.#below(3),
    });
    this.streams.grow('lines', 1 + this.#below(5));
    this.threads = Array.from({ length: 5 }, (_, at) => {
      const instanceId = this.#below(4) === 0 ? `instance${at}` : null;
      const thread = new StreamsThread(this.streams, `thread${at}`, this.#pick(PROCESSES), instanceId);
      thread.loses = () => !this.#isCalm && this.#below(10) === 0;
      return thread;
    });
  }

  #below(bound: number): number {
    return Math.floor(this.#random() * bound);
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#below(items.length)] as T;
  }

  step(): void {
    const thread = this.#pick(this.threads);
    switch (this.#below(24)) {
      case 0:
        thread.leave(thread.instanceId !== null && this.#below(2) === 0 ? -2 : -1);
        break;
      case 1:
        thread.forget();
        break;
      case 2:
        // This is longer than the session timeout, so the group removes `thread`, which sends no heartbeats meanwhile.
        for (let at = 0; at < 10; at++) {
          this.streams.pass(5000);
          for (const other of this.threads) if (other !== thread) other.turn();
        }
        break;
      case 3:
        this.streams.change({ standbyReplicas: this.#below(3) });
        break;
      case 4:
        this.streams.restart();
        break;
      case 5:
        this.streams.refusing = this.streams.refusing === undefined ? ErrorCode.NOT_ENOUGH_REPLICAS : undefined;
        break;
      case 6:
        this.streams.pass(this.#below(20_000));
        break;
      case 7:
        // The repartition topic keeps its number of partitions, so the group has no tasks until the topic is gone.
        if (this.#below(4) === 0) this.#replaceTopics();
        break;
      case 8:
        if (this.#below(4) === 0) for (const other of this.threads) other.leave();
        break;
      default:
        thread.turn();
        this.streams.pass(this.#below(800));
    }
  }

  #replaceTopics(): void {
    for (const name of ['lines', 'words', 'counts'])
      if (this.streams.topics.getByName(name) !== undefined) this.streams.remove(name);
    for (const thread of this.threads) thread.turn();
    this.streams.grow('lines', 1 + this.#below(5));
  }

  check(): void {
    expect(streamsViolations(this.streams.machine).join('\n')).to.equal('');
    const group = this.#group();
    this.seen.add(group === undefined ? 'none' : computeStreamsGroupState(group));
    if (group === undefined) return;
    expect(group.epoch, 'S8').to.be.at.least(this.#epoch);
    this.#epoch = group.epoch;
    for (const { memberId, epoch } of group.members.values()) {
      const before = this.#memberEpochs.get(memberId) ?? 0;
      if (epoch >= 0) expect(epoch, `S8 ${memberId}`).to.be.at.least(before);
      this.#memberEpochs.set(memberId, epoch);
    }
  }

  #group(): StreamsGroup | undefined {
    const group = this.streams.machine.durable.groups.get('g');
    return group?.type === 'streams' ? group : undefined;
  }

  /** S9: once nothing fails any more, every task runs once, with as many copies as possible. */
  settle(): void {
    this.#isCalm = true;
    this.streams.refusing = undefined;
    for (let round = 0; round < 60; round++) {
      for (const thread of this.threads) thread.turn();
      this.streams.pass(5000);
    }
    const tasks = this.streams.topics.getByName('lines')?.partitions ?? 0;
    const all = ['0', '1'].flatMap((id) => Array.from({ length: tasks }, (_, number) => `${id}_${number}`));
    const running = this.threads.flatMap((thread) => [...thread.running.active]).sort();
    expect(running, 'S9').to.deep.equal(all.sort());
    const processes = new Set(this.threads.map(({ processId }) => processId)).size;
    const copies = Math.min(this.streams.streams.settings.standbyReplicas, processes - 1);
    const standby = this.threads.flatMap((thread) => [...thread.running.standby]).sort();
    const wanted = all.filter((task) => task.startsWith('1_')).flatMap((task) => Array.from({ length: copies }, () => task));
    expect(standby, 'S9').to.deep.equal(wanted);
  }
}

function run(seed: number, seen: Set<string>): void {
  const history = new History(seed);
  const durable = () => history.streams.machine.durable;
  try {
    for (let step = 0; step < STEPS; step++) {
      history.step();
      history.check();
      if (step % 25 === 0) expect(isDeepStrictEqual(history.streams.replayed().durable, durable()), 'G11').to.equal(true);
    }
    history.settle();
    history.check();
  } catch (error) {
    throw new Error(`SEED=${seed}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
  for (const state of history.seen) seen.add(state);
}

describe('Streams groups with random members and failures', function () {
  // A timeout cannot end a synchronous test. It would only fail it afterwards on a busy machine.
  this.timeout(0);

  it('run each task once, never lower an epoch, and reach a stable assignment', () => {
    const fixed = process.env['SEED'];
    if (fixed !== undefined) return run(Number(fixed), new Set());
    const seeds = Number(process.env['SEEDS'] ?? 10);
    const seen = new Set<string>();
    const first = Number(process.env['FIRST_SEED'] ?? 1);
    for (let seed = first; seed < first + seeds; seed++) run(seed, seen);
    expect([...seen].toSorted()).to.include.members(['Assigning', 'Empty', 'NotReady', 'Reconciling', 'Stable']);
  });
});
