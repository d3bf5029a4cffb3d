/**
 * UpdateFeatures: all features of a request change, or none (KIP-584, KIP-778, KIP-1022). The
 * exception is an upgrade of kraft.version, which stays even if a later feature fails.
 *
 * A level is refused when this node or any registered node does not support it. metadata.version
 * can only be downgraded to a level with the same record formats, even by an unsafe downgrade.
 * kraft.version cannot be downgraded. As in Apache Kafka, level 0 is accepted for the features that
 * its own tests use.
 *
 * Source: FeatureControlManager, QuorumFeatures and ConfigurationControlManager.updateFeatures in
 * Apache Kafka.
 */
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { FEATURES } from '../../wire/generated/features.ts';
import type { Request } from '../../wire/message-types.ts';
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { FeatureRange } from './broker-image.ts';
import type { ApiError } from '../../wire/api-error.ts';
import { buildConfigRecord } from './config-operations.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import { KRAFT_VERSION_FEATURE, SUPPORTED_FEATURES } from './features.ts';
import { ELR_VERSION_FEATURE, supportsControllerRegistration } from './record-versions.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

export const UpgradeType = { UPGRADE: 1, SAFE_DOWNGRADE: 2, UNSAFE_DOWNGRADE: 3 } as const;

/** One feature of the request. When a request repeats a feature, the last entry counts. */
interface FeatureUpdate {
  readonly name: string;
  readonly level: number;
  readonly upgradeType: number;
}

/**
 * An older Kafka release that the cluster imitates. If it does not support a feature level that the
 * metadata log stores, clients see another, effective level.
 */
interface ImitatedRelease {
  readonly features: ReadonlyMap<string, FeatureRange>;
  getEffectiveFeatureLevel(feature: string, storedLevel: number): number;
}

interface AcceptedUpdate {
  readonly records: readonly MetadataRecordDraft[];
  readonly kraftVersion?: number;
}

type FeatureUpdateResult = AcceptedUpdate | ApiError;
type LevelByFeature = ReadonlyMap<string, number>;

const DISABLED_RANGE: FeatureRange = { min: 0, max: 0 };

/** Features that only Apache Kafka's tests use, with the dependencies of their level 0. */
const TEST_FEATURES: ReadonlyMap<string, LevelByFeature> = new Map([
  ['test.feature.version', new Map()],
  ...[0, 1, 2, 3, 4, 5, 6].map((i): [string, LevelByFeature] => [
    `unit.test.feature.version.${i}`,
    new Map(),
  ]),
  ['unit.test.feature.version.7', new Map([[METADATA_VERSION, 15]])],
]);

const MIN_METADATA_VERSION = FEATURES.find(({ name }) => name === METADATA_VERSION)?.levels[0];

/** Replies with the error of the first invalid feature, in Kafka's order, or NONE. */
export function updateFeatures(
  request: Request<'updateFeatures'> & { readonly release?: ImitatedRelease | undefined },
  context: ControllerContext,
): ControllerResult<ApiError> {
  const updates = collectFeatureUpdates(request);
  const proposedLevels = new Map(context.image.features);
  for (const { name, level } of updates) proposedLevels.set(name, level);

  const records: MetadataRecordDraft[] = [];
  let kraftVersion: number | undefined;
  for (const update of updates) {
    const outcome = updateFeature(update, proposedLevels, context, request.release);
    // An upgrade of kraft.version stays even if a later feature fails.
    if ('error' in outcome) return { records: [], reply: outcome, kraftVersion };
    records.push(...outcome.records);
    if (!request.validateOnly) kraftVersion ??= outcome.kraftVersion;
  }

  const reply: ApiError = { error: ErrorCode.NONE, message: null };
  if (request.validateOnly) return { records: [], reply };

  const enablesElr = updates.some(({ name, level }) => name === ELR_VERSION_FEATURE && level > 0);
  const minIsrRecords = enablesElr ? buildClusterMinIsrRecords(context) : [];
  return { records: [...minIsrRecords, ...records], reply, kraftVersion };
}

function collectFeatureUpdates(request: Request<'updateFeatures'>): readonly FeatureUpdate[] {
  const updatesByName = new Map<string, FeatureUpdate>();
  for (const { feature, maxVersionLevel, upgradeType } of request.featureUpdates) {
    updatesByName.set(feature, { name: feature, level: maxVersionLevel, upgradeType });
  }
  return sortLikeJavaHashMap([...updatesByName.values()], ({ name }) => name);
}

