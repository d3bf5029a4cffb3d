/**
 * One run of the application, with a broker of its own. A service that exits is started again, as
 * Kubernetes does. A strike is one injected fault, and an outage is a long one.
 */
import { describeConfigs } from '../../admin/configs.ts';
import { alterGroupOffsets } from '../../admin/group-changes.ts';
import { describeGroups, type GroupMemberDescription } from '../../admin/group-kinds.ts';
import { listGroups } from '../../admin/groups.ts';
import { sleep } from '../../basics/sleep.ts';
import type { Kafka } from '../../client/kafka.ts';
import { produceBatch } from '../../client/writer/produce-request.ts';
import { fetchTopics } from '../../client/metadata.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { Broker } from '../../library/broker.ts';
import type { Fault } from '../../lab/faults.ts';
import type { Laboratory } from '../../lab/laboratory.ts';
import type { OutputRecord } from '../comparing/comparison.ts';
import { type Backlog, measureBacklog } from './backlog.ts';
import {
  type InputBatch,
  buildInputBatches,
  produceAbortedTransaction,
  splitInputBatches,
} from './input.ts';
import { type ConsumerLag, measureLag, type GroupSubscription } from './lag.ts';
import { createEmptyObservations, type SecondInstanceState } from '../events/observed.ts';
import { Outage } from '../events/outage.ts';
import { toOutputRecord } from '../comparing/outputs.ts';
import type {
  CallerSetup,
  InputRecord,
  InstanceNumber,
  LaunchedProcess,
  CheckCommandOutput,
  ProofSetup,
} from '../setup.ts';
import type { StrikeHit, StrikePoint } from '../events/strike.ts';
import { type OffsetAtRequest, TrafficMonitor } from './traffic.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { GROUP_KEY_TYPE, TRANSACTION_KEY_TYPE } from '../../wire/special-values.ts';
import { formatPartitionName, SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { Dependency } from './dependency.ts';

const MAX_RESTARTS = 3;
const RESTART_DELAY_MS = 300;
/**
 * A process that was started during an outage may take this many times as long as the first one
 * until it reads its input.
 */
const OVERDUE_STARTUP_FACTOR = 2;
/**
 * The time between SIGTERM and SIGKILL at the end of a run. A container needs the SIGTERM to stop.
 * The time is short, because the data of the run is not needed any more.
 */
const SHUTDOWN_GRACE_MS = 300;
/**
 * The time between SIGTERM and SIGKILL in a strike. Kubernetes waits 30 seconds, but an application
 * that still works after this time does not react to SIGTERM.
 */
const DEPLOYMENT_GRACE_MS = 5000;
const POLL_INTERVAL_MS = 50;
const MAX_REQUEST_ATTEMPTS = 400;
const MAX_CHECK_ATTEMPTS = 20;
/**
 * How far the clock is advanced to end open transactions: longer than `transaction.max.timeout.ms`.
 * New consumers cannot read the offsets of an open transaction.
 */
const TRANSACTION_EXPIRY_DURATION = '16m';

export interface ProcessExit {
  readonly exitCode: number;
  /** The last lines that the application had printed by then. */
  readonly outputTail: string;
  readonly isDuringOutage?: boolean;
}

const toRecordId = (partitionLabel: string, offset: number): string =>
  `${partitionLabel}@${offset}`;

/** Returns `orders` for `orders-3`. */
const stripPartitionIndex = (partitionLabel: string): string => partitionLabel.replace(/-\d+$/, '');

export class ApplicationTrialRun {
  readonly setup: ProofSetup;
  readonly #folder: string;
  readonly broker: Broker;
  readonly #laboratory: Laboratory;
  readonly traffic: TrafficMonitor;
  readonly dependencies: readonly Dependency[];
  readonly callerSetup: CallerSetup | undefined;
  readonly outage: Outage;
  /** The faults that keep hitting requests during an outage. They are removed when it ends. */
  readonly repeatingFaults: Fault[] = [];
  /** The time that a service took until it first read its input. */
  startupMs = 0;
  /** When the present process was started, if that was during an outage. */
  #startedInOutageAtMs: number | undefined;
  #replacedSessionExpiry: (() => void | Promise<void>) | undefined;
  /** The exits of the application that `kill` did not cause. */
  readonly exits: ProcessExit[] = [];
  readonly #inputRecordIds = new Set<string>();
  /** When a service got input, and how many records. */
  readonly inputChunks: { readonly timeMs: number; readonly count: number }[] = [];
  /** The end offset of the partition after each batch of input. */
  readonly inputEnds: OffsetAtRequest[] = [];
  /** The strikes that have taken place. */
  readonly strikeHits: StrikeHit[] = [];
  readonly observations = createEmptyObservations();
  /** The number of strikes that were tried. */
  attemptedStrikeCount = 0;
  outputCountBeforeInput = 0;
  #initialRows: readonly string[] = [];
  #program: LaunchedProcess | undefined;
  #instanceNumber: InstanceNumber = 1;
  #exitPromise: Promise<void> = Promise.resolve();
  #secondProgram: LaunchedProcess | undefined;
  /** Whether the application is expected to end. Otherwise, it is started again when it does. */
  isExpectedToExit: boolean;
  #stopPromise: Promise<void> = Promise.resolve();
  /**
   * The promise of the latest restart or handover of the broker or the process. The next one waits
   * for it.
   */
  #lastChange: Promise<void> = Promise.resolve();
  /** Why the application could not be started again. */
  #restartFailure: { readonly cause: unknown } | undefined;
  #writesBeforeInput = 0;
  #isClosed = false;
  #lastOutputChange = { bytes: 0, atMs: 0 };

  private constructor(
    setup: ProofSetup,
    folder: string,
    broker: Broker,
    laboratory: Laboratory,
    traffic: TrafficMonitor,
  ) {
    this.setup = setup;
    this.#folder = folder;
    this.broker = broker;
    this.#laboratory = laboratory;
    this.traffic = traffic;
    this.dependencies = (setup.listDependencyRoutes?.(folder) ?? []).map(
      (route) => new Dependency(route),
    );
    this.callerSetup = setup.prepareCaller?.(broker, folder);
    this.outage = new Outage(setup);
    this.isExpectedToExit = setup.input.length === 0;
  }

  static async open(setup: ProofSetup, runName: string): Promise<ApplicationTrialRun> {
    setup.reportProgress('preparing the run');
    const folder = await setup.prepareRun(runName);
    const broker = await setup.startBroker();

    const laboratory = await broker.laboratory;
    const traffic = new TrafficMonitor(
      await laboratory.requests(),
      setup.clock,
      (id) => laboratory.services.image.topicsById.get(id)?.name,
    );

    // Creates the coordinators' topics before the application starts. A cluster does that only once
    // in its life, so races with it are no ordinary timing.
    if (broker.timed.worstCase !== undefined) {
      for (const keyType of [GROUP_KEY_TYPE, TRANSACTION_KEY_TYPE]) {
        await laboratory.kafka.sendToAnyBroker('findCoordinator', { key: runName, keyType });
      }
    }

    const trial = new ApplicationTrialRun(setup, folder, broker, laboratory, traffic);
    try {
      for (const dependency of trial.dependencies) await dependency.open(setup.signal);
    } catch (error) {
      await trial.close();
      throw error;
    }
    return trial;
  }

  dependencyOf({ dependencyCall }: StrikePoint): Dependency {
    const dependency = this.dependencies.find(
      ({ name }) => name === dependencyCall?.target?.usage.name,
    );
    if (dependency === undefined) throw new Error('the strike names no service of --dependency');
    return dependency;
  }

  get kafka(): Kafka {
    return this.#laboratory.kafka;
  }

  get #inputTopics(): readonly string[] {
    return [...new Set(this.setup.input.map(({ topic }) => topic))];
  }

  isInputTopic(topic: string): boolean {
    return this.setup.input.some((record) => record.topic === topic);
  }

  /**
   * Whether a command that ends by itself has exited. An outage need not go on then, because the
   * command is started again only after it.
   */
  get hasJobEnded(): boolean {
    return this.isExpectedToExit && !this.isRunning;
  }

  get isRunning(): boolean {
    return this.#program !== undefined;
  }

  /**
   * Whether the present process has fetched any input. Kafka Streams first restores its state from
   * other topics.
   */
  get isReadingInput(): boolean {
    if (!this.isRunning) return false;

    const { fetchedPartitions } = this.traffic;
    return [...fetchedPartitions].some((label) => this.isInputTopic(stripPartitionIndex(label)));
  }

  /**
   * Whether the present process still has time to begin reading. The time is limited only for a
   * process that started during an outage, because it may have given up for good.
   */
  get isStarting(): boolean {
    if (this.isReadingInput) return false;
    if (!this.isRunning || this.#startedInOutageAtMs === undefined) return true;

    const elapsedMs = this.setup.clock.monotonic() - this.#startedInOutageAtMs;
    return this.outage.isRecovering || elapsedMs < OVERDUE_STARTUP_FACTOR * this.startupMs;
  }

  get hasWrittenSinceInput(): boolean {
    return this.traffic.writeCount > this.#writesBeforeInput;
  }

  /**
   * Whether the application has ended so often that it is not started again. A correct one may end
   * at each strike, and any number of times during an outage.
   */
  get hasExhaustedRestarts(): boolean {
    const countedExits = this.exits.filter(({ isDuringOutage }) => isDuringOutage !== true);
    return countedExits.length >= MAX_RESTARTS + Math.max(1, this.strikeHits.length);
  }

  /** Returns the partitions of these topics that the application has not read since it started. */
  async listUnreadPartitions(topics: readonly string[]): Promise<readonly string[]> {
    const topicMetadata = await fetchTopics(this.kafka, topics);
    const partitionLabels = topicMetadata.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex }) =>
        toPartitionKey({ topic: name, partition: partitionIndex }),
      ),
    );

    return partitionLabels.filter(
      (partitionLabel) => !this.traffic.fetchedPartitions.has(partitionLabel),
    );
  }

  /**
   * Commits the first offsets for groups, as if the application had run before. Otherwise, one that
   * starts at the end of new partitions would skip records if it is killed before its first commit.
   */
  async commitInitialOffsets(subscriptions: readonly GroupSubscription[]): Promise<void> {
    for (const { groupId, topic } of subscriptions) {
      await this.#waitForCoordinator(groupId);

      const topicMetadata = await fetchTopics(this.kafka, [topic]);
      const partitions = topicMetadata.flatMap((metadata) => metadata.partitions);
      const offsets = partitions.map(({ partitionIndex: partition }) => ({
        topic,
        partition,
        committedOffset: -1,
        newOffset: 0,
      }));
      await alterGroupOffsets({ groupId }, offsets, this.kafka);
    }
  }

  /**
   * Waits until the group's coordinator answers. The first request for a coordinator creates the
   * topic for offsets, which takes a moment.
   */
  async #waitForCoordinator(groupId: string): Promise<void> {
    const isReady = async (): Promise<boolean> => {
      await this.kafka.sendToAnyBroker('findCoordinator', {
        key: groupId,
        keyType: GROUP_KEY_TYPE,
      });
      const { groups } = await this.kafka.sendToAnyBroker('describeGroups', { groups: [groupId] });
      return groups.every(
        ({ errorCode }) =>
          errorCode === ErrorCode.NONE || errorCode === ErrorCode.GROUP_ID_NOT_FOUND,
      );
    };

    while (!(await isReady())) await this.sleep(POLL_INTERVAL_MS);
  }

  start(): void {
    const program = this.setup.launch(this.broker, this.#folder, this.#instanceNumber);
    this.#startedInOutageAtMs = this.outage.isActive ? this.setup.clock.monotonic() : undefined;
    this.traffic.onRestart();
    this.#supervise(program);
  }

  #supervise(program: LaunchedProcess): void {
    this.#program = program;
    this.#exitPromise = program.exitCodePromise
      .then((exitCode) => this.#onExit(program, exitCode))
      .catch((cause: unknown) => {
        this.#restartFailure = { cause };
      });
  }

  async #onExit(program: LaunchedProcess, exitCode: number): Promise<void> {
    // A process that `kill` has ended did not exit by itself, and must not be restarted from here.
    if (this.#program !== program) return;

    this.#program = undefined;
    this.captureRaceConditions();
    this.exits.push({
      exitCode,
      outputTail: this.outputTail,
      isDuringOutage: this.outage.isActive,
    });

    if (this.isExpectedToExit || this.hasExhaustedRestarts) return;
    await sleep(this.setup.clock, RESTART_DELAY_MS);
    if (this.outage.isActive) await this.outage.backOffRestart();
    await this.restartApplication();
  }

  /**
   * Stores which requests have run into delays of `--worst-case` so far. Only the first call
   * counts, because the requests of the next process would look like retries.
   */
  captureRaceConditions(): void {
    this.observations.races ??= this.broker.timed.worstCase?.races.listRated();
  }

  /** Starts a process in place of one that has ended, unless another one runs already. */
  restartApplication(): Promise<void> {
    return this.#runExclusively(async () => {
      if (this.#isClosed || this.#program !== undefined) return;
      if (this.#replacedSessionExpiry === undefined) await this.#expireSessionsAndTransactions();
      else await this.#replacedSessionExpiry();
      if (!this.#isClosed) this.start();
    });
  }

  /**
   * Makes later restarts call `onRestart` instead of ending the old sessions and transactions.
   * Undefined restores the usual behaviour.
   */
  async replaceSessionExpiry(onRestart: (() => void | Promise<void>) | undefined): Promise<void> {
    this.#replacedSessionExpiry = onRestart;
    await this.#lastChange;
  }

  restartBroker(pauseMs: number): Promise<void> {
    return this.#runExclusively(async () => {
      await this.broker.restart({ pauseMs });
      this.observations.brokerRestarts++;
    });
  }

  #runExclusively(change: () => Promise<void>): Promise<void> {
    const result = this.#lastChange.then(change);
    this.#lastChange = result.catch(() => undefined);
    return result;
  }

  /**
   * Sends a signal to the application, and SIGKILL after `graceMs`. Resolves when the process has
   * ended.
   */
  kill(signal: NodeJS.Signals = 'SIGKILL', graceMs = DEPLOYMENT_GRACE_MS): Promise<void> {
    const program = this.#program;
    this.#program = undefined;
    if (program !== undefined) this.#stopPromise = this.#stop(program, signal, graceMs);
    return this.#stopPromise;
  }

  async #stop(program: LaunchedProcess, signal: NodeJS.Signals, graceMs: number): Promise<void> {
    const sentSignal = program.signal(signal);
    if (sentSignal !== undefined && !this.#isClosed) this.observations.signals.push(sentSignal);

    const timer = this.setup.clock.after(graceMs, () => void program.signal('SIGKILL'));
    await program.exitCodePromise;
    timer.cancel();
  }

  /** Suspends the process, as a long garbage collection does. */
  async suspendApplicationWhile(wait: () => Promise<void>): Promise<void> {
    const program = this.#program;
    program?.signal('SIGSTOP');
    await wait().finally(() => program?.signal('SIGCONT'));
  }

  launchSecondInstance(olderMemberIds: readonly string[]): SecondInstanceState {
    const secondInstance: SecondInstanceState = { step: 'started', olderMemberIds };
    this.observations.secondInstance = secondInstance;
    // 2 is the number of the instance.
    const program = this.setup.launch(this.broker, this.#folder, 2);
    this.#secondProgram = program;

    void program.exitCodePromise.then((exitCode) => {
      if (this.#isClosed || this.#secondProgram !== program) return;
      secondInstance.exitCode = exitCode;
      secondInstance.outputTail = this.secondInstanceOutput;
    });
    return secondInstance;
  }

  async killSecondInstance(): Promise<void> {
    const program = this.#secondProgram;
    this.#secondProgram = undefined;
    if (program !== undefined) await this.#stop(program, 'SIGKILL', DEPLOYMENT_GRACE_MS);
  }

  /** Ends the first process with SIGTERM. From now on, the second one is started again if it exits. */
  handOverToSecondInstance(): Promise<void> {
    return this.#runExclusively(async () => {
      const program = this.#secondProgram;
      if (program === undefined) return;

      const stopPromise = this.kill('SIGTERM');
      this.#secondProgram = undefined;
      this.#instanceNumber = 2;
      this.#supervise(program);
      await stopPromise;
    });
  }

  get secondInstanceOutput(): string {
    return this.setup.readOutputTail(this.#folder, 2);
  }

  /** The members of all groups. */
  async listGroupMembers(): Promise<readonly GroupMemberDescription[]> {
    const { kafka } = this;
    const groups = await this.retryWhileRefused(async () =>
      describeGroups(await listGroups(kafka), kafka, kafka.sendToAnyBroker),
    );
    return groups.flatMap(({ members }) => members);
  }

  /**
   * Ends the sessions and the transactions of a process that has ended, so that a new one can go on
   * at once.
   */
  async #expireSessionsAndTransactions(): Promise<void> {
    await this.expelAllMembers();
    const { time } = this.broker;
    await time.advance(TRANSACTION_EXPIRY_DURATION, { keepMembers: true });
    // Sets the clock back, because the report shows the times of requests.
    time.reset();
  }

  /** Removes all members from all groups, as if their sessions had expired. */
  async expelAllMembers(): Promise<void> {
    this.observations.expelledMembers += (await this.listGroupMembers()).length;

    const lag = await this.measureLag();
    for (const groupId of lag.groupIds) await this.broker.expel(groupId);
  }

  rebalanceAllGroups(): Promise<void> {
    return this.retryWhileRefused(async () => {
      for (const { groupId, state } of await listGroups(this.kafka)) {
        if (state !== 'Empty') await this.broker.rebalance(groupId);
      }
    });
  }

  /**
   * Writes `records` to their topics, partition by partition, if `shouldProduce` selects it.
   * Returns the batches in the order in which they were written.
   */
  async produceInput(
    records: readonly InputRecord[],
    shouldProduce = (_batch: InputBatch): boolean => true,
  ): Promise<readonly InputBatch[]> {
    const batches = (await this.#buildBatches(records)).filter(shouldProduce);
    if (batches.length === 0) return batches;
    const parts = await splitInputBatches(batches, this.kafka);

    this.#writesBeforeInput = this.traffic.writeCount;
    this.inputChunks.push({
      timeMs: this.setup.clock.now(),
      count: batches.reduce((sum, batch) => sum + batch.records.length, 0),
    });

    const requestId = this.traffic.requests.at(-1)?.id ?? 0;
    for (const batch of parts) {
      const baseOffset = await produceBatch(batch, batch.records, this.kafka);
      const offset = baseOffset + batch.records.length;
      this.inputEnds.push({ requestId, partitionName: toPartitionKey(batch), offset });
      for (const index of batch.records.keys()) {
        this.#inputRecordIds.add(toRecordId(toPartitionKey(batch), baseOffset + index));
      }
    }

    this.observations.extraInputRecordCount = Math.max(
      0,
      this.#inputRecordIds.size - this.setup.input.length,
    );
    this.traffic.markActivity();
    return batches;
  }

  async produceAbortedInput(records: readonly InputRecord[]): Promise<void> {
    await produceAbortedTransaction(await this.#buildBatches(records), this.kafka, (step) =>
      this.retryWhileRefused(step),
    );
    this.observations.abortedRecords += records.length;
  }

  async #buildBatches(records: readonly InputRecord[]): Promise<InputBatch[]> {
    const remappedRecords = await this.setup.schemas?.remapSchemaIds(records, this.broker);
    return buildInputBatches(remappedRecords ?? records, this.kafka);
  }

  measureLag(): Promise<ConsumerLag> {
    return this.retryWhileRefused(() => measureLag(this.#inputTopics, this.kafka));
  }

  measureBacklog(): Promise<Backlog> {
    return this.retryWhileRefused(async () => {
      const hasAbortedInput = this.observations.abortedRecords > 0;
      const backlog = await measureBacklog(
        this.#inputTopics,
        this.broker,
        this.kafka,
        hasAbortedInput,
      );
      if (backlog.uncommittedSubscriptions.every(({ topic }) => this.isInputTopic(topic))) {
        return backlog;
      }

      // Does not wait for commits in compacted topics, because a group that keeps its state in one
      // never commits offsets for it.
      const compactedTopics = await this.listCompactedTopics();
      return {
        ...backlog,
        uncommittedSubscriptions: backlog.uncommittedSubscriptions.filter(
          ({ topic }) => this.isInputTopic(topic) || !compactedTopics.has(topic),
        ),
      };
    });
  }

  /**
   * Retries `operation` after a Refusal. The broker refuses requests about a group or a topic while
   * it creates or loads them.
   */
  async retryWhileRefused<T>(operation: () => Promise<T>): Promise<T> {
    for (let tries = 1; ; tries++) {
      try {
        return await operation();
      } catch (error) {
        if (!(error instanceof Refusal) || tries === MAX_REQUEST_ATTEMPTS) throw error;
      }
      await this.sleep(POLL_INTERVAL_MS);
    }
  }

  /** The records that the application has written, topic by topic, each in the order of time. */
  async readOutputs(): Promise<OutputRecord[]> {
    const records: OutputRecord[] = [];
    for (const topic of await this.#listUserTopics()) {
      for (const message of await this.broker.messages(topic, { decoded: true })) {
        // The application may write to its input topics, too, so input is recognized by its offset.
        const recordId = toRecordId(formatPartitionName(topic, message.partition), message.offset);
        if (!this.#inputRecordIds.has(recordId)) records.push(toOutputRecord(topic, message));
      }
    }

    return records;
  }

  async #listUserTopics(): Promise<string[]> {
    const topics = await fetchTopics(this.kafka);
    return topics
      .filter(({ name, isInternal }) => !isInternal && name !== SCHEMAS_TOPIC)
      .map(({ name }) => name);
  }

  async listCompactedTopics(): Promise<ReadonlySet<string>> {
    const compactedTopics = new Set<string>();
    for (const name of await this.#listUserTopics()) {
      const { configs } = await describeConfigs(
        { type: ConfigResourceType.TOPIC, name },
        this.kafka,
        ['cleanup.policy'],
      );
      if (configs.some(({ value }) => value?.includes('compact'))) compactedTopics.add(name);
    }

    return compactedTopics;
  }

  /** For each input topic, the number of partitions that got records. */
  get inputPartitionCountByTopic(): ReadonlyMap<string, number> {
    const partitionLabels = new Set(
      [...this.#inputRecordIds].map((recordId) => recordId.replace(/@\d+$/, '')),
    );
    const partitionsByTopic = Map.groupBy([...partitionLabels], stripPartitionIndex);
    return new Map(
      [...partitionsByTopic].map(([topic, topicPartitions]) => [topic, topicPartitions.length]),
    );
  }

  /**
   * Remembers the records and the rows of `--check` that exist before the application gets work.
   * With `expectsCheckRows`, throws an Error if `--check` keeps failing.
   */
  async captureInitialState(expectsCheckRows = false): Promise<void> {
    this.outputCountBeforeInput = (await this.readOutputs()).length;
    let rows = await this.tryReadRows();

    // Retries only if rows are expected. A failure is normal if the application creates its table
    // with the first row. But existing rows that a lock hides would later count as new ones.
    for (let tries = 1; rows === undefined && expectsCheckRows; tries++) {
      if (tries === MAX_CHECK_ATTEMPTS) {
        throw new Error(`--check failed ${tries} times before the application got any work`);
      }
      await this.sleep(tries * POLL_INTERVAL_MS);
      rows = await this.tryReadRows();
    }

    this.#initialRows = rows?.linesAfterInput ?? [];
  }

  /** Runs the command of `--check`. Returns undefined if there is none, or if it fails. */
  async tryReadRows(): Promise<CheckCommandOutput | undefined> {
    const currentRows = await this.setup.runCheckCommand?.(this.broker, this.#folder);
    if (currentRows === undefined || currentRows instanceof Error) return undefined;
    return { linesBeforeInput: this.#initialRows, linesAfterInput: currentRows };
  }

  /** Runs the command of `--check` at the end of the run. Throws an Error if the command fails. */
  async readFinalRows(): Promise<CheckCommandOutput | undefined> {
    const { runCheckCommand } = this.setup;
    const rows = await this.tryReadRows();
    if (runCheckCommand === undefined || rows !== undefined) return rows;

    // Stops the application and tries again, because it may hold a lock on its database.
    await this.#stopAll();
    const currentRows = await runCheckCommand(this.broker, this.#folder);
    if (currentRows instanceof Error) throw currentRows;
    return { linesBeforeInput: this.#initialRows, linesAfterInput: currentRows };
  }

  /** The last lines that the application printed. */
  get outputTail(): string {
    return this.setup.readOutputTail(this.#folder, this.#instanceNumber);
  }

  /** Returns the time since the application last worked or printed anything. */
  getMsSinceWorkOrOutput(): number {
    const now = this.setup.clock.monotonic();
    const bytes = this.setup.getOutputSizeBytes(this.#folder);
    if (bytes !== this.#lastOutputChange.bytes) this.#lastOutputChange = { bytes, atMs: now };

    return Math.min(this.traffic.getIdleMs(), now - this.#lastOutputChange.atMs);
  }

  /**
   * Sleeps, and then throws if the proof was interrupted, or if the application could not be
   * started again.
   */
  async sleep(ms: number): Promise<void> {
    await sleep(this.setup.clock, ms);
    this.setup.signal.throwIfAborted();
    if (this.#restartFailure !== undefined) throw this.#restartFailure.cause;
  }

  async #stopAll(): Promise<void> {
    this.#isClosed = true;
    if (this.#secondProgram !== undefined) {
      await this.#stop(this.#secondProgram, 'SIGTERM', SHUTDOWN_GRACE_MS);
    }
    await this.kill('SIGTERM', SHUTDOWN_GRACE_MS);
    await this.#exitPromise;
  }

  async close(): Promise<void> {
    await this.#stopAll();
    for (const dependency of this.dependencies) await dependency.close();
    await this.broker.stop();
    await this.setup.removeRunFolder(this.#folder);
  }
}
