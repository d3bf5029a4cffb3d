/** Resets a cluster of processes, takes snapshots of it and restores them, through the control interfaces of its nodes. */
import { basename, dirname } from 'node:path';
import type { Actor } from '../../control/acting.ts';
import { failureOf } from '../../control/failure.ts';
import { nodeElsewhere } from '../../control/remote-node.ts';
import type { SnapshotNode } from '../../lab/snapshots/node-snapshots.ts';
import { foldersOf } from '../../lab/snapshots/snapshot-folder.ts';
import { Snapshots } from '../../lab/snapshots/snapshots.ts';
import type { Files } from '../../world/files.ts';

export class ProcessSnapshots extends Snapshots {
  readonly #files: Files;
  readonly #dataDir: string;

  /** `dataDir`: the directory of the whole cluster. */
  constructor(files: Files, dataDir: string, controller: Actor, brokers: readonly Actor[]) {
    super(files, [dataDir], async () => {
      const nodes = await Promise.all(brokers.map((broker) => whileRunning(nodeElsewhere(broker))));
      return { controller: nodeElsewhere(controller), brokers: nodes.flat() };
    });
    this.#files = files;
    this.#dataDir = dataDir;
  }

  /** The nodes write snapshots only next to their cluster, so a snapshot for another place is moved there. */
  override async snapshotTo([folder = '']: readonly string[]): Promise<void> {
    const [own = ''] = foldersOf([this.#dataDir], basename(folder));
    await super.snapshotTo([own]);
    if (own === folder) return;
    this.#files.makeDirectory(dirname(folder));
    this.#files.rename(own, folder);
  }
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
