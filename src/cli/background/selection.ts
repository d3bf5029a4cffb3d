/** The data directories by which `status` and `stop` select a broker or cluster. */
import { resolve } from 'node:path';
import { resolveConfigProviders } from '../../broker/settings/config-providers.ts';
import { readEnvironmentSettings } from '../../broker/settings/environment.ts';
import { selectImageRules } from '../../broker/settings/image-rules.ts';
import { readSettingsFile } from '../../broker/settings/properties-file.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';
import { createDataDirSource } from '../../broker/storage/data-dir-option.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import type { ParsedArguments } from '../framework/arguments.ts';
import { valueFlag } from '../framework/flags.ts';
import { findProjectFileUnless, PROJECT_FLAGS } from '../project/location.ts';
import { DEFAULT_PORT } from '../../config/default-port.ts';
import { DIRECTORY_SETTINGS } from '../../config/directory-settings.ts';
import { listDataDirs, withoutDirectorySettings } from '../../library/description/data-dirs.ts';
import { formatLocalCommand } from './local-command.ts';
import { listBrokersOfProject } from './noted-brokers.ts';
import { findFirstOccupant, isLaunching } from './occupant.ts';
import { findPortOwner } from './port-owner.ts';

export const DEFAULT_DATA_DIRS = ['data', 'cluster'];

export const SELECTION_FLAGS = {
  'data-dir': valueFlag('DIR', 'data directory of the broker or cluster', {
    defaultDescription: '`log.dirs` or `log.dir`, else `./data` or `./cluster`',
  }),
  ...PROJECT_FLAGS,
};

export interface Selection {
  /** The data directories of each broker or cluster that may be meant. */
  readonly candidates: readonly (readonly string[])[];
  /** False if the user has named no directory. */
  readonly isNamed: boolean;
  /** The `blumfeld.json` that has chosen the directories. */
  readonly projectFile?: string | undefined;
}

/**
 * With `willDelete`, throws if only an environment variable names a directory. It may be left over
 * from work with another Kafka.
 */
export async function selectDataDirs(
  { values, positionals }: ParsedArguments<typeof SELECTION_FLAGS>,
  willDelete = false,
): Promise<Selection> {
  const files = new NodeFiles();
  const [propertiesFile, ...extraArgs] = positionals;
  if (extraArgs.length > 0) {
    throw new Error(`One properties file is enough; what is ${extraArgs.join(' ')}?`);
  }
  if (propertiesFile !== undefined && files.stat(propertiesFile)?.directory === true) {
    throw new Error(
      `${propertiesFile} is a directory; write ${formatLocalCommand(['--data-dir', propertiesFile])}`,
    );
  }

  const { env } = process;
  const variables = readEnvironmentSettings(env, selectImageRules(env, propertiesFile, undefined));
  const fileSources = propertiesFile === undefined ? [] : [readSettingsFile(files, propertiesFile)];
  const text = values['data-dir'];
  const listNamedDirs = (sources: readonly SettingsSource[]): string[] =>
    listDataDirs([
      ...resolveConfigProviders(sources, env, files),
      ...(text === undefined ? [] : [createDataDirSource(text, '--data-dir', files)]),
    ]);

  const projectFile = findProjectFileUnless(propertiesFile !== undefined, values.project);
  const listTypedDirs = (): string[] =>
    listNamedDirs([withoutDirectorySettings(variables), ...fileSources]);
  const dataDirs =
    projectFile === undefined ? listNamedDirs([variables, ...fileSources]) : listTypedDirs();
  const variableNames = [...DIRECTORY_SETTINGS].flatMap(
    (name) => variables.written?.get(name) ?? [],
  );
  if (willDelete && variableNames.length > 0) {
    const typedDirs = listTypedDirs();
    const path = dataDirs.find((dataDir) => !typedDirs.includes(dataDir));
    if (path !== undefined) {
      throw new Error(
        `only ${variableNames.join(' or ')} names ${path}, so nothing was stopped or deleted; name each directory to delete with --data-dir, or unset the variable`,
      );
    }
  }

  if (dataDirs.length > 0) return { candidates: [dataDirs], isNamed: true };
  const names = propertiesFile === undefined ? DEFAULT_DATA_DIRS : DEFAULT_DATA_DIRS.slice(0, 1);
  const paths = await listDefaultDataDirs(projectFile, names);
  const otherCandidates = projectFile && (await findOtherDataDirs(projectFile, paths, willDelete));
  return {
    candidates: otherCandidates || paths.map((path) => [path]),
    isNamed: false,
    projectFile,
  };
}

/**
 * Finds the project's brokers that were started with `--data-dir` or `--temporary`. Undefined if
 * there are none, or if one runs in the project's own directories.
 */
async function findOtherDataDirs(
  projectFile: string,
  ownDirs: readonly string[],
  willDelete: boolean,
): Promise<Selection['candidates'] | undefined> {
  const brokers = listBrokersOfProject(projectFile);
  if (brokers.length === 0) return undefined;
  if ((await isLaunching(ownDirs)) || (await findFirstOccupant(ownDirs))) return undefined;

  const lastingDir = brokers.find(({ isTemporary }) => !isTemporary)?.dataDir;
  if (willDelete && lastingDir !== undefined) {
    throw new Error(
      `the project's broker has its data in ${lastingDir}, which this command does not name, so nothing was stopped or deleted; add ${formatLocalCommand(['--data-dir', lastingDir])}`,
    );
  }
  return brokers.map(({ state }) => state.dataDirs);
}

export const listDefaultDataDirs = async (
  projectFile: string | undefined,
  names = DEFAULT_DATA_DIRS,
): Promise<string[]> =>
  projectFile === undefined
    ? names.map((name) => resolve(name))
    : (await import('../project/data-dirs.ts')).listProjectDataDirs(projectFile, names);

/**
 * Builds the message that no broker or cluster runs in the selected directories. `ending` is
 * appended to the first line. If the user has named no directory and a Blumfeld has the default
 * port, a second line names its directory.
 */
export async function formatNothingRuns(
  { candidates, isNamed, projectFile }: Selection,
  ending = '',
): Promise<string> {
  const advice = isNamed ? '' : '; --data-dir names another directory';
  const note = isNamed || projectFile !== undefined ? undefined : await findPortOwner(DEFAULT_PORT);
  const hint = note ? `\nThe ${note.kind} on port ${DEFAULT_PORT} runs in ${note.dataDirs[0]}` : '';
  return `Nothing runs in ${candidates.flat().join(' or ')}${advice}${ending}${hint}`;
}

export const createAmbiguityError = ({ candidates }: Selection, predicate: string): Error =>
  new Error(`both ${candidates.flat().join(' and ')} ${predicate}; choose one with --data-dir`);
