/** `kafka-features`: Apache Kafka's FeatureCommand. */
import { CLIENT_SOFTWARE } from '../../client/kafka-client.ts';
import {
  formatFeatureDependencies,
  parseFeatureLevel,
  getReleaseFeatureLevels,
  formatVersionMapping,
  getMetadataVersionName,
} from '../kafka-storage/format-features.ts';
import { getJavaErrorMessage } from './java-errors.ts';
import { padColumn, type KafkaTool, type ToolInvocation } from './tool.ts';
import type { ToolOptions } from './tool-options.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

const TIMEOUT_MS = 60_000;
/** The values of UpgradeType in UpdateFeatures requests. */
const UPGRADE = 1;
const SAFE_DOWNGRADE = 2;
const UNSAFE_DOWNGRADE = 3;

export const KAFKA_FEATURES: KafkaTool = {
  async run(invocation) {
    const { options, output } = invocation;
    const [command = ''] = options.positionals;

    if (command === 'describe') {
      await describeFeatures(invocation);
    } else if (command === 'version-mapping') {
      await output.write(formatVersionMapping(options.value('release-version')));
    } else if (command === 'feature-dependencies') {
      await output.write(formatFeatureDependencies(options.values('feature')));
    } else {
      await updateFeatures(command, invocation);
    }
    return 0;
  },
};

function formatLevelCell(feature: string, level: number): string {
  if (feature !== METADATA_VERSION) return padColumn(level, 16);
  return padColumn(getMetadataVersionName(level) ?? `UNKNOWN ${level}`, 16);
}

async function describeFeatures({ client, options, output }: ToolInvocation): Promise<void> {
  const nodeId = options.getInt('node-id');
  if (nodeId !== undefined && nodeId < 0) {
    throw new Error(`Invalid node id ${nodeId}: must be non-negative.`);
  }

  const pendingResponse =
    nodeId === undefined
      ? client.sendToAnyBroker('apiVersions', CLIENT_SOFTWARE)
      : client.sendToBroker(nodeId, 'apiVersions', CLIENT_SOFTWARE);
  const { supportedFeatures, finalizedFeatures, finalizedFeaturesEpoch } = await pendingResponse;

  const sortedFeatures = supportedFeatures.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  for (const { name, minVersion, maxVersion } of sortedFeatures) {
    const level = finalizedFeatures.find((feature) => feature.name === name)?.maxVersionLevel ?? 0;
    const min = formatLevelCell(name, minVersion);
    const max = formatLevelCell(name, maxVersion);
    const finalizedCell = formatLevelCell(name, level);
    const epoch = finalizedFeaturesEpoch < 0n ? '-' : finalizedFeaturesEpoch;
    await output.write(
      `Feature: ${padColumn(name, 41)} SupportedMinVersion: ${min} SupportedMaxVersion: ${max} FinalizedVersionLevel: ${finalizedCell} Epoch: ${epoch}\n`,
    );
  }
}

function chooseUpgradeType(command: string, options: ToolOptions): number {
  if (command === 'upgrade') return UPGRADE;
  return options.has('unsafe') ? UNSAFE_DOWNGRADE : SAFE_DOWNGRADE;
}

async function updateFeatures(
  command: string,
  { client, options, output }: ToolInvocation,
): Promise<void> {
  if (options.has('metadata')) {
    await output.write(' `metadata` flag is deprecated and may be removed in a future release.\n');
  }

  const levels = parseRequestedLevels(command, options);
  if (levels.size === 0) throw new Error(`You must specify at least one feature to ${command}`);

  const upgradeType = chooseUpgradeType(command, options);
  const featureUpdates = [...levels].map(([feature, maxVersionLevel]) => ({
    feature,
    maxVersionLevel,
    upgradeType,
  }));

  const isDryRun = options.has('dry-run');
  const response = await client.sendToController('updateFeatures', {
    timeoutMs: TIMEOUT_MS,
    featureUpdates,
    validateOnly: isDryRun,
  });

  let failureCount = 0;
  for (const [name, level] of [...levels].toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    const featureResult =
      response.errorCode === 0
        ? response.results.find(({ feature }) => feature === name)
        : response;
    const levelSuffix = command === 'disable' ? '' : ` to ${level}`;
    if (featureResult === undefined || featureResult.errorCode === 0) {
      await output.write(`${name} ${isDryRun ? 'can be' : 'was'} ${command}d${levelSuffix}.\n`);
    } else {
      failureCount++;
      const reason = getJavaErrorMessage(featureResult.errorCode, featureResult.errorMessage);
      await output.write(
        `${isDryRun ? 'Can' : 'Could'} not ${command} ${name}${levelSuffix}. ${reason}\n`,
      );
    }
  }

  if (failureCount > 0) {
    throw new Error(`${failureCount} out of ${levels.size} operation(s) failed.`);
  }
}

function parseRequestedLevels(command: string, options: ToolOptions): ReadonlyMap<string, number> {
  const release = options.value('release-version');
  const metadataVersion = options.value('metadata');
  const features = options.values('feature');

  if (release !== undefined) {
    if (metadataVersion !== undefined || features.length > 0) {
      throw new Error('Can not specify `release-version` with other feature flags.');
    }
    return new Map(
      [...getReleaseFeatureLevels(release)].filter(
        ([, level]) => command !== 'upgrade' || level > 0,
      ),
    );
  }

  const levels = new Map<string, number>();
  if (metadataVersion !== undefined) {
    levels.set(
      METADATA_VERSION,
      getReleaseFeatureLevels(metadataVersion).get(METADATA_VERSION) ?? 0,
    );
  }

  const featureLevels = features.map((feature): [string, number] =>
    command === 'disable' ? [feature, 0] : parseFeatureLevel(feature),
  );
  for (const [name, level] of featureLevels) {
    if (levels.has(name)) throw new Error(`Feature ${name} was specified more than once.`);
    levels.set(name, level);
  }
  return levels;
}
