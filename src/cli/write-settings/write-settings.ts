/** `blumfeld start --write-settings`: writes a broker's settings to a properties file. */
import { basename, dirname } from 'node:path';
import { escapeGitPattern, excludeFromGit } from '../../broker/storage/git-exclude.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';
import { findEmptyVariableWarnings } from '../../broker/settings/empty-variables.ts';
import { formatPlaceComment } from '../../broker/settings/moved-file.ts';
import { formatProperties } from '../../broker/settings/properties.ts';
import { readSettingsFile } from '../../broker/settings/properties-file.ts';
import {
  Settings,
  type SettingsSource,
  withoutListenerPrefix,
} from '../../broker/settings/settings.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { listSettingsSources, loadOlderRelease } from '../../library/settings-sources.ts';
import {
  buildOptionOverrides,
  createEphemeralPath,
  isEphemeral,
  loadAutoSecurity,
} from '../../library/setup.ts';
import type { Files } from '../../world/files.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import {
  isGeneratedText,
  markAsGenerated,
  tryReadText,
} from '../../broker/storage/generated-file.ts';
import { replaceOutputFile } from '../framework/output-file.ts';
import {
  formatShownFlag,
  getDeclaration,
  getFlagName,
  hasTrait,
  isOn,
} from '../../library/description/description.ts';
import type { StartOptions } from '../start/options.ts';
import { describeProtections, PROTECTIONS } from '../../library/description/protections.ts';
import { listApacheKafkaDifferences } from './apache-kafka-differences.ts';
import { completeForApacheKafka } from './apache-kafka-settings.ts';
import {
  createNewDirectoryCheck,
  findDataDirOptionName,
} from '../../broker/storage/foreign-entries.ts';
import { warn } from '../framework/warn.ts';

/**
 * Writes the file, and returns the warnings to print. Rejects with SettingsError if the settings
 * are invalid, or the file is the user's.
 */
export async function writeSettings(
  file: string,
  options: StartOptions,
): Promise<readonly string[]> {
  const files = new NodeFiles();
  const isReplaced = (files.stat(file)?.size ?? 0) > 0;
  if (isReplaced && !isGeneratedText(tryReadText(files, file))) {
    throw new SettingsError(
      `--write-settings would overwrite ${file}, which is not as Blumfeld has written it; name a new file`,
    );
  }

  const { values, warnings } = options.description.values.forApacheKafka
    ? await buildApacheKafkaFile(options, files)
    : { values: await buildBlumfeldFile(options, files), warnings: [] };

  if (isReplaced) refuseWeakerSettings(file, readSettingsFile(files, file).values, values);

  const hasSecrets = values
    .keys()
    .some((name) => BROKER_CONFIGS_BY_NAME.get(withoutListenerPrefix(name))?.type === 'PASSWORD');
  const text = formatPlaceComment(file) + formatProperties(values);
  replaceOutputFile(files, file, markAsGenerated(text), 'owner');
  if (hasSecrets && excludeFromGit(files, dirname(file), [escapeGitPattern(basename(file))])) {
    warn(`${file} contains keys or passwords, so Git now ignores it in this clone`);
  }
  return [
    ...new Set([
      ...listSourceWarnings(options),
      ...describeMissingOptions(file, options),
      ...warnings,
    ]),
  ];
}

/** The next start would take the new content for an edit, and give the protections up. */
function refuseWeakerSettings(
  file: string,
  formerValues: ReadonlyMap<string, string>,
  values: ReadonlyMap<string, string>,
): void {
  const losses = PROTECTIONS.filter(
    ({ measure }) =>
      measure({ values, hasUsers: false, hasAutoTls: false }) <
      measure({ values: formerValues, hasUsers: false, hasAutoTls: false }),
  );
  if (losses.length === 0) return;

  throw new SettingsError(
    `${file} would lose ${describeProtections(losses)}; repeat the flags with which it was written, or delete it first`,
  );
}

/**
 * Warns now about the sources of the settings. The file has only the final values, so a start from
 * it cannot give these warnings.
 */
function listSourceWarnings({ sources, imitation }: StartOptions): readonly string[] {
  const profileSources = imitation ? [imitation.getSettingsNotOverridden(sources)] : [];
  return [
    ...sources.flatMap(({ warnings = [] }) => warnings),
    ...findEmptyVariableWarnings([...profileSources, ...sources]),
  ];
}

