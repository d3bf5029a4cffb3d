/** One run of the application, with a broker of its own. A service that exits is started again, as Kubernetes does. */
import { describedConfigs } from '../admin/configs.ts';
import { moveOffsets } from '../admin/group-changes.ts';
import { describedGroups, type Member } from '../admin/group-kinds.ts';
import { listedGroups } from '../admin/groups.ts';
import { sleep } from '../basics/sleep.ts';
import type { Kafka } from '../client/kafka.ts';
import { produceBatch } from '../client/writer/produce-request.ts';
import { topicsOf } from '../client/metadata.ts';
import { placeOf } from '../client/partition-offsets.ts';
import { Refusal } from '../wire/refusal.ts';
import type { Broker } from '../broker/broker.ts';
import type { Laboratory } from '../lab/laboratory.ts';
import type { OutputRecord } from './comparison.ts';
import { type Backlog, backlogOf } from './backlog.ts';
import { type Batch, batchesOf, writeAborted } from './input.ts';
import { type Lag, lagOf, type Reader } from './lag.ts';
import { nothingObserved, type Second } from './observed.ts';
import { outputOf } from './outputs.ts';
import type { InputRecord, Launched, Rows, Setup } from './setup.ts';
import type { Struck } from './strike.ts';
import { Traffic } from './traffic.ts';
import { ConfigResourceType } from '../wire/config-resource.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { groupedBy } from '../basics/grouped-by.ts';
import { GROUP_KEY_TYPE, TRANSACTION_KEY_TYPE } from '../wire/special-values.ts';
import { formatPartitionName, SCHEMAS_TOPIC } from '../wire/topic-name.ts';

const MOST_RESTARTS = 3;
const RESTART_MS = 300;
/** Time to react to SIGTERM, which a container needs to hear. The data of the run is not needed any more. */
const STOP_MS = 300;
/** The same in a deployment. Kubernetes waits 30 seconds, but an application that still works after this time does not react. */
const GRACE_MS = 5000;
const TICK_MS = 50;
const MOST_TRIES = 400;
const MOST_CHECKS = 20;
/** Longer than `transaction.max.timeout.ms`. New consumers cannot read the offsets of an open transaction. */
const LONGEST_TRANSACTION = '16m';

export interface Exit {
  readonly status: number;
  /** The last lines that the application had printed by then. */
  readonly printed: string;
}

export class Trial {
  readonly setup: Setup;
  readonly #folder: string;
  readonly broker: Broker;
  readonly #laboratory: Laboratory;
  readonly traffic: Traffic;
  /** When the application ended by itself. */
  readonly exits: Exit[] = [];
  readonly #fed = new Set<string>();
  /** When a service got input, and how many records. */
  readonly portions: { readonly timeMs: number; readonly count: number }[] = [];
  readonly struck: Struck[] = [];
  readonly observed = nothingObserved();
  /** The number of strikes that were tried. */
  tried = 0;
  outputsBefore = 0;
  #rowsBefore: readonly string[] = [];
  #program: Launched | undefined;
  #ended: Promise<void> = Promise.resolve();
  #second: Launched | undefined;
  /** Whether the application is expected to end. Otherwise, it is started again when it does. */
  endsByItself: boolean;
  #stopping: Promise<void> = Promise.resolve();
  /** The last change to the broker or the process. Such changes run one after the other. */
  #change: Promise<void> = Promise.resolve();
  /** Why the application could not be started again. */
  #failure: { readonly cause: unknown } | undefined;
  #writesBeforeInput = 0;
  #isClosed = false;
  #printed = { bytes: 0, atMs: 0 };

  private constructor(setup: Setup, folder: string, broker: Broker, laboratory: Laboratory, traffic: Traffic) {
    this.setup = setup;
    this.#folder = folder;
    this.broker = broker;
    this.#laboratory = laboratory;
    this.traffic = traffic;
    this.endsByItself = setup.input.length === 0;
  }

