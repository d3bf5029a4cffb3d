/**
 * Resets a broker or a cluster, takes snapshots of it and restores them. A single broker is a
 * cluster of one, and its own controller. The steps of each node run in this process or in another.
 * Runs one operation at a time.
 */
import { runToCompletion, type StepwiseTask } from '../../basics/stepwise.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { Files } from '../../world/files.ts';
import { runInTimeSlices, type TimeSlicerClock, ClockTimeSlicer } from '../../world/slices.ts';
import { removeUnlessInUse } from '../../world/files-in-use.ts';
import type {
  SnapshotPart,
  DirectoryIdsByReplica,
  SnapshotNode,
  StartupAdminState,
} from './node-snapshots.ts';
import { markInterruptedTransactions } from './former-producers.ts';
import { buildSnapshotImage, getReplicasAfterReassignment } from './restore.ts';
import type { SnapshotStore, Truncation } from './restorable.ts';
import {
  removeAllUnfinishedSnapshots,
  removeUnfinishedSnapshot,
  resolveSnapshotFolders,
  listSnapshots,
  createMissingSnapshotError,
  hasSnapshot,
  readSnapshotContents,
  type SnapshotInfo,
} from './snapshot-folder.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

export interface SnapshotClusterNodes {
  /** The active controller. */
  readonly controller: SnapshotNode;
  /** The other controllers that are ready. Absent for a single broker. */
  readonly standbys?: readonly SnapshotNode[];
  /** The running brokers. */
  readonly brokers: readonly SnapshotNode[];
}

interface RestoreOptions {
  readonly createMissingError?: () => Refusal | Promise<Refusal>;
  /** False for a fork, which may share the clock of its origin. */
  readonly resetsClock?: boolean;
}

/**
 * The order in which a snapshot is copied. Transaction states come first: if a transaction is
 * complete in their copy, the partitions that are copied afterwards contain all of its markers.
 */
const COPY_ORDER: readonly SnapshotPart[] = ['transactions', 'others'];

export class Snapshots implements SnapshotStore {
  readonly #files: Files;
  /**
   * The clock for time slices. Absent if no broker with other clients shares the event loop, so
   * that work need not yield.
   */
  readonly #clock: TimeSlicerClock | undefined;
  readonly #dataDirs: readonly string[];
  readonly #getNodes: () => Promise<SnapshotClusterNodes>;
  #lastOperation: Promise<unknown>;
  #startState: StartupAdminState | undefined;

  /**
   * `dataDirs` are the broker's data directories, or the one directory of the whole cluster. The
   * snapshots are in folders next to them.
   */
  constructor(
    files: Files,
    dataDirs: readonly string[],
    getNodes: () => Promise<SnapshotClusterNodes>,
    clock?: TimeSlicerClock,
  ) {
    this.#files = files;
    this.#clock = clock;
    this.#dataDirs = dataDirs;
    this.#getNodes = getNodes;
    this.#lastOperation = removeAllUnfinishedSnapshots(files, dataDirs).catch(() => undefined);
  }

