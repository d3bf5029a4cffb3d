/**
 * Runs a state machine on a partition: replays the log, appends the machine's records as one batch, releases replies once they
 * are committed, and wakes the machine at its earliest deadline.
 *
 * Invariants:
 * - The machine has applied its own records before it gets the next input.
 * - A reply is sent only when everything appended before it is committed, so no client sees state that could be lost.
 * - Each request gets exactly one answer: the machine's reply, or the error that prevented one.
 * - After a failed commit the machine is discarded and, if this broker still leads, loaded again.
 */
import type { Log } from '../log/log.ts';
import type { VerificationGuard } from '../log/verification.ts';
import type { Instant, Machine, MachineStep } from '../machine/machine.ts';
import type { Partition } from '../partition/partition.ts';
import { appendEndMarker, type EndTransactionMarker } from '../partition/transaction-end.ts';
import type { CompressionCodec } from '../wire/compression/codec.ts';
import { readControlRecord } from '../wire/control-record.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { type RecordBatch, RECORDS_POSITION } from '../wire/record-batch.ts';
import { buildBatch } from '../wire/record-batch-builder.ts';
import { type KafkaRecord, decodeBatchRecords } from '../wire/record.ts';
import type { Clock, Timer } from '../world/clock.ts';
import { Slices } from '../world/slices.ts';
import { coordinatorErrorOf } from './coordinator-answer.ts';
import { ACKS_ALL } from '../wire/special-values.ts';

export interface HostOptions<Input, Record, Reply, After, Effect = never> {
  readonly clock: Clock;
  readonly partition: Partition;
  machine(): Machine<Input, Record, Reply, After, Effect>;
  /** Called after the replay. The machine gets its first input only after the returned promise has resolved. */
  beforeLoaded?(): Promise<unknown> | undefined;
  /** Returns undefined for unknown record types, which are skipped. */
  readRecord(key: Buffer, value: Buffer | null): Record | undefined;
  writeRecord(record: Record): { readonly key: Buffer; readonly value: Buffer | null };
  readonly codec: CompressionCodec;
  /** If the records of a reply are not committed in time, the request fails, but the records stay in the log. */
  readonly writeTimeoutMs: number;
  carryOut?(effect: Effect): void;
  /** Called when the machine is discarded. The effects that it has requested are void; the next machine requests them again. */
  onDropped?(): void;
  /** Called when the replay fails. The host is then closed. */
  onLoadFailure(failure: unknown): void;
}

/** The machine's reply, or the error of the partition if there is no reply. */
export type Hosted<Reply> = { readonly ok: true; readonly reply: Reply } | { readonly ok: false; readonly error: ErrorCode };

/** The transaction to which a request's records belong. The records take effect when the transaction commits. */
export interface TransactionalWrite {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** Undefined if the transaction is already open in the partition. */
  readonly guard: VerificationGuard | undefined;
}

/** An uncommitted append, and the replies and effects that wait for it. */
interface Uncommitted<Reply, After, Effect> {
  replies: { readonly requestId: number; readonly reply: Reply }[];
  readonly after: readonly After[];
  effects: Effect[];
  readonly deadlineMs: number;
}

const RECORDS_AT_ONCE = 200;
/** Upper bound for the encoded lengths, deltas and attributes of a record. */
const RECORD_OVERHEAD_BYTES = 32;

export class Host<Input, Record, Reply, After, Effect = never> {
  readonly #options: HostOptions<Input, Record, Reply, After, Effect>;
  #machine: Machine<Input, Record, Reply, After, Effect>;
  #state: 'loading' | 'active' | 'closed' = 'loading';
  /** Incremented by every load and reset, so that callbacks from before can be recognized and ignored. */
  #incarnation = 0;
  #nextRequestId = 0;
  readonly #waiting = new Map<number, (answer: Hosted<Reply>) => void>();
  #uncommitted: Uncommitted<Reply, After, Effect>[] = [];
  #wakeAtMs = Number.POSITIVE_INFINITY;
  #timer: Timer | undefined;
  #timerAtMs = Number.POSITIVE_INFINITY;

