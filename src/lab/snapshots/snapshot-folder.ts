/**
 * Manages the files of snapshots. Each data directory has a folder for snapshots next to it, with the same name and the suffix
 * `.snapshots`. There, a snapshot can share files with the data directory, and Apache Kafka finds no unknown files in `log.dirs`.
 */
import { mapped, type Stepwise } from '../../basics/stepwise.ts';
import { parseDirectoryName } from '../../log/partition-directory-name.ts';
import type { CheckpointedLogOffsets } from '../../log/log-copy.ts';
import {
  type MetadataRecord,
  type MetadataRecordDraft,
  readMetadataRecord,
  writeMetadataRecord,
} from '../../wire/metadata-record.ts';
import type { Files } from '../../world/files.ts';
import { Refusal } from '../../wire/refusal.ts';

/** A partition whose log is in the snapshot. Empty partitions have no log there. */
export interface CopiedPartition extends CheckpointedLogOffsets {
  readonly topic: string;
  readonly index: number;
  /** Index of the snapshot folder that contains the log. */
  readonly place: number;
}

export interface SnapshotContents {
  readonly createdMs: number;
  readonly records: readonly MetadataRecord[];
  readonly partitions: readonly CopiedPartition[];
}

export interface SnapshotInfo {
  readonly name: string;
  readonly createdMs: number;
  /** The size of all records, whether their files are shared or copied. */
  readonly sizeBytes: number;
}

const CONTENTS_FILE = 'snapshot.json';
const FORMAT = 1;

const snapshotsOf = (dataDir: string): string => `${dataDir}.snapshots`;

/** Returns a folder for each data directory. Throws a Refusal for a name that some operating system does not allow. */
export function foldersOf(dataDirs: readonly string[], name: string): readonly string[] {
  if (!/^[\w][\w.-]{0,99}$/.test(name) || name.endsWith('.'))
    throw new Refusal(
      'invalid',
      `${JSON.stringify(name)} is not a valid snapshot name; use up to 100 letters, digits, _, - and .`,
    );
  return dataDirs.map((dataDir) => `${snapshotsOf(dataDir)}/${name}`);
}

/** The folder of a snapshot until it is complete. Names of snapshots cannot contain `~`. */
export const unfinishedOf = (folder: string): string => `${folder}~new`;
const outdatedOf = (folder: string): string => `${folder}~old`;

/** Removes files of failed attempts and crashed processes. Keeps a snapshot that was being replaced. */
export async function clearUnfinished(files: Files, folders: readonly string[]): Promise<void> {
  takeBack(files, folders);
  // Removes the first folder last, because `takeBack` uses it to recognize an unfinished replacement.
  for (const folder of folders.toReversed()) await files.removeLater(unfinishedOf(folder));
  for (const folder of folders) await files.removeLater(outdatedOf(folder));
}

/** Calls `clearUnfinished` for all snapshots. If a file cannot be removed, the next snapshot with the same name removes it. */
export async function clearAllUnfinished(files: Files, dataDirs: readonly string[]): Promise<void> {
  const found = dataDirs.map(snapshotsOf).flatMap((folder) => (files.stat(folder) === undefined ? [] : files.list(folder)));
  const names = new Set(found.flatMap(({ name }) => /^(.+)~(?:new|old)$/.exec(name)?.[1] ?? []));
  for (const name of names) await clearUnfinished(files, foldersOf(dataDirs, name)).catch(() => undefined);
}

/** Replaces a snapshot of the same name. If this fails, the old snapshot stays. */
export async function putInPlace(files: Files, folders: readonly string[]): Promise<void> {
  try {
    for (const folder of folders) {
      if (files.stat(folder) !== undefined) files.rename(folder, outdatedOf(folder));
      files.rename(unfinishedOf(folder), folder);
    }
  } catch (error) {
    takeBack(files, folders);
    throw error;
  }
  // If the old snapshot cannot be removed, the next snapshot of this name removes it.
  for (const folder of folders) await files.removeLater(outdatedOf(folder)).catch(() => undefined);
}

