/** `blumfeld start --write-settings`: writes a broker's settings to a properties file. */
import { findEmptyVariableWarnings } from '../../broker/settings/empty-variables.ts';
import { formatProperties } from '../../broker/settings/properties.ts';
import { Settings, type SettingsSource } from '../../broker/settings/settings.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { usesKafkaDefaults } from '../../library/kafka-defaults.ts';
import { listSettingsSources, loadOlderRelease } from '../../library/settings-sources.ts';
import { createEphemeralPath, isEphemeral, loadAutoSecurity } from '../../library/setup.ts';
import type { Files } from '../../world/files.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import type { StartOptions } from '../start/options.ts';
import { listApacheKafkaDifferences } from './apache-kafka-differences.ts';
import { completeForApacheKafka } from './apache-kafka-settings.ts';
import {
  createNewDirectoryCheck,
  findDataDirOptionName,
} from '../../broker/storage/foreign-entries.ts';
import { warn } from '../warn.ts';

/**
 * Writes the file, and returns the warnings to print. Rejects with SettingsError if the settings
 * are invalid.
 */
export async function writeSettings(
  file: string,
  options: StartOptions,
): Promise<readonly string[]> {
  const files = new NodeFiles();
  const { values, warnings } = options.isForApacheKafka
    ? await buildApacheKafkaFile(options, files)
    : { values: mergeSources(options.sources), warnings: describeMissingFlags(file, options) };

  // The settings may contain passwords and keys.
  await files.replaceFile(file, formatProperties(values), 'owner');
  return [...new Set([...listSourceWarnings(options), ...warnings])];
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

/**
 * Warns about flags whose settings the file lacks. They are left out because scripts repeat these
 * flags beside the file, and the settings would conflict with them.
 */
function describeMissingFlags(file: string, options: StartOptions): readonly string[] {
  const isGivenByFlag = {
    '--port': options.port !== undefined,
    '--like': options.like !== undefined || options.imitation !== undefined,
    '--kafka-defaults': usesKafkaDefaults(options),
    '--worst-case': Boolean(options.worstCase),
    '--tls': options.tls !== undefined,
    '--user': options.users !== undefined,
  };
  const flags = Object.entries(isGivenByFlag).flatMap(([flag, isGiven]) => (isGiven ? [flag] : []));
  if (flags.length === 0) return [];

  return [
    `${file} lacks the settings of ${flags.join(', ')}; repeat each of these flags when you start from the file`,
  ];
}

async function buildApacheKafkaFile(options: StartOptions, files: Files) {
  const sources = await collectSources(options, files);
  const values = mergeSources(sources);

  const settings = new Settings(sources, {
    kafkaDefaults: usesKafkaDefaults(options),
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
  const optionName = findDataDirOptionName(sources);
  const checkDirectory = createNewDirectoryCheck({ files, optionName, warn });
  const autoSecurity = await loadAutoSecurity(options, sources, files, checkDirectory);
  return autoSecurity === undefined ? sources : [...sources, autoSecurity.source];
}
