/**
 * Waits for the work that follows a response, so that a test sees all that its clients have been told is done:
 *
 * - Brokers apply a change of the metadata, and elect a successor of a leader that has stopped.
 * - Followers fetch the records that were written with acks=1, and the high watermark passes them.
 * - The coordinator writes the markers of a transaction after EndTxn. They also commit its offsets.
 * - A rejected record of a share group is written to the dead-letter queue.
 *
 * The wait excludes later work, so it also ends while clients keep writing.
 *
 * `Broker`, `Cluster` and the control interface call this before they read state. New work of this kind needs a step here.
 */
import { within } from '../world/pause.ts';
import type { BrokerServices } from '../api/context.ts';
import { waitForMetadataCatchUp } from '../api/shared/caught-up.ts';
import { counted } from '../basics/plural.ts';
import { firstNames } from '../basics/shortened.ts';
import { sleep } from '../basics/sleep.ts';
import type { Partition } from '../partition/partition.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { INTERNAL_TOPICS, formatPartitionName, SHARE_STATE_TOPIC } from '../wire/topic-name.ts';
import type { Clock } from '../world/clock.ts';
import type { WorstCase } from './worst-case/worst-case.ts';

/** What a broker has to wait for. It is plain JSON. */
export interface SettlingScope {
  /** The highest offset of the metadata that any broker knows to be committed. */
  readonly metadataOffset?: number | undefined;
  /** The running brokers. Default: all that the metadata names. */
  readonly brokerIds?: readonly number[] | undefined;
  /** Leaves out the partitions of other topics, except internal ones. */
  readonly topic?: string | undefined;
}

/** A running broker, in this process or another. */
export interface SettlingNode {
  readonly id: number;
  metadataOffset(): number | Promise<number>;
  /** Resolves with one sentence for each piece of work that has not ended in time. */
  settle(awaited: SettlingScope): Promise<readonly string[]>;
}

export const SETTLING_MS = 5000;
/** For work that has outlasted an earlier wait. The console stays usable during an outage. */
const OVERDUE_MS = 200;
const POLL_INTERVAL_MS = 1;
const MOST_NAMED = 3;

const ENDING = { producerIds: new Set<number>(), states: new Set(['PrepareCommit', 'PrepareAbort']), durationMs: -1 };

/** Resolves with a warning if work is unfinished. The caller then reads what a client would get, and passes the warning on. */
export async function settleAll(nodes: readonly SettlingNode[], topic?: string): Promise<string | undefined> {
  // Brokers learn that a change is committed when its client does, so the controller need not run.
  const metadataOffset = Math.max(0, ...(await Promise.all(nodes.map(async (node) => node.metadataOffset()))));
  const awaited = { metadataOffset, brokerIds: nodes.map(({ id }) => id), topic };
  return warningOf((await Promise.all(nodes.map((node) => node.settle(awaited)))).flat());
}

export function warningOf(unfinished: readonly string[]): string | undefined {
  if (unfinished.length === 0) return undefined;
  return `the result may lack changes that clients have completed: ${firstNames([...new Set(unfinished)], MOST_NAMED)}`;
}

/** Returns the unfinished work. */
type Check = () => readonly string[] | Promise<readonly string[]>;

export class Settling implements SettlingNode {
  readonly #services: () => BrokerServices;
  readonly #clock: Clock;
  readonly #worstCase: () => WorstCase | undefined;
  #overdue: ReadonlySet<string> = new Set();

  /** `clock`: the machine's real time. */
  constructor(services: () => BrokerServices, clock: Clock, worstCase: () => WorstCase | undefined = () => undefined) {
    this.#worstCase = worstCase;
    this.#services = services;
    this.#clock = clock;
  }

  get id(): number {
    return this.#services().nodeId;
  }

