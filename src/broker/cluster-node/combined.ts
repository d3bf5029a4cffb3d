/**
 * The services of a node that is both the controller and one of several brokers. The node
 * replicates partitions, and moves its leaderships before it stops.
 */
import { sleep } from '../../basics/sleep.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { isBrokerActive } from '../../machine/metadata/broker-image.ts';
import type { ReplicationOptions } from '../../partition/replication.ts';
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
import { createPeerServices } from './peers.ts';

type CombinedNodeServices = Required<
  Pick<ClusterNode, 'replication' | 'remoteBrokers' | 'runControlledShutdown' | 'close'>
>;

const ALTER_PARTITION_VERSION = 3;
const RETRY_BACKOFF_MS = 10;

export async function createCombinedNodeServices(
  options: StorageOptions,
  controller: MetadataLog,
): Promise<CombinedNodeServices> {
  const { settings, world } = options;
  const { clock } = world;

  const alterPartition: ReplicationOptions['alterPartition'] = async (draft) => {
    // The request is encoded and decoded, so that the controller gets it in the same form as from
    // other brokers.
    const request = encodeAndDecode(draft, writeAlterPartitionRequest, readAlterPartitionRequest);
    try {
      const response = await controller.submit('alterPartition', request);
      return encodeAndDecode(response, writeAlterPartitionResponse, readAlterPartitionResponse);
    } catch (error) {
      if (!controller.isClosed) throw error;
      await sleep(clock, RETRY_BACKOFF_MS);
      return undefined;
    }
  };

  const isAlone = [...controller.image.brokers.keys()].every((id) => id === controller.nodeId);
  const peers = await createPeerServices(options, controller, alterPartition, isAlone);

  return {
    ...peers,
    runControlledShutdown: () =>
      handOverLeaderships(controller, clock, settings.int('broker.session.timeout.ms')),
  };
}

function encodeAndDecode<Draft, T>(
  draft: Draft,
  write: (writer: Writer, draft: Draft, version: number) => void,
  read: (reader: Reader, version: number) => T,
): T {
  const writer = new Writer();
  write(writer, draft, ALTER_PARTITION_VERSION);
  return read(new Reader(writer.concat()), ALTER_PARTITION_VERSION);
}

/**
 * Controlled shutdown (KIP-841): resolves when the other brokers know the new leaders, or after
 * `timeoutMs`.
 */
async function handOverLeaderships(
  controller: MetadataLog,
  clock: Clock,
  timeoutMs: number,
): Promise<void> {
  const { image, nodeId, brokerEpoch } = controller;
  const deadline = clock.monotonic() + timeoutMs;

  const sendHeartbeat = (wantShutDown: boolean) =>
    controller.submit('brokerHeartbeat', {
      brokerId: nodeId,
      brokerEpoch: BigInt(brokerEpoch),
      currentMetadataOffset: BigInt(controller.log.highWatermark - 1),
      wantFence: false,
      wantShutDown,
      offlineLogDirs: [],
      cordonedLogDirs: null,
    });
  const hasOtherActiveBrokers = (): boolean =>
    [...image.brokers.values()].some((broker) => broker.id !== nodeId && isBrokerActive(broker));

  if (controller.isClosed || !hasOtherActiveBrokers()) return;

  // A combined node sends heartbeats only here. The first heartbeat begins the session that a
  // controlled shutdown needs.
  await sendHeartbeat(false);
  while (!controller.isClosed && hasOtherActiveBrokers() && clock.monotonic() < deadline) {
    const { shouldShutDown } = await sendHeartbeat(true);
    if (shouldShutDown) return;
    await sleep(clock, RETRY_BACKOFF_MS);
  }
}
