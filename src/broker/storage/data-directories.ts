/**
 * Opens the configured data directories and checks that they belong to this node and one cluster.
 *
 * A directory that cannot be read or locked goes offline, and the other directories stay available. Only the directory of the
 * metadata log has to work. A directory without meta.properties is formatted. Source: Apache Kafka's
 * KafkaRaftServer.initializeLogDirs, MetaPropertiesEnsemble and LogManager.
 */
import { isAbsolute, join } from 'node:path';
import type { BrokerConfigs } from '../../config/reader.ts';
import { LogDirectory } from '../../log/log-directory.ts';
import type { LogDirectoryOptions } from '../../log/log-directory-options.ts';
import { type MetaProperties, readMetaProperties } from '../../log/meta-properties.ts';
import { METADATA_DIRECTORY } from '../../log/metadata-topic.ts';
import { parseDirectoryName } from '../../log/partition-directory-name.ts';
import type { FileSystemNameRules } from '../../machine/metadata/topic-operations.ts';
import type { BatchThread } from '../../log/batch-thread.ts';
import { TailCacheMemory } from '../../log/tail-memory.ts';
import { DIRECTORY_LOST } from '../../wire/directory-id.ts';
import { randomUuid } from '../../wire/uuid.ts';
import { type Files, StorageFailure } from '../../world/files.ts';
import type { World } from '../../world/world.ts';
import { isCaseInsensitive } from './case-insensitive-disks.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { isError } from '../../basics/thrown.ts';

export interface DataDirectories {
  /** The directories in `log.dirs`, including offline directories. */
  readonly all: readonly LogDirectory[];
  /** The directory that contains `__cluster_metadata-0`. It may be outside `log.dirs`. */
  readonly metadata: LogDirectory;
  readonly clusterId: string;
  /** All directories were empty before this startup. */
  readonly areNew: boolean;
  /** Paths that were formatted although other directories already contained data. */
  readonly formatted: readonly string[];
  /** The broker epoch at the last clean shutdown; -1 if the directories disagree or if any directory is offline. */
  readonly previousBrokerEpoch: number;
  /** How the file systems of `log.dirs` treat the names of partition directories. */
  readonly diskNames: FileSystemNameRules;
}

/** The ids for directories that are not formatted yet. Undefined stands for a random id. */
export interface NewIdentity {
  /** Called only if no directory is formatted. */
  clusterId(this: void): Promise<string | undefined>;
  readonly metadataDirectoryId: string | undefined;
}

export interface DirectoryEvents {
  onFailure(this: void, path: string, failure: StorageFailure): void;
  /** Called before a partition's folder is renamed to `-stray`. */
  onStray(this: void, folder: string, reason?: string): void;
  onRemovalRefused(this: void, refusal: StorageFailure): void;
}

/** The state of a directory before it is opened. */
interface Surveyed {
  readonly path: string;
  readonly realPath: string;
  readonly meta: MetaProperties | undefined;
  readonly holdsMetadataLog: boolean;
  /** The name of any partition directory in this directory. */
  readonly partition: string | undefined;
  readonly failure: StorageFailure | undefined;
}

/** Absolute paths. `log.dirs` takes precedence over `log.dir`, and its first path is the default of `metadata.log.dir`. */
function directoryPaths(settings: BrokerConfigs): { readonly all: readonly string[]; readonly metadata: string } {
  const dirs = settings.list('log.dirs');
  const named = dirs.length > 0 ? dirs : settings.list('log.dir');
  const paths = named.map(absolute);
  if (paths.length === 0 || paths.includes('')) throw new SettingsError('log.dirs is empty; name at least one directory');
  const metadata = settings.optional('metadata.log.dir');
  return { all: paths, metadata: metadata === null ? (paths[0] as string) : absolute(metadata) };
}

/** Resolves a path as Java does: removes repeated and trailing slashes, keeps dots. */
function absolute(path: string): string {
  if (path === '') return path;
  const whole = isAbsolute(path) ? path : join(process.cwd(), path);
  return whole.replaceAll(/\/{2,}/g, '/').replace(/(.)\/$/, '$1');
}

