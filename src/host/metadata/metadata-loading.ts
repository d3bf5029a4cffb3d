/** Opens a metadata log, finds out which place this node has in its quorum, and loads what is known to be committed. */
import { messageOf } from '../../basics/thrown.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../log/log-config.ts';
import type { LogDirectory } from '../../log/log-directory.ts';
import type { Log } from '../../log/log.ts';
import { SUPPORTED_FEATURES } from '../../machine/metadata/features.ts';
import type { ElectionState } from '../../machine/quorum/contract.ts';
import type { Endpoint, Voter } from '../../machine/quorum/messages.ts';
import { matchesReplica } from '../../machine/quorum/quorum.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { Files } from '../../world/files.ts';
import type { QuorumDriverOptions } from '../quorum/quorum-driver.ts';
import type { ListedVoter } from '../quorum/quorum-service.ts';
import { readQuorumState } from '../quorum/quorum-state.ts';
import { ReplicatedLog, type Snapshot } from '../quorum/replicated-log.ts';
import {
  TruncatedSnapshot,
  readSnapshot,
  removeLeftovers,
  type SnapshotId,
  snapshotName,
  snapshotsIn,
} from './metadata-snapshot.ts';
import { loadSnapshot, MetadataState } from './metadata-state.ts';
import { type ControllerEndpoint, voterOf } from './quorum-records.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

/** No deletion by time or size, and no compaction: only records before a snapshot may be deleted. */
const METADATA_LOG_CONFIG: LogConfig = {
  ...DEFAULT_LOG_CONFIG,
  maxMessageBytes: 8 * 1024 * 1024,
  retentionMs: -1,
  retentionBytes: -1,
};

export interface LoadingOptions {
  readonly files: Files;
  /** An opened directory whose logs are not open yet: the first of `log.dirs`, or `metadata.log.dir`. */
  readonly directory: LogDirectory;
  readonly nodeId: number;
  readonly brokerConfigs: BrokerConfigs;
  /** False for a node that is only a broker, and so an observer. Default: true. */
  readonly isController?: boolean;
  /** Where other nodes reach the controller's listener. Apache Kafka needs it in the Voters record to open the directory. */
  readonly controllerEndpoint: ControllerEndpoint;
  /** True if no setting names the host of `controllerEndpoint`. The node then keeps its entry in the voter set. */
  readonly isEndpointGuessed?: boolean;
  /** `controller.quorum.voters`, in the listed order. With them, a new log has kraft.version 0 and contains no voters. */
  readonly listedVoters?: readonly ListedVoter[];
  /** True if the settings name other controllers. A node that is no voter then observes them, and founds no quorum of its own. */
  readonly joinsQuorum?: boolean;
  /** metadata.log.segment.bytes and .ms. Default: as in Apache Kafka. */
  readonly segments?: { readonly segmentBytes: number; readonly segmentMs: number };
  /** Receives lines for the node's log. */
  report?(level: 'info' | 'warn', message: string): void;
}

type Membership = Pick<QuorumDriverOptions, 'self' | 'isController' | 'listenerName' | 'staticVoters' | 'stored'>;

export interface LoadedMetadata {
  readonly log: ReplicatedLog;
  /** The whole log for the only voter. Other nodes have their newest snapshot, until a leader tells them the high watermark. */
  readonly state: MetadataState;
  /** Bytes in the log between the newest snapshot and the end of `state`. */
  readonly bytesSinceSnapshot: number;
  readonly membership: Membership;
}

interface FoundSnapshot {
  readonly newest?: Snapshot;
  /** Newer, truncated snapshots, which are ignored. */
  readonly truncated: readonly SnapshotId[];
}

/**
 * Finds the newest complete snapshot. A truncated snapshot is ignored if the log, alone or with an older snapshot, contains the
 * same records. (Apache Kafka loads a truncated snapshot as if it were complete, and then treats the logs of missing topics as
 * strays.)
 */
function newestSnapshot(files: Files, log: Log, ids: readonly SnapshotId[]): FoundSnapshot {
  const id = ids.at(-1);
  if (id === undefined) return { truncated: [] };
  try {
    return { newest: { id, batches: readSnapshot(files, log.directory, id) }, truncated: [] };
  } catch (error) {
    const older = ids.slice(0, -1);
    const isInLog = log.logStartOffset <= (older.at(-1)?.endOffset ?? 0) && log.logEndOffset >= id.endOffset;
    if (!(error instanceof TruncatedSnapshot) || !isInLog || id.endOffset === 0) throw error;
    const found = newestSnapshot(files, log, older);
    return { ...found, truncated: [...found.truncated, id] };
  }
}

