/**
 * Random members acquire and acknowledge records of a random log. Meanwhile, locks expire, writes fail, the log start offset
 * advances, and the partition is loaded again from its persisted state. After every step, the invariants must hold, and no
 * completed record may be delivered again.
 */
import { expect } from 'chai';
import { acquireRecords } from '../../../src/partition/share/acquire.ts';
import { applyAcknowledgements, AcknowledgeType } from '../../../src/partition/share/acknowledge.ts';
import {
  completeArchiving,
  expireAcquisitionLocks,
  releaseMemberRecords,
  commitOrRollBackChanges,
  type ShareLimits,
  listInterruptedDeadLetterWrites,
} from '../../../src/partition/share/changes.ts';
import { type RecordStateChange, RecordState } from '../../../src/partition/share/record-state.ts';
import { InFlightRecords } from '../../../src/partition/share/in-flight.ts';
import { restoreInFlightRecords, type StateBatch, toStateBatches } from '../../../src/partition/share/state-batches.ts';
import { randomOf, SEED, THOROUGH } from '../../support/property.ts';
import { violations } from './in-flight-violations.ts';

const MEMBERS = ['anna', 'ben', 'cleo'];
const LOCK_MS = 100;

interface LogBatch {
  readonly baseOffset: number;
  readonly lastOffset: number;
}

/** The share coordinator's state: the latest state of each record. */
class Stored {
  startOffset = 0;
  readonly #records = new Map<number, { readonly deliveryState: number; readonly deliveryCount: number }>();

  write(startOffset: number, batches: readonly StateBatch[]): void {
    this.startOffset = Math.max(this.startOffset, startOffset);
    for (const { firstOffset, lastOffset, ...state } of batches) {
      for (let offset = firstOffset; offset <= lastOffset; offset++) this.#records.set(offset, state);
    }
  }

  read(): readonly StateBatch[] {
    const offsets = [...this.#records.keys()].filter((offset) => offset >= this.startOffset).sort((a, b) => a - b);
    return offsets.map((offset) => {
      const { deliveryState = 0, deliveryCount = 0 } = this.#records.get(offset) ?? {};
      return { firstOffset: offset, lastOffset: offset, deliveryState, deliveryCount };
    });
  }
}

class World {
  readonly random: () => number;
  readonly limits: ShareLimits;
  readonly stored = new Stored();
  readonly log: LogBatch[] = [];
  inFlight = new InFlightRecords(0);
  nowMs = 0;
  logStartOffset = 0;
  /** Records whose final acknowledgement has succeeded, or that have reached the delivery limit. */
  readonly done = new Set<number>();
  readonly deliveries = new Map<number, number>();
  readonly held = new Map<string, { firstOffset: number; lastOffset: number }[]>(MEMBERS.map((name) => [name, []]));
  writing: { readonly changes: readonly RecordStateChange[]; readonly startOffset: number; readonly isUndone: boolean }[] = [];
  readonly archiving: RecordStateChange[] = [];

  constructor(seed: number) {
    this.random = randomOf(seed);
    this.limits = {
      maxDeliveryCount: 2 + this.below(5),
      maxRecordLocks: 20 + this.below(60),
      lockDurationMs: LOCK_MS,
      canRenewLocks: this.random() < 0.5,
      hasDeadLetterQueue: this.random() < 0.5,
    };
  }

  below(limit: number): number {
    return Math.floor(this.random() * limit);
  }

  get member(): string {
    return MEMBERS[this.below(MEMBERS.length)] ?? '';
  }

  get logEndOffset(): number {
    return (this.log.at(-1)?.lastOffset ?? -1) + 1;
  }

  append(): void {
    // Compaction leaves gaps between batches.
    const baseOffset = this.logEndOffset + (this.random() < 0.1 ? this.below(4) : 0);
    this.log.push({ baseOffset, lastOffset: baseOffset + this.below(12) });
  }