export async function openDirectories(
  world: World,
  settings: BrokerConfigs,
  { clusterId, metadataDirectoryId }: NewIdentity,
  batchThread: BatchThread,
  heard: DirectoryEvents,
): Promise<DataDirectories> {
  const { all: paths, metadata } = directoryPaths(settings);
  const nodeId = settings.int('node.id');
  const surveyed = [...new Set([...paths, metadata])].map((path) => survey(world, path, path === metadata));
  refuseDuplicates(paths, surveyed);
  refuseOtherOwners(surveyed, nodeId, metadata);
  refuseOrphans(surveyed, metadata);
  const found = surveyed.find(({ meta }) => meta !== undefined)?.meta;
  const cluster = found?.clusterId ?? (await clusterId()) ?? randomUuid(world.random);
  const tailMemory = new TailCacheMemory();
  const opened = new Map<string, LogDirectory>();
  try {
    for (const one of surveyed) {
      const wanted = one.path === metadata ? metadataDirectoryId : undefined;
      const directoryId = one.meta?.directoryId || (wanted ?? randomUuid(world.random));
      const identity = { clusterId: cluster, nodeId, directoryId };
      const options = { ...optionsFor(world, settings, one.path, identity, heard), tailMemory, batchThread };
      opened.set(one.path, await openOne(options, one, one.path === metadata));
    }
    refuseIfNoneCanBeUsed(paths, opened);
  } catch (error) {
    for (const directory of opened.values()) await directory.stop({ clean: false, brokerEpoch: -1 });
    throw error;
  }
  const get = (path: string): LogDirectory => {
    const directory = opened.get(path);
    if (directory === undefined) throw new Error(`${path} was not opened`);
    return directory;
  };
  const all = paths.map(get);
  const formatted =
    found === undefined ? [] : surveyed.filter(({ meta, failure }) => meta === undefined && failure === undefined);
  return {
    all,
    metadata: get(metadata),
    clusterId: cluster,
    areNew: found === undefined,
    formatted: formatted.map(({ path }) => path),
    previousBrokerEpoch: commonEpoch(all),
    diskNames: {
      isCaseInsensitive: all.some(({ failure, path }) => failure === undefined && isCaseInsensitive(world.files, path)),
      hasReservedDeviceNames: process.platform === 'win32',
    },
  };
}

function survey({ files }: World, path: string, isMetadata: boolean): Surveyed {
  try {
    files.makeDirectory(path);
    const meta = readMetaProperties(files, path);
    if (meta === undefined) refuseForeign(files, path);
    return {
      path,
      realPath: files.realPath(path),
      meta,
      holdsMetadataLog: files.stat(`${path}/${METADATA_DIRECTORY}`) !== undefined,
      partition: files.list(path).find(isPartition)?.name,
      failure: undefined,
    };
  } catch (error) {
    if (isMetadata || !isError(error) || error instanceof SettingsError) throw errorWithRemedy(path, error);
    const failure = error instanceof StorageFailure ? error : new StorageFailure('use', path, error.message);
    return { path, realPath: path, meta: undefined, holdsMetadataLog: false, partition: undefined, failure };
  }
}

function refuseDuplicates(paths: readonly string[], surveyed: readonly Surveyed[]): void {
  const places = paths.map((path) => surveyed.find((one) => one.path === path)?.realPath);
  if (new Set(places).size < paths.length)
    throw new SettingsError(`Duplicate log directory found: ${paths.join(', ')}; name each directory once in log.dirs`);
}

const isPartition = ({ name, directory }: { readonly name: string; readonly directory: boolean }): boolean =>
  directory && name !== METADATA_DIRECTORY && parseDirectoryName(name)?.state === 'live';

/** With a new, empty metadata log, all partitions would be strays. */
function refuseOrphans(surveyed: readonly Surveyed[], metadata: string): void {
  const orphaned = surveyed.find(({ partition }) => partition !== undefined);
  if (orphaned === undefined || surveyed.some(({ holdsMetadataLog }) => holdsMetadataLog)) return;
  throw new SettingsError(
    `${orphaned.path} holds ${orphaned.partition}, but ${metadata} has no ${METADATA_DIRECTORY}, which maps partitions to topics: ` +
      'restore that directory, set metadata.log.dir to its location, or name an empty data directory',
  );
}

/** Refuses directories that belong to other nodes or clusters, and copies of another directory. */
function refuseOtherOwners(surveyed: readonly Surveyed[], nodeId: number, metadata: string): void {
  const seen: Surveyed[] = [];
  for (const one of surveyed) {
    const { path, meta } = one;
    if (path !== metadata && one.holdsMetadataLog) {
      throw new SettingsError(
        `${path} holds a metadata log, but metadata.log.dir is ${metadata}; set metadata.log.dir to the former`,
      );
    }
    if (meta === undefined) continue;
    if (meta.nodeId !== nodeId) {
      throw new SettingsError(
        `${path} holds the data of node.id=${meta.nodeId}, not of node.id=${nodeId}; set node.id or name another directory`,
      );
    }
    const [first] = seen;
    if (first?.meta !== undefined && first.meta.clusterId !== meta.clusterId) {
      throw new SettingsError(
        `log.dirs hold data of two clusters: ${first.path} of ${first.meta.clusterId} and ${path} of ${meta.clusterId}; name directories of one`,
      );
    }
    const same = seen.find((other) => other.meta?.directoryId === meta.directoryId && meta.directoryId !== '');
    if (same !== undefined) {
      throw new SettingsError(
        `Duplicate directory ID ${meta.directoryId}: ${same.path} and ${path} have the same; remove the copy`,
      );
    }
    seen.push(one);
  }
}