const mergeSources = (sources: readonly SettingsSource[]): Map<string, string> =>
  new Map(sources.flatMap((source) => [...source.values]));

/** Names the options whose effect the file lacks. */
function describeMissingOptions(file: string, options: StartOptions): readonly string[] {
  const { entries, values } = options.description;
  const missingEntries = entries
    .filter(({ option }) => !hasTrait(option, 'written'))
    .filter(({ option }) => !(values.forApacheKafka && hasTrait(option, 'writtenForApacheKafka')))
    // Leave out what is turned off, unless it is on by default.
    .filter((entry) =>
      entry.origin.kind === 'variable'
        ? entry.option in options
        : isOn(entry) || entry.option === 'control',
    );

  if (missingEntries.length === 0) return [];

  const names = missingEntries.map(({ option, origin }) =>
    origin.kind === 'file' ? origin.name : `--${getFlagName(option)}`,
  );
  const flagsOfFile = missingEntries
    .filter(({ option, origin }) => origin.kind === 'file' && getDeclaration(option).flag)
    .map(formatShownFlag);
  const steps = [
    ...(names.some((name) => name.startsWith('--')) ? ['repeat each of these flags'] : []),
    ...(flagsOfFile.length > 0 ? [`add ${flagsOfFile.join(' ')}`] : []),
    ...(values.clusterId === undefined ? [] : [`set CLUSTER_ID=${values.clusterId}`]),
  ];
  const advice = values.forApacheKafka
    ? 'Apache Kafka has no such flags'
    : `${steps.join(' and ')} when you start from the file`;
  return [`${file} leaves out ${[...new Set(names)].join(', ')}; ${advice}`];
}

async function buildBlumfeldFile(
  options: StartOptions,
  files: Files,
): Promise<Map<string, string>> {
  // The certificates of a temporary broker need a folder, which the file must not name.
  const ephemeralDir = createEphemeralPath(options, { random: new NodeRandom() });
  const sources = [...options.sources, buildOptionOverrides(options, ephemeralDir, files)];

  const values = mergeSources(await withAutoSecurity(options, sources, files));
  if (ephemeralDir !== undefined) values.delete('log.dirs');
  return values;
}

async function buildApacheKafkaFile(options: StartOptions, files: Files) {
  const sources = await collectSources(options, files);
  const values = mergeSources(sources);

  const settings = new Settings(sources, {
    kafkaDefaults: options.kafkaDefaults === true,
    like: options.like,
  });
  const pathWithComma = settings.list('log.dirs').find((path) => path.includes(','));
  if (pathWithComma !== undefined) {
    throw new SettingsError(
      `Apache Kafka would read ${pathWithComma} as several directories; move the data to a path without a comma`,
    );
  }

  for (const [name, value] of completeForApacheKafka(settings, new NodeRandom())) {
    values.set(name, value);
  }
  // Leave out broker.id. It repeats node.id, and would contradict it in a copy of the file for
  // another node.
  values.delete('broker.id');
  // Leave out a temporary data directory, which is deleted when this command ends.
  if (isEphemeral(options)) values.delete('log.dirs');

  const warnings = listApacheKafkaDifferences({
    settings,
    values,
    profile: options.imitation?.profile,
    files,
  });
  return { values, warnings };
}

async function collectSources(
  options: StartOptions,
  files: Files,
): Promise<readonly SettingsSource[]> {
  const sources = listSettingsSources(options, {
    olderRelease: await loadOlderRelease(options),
    ephemeralDir: createEphemeralPath(options, { random: new NodeRandom() }),
    files,
  });
  return withAutoSecurity(options, sources, files);
}

async function withAutoSecurity(
  options: StartOptions,
  sources: readonly SettingsSource[],
  files: Files,
): Promise<readonly SettingsSource[]> {
  const optionName = findDataDirOptionName(sources);
  const checkDirectory = createNewDirectoryCheck({ files, optionName, warn });
  const autoSecurity = await loadAutoSecurity(options, sources, files, checkDirectory);
  return autoSecurity === undefined ? sources : [...sources, autoSecurity.source];
}