  #runExclusively<T>(run: () => Promise<T>): Promise<T> {
    const result = this.#lastOperation.then(run);
    this.#lastOperation = result.catch(() => undefined);
    return result;
  }

  /**
   * Returns to the topics, configs, ACLs and users from startup, without records. Resolves when the
   * running brokers have the new topics; stopped ones get them when they start. `fill` writes the
   * first data before the next operation, since a second reset would halve or double it.
   */
  reset(fill?: () => Promise<void>): Promise<void> {
    return this.#runExclusively(async () => {
      const nodes = await this.#getNodes();
      const startState = await this.#findEarliestStartState(nodes);

      await runAndReleaseBrokers(nodes, async () => {
        await replaceClusterState(
          nodes,
          (unusedPartitions) => nodes.controller.empty(startState, unusedPartitions),
          { isReset: true },
        );

        await runOnAllNodes(nodes.brokers, (broker) => broker.undo());
      });
      await fill?.();
    });
  }

  /**
   * Returns the configs, quotas, ACLs and users from the startup of the node that started first,
   * and caches them; undefined for a single broker. A restarted controller's own startup state
   * would contain the changes of earlier tests.
   */
  async #findEarliestStartState({
    controller,
    standbys,
    brokers,
  }: SnapshotClusterNodes): Promise<StartupAdminState | undefined> {
    if (standbys === undefined) return undefined;

    if (this.#startState === undefined) {
      const startStates = await Promise.all(
        [controller, ...standbys, ...brokers].map((node) => node.getStartupAdminState()),
      );
      [this.#startState] = startStates.sort((a, b) => a.metadataOffset - b.metadataOffset);
    }
    return this.#startState;
  }

  /**
   * Deletes the records of all topics without holding requests. Records that arrive after the end
   * offsets were read are kept.
   */
  clear(): Promise<void> {
    return this.#runExclusively(async () => {
      const { brokers } = await this.#getNodes();
      const brokerIds = brokers.map(({ id }) => id);
      await runOnAllNodes(brokers, (broker) => broker.undo());

      const endOffsets = await Promise.all(brokers.map((broker) => broker.ends(brokerIds)));
      await runOnAllNodes(brokers, (broker) => broker.clear(endOffsets.flat()));
      // The checkpoint is a separate step, because followers have their leaders' start offsets only
      // when all brokers have cleared.
      await runOnAllNodes(brokers, (broker) => broker.checkpointLogStartOffsets());
    });
  }

  snapshot(name: string): Promise<void> {
    return this.snapshotTo(resolveSnapshotFolders(this.#dataDirs, name));
  }

  /**
   * Takes a snapshot into `folders`. If a folder is on the same file system as its data directory,
   * files are shared instead of copied.
   */
  snapshotTo(folders: readonly string[]): Promise<void> {
    return this.#runExclusively(async () => {
      const nodes = await this.#getNodes();
      await removeUnfinishedSnapshot(this.#files, folders);

      try {
        await runAndReleaseBrokers(nodes, async () => {
          // Only a single broker copies early. In a cluster, a partition could get another leader
          // after its early copy.
          const singleBroker =
            nodes.brokers.length === 1
              ? nodes.brokers.find((broker) => broker === nodes.controller)
              : undefined;
          await singleBroker?.copyEarly?.(folders);

          await holdAllBrokers(nodes, { willReplaceTopics: false });
          // Waits for the metadata before copying, because a broker that lags may still have the
          // logs of an earlier topic with the same name.
          await waitForMetadataSync(nodes);

          for (const part of COPY_ORDER) {
            await runOnAllNodes(nodes.brokers, (broker) => broker.copy(folders, part));
          }
          await Promise.all([nodes.controller.finish(folders), singleBroker?.release()]);
        });
      } catch (error) {
        await removeUnfinishedSnapshot(this.#files, folders).catch(() => undefined);
        throw error;
      }
    });
  }

  /** Also sets the clock back, or retention would delete the restored records and offsets. */
  restore(name: string): Promise<void> {
    return this.restoreFrom(resolveSnapshotFolders(this.#dataDirs, name), {
      createMissingError: async () => createMissingSnapshotError(name, await this.#list()),
      resetsClock: true,
    });
  }

  /**
   * Restores the snapshot in `folders`. A failure before the first deletion of a topic changes
   * nothing.
   */
  restoreFrom(
    folders: readonly string[],
    {
      createMissingError = () => new Refusal('missing', `${folders[0]} has no snapshot`),
      resetsClock = false,
    }: RestoreOptions = {},
  ): Promise<void> {
    return this.#runExclusively(async () => {
      if (!hasSnapshot(this.#files, folders)) throw await createMissingError();

      const nodes = await this.#getNodes();
      await this.#runTimeSliced(assertReplicasAreRunning(this.#files, folders, nodes));

      await runAndReleaseBrokers(nodes, async () => {
        // Waits for the metadata first. A broker that still had to create the topics of an earlier,
        // failed restore would give the received logs to those topics.
        await waitForMetadataSync(nodes);

        const directoryIds: DirectoryIdsByReplica = {};
        await runOnAllNodes(nodes.brokers, async (broker) => {
          Object.assign(directoryIds, await broker.receive(folders));
        });

        if (resetsClock) await runOnAllNodes(nodes.brokers, (broker) => broker.setClockOffset(0));
        await replaceClusterState(nodes, (unusedPartitions) =>
          nodes.controller.replaceTopics(folders, directoryIds, unusedPartitions),
        );
        // Writes the log start offsets to disk, because the snapshot's segments may begin with
        // records that were deleted before it was taken.
        await runOnAllNodes(nodes.brokers, (broker) => broker.checkpointLogStartOffsets());
      });
    });
  }

  snapshots(): Promise<readonly SnapshotInfo[]> {
    return this.#runExclusively(() => this.#list());
  }

  #list(): Promise<readonly SnapshotInfo[]> {
    return this.#runTimeSliced(listSnapshots(this.#files, this.#dataDirs));
  }

  async #runTimeSliced<T>(work: StepwiseTask<T>): Promise<T> {
    return this.#clock === undefined
      ? runToCompletion(work)
      : runInTimeSlices(work, new ClockTimeSlicer(this.#clock));
  }

  /**
   * Loses the newest records of a partition, as an unclean leader election does: all replicas get
   * the log of one that had not fetched them, and the leader epoch rises. Returns the end of the
   * log.
   */
  truncate(truncation: Truncation): Promise<number> {
    return this.#runExclusively(async () => {
      const nodes = await this.#getNodes();
      return runAndReleaseBrokers(nodes, async () => {
        await holdAllBrokers(nodes, { willReplaceTopics: false });
        // Validates the offset first, so that followers lose no records if the leader refuses it.
        await truncateAllReplicas(nodes, truncation, { validateOnly: true });
        const endOffsets = await truncateAllReplicas(nodes, truncation);

        // Raises the epoch, because consumers check their positions for a truncation only in a new
        // leader epoch (KIP-320).
        await nodes.controller.raiseLeaderEpoch(truncation);
        await waitForMetadataSync(nodes);
        return Math.max(...endOffsets);
      });
    });
  }

  /** Copies all data to another broker or cluster, which has just started. */
  async fork(target: Snapshots): Promise<void> {
    const folders = this.#dataDirs.map(
      (_dataDir, index) =>
        resolveSnapshotFolders(target.#dataDirs, `fork-origin-${index}`)[0] as string,
    );

    try {
      await this.snapshotTo(folders);
      await target.restoreFrom(folders);
    } finally {
      for (const folder of folders) await removeUnlessInUse(this.#files, folder);
    }
  }
}

const holdAllBrokers = (
  { brokers }: SnapshotClusterNodes,
  { willReplaceTopics }: { readonly willReplaceTopics: boolean },
): Promise<void> => runOnAllNodes(brokers, (broker) => broker.hold(willReplaceTopics));

/** Returns the end offset of each broker's replica, or -1 for a broker without one. */
async function truncateAllReplicas(
  { brokers }: SnapshotClusterNodes,
  truncation: Truncation,
  { validateOnly = false } = {},
): Promise<readonly number[]> {
  const endOffsets: number[] = [];
  await runOnAllNodes(brokers, async (broker) => {
    endOffsets.push(await broker.truncate(truncation, validateOnly));
  });
  return endOffsets;
}

async function replaceClusterState(
  nodes: SnapshotClusterNodes,
  applyChange: (unusedPartitions: readonly string[]) => Promise<void>,
  { isReset = false } = {},
): Promise<void> {
  await holdAllBrokers(nodes, { willReplaceTopics: true });
  const clientStates = await Promise.all(nodes.brokers.map((broker) => broker.former()));
  const clientState = {
    groups: clientStates.flatMap(({ groups }) => groups),
    producers: clientStates.flatMap(({ producers }) => producers),
    schemas: clientStates.flatMap(({ schemas }) => schemas),
  };

  const hasOpenTransactions = clientState.producers.some(({ state }) => state === 'Ongoing');
  const collectOpenWrites = async () => {
    if (!hasOpenTransactions) return [];
    const writesOfBrokers = await Promise.all(
      nodes.brokers.map((broker) => broker.listOpenTransactionWrites()),
    );
    return writesOfBrokers.flat();
  };
  const writesBefore = await collectOpenWrites();

  await syncNewPartitionLeaderEpoch(nodes);
  await applyChange(clientStates.flatMap(({ unused: unusedPartitions = [] }) => unusedPartitions));
  await syncNewPartitionLeaderEpoch(nodes);
  await waitForMetadataSync(nodes);

  const writesAfter = await collectOpenWrites();
  const producers = markInterruptedTransactions(clientState.producers, writesBefore, writesAfter);
  await runOnAllNodes(nodes.brokers, (broker) =>
    broker.resume({ ...clientState, producers, isReset }),
  );
}

/**
 * Gives all controllers the highest leader epoch that any of them uses for new partitions. That
 * epoch is not in the metadata log, so a restarted controller has lost it, and a standby that takes
 * over would not know it.
 */
async function syncNewPartitionLeaderEpoch({
  controller,
  standbys = [],
}: SnapshotClusterNodes): Promise<void> {
  if (standbys.length === 0) return;

  const controllers = [controller, ...standbys];
  // Raising to 0 changes nothing, and only reads the epoch.
  const epochs = await Promise.all(controllers.map((node) => node.raiseNewPartitionLeaderEpoch(0)));
  const epoch = Math.max(...epochs);
  await runOnAllNodes(controllers, (node) => node.raiseNewPartitionLeaderEpoch(epoch));
}

/**
 * Waits until all nodes have applied the latest metadata. The controller waits, too: if another
 * controller has taken over meanwhile, the brokers may be ahead of it.
 */
async function waitForMetadataSync({ controller, brokers }: SnapshotClusterNodes): Promise<void> {
  const nodes = [...new Set([controller, ...brokers])];
  const metadataOffsets = await Promise.all(nodes.map((node) => node.metadataOffset()));
  const metadataOffset = Math.max(...metadataOffsets);
  await runOnAllNodes(nodes, (node) => node.settle(metadataOffset));
}

async function runAndReleaseBrokers<T>(
  { brokers }: SnapshotClusterNodes,
  run: () => Promise<T>,
): Promise<T> {
  try {
    return await run();
  } finally {
    // Ignores errors, because a broker that has died does not hold any client requests.
    await Promise.allSettled(brokers.map((broker) => broker.release()));
  }
}

/**
 * Runs `step` on all nodes at once. If some fail, waits for the others and then throws the first
 * error.
 */
async function runOnAllNodes(
  nodes: readonly SnapshotNode[],
  step: (node: SnapshotNode) => Promise<unknown>,
): Promise<void> {
  const results = await Promise.allSettled(nodes.map(step));
  const rejection = results.find((result) => result.status === 'rejected');
  if (rejection !== undefined) throw rejection.reason;
}

/**
 * Refuses a restore for which a needed replica is on a stopped broker. A broker that is its own
 * controller needs no check, because it gets all partitions.
 */
function* assertReplicasAreRunning(
  files: Files,
  folders: readonly string[],
  { controller, brokers }: SnapshotClusterNodes,
): StepwiseTask {
  const contents = brokers.includes(controller) ? undefined : readSnapshotContents(files, folders);
  if (contents === undefined) return;

  const { topicsByName } = yield* buildSnapshotImage(contents);
  const runningBrokerIds = new Set(brokers.map(({ id }) => id));
  const copiedNames = new Set(
    contents.partitions.map(({ topic, index }) => formatPartitionName(topic, index)),
  );

  for (const { name: topic, partitions } of topicsByName.values()) {
    for (const partition of partitions.values()) {
      const replicas = getReplicasAfterReassignment(partition);
      const stoppedBrokerIds = replicas.filter((id) => !runningBrokerIds.has(id));
      if (stoppedBrokerIds.length === 0) continue;

      // An empty partition has no copy to deliver, so one running replica is enough. Its topic
      // keeps its id, so a stopped replica keeps its old records until a running one makes it
      // truncate them.
      const name = formatPartitionName(topic, partition.index);
      if (copiedNames.has(name) || stoppedBrokerIds.length === replicas.length) {
        throw new Refusal(
          'conflict',
          `broker ${stoppedBrokerIds[0]} has a replica of ${name} and is not running; start it first`,
        );
      }
    }
  }
}
