/**
 * Measures a failover after the leader of a partition is killed: the time from the controller's decision until the new leader
 * accepts a record.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { readMetadataRecord } from '../../src/wire/metadata-record.ts';
import { parseBatches } from '../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import { type Figures, franzGo, type Installed } from './clients.ts';
import type { MeasuredCluster } from './measured-cluster.ts';

const FENCED = 1;

/**
 * Returns the time at which the controller fenced the broker: the timestamp of the last record in the metadata log that does so.
 */
function fencedAtMs(folder: string, brokerId: number): number {
  let fencedAt = Number.NaN;
  for (const file of readdirSync(folder)
    .filter((name) => name.endsWith('.log'))
    .toSorted()) {
    for (const batch of parseBatches(readFileSync(join(folder, file)))) {
      if (batch.isControl) continue;
      for (const { value } of decodeBatchRecords(batch)) {
        if (value === null) continue;
        const record = readMetadataRecord(value);
        if (record.kind !== 'BrokerRegistrationChangeRecord' || record.value.brokerId !== brokerId) continue;
        if (record.value.fenced === FENCED) fencedAt = batch.maxTimestamp;
      }
    }
  }
  return fencedAt;
}

/** Kills the leader of a new partition while a client writes to the partition. Restarts the broker afterwards. */
export async function failover(installed: Installed, cluster: MeasuredCluster, topic: string): Promise<number> {
  const { bootstrap: address } = cluster;
  await franzGo(installed, address, 'create', { topic, partitions: 1, replicas: 3 });
  const { leader = -1 } = await franzGo(installed, address, 'insync', { topic, replicas: 3, seconds: 60 });
  const load = spawn(installed.franzGo, [address, 'failover', `-topic=${topic}`, '-seconds=60'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(load, 'exit');
  const lines = createInterface(load.stdout)[Symbol.asyncIterator]();
  await lines.next();
  await cluster.kill(leader);
  const { value } = (await lines.next()) as { readonly value: string | undefined };
  await ended;
  if (value === undefined) throw new Error(`${topic} has not taken records again`);
  const { until = Number.NaN } = JSON.parse(value) as Figures;
  const ms = until - fencedAtMs(cluster.controllerLog, leader);
  await cluster.start(leader);
  await franzGo(installed, address, 'insync', { topic, replicas: 3, seconds: 60 });
  return ms;
}