  fetch(memberId: string): void {
    const fetchOffset = this.inFlight.nextFetchOffset;
    const from = this.log.findIndex((batch) => batch.lastOffset >= fetchOffset);
    if (from < 0) return;
    const logBatches = this.log.slice(from, from + 1 + this.below(5));
    const aborted = logBatches.filter(() => this.random() < 0.05);
    const maxRecords = 1 + this.below(30);
    const isStrict = this.random() < 0.5;
    const { limits, nowMs } = this;
    const batchSize = 1 + this.below(20);
    const before = this.inFlight.endOffset;
    const options = {
      memberId,
      isRecordLimitStrict: isStrict,
      batchSize,
      maxRecords,
      fetchOffset,
      logBatches,
      abortedBatches: aborted,
      limits,
      nowMs,
    };
    const acquired = acquireRecords(this.inFlight, options);
    let count = 0;
    for (const { firstOffset, lastOffset, deliveryCount } of acquired) {
      count += lastOffset - firstOffset + 1;
      this.held.get(memberId)?.push({ firstOffset, lastOffset });
      for (let offset = firstOffset; offset <= lastOffset; offset++) {
        const expected = (this.deliveries.get(offset) ?? 0) + 1;
        if (this.done.has(offset)) throw new Error(`${offset} is delivered again`);
        if (offset < this.logStartOffset) throw new Error(`${offset} is delivered, but the log starts at ${this.logStartOffset}`);
        if (deliveryCount !== expected) throw new Error(`${offset} is delivered with count ${deliveryCount}, not ${expected}`);
        this.deliveries.set(offset, deliveryCount);
      }
    }
    if (isStrict && count > maxRecords) throw new Error(`${count} records are delivered, not ${maxRecords}`);
    if (this.inFlight.endOffset < before) throw new Error(`the end offset fell from ${before} to ${this.inFlight.endOffset}`);
    for (const { baseOffset, lastOffset } of aborted) {
      const delivered = acquired.find((one) => one.lastOffset >= baseOffset && one.firstOffset <= lastOffset);
      if (delivered !== undefined) throw new Error(`the aborted records from ${baseOffset} to ${lastOffset} are delivered`);
    }
  }

  acknowledge(memberId: string): void {
    const held = this.held.get(memberId) ?? [];
    const [range] = held.splice(this.below(held.length), 1);
    if (range === undefined) return;
    const size = range.lastOffset - range.firstOffset + 1;
    const type = (): number => this.below(this.random() < 0.1 ? 5 : 4);
    const types = this.random() < 0.5 ? [type()] : Array.from({ length: size }, type);
    const { limits, nowMs } = this;
    const { changes, failure } = applyAcknowledgements(this.inFlight, [{ ...range, types }], { memberId, limits, nowMs });
    if (failure !== undefined) commitOrRollBackChanges(this.inFlight, changes, false, nowMs);
    else this.write(changes);
  }

  /** `isUndone`: whether the changes are rolled back if the write fails. */
  write(changes: readonly RecordStateChange[], isUndone = true): void {
    if (changes.length > 0) this.writing.push({ changes, startOffset: this.inFlight.startOffset, isUndone });
  }

  /** Completes the oldest write. */
  settle(): void {
    const [write, ...rest] = this.writing;
    if (write === undefined) return;
    this.writing = rest;
    const isPersisted = this.random() < 0.8;
    if (isPersisted) this.persist(write.changes, write.startOffset);
    else if (!write.isUndone) this.addDeadLetters(write.changes);
    commitOrRollBackChanges(this.inFlight, write.changes, isPersisted, this.nowMs);
    this.inFlight.advanceStartOffset();
  }

  persist(changes: readonly RecordStateChange[], startOffset: number): void {
    this.stored.write(startOffset, toStateBatches(changes));
    this.addDeadLetters(changes);
    for (const change of changes) {
      if (change.state === RecordState.AVAILABLE) continue;
      for (let offset = change.firstOffset; offset <= change.lastOffset; offset++) this.done.add(offset);
    }
  }

  addDeadLetters(changes: readonly RecordStateChange[]): void {
    this.archiving.push(...changes.filter(({ state }) => state === RecordState.ARCHIVING));
  }

  sendToDeadLetterQueue(): void {
    const change = this.archiving.pop();
    if (change === undefined) return;
    completeArchiving(this.inFlight, change);
    this.stored.write(this.inFlight.startOffset, toStateBatches([{ ...change, state: RecordState.ARCHIVED }]));
    this.inFlight.advanceStartOffset();
  }

