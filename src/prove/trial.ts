/** One run of the application, with a broker of its own. A service that exits is started again, as Kubernetes does. */
import { describedGroups } from '../admin/group-kinds.ts';
import { moveOffsets } from '../admin/group-changes.ts';
import { listedGroups } from '../admin/groups.ts';
import { sleep } from '../basics/sleep.ts';
import type { Kafka } from '../client/kafka.ts';
import { produceBatch } from '../client/writer/produce-request.ts';
import { partitionOf } from '../client/partitioner.ts';
import { topicsOf } from '../client/metadata.ts';
import { placeOf } from '../client/partition-offsets.ts';
import type { Broker } from '../broker/broker.ts';
import type { Laboratory } from '../lab/laboratory.ts';
import type { OutputRecord } from './comparison.ts';
import { type Lag, lagOf, type Reader } from './lag.ts';
import { outputOf } from './outputs.ts';
import type { Rows } from './run.ts';
import type { InputRecord, Launched, Setup } from './setup.ts';
import { Traffic } from './traffic.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { groupedBy } from '../basics/grouped-by.ts';
import { SCHEMAS_TOPIC } from '../wire/topic-name.ts';

const MOST_RESTARTS = 3;
const RESTART_MS = 300;
/** Time to react to SIGTERM, which a container needs to hear. The data of the run is not needed any more. */
const STOP_MS = 300;
/** Time for a second process to start and to join its group. */
const JOIN_MS = 15_000;
const TICK_MS = 50;
const GROUP_KEY = 0;
/** Longer than `transaction.max.timeout.ms`. New consumers cannot read the offsets of an open transaction. */
const LONGEST_TRANSACTION = '16m';
/** Topics in which Kafka Streams keeps the state of an application. */
const OF_STREAMS = /-(?:changelog|repartition)$/;

export interface Exit {
  readonly status: number;
  readonly timeMs: number;
  readonly isAfterEvent: boolean;
  /** The last lines that the application had printed by then. */
  readonly printed: string;
}

export class Trial {
  readonly #setup: Setup;
  readonly #folder: string;
  readonly broker: Broker;
  readonly #laboratory: Laboratory;
  readonly traffic: Traffic;
  /** When the application ended by itself. */
  readonly exits: Exit[] = [];
  readonly #fed = new Set<string>();
  /** Whether the event has happened. */
  isAfterEvent = false;
  outputsBefore = 0;
  #rowsBefore: readonly string[] = [];
  #program: Launched | undefined;
  #ended: Promise<void> = Promise.resolve();
  #second: Launched | undefined;
  #isClosed = false;
  #printed = { bytes: 0, atMs: 0 };

  private constructor(setup: Setup, folder: string, broker: Broker, laboratory: Laboratory, traffic: Traffic) {
    this.#setup = setup;
    this.#folder = folder;
    this.broker = broker;
    this.#laboratory = laboratory;
    this.traffic = traffic;
  }

  static async open(setup: Setup, name: string): Promise<Trial> {
    const folder = await setup.prepare(name);
    const broker = await setup.startBroker();
    const laboratory = await broker.laboratory;
    const traffic = new Traffic(
      await laboratory.requests(),
      setup.clock,
      (id) => laboratory.services.image.topicsById.get(id)?.name,
    );
    return new Trial(setup, folder, broker, laboratory, traffic);
  }

  get kafka(): Kafka {
    return this.#laboratory.kafka;
  }

  /** Whether the application ends by itself. */
  get isTest(): boolean {
    return this.#setup.input.length === 0;
  }