async function openOne(options: LogDirectoryOptions, { failure }: Surveyed, isMetadata: boolean): Promise<LogDirectory> {
  const unknown = { ...options, identity: { ...options.identity, directoryId: DIRECTORY_LOST } };
  if (failure !== undefined) return LogDirectory.createOffline(unknown, failure);
  try {
    return await LogDirectory.open(options);
  } catch (error) {
    if (isMetadata || !(error instanceof StorageFailure)) throw errorWithRemedy(options.path, error);
    return LogDirectory.createOffline(unknown, error);
  }
}

function refuseIfNoneCanBeUsed(paths: readonly string[], opened: ReadonlyMap<string, LogDirectory>): void {
  const failures = paths.map((path) => opened.get(path)?.failure);
  if (failures.includes(undefined)) return;
  throw new SettingsError(
    `none of log.dirs can be used; fix one of them or name another: ${failures.map((failure) => failure?.message).join('; ')}`,
  );
}

function commonEpoch(all: readonly LogDirectory[]): number {
  const epochs = new Set(all.map((directory) => (directory.failure === undefined ? directory.previousBrokerEpoch : -1)));
  const [epoch] = epochs;
  return epochs.size === 1 && epoch !== undefined ? epoch : -1;
}

function optionsFor(
  { files, clock, random }: World,
  settings: BrokerConfigs,
  path: string,
  identity: MetaProperties,
  { onFailure, onStray, onRemovalRefused }: DirectoryEvents,
) {
  return {
    files,
    clock,
    random,
    path,
    identity,
    initialTaskDelayMs: settings.long('log.initial.task.delay.ms'),
    flushSchedulerIntervalMs: settings.long('log.flush.scheduler.interval.ms'),
    flushOffsetCheckpointIntervalMs: settings.int('log.flush.offset.checkpoint.interval.ms'),
    flushStartOffsetCheckpointIntervalMs: settings.int('log.flush.start.offset.checkpoint.interval.ms'),
    highWatermarkCheckpointIntervalMs: settings.long('replica.high.watermark.checkpoint.interval.ms'),
    retentionCheckIntervalMs: settings.long('log.retention.check.interval.ms'),
    dynamicSettings: {
      producerIdExpirationMs: settings.int('producer.id.expiration.ms'),
      directoryDeleteDelayMs: settings.long('log.segment.delete.delay.ms'),
      verifiesTransactions: settings.boolean('transaction.partition.verification.enable'),
    },
    producerIdExpirationCheckIntervalMs: settings.int('producer.id.expiration.check.interval.ms'),
    onFailure: (failure: StorageFailure) => onFailure(path, failure),
    onStrayPartition: onStray,
    onRemovalRefused,
  };
}

/** Remedies by error code. Other codes indicate a failure of the disk, not a mistake in the settings. */
const REMEDIES: Readonly<Record<string, string>> = {
  EEXIST: 'it is not a directory; name another one',
  ENOTDIR: 'a parent in its path is not a directory; name another one',
  ENOENT: 'the system cannot create a directory there; name another one',
  ELOOP: 'its symbolic links form a loop; name another one',
  ENAMETOOLONG: 'its path is too long; name another one',
  EACCES: 'this user may not write there; give the directory to the user that runs the broker, or name another one',
  EPERM: 'this user may not write there; give the directory to the user that runs the broker, or name another one',
  EROFS: 'its file system is read-only; mount it writable, or name another one',
};

function errorWithRemedy(path: string, error: unknown): unknown {
  const remedy = error instanceof StorageFailure ? REMEDIES[error.code] : undefined;
  if (remedy === undefined) return error;
  return new SettingsError(`the data directory ${path} cannot be used: ${(error as StorageFailure).message}: ${remedy}`);
}

/** Checks a directory without meta.properties. Throws SettingsError if it contains subdirectories that are not partitions. */
function refuseForeign(files: Files, path: string): void {
  const foreign = files.list(path).find(({ name, directory }) => directory && parseDirectoryName(name) === undefined);
  if (foreign === undefined) return;
  throw new SettingsError(
    `${path} is not a data directory: it contains ${foreign.name}, which is not a partition; name an empty one, such as ${path}/kafka`,
  );
}
