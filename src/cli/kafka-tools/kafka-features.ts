/** `kafka-features`: Apache Kafka's FeatureCommand. */
import { CLIENT_SOFTWARE } from '../../client/kafka-client.ts';
import { featureDependencies, levelOf, levelsOf, versionMapping, versionName } from '../kafka-storage/format-features.ts';
import { javaMessage } from './java-errors.ts';
import { column, type Tool, type ToolCall } from './tool.ts';
import type { ToolOptions } from './tool-options.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

const TIMEOUT_MS = 60_000;
/** The values of UpgradeType in UpdateFeatures requests. */
const [UPGRADE, SAFE_DOWNGRADE, UNSAFE_DOWNGRADE] = [1, 2, 3];

export const KAFKA_FEATURES: Tool = {
  async run(call) {
    const { options, out } = call;
    const [command = ''] = options.words;
    if (command === 'describe') await describe(call);
    else if (command === 'version-mapping') await out.write(versionMapping(options.value('release-version')));
    else if (command === 'feature-dependencies') await out.write(featureDependencies(options.values('feature')));
    else await update(command, call);
    return 0;
  },
};

async function describe({ client, options, out }: ToolCall): Promise<void> {
  const node = options.int('node-id');
  const { supportedFeatures, finalizedFeatures, finalizedFeaturesEpoch } = await (node === undefined
    ? client.any('apiVersions', CLIENT_SOFTWARE)
    : client.broker(node, 'apiVersions', CLIENT_SOFTWARE));
  for (const { name, minVersion, maxVersion } of supportedFeatures.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const level = finalizedFeatures.find((one) => one.name === name)?.maxVersionLevel ?? 0;
    const [min, max, finalized] = [minVersion, maxVersion, level].map((one) =>
      column(name === METADATA_VERSION ? (versionName(one) ?? `UNKNOWN ${one}`) : one, 16),
    );
    const epoch = finalizedFeaturesEpoch < 0n ? '-' : finalizedFeaturesEpoch;
    await out.write(
      `Feature: ${column(name, 41)} SupportedMinVersion: ${min} SupportedMaxVersion: ${max} FinalizedVersionLevel: ${finalized} Epoch: ${epoch}\n`,
    );
  }
}

async function update(command: string, { client, options, out }: ToolCall): Promise<void> {
  if (options.has('metadata')) await out.write(' `metadata` flag is deprecated and may be removed in a future release.\n');
  const levels = wantedLevels(command, options);
  if (levels.size === 0) throw new Error(`You must specify at least one feature to ${command}`);
  const upgradeType = command === 'upgrade' ? UPGRADE : options.has('unsafe') ? UNSAFE_DOWNGRADE : SAFE_DOWNGRADE;
  const featureUpdates = [...levels].map(([feature, maxVersionLevel]) => ({ feature, maxVersionLevel, upgradeType }));
  const isDry = options.has('dry-run');
  const answer = await client.controller('updateFeatures', { timeoutMs: TIMEOUT_MS, featureUpdates, validateOnly: isDry });
  let failures = 0;
  for (const [name, level] of [...levels].toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    const own = answer.errorCode === 0 ? answer.results.find(({ feature }) => feature === name) : answer;
    const to = command === 'disable' ? '' : ` to ${level}`;
    if (own === undefined || own.errorCode === 0) await out.write(`${name} ${isDry ? 'can be' : 'was'} ${command}d${to}.\n`);
    else {
      failures++;
      const why = javaMessage(own.errorCode, own.errorMessage);
      await out.write(`${isDry ? 'Can' : 'Could'} not ${command} ${name}${to}. ${why}\n`);
    }
  }
  if (failures > 0) throw new Error(`${failures} out of ${levels.size} operation(s) failed.`);
}

function wantedLevels(command: string, options: ToolOptions): ReadonlyMap<string, number> {
  const [release, metadata, features] = [options.value('release-version'), options.value('metadata'), options.values('feature')];
  if (release !== undefined) {
    if (metadata !== undefined || features.length > 0)
      throw new Error('Can not specify `release-version` with other feature flags.');
    return new Map([...levelsOf(release)].filter(([, level]) => command !== 'upgrade' || level > 0));
  }
  const levels = new Map<string, number>();
  if (metadata !== undefined) levels.set(METADATA_VERSION, levelsOf(metadata).get(METADATA_VERSION) ?? 0);
  for (const [name, level] of features.map((one): [string, number] => (command === 'disable' ? [one, 0] : levelOf(one)))) {
    if (levels.has(name)) throw new Error(`Feature ${name} was specified more than once.`);
    levels.set(name, level);
  }
  return levels;
}
