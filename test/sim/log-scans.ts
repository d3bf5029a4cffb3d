/** Scans whole logs as the test functions do, while they roll, move, expire and are truncated. An intact log shows no damage. */
import { readIntactBatches } from '../../src/log/reading/intact-batches.ts';
import { StorageFailure } from '../../src/world/files.ts';
import type { Replica } from './checker.ts';
import type { Client } from './client.ts';
import { Violation } from './violation.ts';

/** Bounds the cost of a seed whose faults last long. */
const MOST_SCANS = 20;

export async function scanLogs(client: Client, isOver: () => boolean): Promise<void> {
  const { world, random } = client;
  for (let left = MOST_SCANS; left > 0 && !isOver(); left--) {
    await client.pause(400);
    const replicas = world.replicas().filter(({ node, partition }) => node.state === 'up' && !partition.log.isDormant);
    if (replicas.length === 0) continue;

    const replica = random.pick(replicas);
    const { clock } = replica.node;
    await Promise.race([scan(replica), clock.ended]).catch((error: unknown) => {
      if (!(error instanceof StorageFailure)) throw error;
    });
    world.count('log scanned');
  }
}

async function scan({ node, partition: { name, log } }: Replica): Promise<void> {
  const createError = (offset: number, reason: string): Error =>
    new Violation(`${name} on node ${node.id} is said to be damaged at offset ${offset}: ${reason}`);

  for await (const _batch of readIntactBatches(log, log.logStartOffset, createError)) if (node.state !== 'up') return;
}
