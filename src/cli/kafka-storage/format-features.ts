/**
 * Computes the feature levels of a new cluster from the flags --release-version and --feature of
 * `kafka-storage format`, and describes the features of each release.
 *
 * Source: Apache Kafka's Formatter.calculateEffectiveFeatureLevels.
 */
import { KRAFT_VERSION_FEATURE } from '../../machine/metadata/features.ts';
import { getDefaultFeatureLevels, getRequiredMetadataLevel } from '../../wire/default-levels.ts';
import { FEATURES } from '../../wire/generated/features.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

interface FeatureFlags {
  /**
   * The feature levels of the Kafka release that `--like` imitates. They apply unless the flags
   * name a metadata.version.
   */
  readonly imitatedLevels?: ReadonlyMap<string, number> | undefined;
  readonly release: string | undefined;
  /** Each entry has the form `name=level`. */
  readonly features: readonly string[];
  readonly hasStaticVoters: boolean;
}

type FeatureLevelList = (typeof FEATURES)[number]['levels'];

const ALL_METADATA_VERSIONS = FEATURES.find(({ name }) => name === METADATA_VERSION)?.levels ?? [];

const PRODUCTION_METADATA_VERSIONS = ALL_METADATA_VERSIONS.filter(
  (levelInfo) => levelInfo['production'] === true,
);

const NON_METADATA_FEATURES = FEATURES.filter(({ name }) => name !== METADATA_VERSION).toSorted(
  (a, b) => (a.name < b.name ? -1 : 1),
);

/**
 * Returns the level of each feature, with metadata.version first, and the name of the
 * metadata.version. Omits kraft.version and features with level 0. Throws an Error with Apache
 * Kafka's message.
 */
export function computeInitialFeatureLevels({
  release,
  features,
  hasStaticVoters,
  imitatedLevels,
}: FeatureFlags) {
  const requestedLevels = new Map(features.map(parseFeatureLevel));
  if (release !== undefined && requestedLevels.has(METADATA_VERSION)) {
    throw new Error(
      'Use --release-version instead of --feature metadata.version=X to avoid ambiguity.',
    );
  }

  const baseLevels =
    release === undefined && !requestedLevels.has(METADATA_VERSION) ? imitatedLevels : undefined;
  const metadataVersionInfo = findMetadataVersion(
    release,
    (baseLevels ?? requestedLevels).get(METADATA_VERSION),
  );

  const supportedNames: readonly string[] = NON_METADATA_FEATURES.map(({ name }) => name);
  for (const name of requestedLevels.keys()) {
    if (name === METADATA_VERSION || supportedNames.includes(name)) continue;
    throw new Error(
      `Unsupported feature: ${name}. Supported features are: ${supportedNames.join(', ')}`,
    );
  }

  const levels = new Map([[METADATA_VERSION, metadataVersionInfo.level]]);
  for (const { name, levels: knownLevels } of NON_METADATA_FEATURES) {
    const level =
      requestedLevels.get(name) ??
      (baseLevels ?? getDefaultFeatureLevels(metadataVersionInfo.level)).get(name) ??
      0;
    const matchingLevel = knownLevels.find((levelInfo) => levelInfo.level === level);
    if (matchingLevel === undefined) {
      throw new Error(`No feature:${name} with feature level ${level}`);
    }

    // The quorum stores kraft.version in a control record, not among the feature levels.
    if (name === KRAFT_VERSION_FEATURE) {
      if (requestedLevels.has(name)) checkKraftVersion(level, hasStaticVoters);
      continue;
    }

    const requiredMetadataLevel = getRequiredMetadataLevel(name, level);
    if (requiredMetadataLevel > metadataVersionInfo.level) {
      throw new Error(
        `${name} could not be set to ${level} because it depends on ${METADATA_VERSION} level ${requiredMetadataLevel}`,
      );
    }
    if (level > 0) levels.set(name, level);
  }

  return { levels, version: String(metadataVersionInfo['version']) };
}

const dependenciesOf = (level: FeatureLevelList[number]): Readonly<Record<string, number>> =>
  Object(level['dependencies']) as never;

