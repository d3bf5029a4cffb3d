/**
 * UpdateFeatures: all features of a request change, or none (KIP-584, KIP-778, KIP-1022).
 *
 * A level is refused when this node or any registered node does not support it. metadata.version can only be downgraded to a
 * level with the same record formats, even by an unsafe downgrade. kraft.version cannot be downgraded. As in Apache Kafka, level
 * 0 is accepted for the features that its own tests use.
 *
 * Source: FeatureControlManager, QuorumFeatures and ConfigurationControlManager.updateFeatures in Apache Kafka.
 */
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { FEATURES } from '../../wire/generated/features.ts';
import type { Request } from '../../wire/message-types.ts';
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { FeatureRange } from './broker-image.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { Decision, Surroundings } from './decision.ts';
import { KRAFT_VERSION, SUPPORTED_FEATURES } from './features.ts';
import { ELR_VERSION, hasControllerRegistrations } from './record-versions.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

export const UpgradeType = { UPGRADE: 1, SAFE_DOWNGRADE: 2, UNSAFE_DOWNGRADE: 3 } as const;

/** One feature of the request. When a request repeats a feature, the last entry counts. */
interface Update {
  readonly name: string;
  readonly level: number;
  readonly upgradeType: number;
}

/** A release that the cluster imitates. It may support fewer levels than the log contains. */
interface Release {
  readonly features: ReadonlyMap<string, FeatureRange>;
  getEffectiveFeatureLevel(feature: string, stored: number): number;
}

interface Accepted {
  readonly records: readonly MetadataRecordDraft[];
  readonly kraftVersion?: number;
}

type Outcome = Accepted | ApiError;
type Levels = ReadonlyMap<string, number>;

const DISABLED: FeatureRange = { min: 0, max: 0 };

/** Features that only Apache Kafka's tests use, with the dependencies of their level 0. */
const TEST_FEATURES: ReadonlyMap<string, Levels> = new Map([
  ['test.feature.version', new Map()],
  ...[0, 1, 2, 3, 4, 5, 6].map((i): [string, Levels] => [`unit.test.feature.version.${i}`, new Map()]),
  ['unit.test.feature.version.7', new Map([[METADATA_VERSION, 15]])],
]);

const MINIMUM = FEATURES.find(({ name }) => name === METADATA_VERSION)?.levels[0];

/** Replies with the error of the first invalid feature, in Kafka's order, or NONE. */
export function updateFeatures(
  request: Request<'updateFeatures'> & { readonly release?: Release | undefined },
  around: Surroundings,
): Decision<ApiError> {
  const updates = updatesOf(request);
  const proposed = new Map(around.image.features);
  for (const { name, level } of updates) proposed.set(name, level);
  const records: MetadataRecordDraft[] = [];
  let kraftVersion: number | undefined;
  for (const update of updates) {
    const outcome = updateOne(update, proposed, around, request.release);
    // An upgrade of kraft.version stays even if a later feature fails.
    if ('error' in outcome) return { records: [], reply: outcome, kraftVersion };
    records.push(...outcome.records);
    if (!request.validateOnly) kraftVersion ??= outcome.kraftVersion;
  }
  const reply: ApiError = { error: ErrorCode.NONE, message: null };
  if (request.validateOnly) return { records: [], reply };
  const enablesElr = updates.some(({ name, level }) => name === ELR_VERSION && level > 0);
  return { records: [...(enablesElr ? minInsyncReplicasForAll(around) : []), ...records], reply, kraftVersion };
}

function updatesOf(request: Request<'updateFeatures'>): readonly Update[] {
  const byName = new Map<string, Update>();
  for (const { feature, maxVersionLevel, upgradeType } of request.featureUpdates) {
    byName.set(feature, { name: feature, level: maxVersionLevel, upgradeType });
  }
  return sortLikeJavaHashMap([...byName.values()], ({ name }) => name);
}

function updateOne(update: Update, proposed: Levels, around: Surroundings, release?: Release): Outcome {
  const { name, level, upgradeType } = update;
  if (!Object.values<number>(UpgradeType).includes(upgradeType)) {
    return invalid(update, 'The controller does not support the given upgrade type.');
  }
  const stored = name === KRAFT_VERSION ? around.kraftVersion : around.image.featureLevel(name);
  const current = release?.getEffectiveFeatureLevel(name, stored) ?? stored;
  if (level < 0) return invalid(update, 'A feature version cannot be less than 0.');
  const reason = reasonNotSupported(name, level, around, release?.features);
  if (reason !== undefined) return invalid(update, reason);
  const isUpgrade = upgradeType === UpgradeType.UPGRADE;
  if (level < current && isUpgrade) {
    const why =
      "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.";
    return invalid(update, why);
  }
  if (level > current && !isUpgrade) return invalid(update, "Can't downgrade to a newer version.");
  if (level === current && level !== stored) return { records: [] };
  if (name === METADATA_VERSION) return metadataVersionUpdate(update, stored);
  if (name === KRAFT_VERSION) return kraftVersionUpdate(update, current, around);
  const unmet = unmetDependency(name, level, proposed);
  return unmet === undefined ? { records: [featureLevel(name, level)] } : invalid(update, unmet);
}

