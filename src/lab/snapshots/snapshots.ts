/**
 * Resets a broker or a cluster, takes snapshots of it and restores them. A single broker is a cluster of one, and its own
 * controller. The steps of each node run in this process or in another. Runs one operation at a time.
 */
import { atOnce, type Stepwise } from '../../basics/stepwise.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { Files } from '../../world/files.ts';
import { inSlices, type SliceClock, Slices } from '../../world/slices.ts';
import { removeUnlessInUse } from '../../world/files-in-use.ts';
import type { Part, Places, SnapshotNode, StartState } from './node-snapshots.ts';
import { withLosses } from './former-producers.ts';
import { imageOf, remainingReplicas } from './restore.ts';
import type { SnapshotStore, Truncation } from './restorable.ts';
import {
  clearAllUnfinished,
  clearUnfinished,
  foldersOf,
  listSnapshots,
  missingSnapshot,
  readContents,
  type SnapshotContents,
  type SnapshotInfo,
} from './snapshot-folder.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

export interface Nodes {
  /** The active controller. */
  readonly controller: SnapshotNode;
  /** The other controllers that are ready. Absent for a single broker. */
  readonly standbys?: readonly SnapshotNode[];
  /** The running brokers. */
  readonly brokers: readonly SnapshotNode[];
}

/**
 * First the transaction states: if a transaction is complete in their copy, the partitions that are copied afterwards contain all
 * of its markers.
 */
const PARTS: readonly Part[] = ['transactions', 'others'];

export class Snapshots implements SnapshotStore {
  readonly #files: Files;
  /** Absent if no broker with other clients shares the event loop. */
  readonly #clock: SliceClock | undefined;
  readonly #dataDirs: readonly string[];
  readonly #nodes: () => Promise<Nodes>;
  #last: Promise<unknown>;
  #start: StartState | undefined;

  /** `dataDirs`: those of the broker, or the directory of the whole cluster. The snapshots are in folders next to them. */
  constructor(files: Files, dataDirs: readonly string[], nodes: () => Promise<Nodes>, clock?: SliceClock) {
    this.#files = files;
    this.#clock = clock;
    this.#dataDirs = dataDirs;
    this.#nodes = nodes;
    this.#last = clearAllUnfinished(files, dataDirs).catch(() => undefined);
  }

  #exclusively<T>(run: () => Promise<T>): Promise<T> {
    const done = this.#last.then(run);
    this.#last = done.catch(() => undefined);
    return done;
  }

  /** Resolves when all brokers have the new topics. Brokers that are stopped get them when they start. */
  reset(): Promise<void> {
    return this.#exclusively(async () => {
      const nodes = await this.#nodes();
      const start = await this.#earliestStart(nodes);
      await released(nodes, async () => {
        await replace(nodes, (unused) => nodes.controller.empty(start, unused), true);
        await each(nodes.brokers, (broker) => broker.undo());
      });
    });
  }

  /** The start state of a restarted controller contains the changes of earlier tests. */
  async #earliestStart({ controller, standbys, brokers }: Nodes): Promise<StartState | undefined> {
    if (standbys === undefined) return undefined;
    if (this.#start === undefined) {
      const all = await Promise.all([controller, ...standbys, ...brokers].map((node) => node.startState()));
      [this.#start] = all.sort((a, b) => a.metadataOffset - b.metadataOffset);
    }
    return this.#start;
  }

  /** Holds no requests. Records that arrive after the ends were read stay. */
  clear(): Promise<void> {
    return this.#exclusively(async () => {
      const { brokers } = await this.#nodes();
      const brokerIds = brokers.map(({ id }) => id);
      await each(brokers, (broker) => broker.undo());
      const ends = await Promise.all(brokers.map((broker) => broker.ends(brokerIds)));
      await each(brokers, (broker) => broker.clear(ends.flat()));
    });
  }

  snapshot(name: string): Promise<void> {
    return this.snapshotTo(foldersOf(this.#dataDirs, name));
  }

  /** If a folder is on the same file system as its data directory, both share files instead of copying them. */
  snapshotTo(folders: readonly string[]): Promise<void> {
    return this.#exclusively(async () => {
      const nodes = await this.#nodes();
      await clearUnfinished(this.#files, folders);
      try {
        await released(nodes, async () => {
          // In a cluster, a partition could get another leader after its early copy.
          const only = nodes.brokers.length === 1 ? nodes.brokers.find((broker) => broker === nodes.controller) : undefined;
          await only?.copyEarly?.(folders);
          await each(nodes.brokers, (broker) => broker.hold(false));
          // A broker that lags may still have the logs of an earlier topic with the same name.
          await settled(nodes);
          for (const part of PARTS) await each(nodes.brokers, (broker) => broker.copy(folders, part));
          await Promise.all([nodes.controller.finish(folders), only?.release()]);
        });
      } catch (error) {
        await clearUnfinished(this.#files, folders).catch(() => undefined);
        throw error;
      }
    });
  }

  restore(name: string): Promise<void> {
    return this.restoreFrom(foldersOf(this.#dataDirs, name), async () => missingSnapshot(name, await this.#list()));
  }

  /** A failure before the first deletion of a topic changes nothing. */
  restoreFrom(
    folders: readonly string[],
    missing: () => Refusal | Promise<Refusal> = () => new Refusal('missing', `${folders[0]} has no snapshot`),
  ): Promise<void> {
    return this.#exclusively(async () => {
      const contents = await this.#inSlices(readContents(this.#files, folders));
      if (contents === undefined) throw await missing();
      const nodes = await this.#nodes();
      await this.#inSlices(checkReplicas(contents, nodes));
      await released(nodes, async () => {
        // A broker that has yet to create the same topics for a failed restore would give the logs to those.
        await settled(nodes);
        const places: Places = {};
        await each(nodes.brokers, async (broker) => void Object.assign(places, await broker.receive(folders)));
        await replace(nodes, () => nodes.controller.replaceTopics(folders, places));
      });
    });
  }

  snapshots(): Promise<readonly SnapshotInfo[]> {
    return this.#exclusively(() => this.#list());
  }

  #list(): Promise<readonly SnapshotInfo[]> {
    return this.#inSlices(listSnapshots(this.#files, this.#dataDirs));
  }

  async #inSlices<T>(work: Stepwise<T>): Promise<T> {
    return this.#clock === undefined ? atOnce(work) : inSlices(work, new Slices(this.#clock));
  }

  /**
   * Loses the newest records of a partition, as an unclean leader election does: all replicas get the log of one that had not
   * fetched them, and the leader epoch rises. Returns the end of the log.
   */
  truncate(place: Truncation): Promise<number> {
    return this.#exclusively(async () => {
      const nodes = await this.#nodes();
      return released(nodes, async () => {
        await each(nodes.brokers, (broker) => broker.hold(false));
        const ends: number[] = [];
        await each(nodes.brokers, (broker) => broker.truncate(place, true));
        await each(nodes.brokers, async (broker) => void ends.push(await broker.truncate(place, false)));
        await nodes.controller.raiseLeaderEpoch(place);
        await settled(nodes);
        return Math.max(...ends);
      });
    });
  }

  /** Copies all data to another broker or cluster, which has just started. */
  async fork(other: Snapshots): Promise<void> {
    const folders = this.#dataDirs.map((_unused, index) => foldersOf(other.#dataDirs, `fork-origin-${index}`)[0] as string);
    try {
      await this.snapshotTo(folders);
      await other.restoreFrom(folders);
    } finally {
      for (const folder of folders) await removeUnlessInUse(this.#files, folder);
    }
  }
}