/** The default level of each feature in a release. Throws an Error for an unknown release. */
export function getReleaseFeatureLevels(release: string | undefined): ReadonlyMap<string, number> {
  const { level } =
    release === undefined
      ? findMetadataVersion(release)
      : findMetadataVersion(release, undefined, ALL_METADATA_VERSIONS);
  return getDefaultFeatureLevels(level);
}

/** The name of a metadata.version, such as 4.4-IV2. */
export const getMetadataVersionName = (level: number): string | undefined =>
  ALL_METADATA_VERSIONS.find((levelInfo) => levelInfo.level === level)?.['version'] as
    | string
    | undefined;

/**
 * Formats `name=level`. For metadata.version, appends `release`, or else the name of that level.
 */
function formatFeatureLevel(name: string, level: number, release?: string): string {
  if (name !== METADATA_VERSION) return `${name}=${level}`;
  return `${name}=${level} (${release ?? getMetadataVersionName(level)})`;
}

/** The output of the command `version-mapping`. */
export const formatVersionMapping = (release: string | undefined): string =>
  [...getReleaseFeatureLevels(release)]
    .map(([name, level]) => `${formatFeatureLevel(name, level, release)}\n`)
    .join('');

/**
 * The output of the command `feature-dependencies`. `features` has entries like `share.version=1`.
 */
export function formatFeatureDependencies(features: readonly string[]): string {
  if (features.length === 0) throw new Error('argument --feature is required');

  return features
    .map(parseFeatureLevel)
    .map(([name, level]) => {
      const knownLevels = FEATURES.find((feature) => feature.name === name)?.levels;
      if (knownLevels === undefined) throw new Error(`Unknown feature: ${name}`);

      const matchingLevel = knownLevels.find((levelInfo) => levelInfo.level === level);
      if (matchingLevel === undefined) {
        throw new Error(
          name === METADATA_VERSION
            ? `Unknown ${name} ${level}`
            : `No feature:${name} with feature level ${level}`,
        );
      }

      const dependencyLines = Object.entries(dependenciesOf(matchingLevel)).map(
        (dependency) => `    ${formatFeatureLevel(...dependency)}\n`,
      );
      const summary = dependencyLines.length === 0 ? 'has no dependencies.' : 'requires:';
      return `${formatFeatureLevel(name, level)} ${summary}\n${dependencyLines.join('')}`;
    })
    .join('');
}

export function parseFeatureLevel(text: string): [string, number] {
  const [, name, level] = /^\s*([^=]*?)\s*=\s*(\d+)\s*$/.exec(text) ?? [];
  if (name === undefined) {
    throw new Error(`Can't parse feature=level string ${text}: write it as transaction.version=2`);
  }
  return [name, Number(level)];
}

/** A release such as 3.9 or 3.9.1 selects the last metadata.version of that release. */
function findMetadataVersion(
  release: string | undefined,
  level?: number,
  versions: FeatureLevelList = PRODUCTION_METADATA_VERSIONS,
): FeatureLevelList[number] {
  const releaseWithoutPatch = release?.split('.').slice(0, 2).join('.');
  const matchingLevel = versions.findLast((levelInfo) => {
    const matchesRelease =
      releaseWithoutPatch === undefined ||
      levelInfo['version'] === releaseWithoutPatch ||
      (levelInfo['release'] === releaseWithoutPatch && levelInfo['production'] === true);
    return matchesRelease && (level === undefined || levelInfo.level === level);
  });
  if (matchingLevel !== undefined) return matchingLevel;

  const supportedVersions = versions.map((levelInfo) => levelInfo['version']).join(', ');
  throw new Error(
    `Unknown metadata.version '${release ?? level}'. Supported metadata.version are: ${supportedVersions}`,
  );
}

function checkKraftVersion(level: number, hasStaticVoters: boolean): void {
  const isDynamic = level > 0;
  if (isDynamic !== hasStaticVoters) return;

  const explanation = hasStaticVoters
    ? 'unless controller.quorum.voters is empty: remove controller.quorum.voters'
    : 'if controller.quorum.voters is empty: leave out the --feature flag for kraft.version';
  throw new Error(`Cannot set kraft.version to ${level} ${explanation}`);
}