  wait(): void {
    this.nowMs += this.below(LOCK_MS);
    // Writes that are already pending complete before this one.
    const changes = expireAcquisitionLocks(this.inFlight, this.nowMs, this.limits);
    if (this.writing.length === 0) this.persist(changes, this.inFlight.startOffset);
    else this.write(changes, false);
    this.inFlight.advanceStartOffset();
  }

  trim(): void {
    this.logStartOffset = Math.min(this.logEndOffset, this.logStartOffset + this.below(20));
    while ((this.log[0]?.lastOffset ?? this.logStartOffset) < this.logStartOffset && this.log.length > 1) this.log.shift();
    this.inFlight.applyLogStartOffset(this.logStartOffset);
  }

  /**
   * Restarts the broker after a kill. Members lose the records that they have acquired. Records whose state is not persisted are
   * delivered again.
   */
  restart(): void {
    const restored = restoreInFlightRecords(this.stored.startOffset, this.stored.read());
    if (restored === undefined) throw new Error('the stored batches do not fit');
    this.inFlight = restored;
    this.writing = [];
    this.archiving.splice(0, this.archiving.length, ...listInterruptedDeadLetterWrites(restored, this.limits));
    for (const held of this.held.values()) held.length = 0;
    const counts = new Map(this.stored.read().map(({ firstOffset, deliveryCount }) => [firstOffset, deliveryCount]));
    this.deliveries.clear();
    for (const [offset, count] of counts) this.deliveries.set(offset, count);
    this.inFlight.applyLogStartOffset(this.logStartOffset);
  }
}

const STEPS: readonly ((world: World) => void)[] = [
  (world) => world.append(),
  (world) => world.fetch(world.member),
  (world) => world.fetch(world.member),
  (world) => world.acknowledge(world.member),
  (world) => world.acknowledge(world.member),
  (world) => world.settle(),
  (world) => world.settle(),
  (world) => world.sendToDeadLetterQueue(),
  (world) => world.random() < 0.3 && world.wait(),
  (world) => world.random() < 0.1 && world.write(releaseMemberRecords(world.inFlight, world.member, world.limits)),
  (world) => world.random() < 0.05 && world.trim(),
  (world) => world.random() < 0.03 && world.restart(),
];

describe('in-flight records', () => {
  it('are delivered until they are acknowledged or archived, whatever fails', () => {
    for (let round = 0; round < (THOROUGH ? 3000 : 60); round++) {
      const world = new World(SEED + round);
      try {
        live(world);
      } catch (error) {
        throw new Error(`seed ${SEED}, round ${round}`, { cause: error });
      }
      expect(world.inFlight.endOffset, `seed ${SEED}, round ${round}: never delivered`).to.be.at.least(world.logEndOffset);
      expect(world.inFlight.startOffset, `seed ${SEED}, round ${round}: not completed`).to.equal(world.inFlight.endOffset);
    }
  });
});

function live(world: World): void {
  for (let step = 0; step < 300; step++) {
    STEPS[world.below(STEPS.length)]?.(world);
    const found = violations(world.inFlight, world.limits.maxDeliveryCount);
    if (found.length > 0) throw new Error(`step ${step}: ${found.join(', ')}`);
  }
  deliverTheRest(world);
}

/** Lets one member accept all remaining records. */
function deliverTheRest(world: World): void {
  const memberId = 'anna';
  for (let turn = 0; turn < 3000 && world.inFlight.startOffset < world.logEndOffset; turn++) {
    world.nowMs += LOCK_MS + 1;
    while (world.writing.length > 0) world.settle();
    while (world.archiving.length > 0) world.sendToDeadLetterQueue();
    world.wait();
    world.fetch(memberId);
    for (const { firstOffset, lastOffset } of world.held.get(memberId)?.splice(0) ?? []) {
      const { limits, nowMs } = world;
      const types = [AcknowledgeType.ACCEPT];
      const { changes, failure } = applyAcknowledgements(world.inFlight, [{ firstOffset, lastOffset, types }], {
        memberId,
        limits,
        nowMs,
      });
      if (failure === undefined) world.write(changes);
      else commitOrRollBackChanges(world.inFlight, changes, false, nowMs);
    }
  }
}
