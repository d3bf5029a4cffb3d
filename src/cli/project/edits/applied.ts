/**
 * The record of what a project's file said when it was last applied to a data directory. Only what
 * differs from it is an edit, so that a change by hand stays.
 */
import { readTextFile } from '../../../basics/file-text.ts';
import { tryParseJsonObjectOrArray } from '../../../basics/json.ts';
import { getErrorMessage, tryOrUndefined } from '../../../basics/thrown.ts';
import { APPLIED_FILE } from '../../../broker/storage/directory-entries.ts';
import { SettingsError } from '../../../config/settings-error.ts';
import { NodeFiles } from '../../../world/node/node-files.ts';
import { computeOptionChecksum } from '../../background/option-checksum.ts';
import { warn } from '../../framework/warn.ts';
import { exists } from '../location.ts';
import type { Declared } from './declared.ts';
import { REMOVAL_CONFIGS, type RemovalConfigs } from './removal.ts';

/**
 * Each statement of the file, by a key such as `topic orders partitions`. Null stands for one whose
 * edit has begun, and may not have ended.
 */
export type Statements = Readonly<Record<string, string | number | null>>;

/** By the name of the config. Null stands for a value that the topic inherits. */
export type WithheldConfigs = Readonly<
  Record<string, { readonly kept: string | null; readonly wanted: string | null }>
>;

/** The content of the file. Other releases of Blumfeld read it, too, so change no field. */
export interface Applied {
  readonly statements: Statements;
  /** The ids that the topics had, by name. */
  readonly topicIds: Readonly<Record<string, string>>;
  readonly inherited: RemovalConfigs;
  /** By topic: the edits that would have removed records. Each start tries them again. */
  readonly withheld: Readonly<Record<string, WithheldConfigs>>;
}

/** No topic has a blank in its name, so a key has only one reading. */
export const toTopicKey = (name: string, ...parts: readonly string[]): string =>
  ['topic', name, ...parts].join(' ');

export const SCHEMA_KEY_PREFIX = 'schema ';

export const CLUSTER_ID_KEY = 'clusterId';

function listStatements({ topics, schemas, clusterId }: Declared): Statements {
  const statements: Record<string, string | number> = {};
  if (clusterId !== undefined) statements[CLUSTER_ID_KEY] = clusterId;

  for (const { name, partitions, replicationFactor, configs } of topics) {
    statements[toTopicKey(name)] = name;
    statements[toTopicKey(name, 'partitions')] = partitions;
    statements[toTopicKey(name, 'replicas')] = replicationFactor;
    for (const [config, value] of Object.entries(configs)) {
      statements[toTopicKey(name, 'config', config)] = value;
    }
  }

  for (const [subject, { schemaType, schema }] of schemas) {
    statements[SCHEMA_KEY_PREFIX + subject] = computeOptionChecksum([schemaType, schema]);
  }
  return statements;
}

/**
 * Returns the statements that apply once `declared` does. A topic that the file has lost stays in
 * the broker, and so do its statements: another branch may bring it back with fewer configs.
 */
export function mergeStatements(last: Statements, declared: Declared): Statements {
  const declaredNames = new Set(declared.topics.map(({ name }) => name));
  const kept = Object.entries(last).filter(([key]) => {
    const [kind, name = '', part] = key.split(' ');
    if (kind !== 'topic' || declaredNames.has(name)) return false;
    return part !== undefined || declared.flagTopicNames.includes(name);
  });
  return { ...Object.fromEntries(kept), ...listStatements(declared) };
}

export function listEditedKeys(last: Statements, declared: Declared): string[] {
  const next = mergeStatements(last, declared);
  return Object.keys({ ...last, ...next }).filter((key) => last[key] !== next[key]);
}

const getAppliedPath = (dataDir: string): string => `${dataDir}/${APPLIED_FILE}`;

/** Undefined if there is no record. Throws SettingsError if it is damaged. */
export function readApplied(dataDir: string): Applied | undefined {
  const path = getAppliedPath(dataDir);
  if (!exists(path)) return undefined;

  const text = tryOrUndefined(() => readTextFile(new NodeFiles(), path));
  const applied = tryParseJsonObjectOrArray(text ?? '') as Partial<Applied> | undefined;
  const { statements, topicIds, inherited, withheld } = applied ?? {};
  const isValid = REMOVAL_CONFIGS.every((name) => typeof inherited?.[name] === 'string');
  if (isValid && statements && topicIds && withheld) return applied as Applied;

  throw new SettingsError(
    `the record of the project's last edits is damaged or unreadable, so this start may shorten the retention of the data in ${dataDir}\nIf the settings keep records as long as before, delete ${path}`,
  );
}

/** Only the holder of the directory's lock may call it. */
export async function writeApplied(dataDir: string, applied: Applied): Promise<void> {
  try {
    await new NodeFiles().replaceFile(getAppliedPath(dataDir), `${JSON.stringify(applied)}\n`);
  } catch (error) {
    // A broker has to start on a full disk, so that its users can delete topics.
    warn(`the next start will apply these edits again: ${getErrorMessage(error)}`);
  }
}