function updateFeature(
  update: FeatureUpdate,
  proposedLevels: LevelByFeature,
  context: ControllerContext,
  release?: ImitatedRelease,
): FeatureUpdateResult {
  const { name, level, upgradeType } = update;
  if (!Object.values<number>(UpgradeType).includes(upgradeType)) {
    return buildInvalidUpdateError(
      update,
      'The controller does not support the given upgrade type.',
    );
  }

  const storedLevel =
    name === KRAFT_VERSION_FEATURE ? context.kraftVersion : context.image.featureLevel(name);
  const currentLevel = release?.getEffectiveFeatureLevel(name, storedLevel) ?? storedLevel;
  if (level < 0) return buildInvalidUpdateError(update, 'A feature version cannot be less than 0.');
  const reason = explainUnsupportedLevel(name, level, context, release?.features);
  if (reason !== undefined) return buildInvalidUpdateError(update, reason);

  const isUpgrade = upgradeType === UpgradeType.UPGRADE;
  if (level < currentLevel && isUpgrade) {
    const explanation =
      "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.";
    return buildInvalidUpdateError(update, explanation);
  }
  if (level > currentLevel && !isUpgrade) {
    return buildInvalidUpdateError(update, "Can't downgrade to a newer version.");
  }

  // The request asks for the level that clients of the imitated release already see. Write no
  // record, because it would change the stored level, which is different.
  if (level === currentLevel && level !== storedLevel) return { records: [] };
  if (name === METADATA_VERSION) return updateMetadataVersion(update, storedLevel);
  if (name === KRAFT_VERSION_FEATURE) return updateKraftVersion(update, currentLevel, context);

  const dependencyError = findUnmetDependency(name, level, proposedLevels);
  return dependencyError === undefined
    ? { records: [buildFeatureLevelRecord(name, level)] }
    : buildInvalidUpdateError(update, dependencyError);
}

function updateMetadataVersion(
  { name, level, upgradeType }: FeatureUpdate,
  currentLevel: number,
): FeatureUpdateResult {
  const levels = FEATURES.find((feature) => feature.name === METADATA_VERSION)?.levels ?? [];
  const revertedLevels = levels.filter(
    (levelInfo) => levelInfo.level > level && levelInfo.level <= currentLevel,
  );
  if (!revertedLevels.some((levelInfo) => levelInfo['metadataChanged'] === true)) {
    return { records: [buildFeatureLevelRecord(name, level)] };
  }

  const explanation =
    upgradeType === UpgradeType.UNSAFE_DOWNGRADE
      ? 'Unsafe metadata downgrade is not supported in this version.'
      : 'Refusing to perform the requested downgrade because it might delete metadata information.';
  const message = `Unsupported metadata.version downgrade from ${currentLevel} to ${level}. ${explanation}`;
  return { error: ErrorCode.INVALID_UPDATE_VERSION, message };
}

/** An upgrade to the current level still writes a NoOpRecord, as in Apache Kafka. */
function updateKraftVersion(
  update: FeatureUpdate,
  currentLevel: number,
  context: ControllerContext,
): FeatureUpdateResult {
  const { level, upgradeType } = update;
  if (upgradeType === UpgradeType.UPGRADE) {
    if (level > currentLevel && context.canUpgradeQuorum?.() === false) {
      const message = `Invalid upgrade of ${KRAFT_VERSION_FEATURE} to ${level}: not all voters have told the leader that they support it. Start all controllers, and try again.`;
      return { error: ErrorCode.INVALID_UPDATE_VERSION, message };
    }

    const records: MetadataRecordDraft[] = [{ kind: 'NoOpRecord', value: {} }];
    return level > currentLevel ? { records, kraftVersion: level } : { records };
  }

  return level === currentLevel
    ? { records: [] }
    : buildInvalidUpdateError(update, "Can't downgrade the version of this feature.");
}

