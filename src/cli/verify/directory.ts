/**
 * Verifies a data directory: its meta.properties, the metadata log, every partition, and whether the checkpoint files match the
 * logs.
 */
import { readCheckpoint, readOffsetCheckpoint } from '../../log/checkpoint-file.ts';
import { META_PROPERTIES_FILE, readMetaProperties } from '../../log/meta-properties.ts';
import { METADATA_DIRECTORY } from '../../log/metadata-topic.ts';
import { formatDirectoryName, parseDirectoryName } from '../../log/partition-directory-name.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { Files } from '../../world/files.ts';
import type { Findings } from './findings.ts';
import { verifyMetadata } from './metadata.ts';
import { type VerifiedPartition, verifyPartition, verifyPartitionMetadata } from './partition.ts';
import { CLEANER_CHECKPOINT_FILE, HIGH_WATERMARK_FILE, LOG_START_FILE, RECOVERY_POINT_FILE } from '../../log/checkpoints.ts';
import { LEGACY_BOOTSTRAP_FILE } from '../../host/metadata/metadata-bootstrap.ts';
import { CLEAN_SHUTDOWN_FILE } from '../../log/clean-shutdown.ts';
import { LOCK_FILE } from '../../log/log-directory.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

/** The meaning of the offsets in each checkpoint file. Each offset must lie within its log. */
const CHECKPOINTS: Readonly<Record<string, string>> = {
  [RECOVERY_POINT_FILE]: 'recovery point',
  [HIGH_WATERMARK_FILE]: 'high watermark',
  [LOG_START_FILE]: 'log start',
  [CLEANER_CHECKPOINT_FILE]: 'first dirty offset',
};
const KNOWN = new Set([...Object.keys(CHECKPOINTS), META_PROPERTIES_FILE, CLEAN_SHUTDOWN_FILE, LOCK_FILE, LEGACY_BOOTSTRAP_FILE]);

export function verifyDirectory(files: Files, path: string, findings: Findings): void {
  const isClean = verifyCleanShutdown(files, path, findings);
  verifyMetaProperties(files, path, findings);
  const entries = files.list(path).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const hasMetadata = entries.some(({ name, directory }) => directory && name === METADATA_DIRECTORY);
  const image = hasMetadata ? verifyMetadata(files, `${path}/${METADATA_DIRECTORY}`, isClean, findings) : undefined;
  if (!hasMetadata) findings.note(path, `no ${METADATA_DIRECTORY}: cannot check whether the topics still exist`);
  const partitions = new Map<string, VerifiedPartition>();
  const recoveryPoints = readOffsetCheckpoint(files, `${path}/${RECOVERY_POINT_FILE}`);
  for (const { name, directory } of entries) {
    if (name === METADATA_DIRECTORY) continue;
    if (!directory) verifyName(`${path}/${name}`, name, findings);
    else verifyFolder(files, `${path}/${name}`, name, { isClean, image, partitions, recoveryPoints }, findings);
  }
  for (const [name, what] of Object.entries(CHECKPOINTS))
    verifyCheckpoint(files, `${path}/${name}`, what, partitions, isClean, findings);
}

function verifyCleanShutdown(files: Files, path: string, findings: Findings): boolean {
  const file = `${path}/${CLEAN_SHUTDOWN_FILE}`;
  if (files.stat(file) === undefined) {
    findings.note(path, `no ${CLEAN_SHUTDOWN_FILE}: the broker did not shut down cleanly, so the next start recovers the logs`);
    return false;
  }
  if (!/"brokerEpoch"\s*:\s*-?\d+/.test(files.readFile(file).toString('utf8')))
    findings.wrong(file, 'it contains no broker epoch');
  return true;
}

function verifyMetaProperties(files: Files, path: string, findings: Findings): void {
  const file = `${path}/${META_PROPERTIES_FILE}`;
  try {
    if (readMetaProperties(files, path) === undefined) findings.wrong(file, 'missing: it has the node id and the cluster id');
  } catch (error) {
    findings.wrong(file, getErrorMessage(error));
  }
}

function verifyName(path: string, name: string, findings: Findings): void {
  findings.fileCount++;
  if (KNOWN.has(name)) return;
  if (name.endsWith('.tmp')) findings.note(path, 'a temporary file of an interrupted change');
  else findings.note(path, 'an unknown file, which the broker ignores');
}

interface DirectoryState {
  readonly isClean: boolean;
  readonly image: MetadataImage | undefined;
  readonly partitions: Map<string, VerifiedPartition>;
  readonly recoveryPoints: ReadonlyMap<string, number>;
}

function verifyFolder(
  files: Files,
  path: string,
  name: string,
  { isClean, image, partitions, recoveryPoints }: DirectoryState,
  findings: Findings,
): void {
  if (name === 'remote-log-index-cache') return;
  const parsed = parseDirectoryName(name);
  if (parsed === undefined)
    return findings.wrong(path, 'a directory that is not a partition: neither this broker nor Apache Kafka starts with it');
  if (parsed.state === 'delete') return findings.note(path, 'a deleted partition: the next start removes it');
  if (parsed.state === 'stray') return findings.note(path, 'a stray partition: its topic did not exist at an earlier start');
  const { topic, partition } = parsed;
  const recoveryPoint = recoveryPoints.get(formatDirectoryName(topic, partition));
  const verified = verifyPartition(files, { path, isClean, isMetadata: false, recoveryPoint }, findings);
  // While a replica moves between log directories, the checkpoints of this directory refer to the future log of the partition.
  const key = `${topic} ${partition}`;
  if (parsed.state === 'live' || !partitions.has(key)) partitions.set(key, verified);
  const topicId = verifyPartitionMetadata(files, path, findings);
  if (image === undefined || topicId === undefined) return;
  const known = image.topicsById.get(topicId);
  if (known?.name === topic && known.partitions.has(partition)) return;
  const what =
    known === undefined
      ? `topic id ${topicId} is not in the metadata`
      : `topic id ${topicId} belongs to ${known.name}, with ${known.partitions.size} partitions`;
  findings.wrong(path, `${what}: the next start marks the directory as stray`);
}

function verifyCheckpoint(
  files: Files,
  path: string,
  what: string,
  partitions: ReadonlyMap<string, VerifiedPartition>,
  isClean: boolean,
  findings: Findings,
): void {
  const stat = files.stat(path);
  if (stat === undefined) return findings.note(path, 'missing: the next start creates it');
  // Apache Kafka creates this file empty, and writes to it after the first compaction.
  if (stat.size === 0 && path.endsWith(`/${CLEANER_CHECKPOINT_FILE}`)) return;
  const lines = readCheckpoint(files, path);
  if (lines === undefined) return findings.wrong(path, 'its version is not 0, or the number of lines does not match');
  for (const [index, [topic = '', number = '', text]] of lines.entries()) {
    const line = `line ${index + 3}`;
    const offset = Number(text);
    const log = partitions.get(`${topic} ${number}`);
    if (text === undefined || !Number.isSafeInteger(offset) || offset < 0)
      findings.wrong(path, `${line} is not a topic, partition and offset`);
    else if (log === undefined) {
      const text = `${line} is for ${formatPartitionName(topic, number)}, which does not exist`;
      if (isClean) findings.wrong(path, text);
      else findings.note(path, text);
    } else if (offset > log.endOffset)
      findings.wrong(
        path,
        `${line}: the ${what} of ${formatPartitionName(topic, number)} is ${offset}, beyond the end of its log, ${log.endOffset}`,
      );
  }
}