async function replace(nodes: Nodes, change: (unused: readonly string[]) => Promise<void>, isReset = false): Promise<void> {
  await each(nodes.brokers, (broker) => broker.hold(true));
  const all = await Promise.all(nodes.brokers.map((broker) => broker.former()));
  const former = {
    groups: all.flatMap(({ groups }) => groups),
    producers: all.flatMap(({ producers }) => producers),
    schemas: all.flatMap(({ schemas }) => schemas),
  };
  const hasOpen = former.producers.some(({ state }) => state === 'Ongoing');
  const openWrites = async () => (hasOpen ? (await Promise.all(nodes.brokers.map((broker) => broker.openWrites()))).flat() : []);
  const before = await openWrites();
  await shareFirstLeaderEpoch(nodes);
  await change(all.flatMap(({ unused = [] }) => unused));
  await shareFirstLeaderEpoch(nodes);
  await settled(nodes);
  const producers = withLosses(former.producers, before, await openWrites());
  await each(nodes.brokers, (broker) => broker.resume({ ...former, producers, isReset }));
}

/** This epoch is not in the metadata log. The active controller may have restarted since, and a standby may take over later. */
async function shareFirstLeaderEpoch({ controller, standbys = [] }: Nodes): Promise<void> {
  if (standbys.length === 0) return;
  const all = [controller, ...standbys];
  const epoch = Math.max(...(await Promise.all(all.map((node) => node.raiseFirstLeaderEpoch(0)))));
  await each(all, (node) => node.raiseFirstLeaderEpoch(epoch));
}

/** The controller waits, too: if another one has taken over meanwhile, the brokers may be ahead of it. */
async function settled({ controller, brokers }: Nodes): Promise<void> {
  const all = [...new Set([controller, ...brokers])];
  const metadataOffset = Math.max(...(await Promise.all(all.map((node) => node.metadataOffset()))));
  await each(all, (node) => node.settle(metadataOffset));
}

async function released<T>({ brokers }: Nodes, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } finally {
    // Ignores errors, because a broker that has died does not hold any client requests.
    await Promise.allSettled(brokers.map((broker) => broker.release()));
  }
}

/** Waits for all brokers, even after a failure. */
async function each(brokers: readonly SnapshotNode[], step: (broker: SnapshotNode) => Promise<unknown>): Promise<void> {
  const failed = (await Promise.allSettled(brokers.map(step))).find((done) => done.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}

/** A broker that is its own controller gets all partitions. */
function* checkReplicas(contents: SnapshotContents, { controller, brokers }: Nodes): Stepwise {
  if (brokers.includes(controller)) return;
  const { topicsByName } = yield* imageOf(contents);
  const running = new Set(brokers.map(({ id }) => id));
  for (const { topic, index } of contents.partitions) {
    const partition = topicsByName.get(topic)?.partitions.get(index);
    const missing = partition && remainingReplicas(partition).find((id) => !running.has(id));
    if (missing !== undefined)
      throw new Refusal(
        'conflict',
        `broker ${missing} has a replica of ${formatPartitionName(topic, index)} and is not running; start it first`,
      );
  }
}