function explainUnsupportedLevel(
  name: string,
  level: number,
  context: ControllerContext,
  localFeatures = SUPPORTED_FEATURES,
): string | undefined {
  const { image, nodeId, otherVoterIds = [] } = context;
  const controllers = supportsControllerRegistration(image)
    ? [...image.controllers.values()].filter(({ id }) => id !== nodeId)
    : [];
  const nodes = [
    { nodeLabel: `Local controller ${nodeId}`, features: localFeatures },
    ...[...image.brokers.values()].map(({ id, features }) => ({
      nodeLabel: `Broker ${id}`,
      features,
    })),
    ...controllers.map(({ id, features }) => ({ nodeLabel: `Controller ${id}`, features })),
  ];

  for (const { nodeLabel, features } of nodes) {
    const { min, max } = features.get(name) ?? DISABLED_RANGE;
    if (level >= min && level <= max) continue;
    if (max === 0) return `${nodeLabel} does not support this feature.`;
    const supportedLevels = min === max ? min : `${min}-${max}`;
    return `${nodeLabel} only supports versions ${supportedLevels}`;
  }

  const unregisteredVoterId = supportsControllerRegistration(image)
    ? otherVoterIds.find((id) => !image.controllers.has(id))
    : undefined;
  return unregisteredVoterId === undefined
    ? undefined
    : `controller ${unregisteredVoterId} has not registered, and may not support this feature`;
}

function findUnmetDependency(
  name: string,
  level: number,
  proposedLevels: LevelByFeature,
): string | undefined {
  const dependencies = getFeatureDependencies(name, level);
  if (dependencies === undefined) return `Feature ${name} not found.`;

  const messagePrefix = `${name} could not be set to ${level} because it depends on `;
  const isMetadataVersionTooOld =
    level >= 1 &&
    MIN_METADATA_VERSION !== undefined &&
    (proposedLevels.get(METADATA_VERSION) ?? 0) < MIN_METADATA_VERSION.level;
  if (isMetadataVersionTooOld) {
    const versionName = String(MIN_METADATA_VERSION['version']);
    return `${messagePrefix}metadata.version=${MIN_METADATA_VERSION.level} (${versionName})`;
  }

  for (const [dependencyName, minLevel] of dependencies) {
    if ((proposedLevels.get(dependencyName) ?? -1) < minLevel) {
      return `${messagePrefix}${dependencyName} level ${minLevel}`;
    }
  }
  return undefined;
}

/** The minimum levels of other features that this level needs. Undefined for an unknown feature. */
function getFeatureDependencies(name: string, level: number): LevelByFeature | undefined {
  const knownFeature = FEATURES.find((feature) => feature.name === name);
  if (knownFeature === undefined) return TEST_FEATURES.get(name);

  const knownLevel = knownFeature.levels.find((levelInfo) => levelInfo.level === level);
  const dependencies = knownLevel?.['dependencies'] ?? {};
  return new Map(Object.entries(dependencies as Readonly<Record<string, number>>));
}

/**
 * Builds the records that enabling eligible leader replicas (ELR, KIP-966) needs: sets a
 * cluster-wide min.insync.replicas if there is none, and removes the values of single brokers.
 */
function buildClusterMinIsrRecords({
  image,
  brokerConfigs,
}: ControllerContext): MetadataRecordDraft[] {
  const name = 'min.insync.replicas';
  const resourceType = ConfigResourceType.BROKER;

  const hasClusterDefault = image.configsOf(ConfigResourceType.BROKER, '').has(name);
  const records = hasClusterDefault
    ? []
    : [
        buildConfigRecord(
          { resourceType, resourceName: '' },
          name,
          String(brokerConfigs.int(name)),
        ),
      ];
  for (const { resource, configs } of image.listConfiguredResources()) {
    const isPerBrokerConfig = resource.type === ConfigResourceType.BROKER && resource.name !== '';
    if (isPerBrokerConfig && configs.has(name)) {
      records.push(buildConfigRecord({ resourceType, resourceName: resource.name }, name, null));
    }
  }

  return records;
}

function buildFeatureLevelRecord(name: string, level: number): MetadataRecordDraft {
  return { kind: 'FeatureLevelRecord', value: { name, featureLevel: level } };
}

function buildInvalidUpdateError({ name, level }: FeatureUpdate, explanation: string): ApiError {
  return {
    error: ErrorCode.INVALID_UPDATE_VERSION,
    message: `Invalid update version ${level} for feature ${name}. ${explanation}`,
  };
}