/** Rejects with a message for the operator. */
export async function loadMetadata(o: LoadingOptions): Promise<LoadedMetadata> {
  const { files, directory } = o;
  const log = await directory.openMetadataLog({ ...METADATA_LOG_CONFIG, ...o.segments });
  removeLeftovers(files, log.directory, log.logStartOffset);
  const { newest, truncated } = newestSnapshot(files, log, snapshotsIn(files, log.directory));
  const state = new MetadataState();
  if (newest !== undefined) loadSnapshot(state, newest.batches, newest.id);
  await endAtGap(o, log, newest?.id.endOffset ?? 0);
  await continueSnapshot(o, log, newest?.id ?? { endOffset: 0, epoch: 0 });
  const replicated = await ReplicatedLog.open(files, log, newest, (batch, error) => unreadable(log, batch, error));
  const { isOnlyVoter, ...membership } = membershipOf(o, replicated, state, newest === undefined && log.logEndOffset === 0);
  const bytesSinceSnapshot = isOnlyVoter ? await loadAll(log, state) : 0;
  if (isOnlyVoter && state.committed.features.size > 0)
    checkMetadataVersion(state.committed.featureLevel(METADATA_VERSION), directory.path);
  // Truncated snapshots are removed only after everything is read. If they stayed, the log before them could be deleted.
  for (const id of truncated) files.remove(`${log.directory}/${snapshotName(id)}`);
  return { log: replicated, state, bytesSinceSnapshot, membership };
}

const hasBootstrapServers = ({ brokerConfigs }: LoadingOptions): boolean =>
  brokerConfigs.list('controller.quorum.bootstrap.servers').length > 0;

const namesOthers = ({ isController, joinsQuorum, listedVoters = [], nodeId }: LoadingOptions): boolean =>
  isController === false || joinsQuorum === true || listedVoters.some(({ id }) => id !== nodeId);

/**
 * A power failure can take the end of a segment and leave the next segment. No record after such a gap was acknowledged, and
 * none can be applied or replicated. The snapshot covers gaps before `fromOffset`. A gap with another cause hides acknowledged
 * records, which a node without others cannot fetch again.
 */
async function endAtGap(o: LoadingOptions, log: Log, fromOffset: number): Promise<void> {
  const segments = log.segmentList();
  for (const [index, segment] of segments.entries()) {
    const next = segments[index + 1];
    if (next === undefined || next.baseOffset <= fromOffset) continue;
    const endOffset = segment.readNextOffset();
    if (endOffset >= next.baseOffset) continue;
    const gap = `${log.directory} lacks the offsets from ${endOffset} to ${next.baseOffset - 1}`;
    const isDamaged = o.directory.cleanShutdown || next !== segments.at(-1);
    if (isDamaged && !namesOthers(o) && !hasBootstrapServers(o))
      throw new Error(`${gap}, and no power failure explains that: restore its segments from a copy`);
    o.report?.('warn', `${gap}, as after a power failure: the records after them are removed`);
    await log.truncateTo(endOffset);
    return o.files.syncDirectory(log.directory);
  }
}

/** Throws unless the log goes on where the snapshot ends, or can be fetched again. */
async function continueSnapshot(o: LoadingOptions, log: Log, { endOffset, epoch }: SnapshotId): Promise<void> {
  if (log.logStartOffset > endOffset) {
    if (o.isController === false) return log.truncateFullyAndStartAt(endOffset);
    const name = snapshotName({ endOffset: log.logStartOffset, epoch: 0 }).replace(/-.*/, '-*.checkpoint');
    throw new Error(
      `${log.directory} starts at offset ${log.logStartOffset}, and no snapshot covers the offsets before: restore a ${name} or a newer one`,
    );
  }
  const isShort = log.logEndOffset < endOffset;
  const loggedEpoch = log.leaderEpochs.findEpochForOffset(endOffset - 1);
  const isOther = endOffset > log.logStartOffset && loggedEpoch >= 0 && loggedEpoch !== epoch;
  // A follower has stopped between the download of its leader's snapshot and the removal of its own records.
  if ((isShort || isOther) && (namesOthers(o) || hasBootstrapServers(o))) return log.truncateFullyAndStartAt(endOffset);
  if (!isShort) return;
  throw new Error(
    `${log.directory} ends at offset ${log.logEndOffset}, before its snapshot at ${endOffset}: open it in Apache Kafka once`,
  );
}

