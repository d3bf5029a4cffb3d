/** `kafka-metadata-quorum`: Apache Kafka's MetadataQuorumCommand. */
import {
  describeCluster,
  describeQuorum,
  removeVoter,
  unregisterController,
} from '../../admin/cluster.ts';
import type { ApiResponse } from '../../client/kafka.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { padColumn, type KafkaTool, type ToolInvocation } from './tool.ts';
import { UsageError } from './tool-options.ts';

type Quorum = Awaited<ReturnType<typeof describeQuorum>>;
type Replica = Quorum['currentVoters'][number];
type Nodes = ApiResponse<'describeQuorum'>['nodes'];

export const KAFKA_METADATA_QUORUM: KafkaTool = {
  shouldPrintBrokerErrorsAsJavaExceptions: true,
  async run(invocation) {
    const { options } = invocation;
    if (options.positionals[0] === 'remove-controller') return removeController(invocation);

    const hasStatus = options.has('status');
    const hasReplication = options.has('replication');
    if (hasStatus && hasReplication) {
      throw new Error(
        'Only one of --status or --replication should be specified with describe sub-command',
      );
    }
    if (!hasStatus && !hasReplication) {
      throw new Error(
        'One of --status or --replication must be specified with describe sub-command',
      );
    }
    if (hasStatus && options.has('human-readable')) {
      throw new Error('The option --human-readable is only supported along with --replication');
    }

    const quorum = await describeQuorum(invocation.client);
    const leader = quorum.currentVoters.find(({ replicaId }) => replicaId === quorum.leaderId);
    if (leader === undefined) throw new Error('No value present');

    if (hasStatus) await describeStatus(invocation, quorum, leader);
    else await describeReplication(invocation, quorum, leader);
    return 0;
  },
};

async function removeController({ client, options, output }: ToolInvocation): Promise<number> {
  const id = options.getInt('controller-id');
  const directoryId = options.value('controller-directory-id');
  if (id === undefined) throw new UsageError('argument --controller-id/-i is required');
  if (directoryId === undefined) {
    throw new UsageError('argument --controller-directory-id/-d is required');
  }
  if (id < 0) throw new Error(`Invalid negative --controller-id: ${id}`);
  if (!/^[\w-]{22}$/.test(directoryId)) {
    throw new Error(
      `Failed to parse --controller-directory-id: ${directoryId} is not 22 characters of base64url`,
    );
  }

  const isDryRun = options.has('dry-run');
  if (!isDryRun) await removeVoter(id, directoryId, client);
  await output.writeLine(
    `${isDryRun ? 'DRY RUN of removing' : 'Removed'} KRaft controller ${id} with directory id ${directoryId}`,
  );
  if (!options.has('unregister')) return 0;

  if (!isDryRun) await unregisterController(id, client);
  await output.writeLine(
    `${isDryRun ? 'DRY RUN of unregistering' : 'Unregistered'} KRaft controller ${id}`,
  );
  return 0;
}

/**
 * Returns how far the voter lags behind the leader in time, or -1 if the last caught-up timestamp
 * of either is unknown.
 */
function computeLagMs(leader: Replica, voter: Replica): bigint {
  if (voter === leader) return 0n;
  if (leader.lastCaughtUpTimestamp < 0n || voter.lastCaughtUpTimestamp < 0n) return -1n;
  return leader.lastCaughtUpTimestamp - voter.lastCaughtUpTimestamp;
}

async function describeStatus(
  { client, output }: ToolInvocation,
  quorum: Quorum,
  leader: Replica,
): Promise<void> {
  const { clusterId } = await describeCluster(client);
  const slowestVoter = quorum.currentVoters.reduce((a, b) =>
    b.logEndOffset < a.logEndOffset ? b : a,
  );
  const lagMs = computeLagMs(leader, slowestVoter);

  const formatReplicas = (replicas: readonly Replica[]): string =>
    `[${replicas.map((replica) => formatReplica(replica, quorum.nodes)).join(', ')}]`;
  const lines = Object.entries({
    ClusterId: clusterId,
    LeaderId: quorum.leaderId,
    LeaderEpoch: quorum.leaderEpoch,
    HighWatermark: quorum.highWatermark,
    MaxFollowerLag: leader.logEndOffset - slowestVoter.logEndOffset,
    MaxFollowerLagTimeMs: lagMs,
    CurrentVoters: formatReplicas(quorum.currentVoters),
    CurrentObservers: formatReplicas(quorum.observers),
  });

  await output.write(
    lines.map(([name, value]) => `${padColumn(`${name}:`, 24)}${value}\n`).join(''),
  );
}

function formatReplica({ replicaId, replicaDirectoryId }: Replica, nodes: Nodes): string {
  const listeners = nodes.find(({ nodeId }) => nodeId === replicaId)?.listeners ?? [];
  const endpoints = listeners.map(
    ({ name, host, port }) => `"${name}://${formatHostAndPort({ host, port })}"`,
  );

  const parts = [`"id": ${replicaId}`];
  if (replicaDirectoryId !== ZERO_UUID) parts.push(`"directoryId": "${replicaDirectoryId}"`);
  if (endpoints.length > 0) parts.push(`"endpoints": [${endpoints.join(', ')}]`);
  return `{${parts.join(', ')}}`;
}

async function describeReplication(
  { client, options, output }: ToolInvocation,
  quorum: Quorum,
  leader: Replica,
): Promise<void> {
  const formatTimestamp = (timestamp: bigint): string => {
    if (timestamp < 0n) return '-1';
    return options.has('human-readable')
      ? `${client.clock.now() - Number(timestamp)} ms ago`
      : String(timestamp);
  };

  const buildRows = (replicas: readonly Replica[], status: string): string[][] =>
    replicas.map(
      ({
        replicaId,
        replicaDirectoryId,
        logEndOffset,
        lastFetchTimestamp,
        lastCaughtUpTimestamp,
      }) => [
        String(replicaId),
        replicaDirectoryId,
        String(logEndOffset),
        String(leader.logEndOffset - logEndOffset),
        formatTimestamp(lastFetchTimestamp),
        formatTimestamp(lastCaughtUpTimestamp),
        status,
      ],
    );

  const rows = [
    [
      'NodeId',
      'DirectoryId',
      'LogEndOffset',
      'Lag',
      'LastFetchTimestamp',
      'LastCaughtUpTimestamp',
      'Status',
    ],
    ...buildRows([leader], 'Leader'),
    ...buildRows(
      quorum.currentVoters.filter((replica) => replica !== leader),
      'Follower',
    ),
    ...buildRows(quorum.observers, 'Observer'),
  ];

  const widths = (rows[0] ?? []).map((_name, i) =>
    Math.max(...rows.map((row) => row[i]?.length ?? 0)),
  );
  const formatCell = (cell: string, column: number): string =>
    `${padColumn(cell, widths[column] ?? 0)}\t`;
  const lines = rows.map((row) => `${row.map(formatCell).join('')}\n`);
  await output.write(lines.join(''));
}
