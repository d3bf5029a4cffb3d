/**
 * Brings the records of the metadata log into the two images, and tells the listeners. Every node does this in the same way. A
 * record enters `ahead` when this node's controller appends it, or else when it is committed. It enters `committed` afterwards.
 *
 * Invariants:
 * - No record above the high watermark reaches `committed`, which stays the same object.
 * - `committed` changes only after partitions are prepared. Listeners are called in the same turn. They receive changes in log
 *   order, and the next ones only after they have processed the previous ones.
 * - A snapshot is taken only between two changes and outside of a transaction, so that it matches one offset of the log.
 */
import { atOnce, type Stepwise } from '../../basics/stepwise.ts';
import { type MetadataChange, MetadataChanges } from '../../machine/metadata/metadata-change.ts';
import type { StepDelay, WorstCaseDelays } from '../../partition/late-steps.ts';
import { parseBatches, type RecordBatch } from '../../wire/record-batch.ts';
import type { Clock } from '../../world/clock.ts';
import { inSlices, Slices } from '../../world/slices.ts';
import type { QuorumDriver } from '../quorum/quorum-driver.ts';
import type { MetadataListener, MetadataPreparation } from './controller.ts';
import { readSnapshot } from './metadata-snapshot.ts';
import { MetadataSnapshots, type SnapshotRules } from './metadata-snapshots.ts';
import { joinElections, type LogPart, type MetadataState, partOf } from './metadata-state.ts';

/** Tells an operation of this node's controller whether its records are committed. */
export type Settle = (failure?: Error) => void;

interface Pending {
  /** Undefined if an operation appended nothing and only waits for the earlier ones. */
  readonly part: LogPart | undefined;
  readonly endOffset: number;
  /** The changes that the records make to `ahead`. Undefined until all records have reached it. */
  upcoming: readonly MetadataChange[] | undefined;
  readonly settle: Settle | undefined;
}

export interface MetadataPublisherOptions {
  readonly clock: Clock;
  readonly quorum: QuorumDriver;
  readonly state: MetadataState;
  readonly rules: SnapshotRules;
  readonly lateSteps: WorstCaseDelays | undefined;
  /** Bytes in the log between the newest snapshot and the end of `state`. */
  readonly bytesSinceSnapshot: number;
  /** Called when `ahead` has received committed records. */
  onFollowed(): void;
}

const READ_BYTES = 1024 * 1024;

export class MetadataPublisher {
  readonly listeners: MetadataListener[] = [];
  readonly preparations: MetadataPreparation[] = [];
  readonly #o: MetadataPublisherOptions;
  readonly #snapshots: MetadataSnapshots;
  /** What `ahead` has and `committed` lacks, in log order. */
  #pending: Pending[] = [];
  #nextOffset: number;
  #appliedOffset: number;
  #holds = 0;
  #isPublishing = false;
  /** With `--worst-case`: the records whose replies have preceded the image. */
  #delayed: { readonly late: StepDelay; readonly endOffset: number } | undefined;
  #takesSnapshots = false;
  #wantsSnapshot = false;

