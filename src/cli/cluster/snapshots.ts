/**
 * Resets a cluster of processes, takes snapshots of it and restores them, through the control
 * interfaces of its nodes.
 */
import { basename, dirname } from 'node:path';
import type { ControlledBroker } from '../../control/controlled-broker.ts';
import { toFailure } from '../../control/failure.ts';
import { createRemoteSnapshotNode } from '../../control/remote-node.ts';
import type { SnapshotNode } from '../../lab/snapshots/node-snapshots.ts';
import { resolveSnapshotFolders } from '../../lab/snapshots/snapshot-folder.ts';
import { Snapshots } from '../../lab/snapshots/snapshots.ts';
import type { Files } from '../../world/files.ts';

interface ClusterNodeClients {
  readonly controllers: readonly ControlledBroker[];
  readonly brokers: readonly ControlledBroker[];
  getActiveControllerId(): Promise<number>;
}

/** A controller that does not answer within this time may be suspended, so it is skipped. */
const CONTROLLER_RESPONSE_TIMEOUT_MS = 1000;

/** Returns -1 for a controller that is not active, and undefined for one that does not respond. */
export const fetchActiveControllerEpoch = (
  controller: ControlledBroker,
): Promise<number | undefined> =>
  createRemoteSnapshotNode(controller, AbortSignal.timeout(CONTROLLER_RESPONSE_TIMEOUT_MS))
    .getActiveControllerEpoch()
    .catch(() => undefined);

export class ProcessSnapshots extends Snapshots {
  readonly #files: Files;
  readonly #dataDir: string;

  /** `dataDir`: the directory of the whole cluster. */
  constructor(
    files: Files,
    dataDir: string,
    { controllers, brokers, getActiveControllerId }: ClusterNodeClients,
  ) {
    super(files, [dataDir], async () => {
      const id = await getActiveControllerId();
      const activeController = controllers.find((controller) => controller.id === id);
      if (activeController === undefined) throw new Error(`node ${id} is no controller`);

      const [standbys, runningBrokers] = await Promise.all([
        filterResponsiveControllers(
          controllers.filter((controller) => controller !== activeController),
        ),
        filterRunningBrokers(brokers),
      ]);
      return {
        controller: createRemoteSnapshotNode(activeController),
        standbys,
        brokers: runningBrokers,
      };
    });

    this.#files = files;
    this.#dataDir = dataDir;
  }

  /**
   * Takes a snapshot into `folder`. The nodes can write snapshots only next to their cluster's
   * directory, so it is written there first and then moved.
   */
  override async snapshotTo([folder = '']: readonly string[]): Promise<void> {
    const [localFolder = ''] = resolveSnapshotFolders([this.#dataDir], basename(folder));
    await super.snapshotTo([localFolder]);
    if (localFolder === folder) return;

    this.#files.makeDirectory(dirname(folder));
    this.#files.rename(localFolder, folder);
  }
}

async function filterResponsiveControllers(
  controllers: readonly ControlledBroker[],
): Promise<readonly SnapshotNode[]> {
  const epochs = await Promise.all(controllers.map(fetchActiveControllerEpoch));
  return controllers.flatMap((controller, index) =>
    epochs[index] === undefined ? [] : [createRemoteSnapshotNode(controller)],
  );
}

async function filterRunningBrokers(
  brokers: readonly ControlledBroker[],
): Promise<readonly SnapshotNode[]> {
  const probes = brokers.map((broker) => keepIfRunning(createRemoteSnapshotNode(broker)));
  const runningBrokers = await Promise.all(probes);
  return runningBrokers.flat();
}

async function keepIfRunning(node: SnapshotNode): Promise<readonly SnapshotNode[]> {
  try {
    // Asks how much metadata the node has applied, only to see whether it responds.
    await node.metadataOffset();
    return [node];
  } catch (error) {
    if (toFailure(error).code === 'unavailable') return [];
    throw error;
  }
}
