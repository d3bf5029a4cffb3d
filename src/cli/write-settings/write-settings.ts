/** `blumfeld start --write-settings`: writes the settings with which the broker would start. */
import { formatProperties } from '../../broker/settings/properties.ts';
import { Settings, type SettingsSource } from '../../broker/settings/settings.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { usesKafkaDefaults } from '../../library/kafka-defaults.ts';
import { listSettingsSources, loadOlderRelease } from '../../library/settings-sources.ts';
import { createEphemeralPath, isEphemeral, loadAutoSecurity } from '../../library/setup.ts';
import type { Files } from '../../world/files.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { NodeRandom } from '../../world/node-random.ts';
import type { StartOptions } from '../start/options.ts';
import { listApacheKafkaDifferences } from './apache-kafka-differences.ts';
import { completeForApacheKafka } from './apache-kafka-settings.ts';

/** Returns the warnings. Rejects with SettingsError. */
export async function writeSettings(
  file: string,
  options: StartOptions,
): Promise<readonly string[]> {
  const files = new NodeFiles();
  const sources = await collectSources(options, files);
  const values = new Map(sources.flatMap((source) => [...source.values]));
  // The temporary directory ends with this command.
  if (isEphemeral(options)) values.delete('log.dirs');

  // The settings may contain passwords and keys.
  const write = () => files.replaceFile(file, formatProperties(values), 'owner');
  if (!options.isForApacheKafka) {
    await write();
    return [];
  }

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
  // It repeats node.id, and would contradict it in a copy of the file for another node.
  values.delete('broker.id');

  const warnings = listApacheKafkaDifferences({
    settings,
    values,
    profile: options.imitation?.profile,
    files,
  });
  await write();
  return warnings;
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
  const autoSecurity = await loadAutoSecurity(options, sources, files);
  return autoSecurity === undefined ? sources : [...sources, autoSecurity.source];
}