  constructor(o: MetadataPublisherOptions) {
    const { clock, quorum, state, rules } = o;
    const { files, log } = quorum.log;
    this.#o = o;
    this.#nextOffset = state.committed.offset + 1;
    this.#appliedOffset = this.#nextOffset;
    const onDue = (): void => this.#considerSnapshot();
    const onFailure = (error: unknown): void => quorum.fail(error);
    this.#snapshots = new MetadataSnapshots({ files, clock, log, state, rules, onDue, onFailure }, o.bytesSinceSnapshot);
    quorum.track(this.#follow());
    quorum.track(this.#publish());
  }

  /** The listeners have processed all changes below this offset. */
  get appliedOffset(): number {
    return this.#appliedOffset;
  }

  /** Whether `ahead` has every record of the log. */
  get isAtLogEnd(): boolean {
    return this.#nextOffset === this.#o.quorum.log.endOffset && this.#pending.every(({ upcoming }) => upcoming !== undefined);
  }

  get isHeld(): boolean {
    return this.#holds > 0;
  }

  startSnapshots(): void {
    this.#takesSnapshots = true;
    this.#snapshots.start();
  }

  /** Applies the next records of the log to `ahead`. `settle` is called after the listeners. */
  *add(part: LogPart, settle?: Settle): Stepwise {
    const pending: Pending = { part, endOffset: part.lastOffset + 1, upcoming: undefined, settle };
    this.#pending.push(pending);
    this.#nextOffset = pending.endOffset;
    const upcoming = yield* this.#o.state.append(part);
    pending.upcoming ??= upcoming;
    this.#o.quorum.conditions.check();
  }

  /** Adds a control batch that this node has appended as leader, unless earlier records are missing in `ahead`. */
  addControls(batch: RecordBatch): void {
    if (batch.baseOffset === this.#nextOffset) atOnce(this.add(atOnce(partOf(batch, 0))));
  }

  /** Calls `settle` after all operations so far. */
  afterEarlier(settle: Settle): void {
    const areAllSettled = this.#delayed?.endOffset === this.#nextOffset && !this.#delayed.late.hasElapsed();
    if (this.#isIdle || areAllSettled) return settle();
    this.#pending.push({ part: undefined, endOffset: this.#nextOffset, upcoming: [], settle });
    this.settleEarly();
    this.#o.quorum.conditions.check();
  }

  /** With other voters, the controller serves the whole cluster. Its replies must not wait while this node's broker starts. */
  settleEarly(): void {
    if (this.#o.quorum.isOnlyVoter) return;
    for (const pending of this.#pending) {
      if (!this.#isCommitted(pending)) return;
      if (pending.part === undefined || this.#holds > 0) pending.settle?.();
    }
  }

  /** Call it when this node is no longer the leader. Records that the next leader commits are then read from the log. */
  dropUncommitted(failure: Error): void {
    const { state } = this.#o;
    const index = this.#pending.findIndex((pending) => !this.#isCommitted(pending));
    if (index < 0) return;
    for (const { settle } of this.#pending.splice(index)) settle?.(failure);
    state.rewind();
    for (const pending of this.#pending) if (pending.part !== undefined) pending.upcoming = atOnce(state.append(pending.part));
    this.#nextOffset = state.ahead.offset + 1;
  }

  /** Delays changes of `committed` until the promise of `run` has settled. */
  async hold<T>(run: () => Promise<T>): Promise<T> {
    this.#holds++;
    this.settleEarly();
    try {
      return await run();
    } finally {
      this.#holds--;
      this.#o.quorum.conditions.check();
    }
  }

  /** Call it when the quorum's driver has stopped. */
  stop(failure: Error): void {
    this.#snapshots.stop();
    for (const { settle } of this.#pending.splice(0)) settle?.(failure);
  }

  get #isIdle(): boolean {
    return this.#pending.length === 0 && !this.#isPublishing;
  }

  #isCommitted({ endOffset }: Pending): boolean {
    return endOffset <= this.#o.quorum.state.highWatermark;
  }

  /** Resolves with false if the node has stopped. */
  async #until(isMet: () => boolean): Promise<boolean> {
    const { quorum } = this.#o;
    while (!quorum.isStopped && !isMet()) await quorum.conditions.until(() => quorum.isStopped || isMet());
    return !quorum.isStopped;
  }

  /** Reads the committed records that this node's controller has not appended. */
  async #follow(): Promise<void> {
    const { quorum, clock, onFollowed } = this.#o;
    while (await this.#until(() => this.#nextOffset < quorum.state.highWatermark)) {
      const pace = new Slices(clock);
      for (const part of await inSlices(joinElections(await this.#read()), pace)) {
        // A new leader needs `ahead` at once. Otherwise the preparations get an image without later changes.
        if (!(await this.#until(() => this.#isIdle || quorum.isLeader))) return;
        await inSlices(this.add(part), pace);
        if (pace.isDue()) await pace.rest();
      }
      onFollowed();
    }
  }

  /** Returns the next batches, or the snapshot that has replaced them, for decoding in their order. */
  async #read(): Promise<readonly Stepwise<LogPart>[]> {
    const { quorum, state } = this.#o;
    const { log } = quorum;
    const from = this.#nextOffset;
    const lent = await log.read(from, READ_BYTES, 'highWatermark');
    const batches = parseBatches(Buffer.concat([lent].flat()));
    if (batches.length > 0) return batches.map((batch) => partOf(batch, from));
    const { snapshot: id } = log;
    if (id === undefined || id.endOffset <= from) throw new Error(`${log.log.directory} lacks the committed offset ${from}`);
    return [state.partTo(readSnapshot(log.files, log.log.directory, id), id)];
  }

  async #publish(): Promise<void> {
    const { quorum, state } = this.#o;
    const isReady = (): boolean => this.#holds === 0 && this.#isPublishable(this.#pending[0]);
    while (await this.#until(() => isReady() || this.#wantsSnapshot)) {
      if (isReady()) await this.#publishGroup(this.#nextGroup());
      if (!this.#wantsSnapshot || quorum.isStopped) continue;
      this.#wantsSnapshot = false;
      if (state.isCommittedInTransaction) continue;
      if (quorum.isOnlyVoter) await this.#takeSnapshot();
      // A sync that hangs must not stop the controller of a cluster.
      else await new Promise<void>((goOn) => quorum.track(this.#takeSnapshot(goOn).finally(goOn)));
    }
  }

  async #takeSnapshot(onWritten?: () => void): Promise<void> {
    const id = await this.#snapshots.take(onWritten);
    if (id !== undefined) this.#o.quorum.log.noteSnapshot(id);
  }

  #considerSnapshot(): void {
    this.#wantsSnapshot = this.#takesSnapshots && this.#snapshots.isDue;
    this.#o.quorum.conditions.check();
  }

  #isPublishable(pending: Pending | undefined): boolean {
    return pending?.upcoming !== undefined && this.#isCommitted(pending);
  }

  /** Joins as many operations as possible. */
  #nextGroup(): readonly Pending[] {
    const group: Pending[] = [];
    for (const pending of this.#pending) {
      if (!this.#isPublishable(pending)) break;
      if (isSeparate(pending)) return group.length > 0 ? group : [pending];
      group.push(pending);
    }
    return group;
  }

  async #publishGroup(group: readonly Pending[]): Promise<void> {
    const { state, quorum } = this.#o;
    this.#isPublishing = true;
    const upcoming = group.flatMap((pending) => pending.upcoming ?? []);
    if (upcoming.length > 0 && this.preparations.length > 0) await this.#prepare(group, upcoming);
    const late = this.#o.lateSteps?.delayMetadataPublication(upcoming);
    if (late !== undefined) await this.#replyBefore(late, group);
    while (this.#holds > 0 && !quorum.isStopped) await this.#until(() => this.#holds === 0);
    if (quorum.isStopped) return;
    this.#pending.splice(0, group.length);
    try {
      const changes = new MetadataChanges();
      for (const { part } of group) if (part !== undefined) this.#commit(part, changes);
      if (changes.list.length > 0) for (const listener of this.listeners) await listener(changes.list);
    } catch (error) {
      quorum.fail(error);
    }
    this.#appliedOffset = state.committed.offset + 1;
    this.#isPublishing = false;
    for (const { settle } of group) settle?.(quorum.isOnlyVoter && quorum.isStopped ? quorum.failure : undefined);
    this.#considerSnapshot();
  }

  /** The next committed record ends the delay, so that delays do not add up. */
  async #replyBefore(late: StepDelay, group: readonly Pending[]): Promise<void> {
    const { quorum } = this.#o;
    const endOffset = group.at(-1)?.endOffset ?? 0;
    this.#delayed = { late, endOffset };
    void this.#until(() => late.hasElapsed() || quorum.state.highWatermark > endOffset).then(() => late.end());
    for (const { settle } of group) settle?.();
    await late.whenElapsed;
    this.#delayed = undefined;
  }

  async #prepare(group: readonly Pending[], upcoming: readonly MetadataChange[]): Promise<void> {
    const { state, quorum, clock } = this.#o;
    let preview = { changes: upcoming, image: state.ahead };
    // New logs must not get the partitions or configs of later records, which another leader may replace.
    if (quorum.isLeader && !quorum.isOnlyVoter && upcoming.some(addsPartitions))
      preview = await inSlices(state.preview(group.flatMap(({ part }) => part ?? [])), new Slices(clock));
    for (const prepare of this.preparations) await prepare(preview.changes, preview.image);
  }

  #commit(part: LogPart, changes: MetadataChanges): void {
    this.#o.state.commit(part, changes);
    this.#snapshots.noteAppended(part.sizeInBytes);
  }
}

const addsPartitions = ({ kind }: MetadataChange): boolean => kind === 'topicCreated' || kind === 'partitionsAdded';

/**
 * Listeners have to see a topic before its deletion, and a new topic of the same name can be prepared only afterwards. The
 * parts from other leaders may be far apart in time, so each is a change of its own.
 */
function isSeparate({ upcoming = [], settle }: Pending): boolean {
  return settle === undefined ? upcoming.length > 0 : upcoming.some(({ kind }) => kind === 'topicDeleted');
}
