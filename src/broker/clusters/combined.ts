/** A combined controller and broker among other brokers: it replicates, and moves its leaderships before it stops. */
import { sleep } from '../../basics/sleep.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { isBrokerActive } from '../../machine/metadata/broker-image.ts';
import {
  readAlterPartitionRequest,
  readAlterPartitionResponse,
  writeAlterPartitionRequest,
  writeAlterPartitionResponse,
} from '../../wire/generated/alter-partition.ts';
import { Reader } from '../../wire/reader.ts';
import { Writer } from '../../wire/writer.ts';
import type { Clock } from '../../world/clock.ts';
import type { ClusterNode, StorageOptions } from './cluster-node.ts';
import { peersOf } from './peers.ts';

type Among = Required<Pick<ClusterNode, 'replication' | 'elsewhere' | 'leave' | 'close'>>;

const ALTER_PARTITION_VERSION = 3;
const PAUSE_MS = 10;

export async function amongOthers(options: StorageOptions, controller: MetadataLog): Promise<Among> {
  const { settings, world } = options;
  const { clock } = world;
  const peers = await peersOf(options, controller, async (draft) => {
    // The request is encoded and decoded, so that the controller gets it in the same form as from other brokers.
    const request = recoded(draft, writeAlterPartitionRequest, readAlterPartitionRequest);
    try {
      const reply = await controller.submit('alterPartition', request);
      return recoded(reply, writeAlterPartitionResponse, readAlterPartitionResponse);
    } catch (error) {
      if (!controller.isClosed) throw error;
      await sleep(clock, PAUSE_MS);
      return undefined;
    }
  });
  return { ...peers, leave: () => handOver(controller, clock, settings.int('broker.session.timeout.ms')) };
}

function recoded<Draft, T>(
  draft: Draft,
  write: (w: Writer, draft: Draft, version: number) => void,
  read: (r: Reader, version: number) => T,
): T {
  const w = new Writer();
  write(w, draft, ALTER_PARTITION_VERSION);
  return read(new Reader(w.concat()), ALTER_PARTITION_VERSION);
}

/** Controlled shutdown (KIP-841): resolves when the other brokers know the new leaders, or after `timeoutMs`. */
async function handOver(controller: MetadataLog, clock: Clock, timeoutMs: number): Promise<void> {
  const { image, nodeId, brokerEpoch } = controller;
  const deadline = clock.monotonic() + timeoutMs;
  const beat = (wantShutDown: boolean) =>
    controller.submit('brokerHeartbeat', {
      brokerId: nodeId,
      brokerEpoch: BigInt(brokerEpoch),
      currentMetadataOffset: BigInt(controller.log.highWatermark - 1),
      wantFence: false,
      wantShutDown,
      offlineLogDirs: [],
      cordonedLogDirs: null,
    });
  const hasOthers = (): boolean => [...image.brokers.values()].some((broker) => broker.id !== nodeId && isBrokerActive(broker));
  // A combined node sends heartbeats only here. The first heartbeat begins the session that a controlled shutdown needs.
  if (controller.isClosed || !hasOthers()) return;
  await beat(false);
  while (!controller.isClosed && hasOthers() && clock.monotonic() < deadline) {
    if ((await beat(true)).shouldShutDown) return;
    await sleep(clock, PAUSE_MS);
  }
}
