/** Resets a cluster of processes, takes snapshots of it and restores them, through the control interfaces of its nodes. */
import { basename, dirname } from 'node:path';
import type { Actor } from '../../control/acting.ts';
import { failureOf } from '../../control/failure.ts';
import { nodeElsewhere } from '../../control/remote-node.ts';
import type { SnapshotNode } from '../../lab/snapshots/node-snapshots.ts';
import { resolveSnapshotFolders } from '../../lab/snapshots/snapshot-folder.ts';
import { Snapshots } from '../../lab/snapshots/snapshots.ts';
import type { Files } from '../../world/files.ts';

interface ClusterActors {
  readonly controllers: readonly Actor[];
  readonly brokers: readonly Actor[];
  activeId(): Promise<number>;
}

/** A controller that is silent for this time may be suspended, and the others continue without it. */
const SILENCE_MS = 1000;

/** Returns -1 for a controller that is not active, and undefined for one that does not respond. */
export const activeEpochOf = (controller: Actor): Promise<number | undefined> =>
  nodeElsewhere(controller, AbortSignal.timeout(SILENCE_MS))
    .activeEpoch()
    .catch(() => undefined);

export class ProcessSnapshots extends Snapshots {
  readonly #files: Files;
  readonly #dataDir: string;

  /** `dataDir`: the directory of the whole cluster. */
  constructor(files: Files, dataDir: string, { controllers, brokers, activeId }: ClusterActors) {
    super(files, [dataDir], async () => {
      const id = await activeId();
      const active = controllers.find((one) => one.id === id);
      if (active === undefined) throw new Error(`node ${id} is no controller`);
      const [standbys, running] = await Promise.all([
        readyAmong(controllers.filter((one) => one !== active)),
        runningAmong(brokers),
      ]);
      return { controller: nodeElsewhere(active), standbys, brokers: running };
    });
    this.#files = files;
    this.#dataDir = dataDir;
  }

  /** The nodes write snapshots only next to their cluster, so a snapshot for another place is moved there. */
  override async snapshotTo([folder = '']: readonly string[]): Promise<void> {
    const [own = ''] = resolveSnapshotFolders([this.#dataDir], basename(folder));
    await super.snapshotTo([own]);
    if (own === folder) return;
    this.#files.makeDirectory(dirname(folder));
    this.#files.rename(own, folder);
  }
}

async function readyAmong(controllers: readonly Actor[]): Promise<readonly SnapshotNode[]> {
  const epochs = await Promise.all(controllers.map(activeEpochOf));
  return controllers.flatMap((controller, index) => (epochs[index] === undefined ? [] : [nodeElsewhere(controller)]));
}

async function runningAmong(brokers: readonly Actor[]): Promise<readonly SnapshotNode[]> {
  return (await Promise.all(brokers.map((broker) => whileRunning(nodeElsewhere(broker))))).flat();
}

async function whileRunning(node: SnapshotNode): Promise<readonly SnapshotNode[]> {
  try {
    await node.metadataOffset();
    return [node];
  } catch (error) {
    if (failureOf(error).code === 'unavailable') return [];
    throw error;
  }
}
