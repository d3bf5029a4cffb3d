/** What a data directory remembers of the seeds of its topics. */
import { readTextFile } from '../../basics/file-text.ts';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { SEEDS_FILE } from '../../broker/storage/directory-entries.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { createIgnoredDirectory } from '../../log/directories/ignored-directory.ts';
import type { Files } from '../../world/files.ts';

export interface SeedDirectory {
  readonly files: Files;
  readonly dataDir: string;
}

/** Other releases of Blumfeld read this, too, so change no field. */
export interface SeedState {
  readonly topic: string;
  /** From before the topic is created until its last record is stored. */
  readonly isPending?: boolean;
  /** Of the file whose records the topic has, or is getting. */
  readonly digest?: string;
  /** While records are being written: what else has decided their partitions. */
  readonly partitionCount?: number;
  readonly keySchemaId?: number | undefined;
  /** Of the other file that the user has last been told of. Empty for none at all. */
  readonly reportedDigest?: string | undefined;
}

export type SeedStates = Map<string, SeedState>;

const getPath = ({ dataDir }: SeedDirectory): string => `${dataDir}/${SEEDS_FILE}`;

export function readSeedStates(directory: SeedDirectory): SeedStates {
  const path = getPath(directory);
  if (tryOrUndefined(() => directory.files.stat(path)) === undefined) return new Map();

  try {
    const { topics } = JSON.parse(readTextFile(directory.files, path)) as { topics: SeedState[] };
    return new Map(topics.map((state) => [state.topic, state]));
  } catch {
    throw new SettingsError(
      `${path} is damaged or unreadable, so it is unknown whether the topics have all of their seeds; to go on with the records that they have, delete it`,
    );
  }
}

/** Replaces the states of these topics, and keeps the others, to which a branch may return. */
export async function storeSeedStates(
  directory: SeedDirectory,
  changedStates: readonly SeedState[],
): Promise<void> {
  if (changedStates.length === 0) return;

  const states = readSeedStates(directory);
  for (const state of changedStates) states.set(state.topic, state);

  createIgnoredDirectory(directory.files, directory.dataDir);
  const text = `${JSON.stringify({ topics: [...states.values()] })}\n`;
  await directory.files.replaceFile(getPath(directory), text);
}
