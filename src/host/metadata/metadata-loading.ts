/**
 * Opens a metadata log, finds out whether this node is a voter or an observer of its quorum, and
 * loads the records that are known to be committed.
 */
import { getErrorMessage } from '../../basics/thrown.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../log/log-config.ts';
import type { LogDirectory } from '../../log/directories/log-directory.ts';
import { METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import type { Log } from '../../log/log.ts';
import { SUPPORTED_FEATURES } from '../../machine/metadata/features.ts';
import type { ElectionState } from '../../machine/quorum/contract.ts';
import type { Endpoint, Voter } from '../../machine/quorum/messages.ts';
import { matchesReplica } from '../../machine/quorum/quorum.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { type Files, StorageFailure } from '../../world/files.ts';
import type { QuorumDriverOptions } from '../quorum/quorum-driver.ts';
import type { ConfiguredVoter } from '../quorum/quorum-service.ts';
import { readQuorumState } from '../quorum/quorum-state.ts';
import { ReplicatedLog, type Snapshot } from '../quorum/replicated-log.ts';
import {
  TruncatedSnapshot,
  readSnapshot,
  removeStaleSnapshotFiles,
  type SnapshotId,
  formatSnapshotName,
  listSnapshots,
} from './metadata-snapshot.ts';
import { loadSnapshot, MetadataState } from './metadata-state.ts';
import { type ControllerEndpoint, createVoter } from './quorum-records.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

/**
 * No deletion by time or size, and no compaction: only records before a snapshot may be deleted.
 */
const METADATA_LOG_CONFIG: LogConfig = {
  ...DEFAULT_LOG_CONFIG,
  maxMessageBytes: 8 * 1024 * 1024,
  retentionMs: -1,
  retentionBytes: -1,
};

export interface MetadataLoadOptions {
  readonly files: Files;
  /**
   * The directory that holds the metadata log: `metadata.log.dir`, or the first of `log.dirs`. It
   * must be open, and its logs must not be open yet.
   */
  readonly directory: LogDirectory;
  readonly nodeId: number;
  readonly brokerConfigs: BrokerConfigs;
  /**
   * False for a node that is only a broker. Such a node is an observer: it copies the metadata log,
   * but does not vote. Default: true.
   */
  readonly isController?: boolean;
  /**
   * Where other nodes reach the controller's listener. Apache Kafka needs it in the Voters record
   * to open the directory.
   */
  readonly controllerEndpoint: ControllerEndpoint;
  /**
   * True if no setting names the host of `controllerEndpoint`. The node then does not replace its
   * endpoint in the voter set with the guessed one.
   */
  readonly isEndpointGuessed?: boolean;
  /**
   * `controller.quorum.voters`, in the listed order. With them, a new log has kraft.version 0 and
   * contains no voters.
   */
  readonly configuredVoters?: readonly ConfiguredVoter[];
  /**
   * True if the settings name other controllers. If this node is not a voter, it then follows them
   * as an observer, and does not create a new quorum with itself as the only voter.
   */
  readonly joinsQuorum?: boolean;
  /** metadata.log.segment.bytes and .ms. Default: as in Apache Kafka. */
  readonly segments?: { readonly segmentBytes: number; readonly segmentMs: number };
  /** Receives lines for the node's log. */
  report?(level: 'info' | 'warn', message: string): void;
}

type Membership = Pick<
  QuorumDriverOptions,
  'self' | 'isController' | 'listenerName' | 'staticVoters' | 'storedElection'
>;

export interface LoadedMetadata {
  readonly log: ReplicatedLog;
  /**
   * The loaded metadata. The only voter of a quorum has replayed its whole log. Other nodes have
   * only their newest snapshot, until a leader tells them the high watermark.
   */
  readonly state: MetadataState;
  /** Bytes in the log between the newest snapshot and the end of `state`. */
  readonly bytesSinceSnapshot: number;
  readonly membership: Membership;
}

interface SnapshotSearchResult {
  readonly newestSnapshot?: Snapshot;
  /** Newer, truncated snapshots, which are ignored. */
  readonly truncatedIds: readonly SnapshotId[];
}

/**
 * Finds the newest complete snapshot. A truncated snapshot is ignored if the log, alone or with an
 * older snapshot, contains the same records. (Apache Kafka loads a truncated snapshot as if it were
 * complete, and then treats the logs of missing topics as strays.)
 */
function findNewestSnapshot(
  files: Files,
  log: Log,
  ids: readonly SnapshotId[],
): SnapshotSearchResult {
  const id = ids.at(-1);
  if (id === undefined) return { truncatedIds: [] };

  try {
    return {
      newestSnapshot: { id, batches: readSnapshot(files, log.directory, id) },
      truncatedIds: [],
    };
  } catch (error) {
    const olderIds = ids.slice(0, -1);
    const isInLog =
      log.logStartOffset <= (olderIds.at(-1)?.endOffset ?? 0) && log.logEndOffset >= id.endOffset;
    if (!(error instanceof TruncatedSnapshot) || !isInLog || id.endOffset === 0) throw error;

    const olderResult = findNewestSnapshot(files, log, olderIds);
    return { ...olderResult, truncatedIds: [...olderResult.truncatedIds, id] };
  }
}

/** The end offset of the newest snapshot; 0 if there is none, or if it cannot replace the log. */
function findIntactSnapshotEndOffset(files: Files, directory: string): number {
  const id = listSnapshots(files, directory).at(-1);
  if (id === undefined) return 0;

  try {
    readSnapshot(files, directory, id);
    return id.endOffset;
  } catch (error) {
    // `findNewestSnapshot` reports the damage.
    if (error instanceof StorageFailure) throw error;
    return 0;
  }
}

/**
 * Opens and repairs the metadata log, and loads its newest snapshot. The only voter of a quorum
 * also replays the records after it. Rejects with a message for the operator.
 */
export async function loadMetadata(options: MetadataLoadOptions): Promise<LoadedMetadata> {
  const { files, directory } = options;
  const log = await directory.openMetadataLog({ ...METADATA_LOG_CONFIG, ...options.segments }, () =>
    findIntactSnapshotEndOffset(files, `${directory.path}/${METADATA_DIRECTORY}`),
  );
  removeStaleSnapshotFiles(files, log.directory, log.logStartOffset);

  const snapshotIds = listSnapshots(files, log.directory);
  const { newestSnapshot, truncatedIds } = findNewestSnapshot(files, log, snapshotIds);
  const state = new MetadataState();
  if (newestSnapshot !== undefined) loadSnapshot(state, newestSnapshot.batches, newestSnapshot.id);

  await truncateAtGap(options, log, newestSnapshot?.id.endOffset ?? 0);
  await alignLogWithSnapshot(options, log, newestSnapshot?.id ?? { endOffset: 0, epoch: 0 });
  const replicatedLog = await ReplicatedLog.open(files, log, newestSnapshot, (offset, error) =>
    createUnreadableLogError(log, offset, error),
  );

  const isNew = newestSnapshot === undefined && log.logEndOffset === 0;
  const { isOnlyVoter, ...membership } = resolveMembership(options, replicatedLog, state, isNew);

  // Only the sole voter replays its log here. With other voters, the end of the log may be
  // uncommitted, and a later leader may replace it.
  const bytesSinceSnapshot = isOnlyVoter ? await replayLog(log, state) : 0;
  if (isOnlyVoter && state.committedImage.features.size > 0) {
    checkMetadataVersion(state.committedImage.featureLevel(METADATA_VERSION), directory.path);
  }

  // Remove truncated snapshots only after the load has succeeded. If they stayed, retention would
  // take them for complete ones and could delete the log before them.
  for (const id of truncatedIds) files.remove(`${log.directory}/${formatSnapshotName(id)}`);
  return { log: replicatedLog, state, bytesSinceSnapshot, membership };
}

const hasBootstrapServers = ({ brokerConfigs }: MetadataLoadOptions): boolean =>
  brokerConfigs.list('controller.quorum.bootstrap.servers').length > 0;

const hasOtherNodesConfigured = ({
  isController,
  joinsQuorum,
  configuredVoters = [],
  nodeId,
}: MetadataLoadOptions): boolean =>
  isController === false ||
  joinsQuorum === true ||
  configuredVoters.some(({ id }) => id !== nodeId);

/**
 * Truncates the log at the first gap between two segments. A power failure can lose the end of a
 * segment and keep the next segment. No record after such a gap was acknowledged, and none can be
 * applied or replicated. Gaps before `fromOffset` are ignored, because the snapshot covers them.
 *
 * Throws if no power failure explains the gap and there is no other node to fetch from, because
 * acknowledged records would be lost.
 */
async function truncateAtGap(
  options: MetadataLoadOptions,
  log: Log,
  fromOffset: number,
): Promise<void> {
  const segments = log.segmentList();
  for (const [index, segment] of segments.entries()) {
    const nextSegment = segments[index + 1];
    if (nextSegment === undefined || nextSegment.baseOffset <= fromOffset) continue;
    const endOffset = segment.readNextOffset();
    if (endOffset >= nextSegment.baseOffset) continue;

    const gapDescription = `${log.directory} lacks the offsets from ${endOffset} to ${nextSegment.baseOffset - 1}`;
    const isDamaged = options.directory.cleanShutdown || nextSegment !== segments.at(-1);
    if (isDamaged && !hasOtherNodesConfigured(options) && !hasBootstrapServers(options)) {
      throw new Error(
        `${gapDescription}, and no power failure explains that: restore its segments from a copy`,
      );
    }

    options.report?.(
      'warn',
      `${gapDescription}, as after a power failure: the records after them are removed`,
    );
    await log.truncateTo(endOffset);
    return options.files.syncDirectory(log.directory);
  }
}

/**
 * Makes sure that the log continues where the snapshot ends. If it does not, empties the log if the
 * snapshot covers it, or if this node can safely fetch the records again. Otherwise throws if
 * offsets are missing between the two.
 */
async function alignLogWithSnapshot(
  options: MetadataLoadOptions,
  log: Log,
  { endOffset, epoch }: SnapshotId,
): Promise<void> {
  if (log.logStartOffset > endOffset) {
    // An observer can discard its log: it has never counted for a commit, and can fetch everything
    // again.
    if (options.isController === false) return log.truncateFullyAndStartAt(endOffset);

    const exampleName = formatSnapshotName({ endOffset: log.logStartOffset, epoch: 0 });
    const name = exampleName.replace(/-.*/, '-*.checkpoint');
    throw new Error(
      `${log.directory} starts at offset ${log.logStartOffset}, and no snapshot covers the offsets before: restore a ${name} or a newer one`,
    );
  }

  const endsBeforeSnapshot = log.logEndOffset < endOffset;
  const loggedEpoch = log.leaderEpochs.findEpochForOffset(endOffset - 1);
  // A log that has lost its damaged beginning starts at the snapshot. Its first record then must
  // not be older than the snapshot.
  const nextEpoch =
    log.logEndOffset > endOffset ? log.leaderEpochs.findEpochForOffset(endOffset) : -1;
  const hasEpochMismatch =
    endOffset > log.logStartOffset
      ? loggedEpoch >= 0 && loggedEpoch !== epoch
      : nextEpoch >= 0 && nextEpoch < epoch;

  // The log and the snapshot disagree if a follower has stopped after it downloaded its leader's
  // snapshot, but before it removed its own records. Remove them now.
  const canFetchAgain = hasOtherNodesConfigured(options) || hasBootstrapServers(options);
  if (!endsBeforeSnapshot && !(hasEpochMismatch && canFetchAgain)) return;

  if (!canFetchAgain) {
    options.report?.(
      'warn',
      `${log.directory} ends at offset ${log.logEndOffset}, before its snapshot at ${endOffset}: the node starts from the snapshot, and has lost any later changes`,
    );
  }
  await log.truncateFullyAndStartAt(endOffset);
}

/** Applies the records after the snapshot to `state`. Returns the number of bytes read. */
async function replayLog(log: Log, state: MetadataState): Promise<number> {
  const fromOffset = state.committedImage.offset + 1;
  let bytes = 0;
  for await (const batch of log.readBatches(fromOffset)) {
    try {
      state.load(batch, fromOffset);
    } catch (error) {
      throw createUnreadableLogError(log, batch.baseOffset, error);
    }
    bytes += batch.sizeInBytes;
  }
  return bytes;
}

/** The error for a record that is damaged, or that a newer version has written. */
const createUnreadableLogError = ({ directory }: Log, offset: number, cause: unknown): Error =>
  new Error(
    `${directory} cannot be read at offset ${offset}: ${getErrorMessage(cause)}; restore it from a copy`,
    { cause },
  );

function resolveMembership(
  options: MetadataLoadOptions,
  log: ReplicatedLog,
  { kraftVersion }: MetadataState,
  isNew: boolean,
): Membership & { readonly isOnlyVoter: boolean } {
  const {
    files,
    nodeId,
    directory,
    controllerEndpoint,
    isController = true,
    configuredVoters = [],
  } = options;
  const listenerName = controllerEndpoint.name;
  const storedElection = isController ? readQuorumState(files, log.log.directory) : undefined;
  const createLocalVoter = (directoryId: string, endpoints: readonly Endpoint[]): Voter =>
    createVoter(nodeId, directoryId, endpoints);

  // A dynamic quorum without voters has been formatted with --no-initial-controllers.
  const needsOtherVoters =
    log.voters === undefined ? kraftVersion > 0 : log.voters.voters.length > 1;
  const isMultiNode =
    hasOtherNodesConfigured(options) || (needsOtherVoters && hasBootstrapServers(options));

  let staticVoters = configuredVoters.map(({ id, host, port }) =>
    createVoter(id, ZERO_UUID, [{ name: listenerName, host, port }]),
  );
  if (!isMultiNode) {
    checkOnlyVoter(options, log, storedElection);
    staticVoters = [createLocalVoter(ZERO_UUID, [controllerEndpoint])];

    const isDynamicQuorum = kraftVersion > 0 || (isNew && configuredVoters.length === 0);
    if (log.voters === undefined && isDynamicQuorum) {
      log.setInitialVoters([createLocalVoter(directory.directoryId, [controllerEndpoint])]);
    }
  }

  const [firstVoter, ...otherVoters] = log.voters?.voters ?? staticVoters;
  const isOnlyVoter =
    isController &&
    firstVoter !== undefined &&
    otherVoters.length === 0 &&
    matchesReplica(firstVoter, createLocalVoter(directory.directoryId, []));

  // Give `self` no endpoints if this node's entry in the voter set is to stay unchanged. That holds
  // for a guessed endpoint, and for the sole voter: the ports of a single broker often change, and
  // no other voter needs them.
  const keepsEndpoints = isOnlyVoter || options.isEndpointGuessed === true;
  const self = createLocalVoter(directory.directoryId, keepsEndpoints ? [] : [controllerEndpoint]);
  return { self, isController, listenerName, staticVoters, storedElection, isOnlyVoter };
}

/**
 * Throws if the directory names other voters. If this node elected itself alone, the cluster could
 * have two active controllers.
 */
function checkOnlyVoter(
  { nodeId, directory }: MetadataLoadOptions,
  log: ReplicatedLog,
  storedElection: ElectionState | undefined,
): void {
  const staticIds =
    log.leaderChangeVoterIds.length > 0
      ? log.leaderChangeVoterIds
      : (storedElection?.voterIds ?? []);
  const ids = log.voters?.voters.map(({ id }) => id) ?? staticIds;
  const otherVoterIds = ids.filter((id) => id !== nodeId);

  if (otherVoterIds.length > 0 && ids.includes(nodeId)) {
    throw new Error(
      `${directory.path} belongs to a quorum with the other voters ${otherVoterIds.join(', ')}: this node must not become the only controller; ` +
        'name them in controller.quorum.voters or controller.quorum.bootstrap.servers',
    );
  }

  if (otherVoterIds.length > 0) {
    const remedy =
      'set node.id to that id, or start this node as a broker, with controller.quorum.bootstrap.servers';
    throw new Error(
      `${directory.path} has node ${otherVoterIds.join(', ')} as its voter, not node ${nodeId}: ${remedy}`,
    );
  }

  const localVoter = log.voters?.voters[0];
  if (localVoter !== undefined && localVoter.directoryId !== directory.directoryId) {
    throw new Error(
      `${directory.path} has the directory id ${directory.directoryId}, but the voter of its metadata log is directory ${localVoter.directoryId}: ` +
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