  metadataOffset(): number {
    return committedOffsetOf(this.#services());
  }

  /** Call it after a test function has changed the metadata. Resolves with false if the broker lacks the change. */
  async catchUp(): Promise<boolean> {
    const ask = () => waitForMetadataCatchUp(this.#services());
    return (await (this.#worstCase()?.withoutMetadataDelays(ask) ?? ask())) !== false;
  }

  async settle(awaited: SettlingScope): Promise<readonly string[]> {
    const services = this.#services();
    const startMs = this.#clock.monotonic();
    const unfinished: string[] = [];
    const stuck = new Set<string>();
    // Each step may reveal work of the next one.
    for (const step of [metadata, leaders, coordinators, transactions, deadLetters, replication])
      unfinished.push(...(await this.#until(step(services, awaited, stuck), startMs)));
    this.#overdue = new Set(unfinished);
    return [...unfinished, ...stuck];
  }

  async #until(check: Check, startMs: number): Promise<readonly string[]> {
    // A coordinator responds only when its log is replicated.
    const silence = [`a coordinator on broker ${this.id} does not respond`];
    const leftMs = (work: readonly string[]): number =>
      startMs + (work.every((one) => this.#overdue.has(one)) ? OVERDUE_MS : SETTLING_MS) - this.#clock.monotonic();
    const patienceMs = (): number => Math.max(leftMs(silence), OVERDUE_MS);
    for (;;) {
      const checked = check();
      const work = checked instanceof Promise ? await within(this.#clock, patienceMs(), checked, silence) : checked;
      if (work.length === 0 || leftMs(work) <= 0) return work;
      this.#worstCase()?.meetAwaited();
      await sleep(this.#clock, POLL_INTERVAL_MS);
    }
  }
}

/** `stuck` gets the work for which no wait helps. */
type Step = (services: BrokerServices, awaited: SettlingScope, stuck: Set<string>) => Check;

const isAwaited = (name: string, { topic = name }: SettlingScope): boolean => name === topic || INTERNAL_TOPICS.has(name);

const committedOffsetOf = ({ controller }: BrokerServices): number =>
  controller.isClosed ? controller.appliedOffset : controller.log.highWatermark;

const metadata: Step = (services, { metadataOffset = 0 }) => {
  const { controller, nodeId } = services;
  const offset = Math.max(metadataOffset, committedOffsetOf(services));
  return () => (controller.appliedOffset < offset ? [`broker ${nodeId} has not received the latest metadata`] : []);
};

const leaders: Step =
  ({ image }, awaited, stuck) =>
  () => {
    const runs = (id: number): boolean => awaited.brokerIds?.includes(id) ?? id >= 0;
    const electing: string[] = [];
    for (const { name, partitions } of image.topicsById.values()) {
      if (!isAwaited(name, awaited)) continue;
      for (const { index, leader, isr } of partitions.values()) {
        if (runs(leader)) continue;
        const sentence = `${formatPartitionName(name, index)} has no running leader`;
        if (leader >= 0 && isr.some(runs)) electing.push(sentence);
        else stuck.add(sentence);
      }
    }
    return electing;
  };

const coordinators: Step = (services) => () => {
  const hosts = [...services.groups.topic.hosts(), ...services.transactions.topic.hosts()];
  return hosts.some(({ state }) => state === 'loading') ? [`a coordinator on broker ${services.nodeId} is loading`] : [];
};

const transactions: Step = (services) => {
  let ending: ReadonlySet<string> | undefined;
  const matches = (id: string): boolean => ending?.has(id) ?? true;
  return async () => {
    const listed = await services.transactions.list({ ...ENDING, matches });
    if (listed.error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS) return [`a coordinator on broker ${services.nodeId} is loading`];
    ending = new Set(listed.transactions.map(({ transactionalId }) => transactionalId));
    return Array.from(ending, (id) => `the transaction of ${id} has ended, but some partitions lack its marker`);
  };
};

const deadLetters: Step = (services) => {
  let begun: readonly Promise<unknown>[] | undefined;
  return async () => {
    if (!services.image.topicsByName.has(SHARE_STATE_TOPIC)) return [];
    const { pendingDeadLetterWrites: archiving } = await services.loadSharePartitions();
    begun = (begun ?? [...archiving]).filter((one) => archiving.has(one));
    return begun.length === 0
      ? []
      : [`broker ${services.nodeId} still has ${counted(begun.length, 'write')} to dead-letter queues`];
  };
};

const replication: Step = ({ partitions }, awaited, stuck) => {
  const isBehind = ([partition, endOffset]: readonly [Partition, number]): boolean =>
    partition.isLeader && partition.highWatermark < Math.min(endOffset, partition.log.logEndOffset);
  const sentenceOf = ({ name }: Partition): string => `the newest records of ${name} are not on enough replicas`;
  let ends = Array.from(partitions.listAll())
    .filter(({ isLeader, topic }) => isLeader && isAwaited(topic, awaited))
    .map((partition) => [partition, partition.log.logEndOffset] as const);
  return () => {
    ends = ends.filter(isBehind);
    const canAdvance = ({ isr, effectiveMinIsr }: Partition): boolean => isr.length >= effectiveMinIsr;
    for (const [partition] of ends) if (!canAdvance(partition)) stuck.add(sentenceOf(partition));
    return ends.flatMap(([partition]) => (canAdvance(partition) ? [sentenceOf(partition)] : []));
  };
};