  constructor(options: HostOptions<Input, Record, Reply, After, Effect>) {
    this.#options = options;
    this.#machine = options.machine();
    this.#load();
  }

  get state(): 'loading' | 'active' | 'closed' {
    return this.#state;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  /** Fails with COORDINATOR_LOAD_IN_PROGRESS until the replay is complete, and with NOT_COORDINATOR after the host is closed. */
  submit(input: Input, transaction?: TransactionalWrite): Promise<Hosted<Reply>> {
    const error = this.#unavailable();
    if (error !== ErrorCode.NONE) return Promise.resolve({ ok: false, error });
    const requestId = this.#nextRequestId++;
    return new Promise((resolve) => {
      this.#waiting.set(requestId, resolve);
      this.#take(this.#machine.step(requestId, input, this.#now()), requestId, transaction);
    });
  }

  #unavailable(): ErrorCode {
    if (this.#state === 'loading') return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    return this.#state === 'closed' ? ErrorCode.NOT_COORDINATOR : ErrorCode.NONE;
  }

  /** Appends a transaction marker. Resolves with NONE when it is committed. */
  completeTransaction(end: EndTransactionMarker): Promise<ErrorCode> {
    const error = this.#unavailable();
    if (error !== ErrorCode.NONE) return Promise.resolve(error);
    const { partition, clock } = this.#options;
    const result = appendEndMarker(partition, end, clock.now());
    if (!result.ok) return Promise.resolve(result.error);
    this.#machine.applyTransactionEnd(end.producerId, end.committed);
    return new Promise((resolve) => {
      this.#expectCommit(result.lastOffset + 1, []);
      partition.onCommitted(result.lastOffset + 1, resolve);
    });
  }

  close(error: ErrorCode): void {
    this.#state = 'closed';
    this.#reset(error);
  }

  #now(): Instant {
    const { clock } = this.#options;
    return { timeMs: clock.now(), monotonicMs: clock.monotonic() };
  }

  #load(): void {
    this.#state = 'loading';
    const incarnation = ++this.#incarnation;
    const { partition } = this.#options;
    const late = partition.worstCaseDelays?.delayCoordinatorLoad(partition.topic);
    if (late !== undefined) {
      void late.whenElapsed.then(() => incarnation === this.#incarnation && this.#load());
      return;
    }
    const { log } = partition;
    if (log.logStartOffset === log.logEndOffset) {
      this.#loaded();
      return;
    }
    // A new leader may have records that are not written to disk yet.
    partition.onWritten(log.logEndOffset, (failure) => {
      if (incarnation !== this.#incarnation) return;
      if (failure === ErrorCode.NONE) this.#read(incarnation, log);
      else this.close(ErrorCode.NOT_COORDINATOR);
    });
  }

  #read(incarnation: number, log: Log): void {
    this.#replay(incarnation).then(
      (done) => done && this.#loaded(),
      (failure: unknown) => {
        if (incarnation !== this.#incarnation) return;
        // The partition has moved to another log directory while it was loading, and its old files are deleted.
        if (this.#options.partition.isLeader && this.#options.partition.log !== log) return this.#lost(ErrorCode.NOT_COORDINATOR);
        this.close(ErrorCode.NOT_COORDINATOR);
        this.#options.onLoadFailure(failure);
      },
    );
  }

  /** Yields to other requests, even within a large batch. Returns false if the host was closed or loads again. */
  async #replay(incarnation: number): Promise<boolean> {
    const { clock, partition } = this.#options;
    const pace = new Slices(clock, { areItemsLarge: true });
    for await (const batch of partition.log.readBatches()) {
      const records = decodeBatchRecords(batch);
      for (let at = 0; at < records.length; at += RECORDS_AT_ONCE) {
        if (incarnation !== this.#incarnation) return false;
        this.#replayRecords(batch, records.slice(at, at + RECORDS_AT_ONCE));
        if (pace.isDue()) await pace.rest();
      }
    }
    const more = this.#options.beforeLoaded?.();
    if (more !== undefined) await more;
    return incarnation === this.#incarnation;
  }

  #replayRecords(batch: RecordBatch, records: readonly KafkaRecord[]): void {
    const producerId = batch.isTransactional ? batch.producerId : -1;
    for (const { offset, key, value } of records) {
      if (key === null) continue;
      if (batch.isControl) {
        const marker = value === null ? undefined : readControlRecord(key, value);
        if (marker?.kind === 'Commit' || marker?.kind === 'Abort') {
          this.#machine.applyTransactionEnd(batch.producerId, marker.kind === 'Commit');
        }
        continue;
      }
      const record = this.#options.readRecord(key, value);
      if (record !== undefined) this.#machine.apply(record, { offset, producerId });
    }
  }