/** Returns the number of bytes. */
async function loadAll(log: Log, state: MetadataState): Promise<number> {
  const from = state.committed.offset + 1;
  let bytes = 0;
  for await (const batch of log.readBatches(from)) {
    try {
      state.load(batch, from);
    } catch (error) {
      throw unreadable(log, batch, error);
    }
    bytes += batch.sizeInBytes;
  }
  return bytes;
}

/** The record is damaged, or from a newer version. */
const unreadable = ({ directory }: Log, { baseOffset }: RecordBatch, cause: unknown): Error =>
  new Error(`${directory} cannot be read at offset ${baseOffset}: ${messageOf(cause)}; restore it from a copy`, { cause });

function membershipOf(
  o: LoadingOptions,
  log: ReplicatedLog,
  { kraftVersion }: MetadataState,
  isNew: boolean,
): Membership & { readonly isOnlyVoter: boolean } {
  const { files, nodeId, directory, controllerEndpoint, isController = true, listedVoters = [] } = o;
  const listenerName = controllerEndpoint.name;
  const stored = isController ? readQuorumState(files, log.log.directory) : undefined;
  const own = (directoryId: string, endpoints: readonly Endpoint[]): Voter => voterOf(nodeId, directoryId, endpoints);
  // A dynamic quorum without voters has been formatted with --no-initial-controllers.
  const needsOthers = log.voters === undefined ? kraftVersion > 0 : log.voters.voters.length > 1;
  const isAmongOthers = namesOthers(o) || (needsOthers && hasBootstrapServers(o));
  let staticVoters = listedVoters.map(({ id, host, port }) => voterOf(id, ZERO_UUID, [{ name: listenerName, host, port }]));
  if (!isAmongOthers) {
    checkOnlyVoter(o, log, stored);
    staticVoters = [own(ZERO_UUID, [controllerEndpoint])];
    if (log.voters === undefined && (kraftVersion > 0 || (isNew && listedVoters.length === 0)))
      log.found([own(directory.directoryId, [controllerEndpoint])]);
  }
  const [first, ...others] = log.voters?.voters ?? staticVoters;
  const isOnlyVoter =
    isController && first !== undefined && others.length === 0 && matchesReplica(first, own(directory.directoryId, []));
  // The ports of a single broker often change, and no other voter needs them.
  const keepsEndpoints = isOnlyVoter || o.isEndpointGuessed === true;
  const self = own(directory.directoryId, keepsEndpoints ? [] : [controllerEndpoint]);
  return { self, isController, listenerName, staticVoters, stored, isOnlyVoter };
}

/** Throws if the directory names voters other than this node. */
function checkOnlyVoter({ nodeId, directory }: LoadingOptions, log: ReplicatedLog, stored: ElectionState | undefined): void {
  const staticIds = log.leaderChangeVoterIds.length > 0 ? log.leaderChangeVoterIds : (stored?.voterIds ?? []);
  const ids = log.voters?.voters.map(({ id }) => id) ?? staticIds;
  const others = ids.filter((id) => id !== nodeId);
  if (others.length > 0 && ids.includes(nodeId)) {
    throw new Error(
      `${directory.path} belongs to a quorum with the other voters ${others.join(', ')}: this node must not become the only controller; ` +
        'name them in controller.quorum.voters or controller.quorum.bootstrap.servers',
    );
  }
  if (others.length > 0) {
    const remedy = 'set node.id to that id, or start this node as a broker, with controller.quorum.bootstrap.servers';
    throw new Error(`${directory.path} has node ${others.join(', ')} as its voter, not node ${nodeId}: ${remedy}`);
  }
  const own = log.voters?.voters[0];
  if (own !== undefined && own.directoryId !== directory.directoryId) {
    throw new Error(
      `${directory.path} has the directory id ${directory.directoryId}, but the voter of its metadata log is directory ${own.directoryId}: ` +
        'put that id into meta.properties. If this directory replaces a lost one of a broker, also make it the metadata.log.dir, ' +
        'and give the node an empty one as log.dirs',
    );
  }
}

export function checkMetadataVersion(level: number, path: string): void {
  const range = SUPPORTED_FEATURES.get(METADATA_VERSION);
  if (range === undefined || level < range.min || level > range.max) {
    throw new Error(
      `${path} has metadata.version ${level}, and versions ${range?.min} to ${range?.max} are supported: open it with the broker that created it, and set a level in this range`,
    );
  }
}