function metadataVersionUpdate({ name, level, upgradeType }: Update, current: number): Outcome {
  const levels = FEATURES.find((feature) => feature.name === METADATA_VERSION)?.levels ?? [];
  const takenBack = levels.filter((one) => one.level > level && one.level <= current);
  if (!takenBack.some((one) => one['metadataChanged'] === true)) return { records: [featureLevel(name, level)] };
  const why =
    upgradeType === UpgradeType.UNSAFE_DOWNGRADE
      ? 'Unsafe metadata downgrade is not supported in this version.'
      : 'Refusing to perform the requested downgrade because it might delete metadata information.';
  const message = `Unsupported metadata.version downgrade from ${current} to ${level}. ${why}`;
  return { error: ErrorCode.INVALID_UPDATE_VERSION, message };
}

/** An upgrade to the current level still writes a NoOpRecord, as in Apache Kafka. */
function kraftVersionUpdate(update: Update, current: number, around: Surroundings): Outcome {
  const { level, upgradeType } = update;
  if (upgradeType === UpgradeType.UPGRADE) {
    if (level > current && around.canUpgradeQuorum?.() === false) {
      const message = `Invalid upgrade of ${KRAFT_VERSION} to ${level}: not all voters have told the leader that they support it. Start all controllers, and try again.`;
      return { error: ErrorCode.INVALID_UPDATE_VERSION, message };
    }
    const records: MetadataRecordDraft[] = [{ kind: 'NoOpRecord', value: {} }];
    return level > current ? { records, kraftVersion: level } : { records };
  }
  return level === current ? { records: [] } : invalid(update, "Can't downgrade the version of this feature.");
}

function reasonNotSupported(name: string, level: number, around: Surroundings, local = SUPPORTED_FEATURES): string | undefined {
  const { image, nodeId, otherVoterIds = [] } = around;
  const controllers = hasControllerRegistrations(image) ? [...image.controllers.values()].filter(({ id }) => id !== nodeId) : [];
  const nodes = [
    { who: `Local controller ${nodeId}`, features: local },
    ...[...image.brokers.values()].map(({ id, features }) => ({ who: `Broker ${id}`, features })),
    ...controllers.map(({ id, features }) => ({ who: `Controller ${id}`, features })),
  ];
  for (const { who, features } of nodes) {
    const { min, max } = features.get(name) ?? DISABLED;
    if (level >= min && level <= max) continue;
    if (max === 0) return `${who} does not support this feature.`;
    return `${who} only supports versions ${min === max ? min : `${min}-${max}`}`;
  }
  const unknown = hasControllerRegistrations(image) ? otherVoterIds.find((id) => !image.controllers.has(id)) : undefined;
  return unknown === undefined ? undefined : `controller ${unknown} has not registered, and may not support this feature`;
}

function unmetDependency(name: string, level: number, proposed: Levels): string | undefined {
  const dependencies = dependenciesOf(name, level);
  if (dependencies === undefined) return `Feature ${name} not found.`;
  const because = `${name} could not be set to ${level} because it depends on `;
  if (level >= 1 && MINIMUM !== undefined && (proposed.get(METADATA_VERSION) ?? 0) < MINIMUM.level) {
    return `${because}metadata.version=${MINIMUM.level} (${String(MINIMUM['version'])})`;
  }
  for (const [other, least] of dependencies) {
    if ((proposed.get(other) ?? -1) < least) return `${because}${other} level ${least}`;
  }
  return undefined;
}

/** Undefined for unknown features. */
function dependenciesOf(name: string, level: number): Levels | undefined {
  const known = FEATURES.find((feature) => feature.name === name);
  if (known === undefined) return TEST_FEATURES.get(name);
  const dependencies = known.levels.find((one) => one.level === level)?.['dependencies'];
  return new Map(Object.entries((dependencies ?? {}) as Readonly<Record<string, number>>));
}

/** ELR needs a cluster-wide min.insync.replicas (KIP-966), so values of single brokers are removed. */
function minInsyncReplicasForAll({ image, brokerConfigs }: Surroundings): MetadataRecordDraft[] {
  const name = 'min.insync.replicas';
  const config = (resourceName: string, value: string | null): MetadataRecordDraft => ({
    kind: 'ConfigRecord',
    value: { resourceType: ConfigResourceType.BROKER, resourceName, name, value },
  });
  const isSet = image.configsOf(ConfigResourceType.BROKER, '').has(name);
  const records = isSet ? [] : [config('', String(brokerConfigs.int(name)))];
  for (const { resource, configs } of image.configuredResources()) {
    const isOneBroker = resource.type === ConfigResourceType.BROKER && resource.name !== '';
    if (isOneBroker && configs.has(name)) records.push(config(resource.name, null));
  }
  return records;
}

function featureLevel(name: string, level: number): MetadataRecordDraft {
  return { kind: 'FeatureLevelRecord', value: { name, featureLevel: level } };
}

function invalid({ name, level }: Update, why: string): ApiError {
  return { error: ErrorCode.INVALID_UPDATE_VERSION, message: `Invalid update version ${level} for feature ${name}. ${why}` };
}