/** Rolls back an interrupted `putInPlace`. */
function takeBack(files: Files, folders: readonly string[]): void {
  const isThere = (path: string): boolean => files.stat(path) !== undefined;
  const [first = ''] = folders;
  const hasBegun = !isThere(unfinishedOf(first)) || isThere(outdatedOf(first));
  if (!hasBegun || !folders.map(unfinishedOf).some(isThere)) return;
  for (const folder of folders.toReversed()) {
    if (!isThere(unfinishedOf(folder))) files.rename(folder, unfinishedOf(folder));
    if (isThere(outdatedOf(folder))) files.rename(outdatedOf(folder), folder);
  }
}

/** The text of the contents file. */
export function* textOf({
  createdMs,
  records,
  partitions,
}: Omit<SnapshotContents, 'records'> & { readonly records: readonly MetadataRecordDraft[] }): Stepwise<string> {
  const encoded = yield* mapped(records, (record) => writeMetadataRecord(record, 0).toString('base64'));
  return JSON.stringify({ format: FORMAT, createdMs, partitions, records: encoded });
}

/** Writes the contents file. This is the last step, because a folder without this file does not count as a snapshot. */
export const writeContents = (files: Files, folder: string, text: string): Promise<void> =>
  files.replaceFile(`${folder}/${CONTENTS_FILE}`, text);

/** Returns undefined for an unknown snapshot. */
export function* readContents(files: Files, folders: readonly string[]): Stepwise<SnapshotContents | undefined> {
  // An earlier rollback may have failed on a disk error.
  takeBack(files, folders);
  const stored = storedIn(files, folders[0] as string);
  if (stored === undefined) return undefined;
  return { ...stored, records: yield* mapped(stored.records, (record) => readMetadataRecord(Buffer.from(record, 'base64'))) };
}

function storedIn(files: Files, folder: string) {
  const path = `${folder}/${CONTENTS_FILE}`;
  if (files.stat(path) === undefined) return undefined;
  const stored = JSON.parse(files.readFile(path).toString('utf8')) as {
    readonly format: number;
    readonly createdMs: number;
    readonly partitions: readonly CopiedPartition[];
    readonly records: readonly string[];
  };
  if (stored.format !== FORMAT)
    throw new Refusal('conflict', `${path} was written by another release of Blumfeld; take the snapshot again`);
  return stored;
}

export function* listSnapshots(files: Files, dataDirs: readonly string[]): Stepwise<readonly SnapshotInfo[]> {
  const [first = ''] = dataDirs;
  if (files.stat(snapshotsOf(first)) === undefined) return [];
  const found: SnapshotInfo[] = [];
  for (const { name } of files.list(snapshotsOf(first))) {
    const stored = name.includes('~') ? undefined : storedIn(files, `${snapshotsOf(first)}/${name}`);
    if (stored === undefined) continue;
    let sizeBytes = 0;
    for (const dataDir of dataDirs) sizeBytes += yield* sizeOf(files, `${snapshotsOf(dataDir)}/${name}`);
    found.push({ name, createdMs: stored.createdMs, sizeBytes });
  }
  return found.sort((a, b) => a.createdMs - b.createdMs);
}

export function missingSnapshot(name: string, known: readonly SnapshotInfo[]): Refusal {
  const existing = known.length === 0 ? 'none exists yet' : `existing snapshots: ${known.map((one) => one.name).join(', ')}`;
  return new Refusal('missing', `there is no snapshot ${JSON.stringify(name)}; ${existing}`);
}

function* sizeOf(files: Files, folder: string): Stepwise<number> {
  let size = 0;
  for (const { name } of files.list(folder)) {
    if (parseDirectoryName(name) === undefined) continue;
    for (const file of files.list(`${folder}/${name}`))
      if (file.name.endsWith('.log')) size += files.stat(`${folder}/${name}/${file.name}`)?.size ?? 0;
    yield;
  }
  return size;
}
