/** A share machine with a log and a clock under a test's control. Decisions are applied and committed at once. */
import type { ShareConfig, ShareEffect, ShareInput, ShareReply, WriteInput } from '../../../src/machine/share/input.ts';
import { ShareMachine, type ShareStep } from '../../../src/machine/share/share-machine.ts';
import type { SharePartitionKey, ShareRecord, ShareState } from '../../../src/machine/share/share-state.ts';
import { formatShareCoordinatorKey } from '../../../src/wire/java-hash.ts';
import { readRecord, writeRecord } from '../../../src/host/share/share-records.ts';
import { violations } from './invariants.ts';

/** Topic ids. */
export const TOPIC = 'AAAAAAAAAAAAAAAAAAAAAQ';
export const OTHER_TOPIC = 'AAAAAAAAAAAAAAAAAAAAAg';

export const START_MS = 1_700_000_000_000;
export const INTERVAL_MS = 300_000;

export const keyOf = (topicId: string, partition = 0, groupId = 'g'): SharePartitionKey => ({ groupId, topicId, partition });

export class Shares {
  machine: ShareMachine;
  /** Records as they are in the log, by offset. */
  readonly log: { readonly offset: number; readonly record: ShareRecord }[] = [];
  readonly effects: ShareEffect[] = [];
  /** Number of partitions by topic id. */
  readonly topics = new Map([
    [TOPIC, 3],
    [OTHER_TOPIC, 1],
  ]);
  elapsedMs = 0;
  /** How far the wall clock is ahead. */
  clockErrorMs = 0;
  wakeAtMs = Number.POSITIVE_INFINITY;
  #endOffset = 0;
  #nextRequestId = 0;
  readonly #config: ShareConfig;

  constructor(config: Partial<ShareConfig> = {}) {
    this.#config = {
      updatesPerSnapshot: 3,
      coldSnapshotIntervalMs: INTERVAL_MS,
      pruneIntervalMs: INTERVAL_MS,
      topics: {
        getById: (id) => {
          const partitions = this.topics.get(id);
          return partitions === undefined ? undefined : { id, name: id, partitions, racksOf: () => [] };
        },
      },
      ...config,
    };
    this.machine = new ShareMachine(this.#config);
    this.#take(this.machine.onLoaded(this.now));
  }

  get now() {
    return { timeMs: START_MS + this.elapsedMs + this.clockErrorMs, monotonicMs: this.elapsedMs };
  }

  state(key: SharePartitionKey): ShareState | undefined {
    return this.machine.durable.partitions.get(formatShareCoordinatorKey(key))?.state;
  }

  /** Replays the log from an offset, as after a restart. */
  reload(offset = 0): void {
    this.machine = new ShareMachine(this.#config);
    for (const one of this.log) if (one.offset >= offset) this.machine.apply(one.record, { offset: one.offset, producerId: -1 });
    this.#take(this.machine.onLoaded(this.now));
  }

  ask(input: ShareInput): ShareReply {
    const requestId = this.#nextRequestId++;
    const step = this.machine.step(requestId, input, this.now);
    const [answered, ...more] = step.replies;
    if (answered === undefined || more.length > 0 || answered.requestId !== requestId) throw new Error('not answered once');
    this.#take(step, input.kind === 'initialize' ? input.key : undefined);
    return answered.reply;
  }

  initialize(key: SharePartitionKey, startOffset = 0, stateEpoch = 0): ShareReply {
    return this.ask({ kind: 'initialize', key, stateEpoch, startOffset });
  }

  write(key: SharePartitionKey, more: Partial<WriteInput> = {}): ShareReply {
    const rest = { stateEpoch: 0, leaderEpoch: 0, startOffset: 0, deliveryCompleteCount: 0, stateBatches: [] };
    return this.ask({ kind: 'write', key, ...rest, ...more });
  }

  /** Lets time pass, and calls `onDeadline` at every deadline. */
  advance(ms: number): void {
    const until = this.elapsedMs + ms;
    for (let turn = 0; this.wakeAtMs <= until; turn++) {
      if (turn > 10_000) throw new Error('the machine wants to be woken without end');
      this.elapsedMs = Math.max(this.elapsedMs, this.wakeAtMs);
      this.#take(this.machine.onDeadline(this.now));
    }
    this.elapsedMs = until;
  }

  #take(step: ShareStep, initialized?: SharePartitionKey): void {
    if (step.isAtomic === step.records.length > 1) throw new Error('only several records may be split into batches');
    const before = new Map(this.machine.durable.partitions);
    if (initialized !== undefined) before.delete(formatShareCoordinatorKey(initialized));
    for (const record of step.records) {
      const { key, value } = writeRecord(record);
      const stored = readRecord(key, value);
      if (stored === undefined) throw new Error('a record that cannot be read');
      const offset = this.#endOffset++;
      this.log.push({ offset, record: stored });
      this.machine.apply(record, { offset, producerId: -1 });
    }
    this.effects.push(...step.effects);
    this.wakeAtMs = step.wakeAtMs;
    const broken = violations(this.machine, before);
    if (broken.length > 0) throw new Error(broken.join('; '));
  }
}
