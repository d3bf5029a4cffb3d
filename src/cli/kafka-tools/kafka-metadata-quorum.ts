/** `kafka-metadata-quorum`: Apache Kafka's MetadataQuorumCommand. */
import { describeCluster, describeQuorum, removeVoter, unregisterController } from '../../admin/cluster.ts';
import type { Answer } from '../../client/kafka.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { column, type Tool, type ToolCall } from './tool.ts';
import { UsageError } from './tool-options.ts';

type Quorum = Awaited<ReturnType<typeof describeQuorum>>;
type Replica = Quorum['currentVoters'][number];
type Nodes = Answer<'describeQuorum'>['nodes'];

export const KAFKA_METADATA_QUORUM: Tool = {
  namesExceptions: true,
  async run(call) {
    const { options } = call;
    if (options.words[0] === 'remove-controller') return removeController(call);
    const [hasStatus, hasReplication] = [options.has('status'), options.has('replication')];
    if (hasStatus && hasReplication)
      throw new Error('Only one of --status or --replication should be specified with describe sub-command');
    if (!hasStatus && !hasReplication)
      throw new Error('One of --status or --replication must be specified with describe sub-command');
    if (hasStatus && options.has('human-readable'))
      throw new Error('The option --human-readable is only supported along with --replication');
    const quorum = await describeQuorum(call.client);
    const leader = quorum.currentVoters.find(({ replicaId }) => replicaId === quorum.leaderId);
    if (leader === undefined) throw new Error('No value present');
    await (hasStatus ? describeStatus(call, quorum, leader) : describeReplication(call, quorum, leader));
    return 0;
  },
};

async function removeController({ client, options, out }: ToolCall): Promise<number> {
  const id = options.int('controller-id');
  const directoryId = options.value('controller-directory-id');
  if (id === undefined) throw new UsageError('argument --controller-id/-i is required');
  if (directoryId === undefined) throw new UsageError('argument --controller-directory-id/-d is required');
  if (id < 0) throw new Error(`Invalid negative --controller-id: ${id}`);
  if (!/^[\w-]{22}$/.test(directoryId))
    throw new Error(`Failed to parse --controller-directory-id: ${directoryId} is not 22 characters of base64url`);
  const isDry = options.has('dry-run');
  if (!isDry) await removeVoter(id, directoryId, client);
  await out.line(`${isDry ? 'DRY RUN of removing' : 'Removed'} KRaft controller ${id} with directory id ${directoryId}`);
  if (!options.has('unregister')) return 0;
  if (!isDry) await unregisterController(id, client);
  await out.line(`${isDry ? 'DRY RUN of unregistering' : 'Unregistered'} KRaft controller ${id}`);
  return 0;
}

async function describeStatus({ client, out }: ToolCall, quorum: Quorum, leader: Replica): Promise<void> {
  const { clusterId } = await describeCluster(client);
  const last = quorum.currentVoters.reduce((a, b) => (b.logEndOffset < a.logEndOffset ? b : a));
  const isKnown = leader.lastCaughtUpTimestamp >= 0n && last.lastCaughtUpTimestamp >= 0n;
  const lagMs = last === leader ? 0n : isKnown ? leader.lastCaughtUpTimestamp - last.lastCaughtUpTimestamp : -1n;
  const shown = (replicas: readonly Replica[]): string => `[${replicas.map((one) => shownNode(one, quorum.nodes)).join(', ')}]`;
  const lines = Object.entries({
    ClusterId: clusterId,
    LeaderId: quorum.leaderId,
    LeaderEpoch: quorum.leaderEpoch,
    HighWatermark: quorum.highWatermark,
    MaxFollowerLag: leader.logEndOffset - last.logEndOffset,
    MaxFollowerLagTimeMs: lagMs,
    CurrentVoters: shown(quorum.currentVoters),
    CurrentObservers: shown(quorum.observers),
  });
  await out.write(lines.map(([name, value]) => `${column(`${name}:`, 24)}${value}\n`).join(''));
}

function shownNode({ replicaId, replicaDirectoryId }: Replica, nodes: Nodes): string {
  const listeners = nodes.find(({ nodeId }) => nodeId === replicaId)?.listeners ?? [];
  const endpoints = listeners.map(({ name, host, port }) => `"${name}://${formatHostAndPort({ host, port })}"`);
  const parts = [
    `"id": ${replicaId}`,
    ...(replicaDirectoryId === ZERO_UUID ? [] : [`"directoryId": "${replicaDirectoryId}"`]),
    ...(endpoints.length === 0 ? [] : [`"endpoints": [${endpoints.join(', ')}]`]),
  ];
  return `{${parts.join(', ')}}`;
}

async function describeReplication({ client, options, out }: ToolCall, quorum: Quorum, leader: Replica): Promise<void> {
  const shownTime = (timestamp: bigint): string => {
    if (timestamp < 0n) return '-1';
    return options.has('human-readable') ? `${client.clock.now() - Number(timestamp)} ms ago` : String(timestamp);
  };
  const rowsOf = (replicas: readonly Replica[], status: string): string[][] =>
    replicas.map(({ replicaId, replicaDirectoryId, logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp }) => [
      String(replicaId),
      replicaDirectoryId,
      String(logEndOffset),
      String(leader.logEndOffset - logEndOffset),
      shownTime(lastFetchTimestamp),
      shownTime(lastCaughtUpTimestamp),
      status,
    ]);
  const rows = [
    ['NodeId', 'DirectoryId', 'LogEndOffset', 'Lag', 'LastFetchTimestamp', 'LastCaughtUpTimestamp', 'Status'],
    ...rowsOf([leader], 'Leader'),
    ...rowsOf(
      quorum.currentVoters.filter((one) => one !== leader),
      'Follower',
    ),
    ...rowsOf(quorum.observers, 'Observer'),
  ];
  const widths = (rows[0] ?? []).map((_name, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0)));
  await out.write(rows.map((row) => `${row.map((cell, i) => `${column(cell, widths[i] ?? 0)}\t`).join('')}\n`).join(''));
}