  /** Whether the application has ended so often that it is not started again. */
  get hasGivenUp(): boolean {
    return this.exits.length > MOST_RESTARTS;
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
      await this.kafka.any('findCoordinator', { key: groupId, keyType: GROUP_KEY });
      const { groups } = await this.kafka.any('describeGroups', { groups: [groupId] });
      return groups.every(({ errorCode }) => errorCode === ErrorCode.NONE || errorCode === ErrorCode.GROUP_ID_NOT_FOUND);
    };
    while (!(await isReady())) await this.pause(TICK_MS);
  }

  start(): void {
    const program = this.#setup.launch(this.broker, this.#folder);
    this.#program = program;
    this.traffic.restarted();
    this.#ended = program.status.then((status) => this.#onExit(program, status));
  }

  async #onExit(program: Launched, status: number): Promise<void> {
    if (this.#program !== program) return;
    this.#program = undefined;
    this.exits.push({ status, timeMs: this.#setup.clock.now(), isAfterEvent: this.isAfterEvent, printed: this.output });
    if (this.isTest || this.hasGivenUp) return;
    await this.pause(RESTART_MS);
    if (this.#isClosed) return;
    await this.forgetProcess();
    if (!this.#isClosed) this.start();
  }

  /** Ends the application in a way that it cannot see coming, and waits until it has ended. */
  async kill(signal: NodeJS.Signals = 'SIGKILL', graceMs = STOP_MS): Promise<void> {
    const program = this.#program;
    this.#program = undefined;
    if (program === undefined) return;
    await this.#stop(program, signal, graceMs);
  }

  async #stop(program: Launched, signal: NodeJS.Signals, graceMs: number): Promise<void> {
    program.signal(signal);
    const timer = this.#setup.clock.after(graceMs, () => program.signal('SIGKILL'));
    await program.status;
    timer.cancel();
  }

  /** Starts another process, and waits until it has joined a group. It may also end, if only one can use a port or a file. */
  async startSecond(): Promise<void> {
    const { clock } = this.#setup;
    const before = await this.#countMembers();
    const second = this.#setup.launch(this.broker, this.#folder);
    this.#second = second;
    let hasEnded = false;
    void second.status.then(() => (hasEnded = true));
    const deadlineMs = clock.monotonic() + JOIN_MS;
    while (!hasEnded && clock.monotonic() < deadlineMs && (await this.#countMembers()) <= before) await this.pause(TICK_MS);
    this.traffic.worked();
  }

  async #countMembers(): Promise<number> {
    const groups = await describedGroups(await listedGroups(this.kafka), this.kafka, this.kafka.any);
    return groups.reduce((sum, { members }) => sum + members.length, 0);
  }

  /** Ends the sessions and the transactions of a process that has ended, so that a new one can go on at once. */
  async forgetProcess(): Promise<void> {
    await this.expelAll();
    const { time } = this.broker;
    await time.advance(LONGEST_TRANSACTION, { keepMembers: true });
    // The report shows the time of requests.
    time.reset();
  }

  /** The group removes all its members. */
  async expelAll(): Promise<void> {
    for (const group of (await this.lag()).groups) await this.broker.expel(group);
  }

  /** Writes records in their order within each partition. */
  async feed(records: readonly InputRecord[]): Promise<void> {
    const mapped = (await this.#setup.schemas?.mapped(records, this.broker)) ?? records;
    for (const [name, ofTopic] of groupedBy(mapped, ({ topic }) => topic)) {
      const [topic] = await topicsOf(this.kafka, [name]);
      const count = topic?.partitions.length ?? 1;
      let turn = 0;
      const places = groupedBy(ofTopic, ({ partition, key }) => {
        if (partition !== undefined && partition < count) return partition;
        return key === null ? turn++ % count : partitionOf(key, count);
      });
      for (const [partition, batch] of places) {
        const leader = topic?.partitions.find(({ partitionIndex }) => partitionIndex === partition)?.leaderId ?? -1;
        const first = await produceBatch({ topic: name, partition, leader }, batch, this.kafka);
        for (const index of batch.keys()) this.#fed.add(`${name}-${partition}@${first + index}`);
      }
    }
    this.traffic.worked();
  }

  lag(): Promise<Lag> {
    return lagOf([...new Set(this.#setup.input.map(({ topic }) => topic))], this.kafka);
  }

  /** What the application has written, in the order of time. */
  async outputs(): Promise<OutputRecord[]> {
    const names = (await topicsOf(this.kafka)).filter(({ name, isInternal }) => !isInternal && !isOwn(name));
    const all: OutputRecord[] = [];
    for (const { name: topic } of names)
      for (const message of await this.broker.messages(topic, { decoded: true }))
        if (!this.#fed.has(`${topic}-${message.partition}@${message.offset}`)) all.push(outputOf(topic, message));
    return all;
  }

  /** For each input topic, the number of partitions that got records. */
  get partitions(): ReadonlyMap<string, number> {
    const places = new Set([...this.#fed].map((record) => record.replace(/@\d+$/, '')));
    const byTopic = groupedBy([...places], (place) => place.replace(/-\d+$/, ''));
    return new Map([...byTopic].map(([topic, all]) => [topic, all.length]));
  }

  /** Remembers what is there before the application works. */
  async noteStart(): Promise<void> {
    this.outputsBefore = (await this.outputs()).length;
    // The application may create its table only with the first row.
    this.#rowsBefore = (await this.#setup.check?.(this.broker, this.#folder).catch(() => [])) ?? [];
  }

  /** Runs the command of `--check`. Returns undefined if there is none. */
  async rows(): Promise<Rows | undefined> {
    const after = await this.#setup.check?.(this.broker, this.#folder);
    return after === undefined ? undefined : { before: this.#rowsBefore, after };
  }

  /** The last lines that the application printed. */
  get output(): string {
    return this.#setup.output(this.#folder);
  }

  /** Returns the time since the application last worked or printed anything. */
  silentMs(): number {
    const now = this.#setup.clock.monotonic();
    const bytes = this.#setup.printedBytes(this.#folder);
    if (bytes !== this.#printed.bytes) this.#printed = { bytes, atMs: now };
    return Math.min(this.traffic.idleMs(), now - this.#printed.atMs);
  }

  readonly pause = (ms: number): Promise<void> => sleep(this.#setup.clock, ms);

  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#second !== undefined) await this.#stop(this.#second, 'SIGTERM', STOP_MS);
    await this.kill('SIGTERM');
    await this.#ended;
    await this.broker.stop();
    await this.#setup.clear(this.#folder);
  }
}

const isOwn = (topic: string): boolean => topic === SCHEMAS_TOPIC || OF_STREAMS.test(topic);