  static async open(setup: Setup, name: string): Promise<Trial> {
    setup.progress('preparing the run');
    const folder = await setup.prepare(name);
    const broker = await setup.startBroker();
    const laboratory = await broker.laboratory;
    const traffic = new Traffic(
      await laboratory.requests(),
      setup.clock,
      (id) => laboratory.services.image.topicsById.get(id)?.name,
    );
    // A cluster creates the topics of its coordinators only once in its life, so these races are no ordinary timing.
    if (broker.timed.worstCase !== undefined)
      for (const keyType of [GROUP_KEY_TYPE, TRANSACTION_KEY_TYPE])
        await laboratory.kafka.any('findCoordinator', { key: name, keyType });
    return new Trial(setup, folder, broker, laboratory, traffic);
  }

  get kafka(): Kafka {
    return this.#laboratory.kafka;
  }

  get #inputs(): readonly string[] {
    return [...new Set(this.setup.input.map(({ topic }) => topic))];
  }

  isInput(topic: string): boolean {
    return this.setup.input.some((one) => one.topic === topic);
  }

  get isRunning(): boolean {
    return this.#program !== undefined;
  }

  /** Whether the present process has fetched any input. Kafka Streams first restores its state from other topics. */
  get readsInput(): boolean {
    return this.isRunning && [...this.traffic.fetched].some((place) => this.isInput(place.replace(/-\d+$/, '')));
  }

  get hasWrittenSinceInput(): boolean {
    return this.traffic.writes > this.#writesBeforeInput;
  }

  /** Whether the application has ended so often that it is not started again. A right one may end at each strike. */
  get hasGivenUp(): boolean {
    return this.exits.length >= MOST_RESTARTS + Math.max(1, this.struck.length);
  }

  /** Returns the partitions of these topics that the application has not read since it started. */
  async unread(topics: readonly string[]): Promise<readonly string[]> {
    const all = (await topicsOf(this.kafka, topics)).flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex }) => placeOf({ topic: name, partition: partitionIndex })),
    );
    return all.filter((place) => !this.traffic.fetched.has(place));
  }

  /**
   * Commits the first offsets for groups, as if the application had run before. Otherwise, one that starts at the end of new
   * partitions would skip records if it is killed before its first commit.
   */
  async commitStart(readers: readonly Reader[]): Promise<void> {
    for (const { groupId, topic } of readers) {
      await this.#findCoordinator(groupId);
      const partitions = (await topicsOf(this.kafka, [topic])).flatMap((one) => one.partitions);
      const offsets = partitions.map(({ partitionIndex: partition }) => ({
        topic,
        partition,
        committedOffset: -1,
        newOffset: 0,
      }));
      await moveOffsets({ groupId }, offsets, this.kafka);
    }
  }

  /** The first request for a coordinator creates the topic for offsets, which takes a moment. */
  async #findCoordinator(groupId: string): Promise<void> {
    const isReady = async (): Promise<boolean> => {
      await this.kafka.any('findCoordinator', { key: groupId, keyType: GROUP_KEY_TYPE });
      const { groups } = await this.kafka.any('describeGroups', { groups: [groupId] });
      return groups.every(({ errorCode }) => errorCode === ErrorCode.NONE || errorCode === ErrorCode.GROUP_ID_NOT_FOUND);
    };
    while (!(await isReady())) await this.pause(TICK_MS);
  }

  start(): void {
    const program = this.setup.launch(this.broker, this.#folder);
    this.#program = program;
    this.traffic.restarted();
    this.#ended = program.status
      .then((status) => this.#onExit(program, status))
      .catch((cause: unknown) => void (this.#failure = { cause }));
  }

  async #onExit(program: Launched, status: number): Promise<void> {
    if (this.#program !== program) return;
    this.#program = undefined;
    this.noteRaces();
    this.exits.push({ status, printed: this.output });
    if (this.endsByItself || this.hasGivenUp) return;
    await sleep(this.setup.clock, RESTART_MS);
    await this.startAgain();
  }

  /** Only the first call counts, because the requests of the next process would look like retries. */
  noteRaces(): void {
    this.observed.races ??= this.broker.timed.worstCase?.races.list().map((race) => ({ ...race }));
  }

  /** Starts a process in place of one that has ended, unless another one runs already. */
  startAgain(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#isClosed || this.#program !== undefined) return;
      await this.#forgetProcess();
      if (!this.#isClosed) this.start();
    });
  }

  restartBroker(pauseMs: number): Promise<void> {
    return this.#inTurn(async () => {
      await this.broker.restart({ pauseMs });
      this.observed.brokerRestarts++;
    });
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.#change.then(change);
    this.#change = done.catch(() => undefined);
    return done;
  }

  /** Ends the application in a way that it cannot see coming, and waits until it has ended. */
  kill(signal: NodeJS.Signals = 'SIGKILL', graceMs = GRACE_MS): Promise<void> {
    const program = this.#program;
    this.#program = undefined;
    if (program !== undefined) this.#stopping = this.#stop(program, signal, graceMs);
    return this.#stopping;
  }

  async #stop(program: Launched, signal: NodeJS.Signals, graceMs: number): Promise<void> {
    const sent = program.signal(signal);
    if (sent !== undefined && !this.#isClosed) this.observed.signals.push(sent);
    const timer = this.setup.clock.after(graceMs, () => void program.signal('SIGKILL'));
    await program.status;
    timer.cancel();
  }

  /** Suspends the process, as a long garbage collection does. */
  async suspendWhile(wait: () => Promise<void>): Promise<void> {
    const program = this.#program;
    program?.signal('SIGSTOP');
    await wait().finally(() => program?.signal('SIGCONT'));
  }

  launchSecond(): Second {
    const second: Second = { step: 'started' };
    this.observed.second = second;
    this.#second = this.setup.launch(this.broker, this.#folder, 2);
    void this.#second.status.then((status) => {
      if (!this.#isClosed) Object.assign(second, { status, printed: this.secondOutput });
    });
    return second;
  }

  get secondOutput(): string {
    return this.setup.output(this.#folder, 2);
  }

  /** The members of all groups. */
  async members(): Promise<readonly Member[]> {
    const { kafka } = this;
    const groups = await this.#onceLoaded(async () => describedGroups(await listedGroups(kafka), kafka, kafka.any));
    return groups.flatMap(({ members }) => members);
  }

  /** Ends the sessions and the transactions of a process that has ended, so that a new one can go on at once. */
  async #forgetProcess(): Promise<void> {
    await this.expelAll();
    const { time } = this.broker;
    await time.advance(LONGEST_TRANSACTION, { keepMembers: true });
    // The report shows the time of requests.
    time.reset();
  }

  /** The group removes all its members. */
  async expelAll(): Promise<void> {
    this.observed.expelledMembers += (await this.members()).length;
    for (const group of (await this.lag()).groups) await this.broker.expel(group);
  }

  /** `isWanted` selects partitions. Returns the batches in the order in which they were written. */
  async feed(records: readonly InputRecord[], isWanted = (_batch: Batch): boolean => true): Promise<readonly Batch[]> {
    const batches = (await this.#batchesOf(records)).filter(isWanted);
    if (batches.length === 0) return batches;
    this.#writesBeforeInput = this.traffic.writes;
    this.portions.push({ timeMs: this.setup.clock.now(), count: batches.reduce((sum, one) => sum + one.records.length, 0) });
    for (const batch of batches) {
      const first = await produceBatch(batch, batch.records, this.kafka);
      for (const index of batch.records.keys()) this.#fed.add(`${placeOf(batch)}@${first + index}`);
    }
    this.observed.extraRecords = Math.max(0, this.#fed.size - this.setup.input.length);
    this.traffic.worked();
    return batches;
  }

  async feedAborted(records: readonly InputRecord[]): Promise<void> {
    await writeAborted(await this.#batchesOf(records), this.kafka, (step) => this.#onceLoaded(step));
    this.observed.abortedRecords += records.length;
  }

  async #batchesOf(records: readonly InputRecord[]): Promise<Batch[]> {
    return batchesOf((await this.setup.schemas?.mapped(records, this.broker)) ?? records, this.kafka);
  }

  lag(): Promise<Lag> {
    return this.#onceLoaded(() => lagOf(this.#inputs, this.kafka));
  }

  backlog(): Promise<Backlog> {
    return this.#onceLoaded(async () => {
      const backlog = await backlogOf(this.#inputs, this.broker, this.kafka);
      if (backlog.newReaders.every(({ topic }) => this.isInput(topic))) return backlog;
      // A group that keeps its state in a compacted topic never commits offsets for it.
      const compacted = await this.compactedTopics();
      return { ...backlog, newReaders: backlog.newReaders.filter(({ topic }) => this.isInput(topic) || !compacted.has(topic)) };
    });
  }

  /** The broker refuses questions about a group or a topic while it creates or loads them. */
  async #onceLoaded<T>(ask: () => Promise<T>): Promise<T> {
    for (let tries = 1; ; tries++) {
      try {
        return await ask();
      } catch (error) {
        if (!(error instanceof Refusal) || tries === MOST_TRIES) throw error;
      }
      await this.pause(TICK_MS);
    }
  }

  /** What the application has written, in the order of time. */
  async outputs(): Promise<OutputRecord[]> {
    const all: OutputRecord[] = [];
    for (const topic of await this.#topics())
      for (const message of await this.broker.messages(topic, { decoded: true }))
        if (!this.#fed.has(`${formatPartitionName(topic, message.partition)}@${message.offset}`))
          all.push(outputOf(topic, message));
    return all;
  }

  async #topics(): Promise<string[]> {
    return (await topicsOf(this.kafka)).flatMap(({ name, isInternal }) => (isInternal || name === SCHEMAS_TOPIC ? [] : [name]));
  }

  async compactedTopics(): Promise<ReadonlySet<string>> {
    const compacted = new Set<string>();
    for (const name of await this.#topics()) {
      const { configs } = await describedConfigs({ type: ConfigResourceType.TOPIC, name }, this.kafka, ['cleanup.policy']);
      if (configs.some(({ value }) => value?.includes('compact'))) compacted.add(name);
    }
    return compacted;
  }

  /** For each input topic, the number of partitions that got records. */
  get partitions(): ReadonlyMap<string, number> {
    const places = new Set([...this.#fed].map((record) => record.replace(/@\d+$/, '')));
    const byTopic = groupedBy([...places], (place) => place.replace(/-\d+$/, ''));
    return new Map([...byTopic].map(([topic, all]) => [topic, all.length]));
  }

  /** Remembers what is there before the application works. Throws an Error if there are rows, but `--check` keeps failing. */
  async noteStart(hasRows = false): Promise<void> {
    this.outputsBefore = (await this.outputs()).length;
    let rows = await this.rowsSoFar();
    // The application may create its table only with the first row. But rows that a lock hides would later count as new ones.
    for (let tries = 1; rows === undefined && hasRows; tries++) {
      if (tries === MOST_CHECKS) throw new Error(`--check failed ${tries} times before the application got any work`);
      await this.pause(tries * TICK_MS);
      rows = await this.rowsSoFar();
    }
    this.#rowsBefore = rows?.after ?? [];
  }

  /** Runs the command of `--check`. Returns undefined if there is none, or if it fails. */
  async rowsSoFar(): Promise<Rows | undefined> {
    const after = await this.setup.check?.(this.broker, this.#folder);
    return after === undefined || after instanceof Error ? undefined : { before: this.#rowsBefore, after };
  }

  /** The same at the end of the run. Throws an Error if the command fails. */
  async rows(): Promise<Rows | undefined> {
    const { check } = this.setup;
    const rows = await this.rowsSoFar();
    if (check === undefined || rows !== undefined) return rows;
    // The application may hold a lock on its database.
    await this.#stopAll();
    const after = await check(this.broker, this.#folder);
    if (after instanceof Error) throw after;
    return { before: this.#rowsBefore, after };
  }

  /** The last lines that the application printed. */
  get output(): string {
    return this.setup.output(this.#folder);
  }

  /** Returns the time since the application last worked or printed anything. */
  silentMs(): number {
    const now = this.setup.clock.monotonic();
    const bytes = this.setup.printedBytes(this.#folder);
    if (bytes !== this.#printed.bytes) this.#printed = { bytes, atMs: now };
    return Math.min(this.traffic.idleMs(), now - this.#printed.atMs);
  }

  /** Throws if the proof is interrupted, or if the application could not be started again. */
  async pause(ms: number): Promise<void> {
    await sleep(this.setup.clock, ms);
    this.setup.signal.throwIfAborted();
    if (this.#failure !== undefined) throw this.#failure.cause;
  }

  async #stopAll(): Promise<void> {
    this.#isClosed = true;
    if (this.#second !== undefined) await this.#stop(this.#second, 'SIGTERM', STOP_MS);
    await this.kill('SIGTERM', STOP_MS);
    await this.#ended;
  }

  async close(): Promise<void> {
    await this.#stopAll();
    await this.broker.stop();
    await this.setup.clear(this.#folder);
  }
}