  #loaded(): void {
    this.#state = 'active';
    const { log, highWatermark } = this.#options.partition;
    // A new leader may have uncommitted records. Replies wait until these are committed, because the next leader may not have
    // them.
    if (highWatermark < log.logEndOffset) this.#expectCommit(log.logEndOffset, []);
    this.#take(this.#machine.onLoaded(this.#now()), undefined);
  }

  /** Carries out a decision of the machine. `requestId` is the request that caused the decision. */
  #take(step: MachineStep<Record, Reply, After, Effect>, requestId: number | undefined, transaction?: TransactionalWrite): void {
    this.#wakeAtMs = step.wakeAtMs;
    const error = this.#append(step, transaction);
    if (error === ErrorCode.NONE) this.#hold(step.replies, step.effects);
    else this.#refused(step, requestId, error);
    this.#arm();
  }

  #append(step: MachineStep<Record, Reply, After, Effect>, transaction: TransactionalWrite | undefined): ErrorCode {
    if (step.records.length === 0) return ErrorCode.NONE;
    const { partition, clock, codec } = this.#options;
    const timestamp = clock.now();
    const producerId = transaction?.producerId ?? -1;
    const producer = transaction && { producerId, producerEpoch: transaction.producerEpoch, transactional: true };
    const parts = this.#parts(step);
    for (const part of parts) {
      const records = part.map(({ key, value }) => ({ key, value, timestamp }));
      const batch = buildBatch({ baseOffset: 0, partitionLeaderEpoch: partition.leaderEpoch, records, codec, ...producer });
      const verificationGuard = transaction?.guard;
      const result = partition.append(batch, { requiredAcks: ACKS_ALL, origin: 'coordinator', verificationGuard });
      if (!result.ok) return result.error;
      part.forEach(({ record }, index) => this.#machine.apply(record, { offset: result.firstOffset + index, producerId }));
      this.#expectCommit(result.lastOffset + 1, part === parts.at(-1) ? step.followUps : []);
    }
    return ErrorCode.NONE;
  }

  #parts(step: MachineStep<Record, Reply, After, Effect>) {
    const written = step.records.map((record) => {
      const { key, value } = this.#options.writeRecord(record);
      return { record, key, value };
    });
    if (step.isAtomic) return [written];
    const parts: (typeof written)[] = [];
    const { maxMessageBytes, segmentBytes } = this.#options.partition.log.config;
    const limit = Math.min(maxMessageBytes, segmentBytes);
    let bytes = Number.POSITIVE_INFINITY;
    for (const one of written) {
      const oneBytes = one.key.length + (one.value?.length ?? 0) + RECORD_OVERHEAD_BYTES;
      const last = parts.at(-1);
      if (last === undefined || bytes + oneBytes > limit) {
        parts.push([one]);
        bytes = RECORDS_POSITION + oneBytes;
      } else {
        last.push(one);
        bytes += oneBytes;
      }
    }
    return parts;
  }

  #expectCommit(offset: number, after: readonly After[]): void {
    const entry: Uncommitted<Reply, After, Effect> = {
      replies: [],
      after,
      effects: [],
      deadlineMs: this.#options.clock.monotonic() + this.#options.writeTimeoutMs,
    };
    this.#uncommitted.push(entry);
    const incarnation = this.#incarnation;
    this.#options.partition.onCommitted(offset, (failure) => {
      if (incarnation !== this.#incarnation) return;
      if (failure === ErrorCode.NONE) this.#committed(entry);
      else this.#lost(failure);
    });
  }

  /** Holds replies and effects until everything appended so far is committed. */
  #hold(replies: MachineStep<Record, Reply, After>['replies'], effects: readonly Effect[]): void {
    const last = this.#uncommitted.at(-1);
    if (last === undefined) return this.#release(replies, effects);
    last.replies.push(...replies);
    last.effects.push(...effects);
  }

  #release(replies: MachineStep<Record, Reply, After>['replies'], effects: readonly Effect[]): void {
    for (const { requestId, reply } of replies) this.#answer(requestId, { ok: true, reply });
    for (const effect of effects) this.#options.carryOut?.(effect);
  }

  #answer(requestId: number, answer: Hosted<Reply>): void {
    const resolve = this.#waiting.get(requestId);
    this.#waiting.delete(requestId);
    resolve?.(answer);
  }

  #committed(entry: Uncommitted<Reply, After, Effect>): void {
    const count = this.#uncommitted.indexOf(entry) + 1;
    for (const done of this.#uncommitted.splice(0, count)) {
      this.#release(done.replies, done.effects);
      for (const after of done.after) this.#take(this.#machine.onStored(after, this.#now()), undefined);
    }
  }

  /** The request gets the error, and the machine rolls back the changes that depended on the records. */
  #refused(step: MachineStep<Record, Reply, After, Effect>, requestId: number | undefined, error: ErrorCode): void {
    this.#hold(
      step.replies.filter((one) => one.requestId !== requestId),
      [],
    );
    if (requestId !== undefined && step.replies.some((one) => one.requestId === requestId))
      this.#answer(requestId, { ok: false, error });
    for (const after of step.followUps) {
      this.#take(this.#machine.onNotStored(after, coordinatorErrorOf(error), this.#now()), requestId);
    }
  }

  /** Applied records were lost before they were committed, so the machine no longer matches the log. */
  #lost(failure: ErrorCode): void {
    this.#reset(failure);
    if (this.#options.partition.isLeader) this.#load();
    else this.#state = 'closed';
  }

  #reset(error: ErrorCode): void {
    this.#incarnation++;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#timerAtMs = Number.POSITIVE_INFINITY;
    this.#wakeAtMs = Number.POSITIVE_INFINITY;
    this.#uncommitted = [];
    this.#machine = this.#options.machine();
    this.#options.onDropped?.();
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const resolve of waiting) resolve({ ok: false, error });
  }

  /** Sets the only timer, for the machine's next deadline or the next reply whose commit times out, whichever is earlier. */
  #arm(): void {
    const overdueAtMs = this.#uncommitted.find((entry) => entry.replies.length > 0)?.deadlineMs ?? Number.POSITIVE_INFINITY;
    const atMs = Math.min(this.#wakeAtMs, overdueAtMs);
    if (this.#state !== 'active' || atMs >= this.#timerAtMs) return;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    const { clock } = this.#options;
    this.#timer = clock.after(Math.max(0, Math.ceil(atMs - clock.monotonic())), () => this.#ring());
  }

  #ring(): void {
    this.#timer = undefined;
    this.#timerAtMs = Number.POSITIVE_INFINITY;
    const now = this.#now();
    for (const entry of this.#uncommitted) {
      if (entry.deadlineMs > now.monotonicMs) break;
      for (const { requestId } of entry.replies.splice(0))
        this.#answer(requestId, { ok: false, error: ErrorCode.REQUEST_TIMED_OUT });
    }
    if (this.#wakeAtMs <= now.monotonicMs) this.#take(this.#machine.onDeadline(now), undefined);
    else this.#arm();
  }
}
