/**
 * The features of an imitated release (KIP-584, KIP-1022). From 4.0 on, a new metadata log stores
 * the release's levels, so they take effect and can be changed. A log of a newer release is never
 * downgraded: a stored level that the release does not support counts as the level of a new
 * cluster.
 */
import { getDefaultFeatureLevels, getRequiredMetadataLevel } from '../../wire/default-levels.ts';
import { FEATURES } from '../../wire/generated/features.ts';
import { FEATURE_LEVELS_ADDED } from '../../wire/generated/older/behaviour.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';
import type { OlderRelease } from '../context.ts';
import type { ReleaseAtLeastCheck } from './configs.ts';

type ReleaseFeatures = Pick<
  OlderRelease,
  | 'features'
  | 'initialFeatures'
  | 'ignoredFeatures'
  | 'getEffectiveFeatureLevel'
  | 'buildFeatureLevelsWarning'
  | 'finalizedFeatures'
>;

type FeatureLevels = Readonly<Record<string, number>>;

const KRAFT_VERSION = 'kraft.version';
const ELR_VERSION = 'eligible.leader.replicas.version';
const METADATA_VERSION_FEATURE = FEATURES.find(({ name }) => name === METADATA_VERSION);

const isInRange = (level: number, { min, max } = { min: 0, max: 0 }): boolean =>
  level >= min && level <= max;

/**
 * Selects the levels to store in the metadata log, whose records contain neither kraft.version nor
 * level 0.
 */
const selectStorableLevels = (levels: ReadonlyMap<string, number>) =>
  new Map([...levels].filter(([name, level]) => name !== KRAFT_VERSION && level > 0));

function listMetadataLevels(isReleaseAtLeast: ReleaseAtLeastCheck): number[] {
  const levels = METADATA_VERSION_FEATURE?.levels ?? [];
  return levels
    .filter(({ name }) => isReleaseAtLeast(name.replace(/^IBP_(\d+)_(\d+)_.*$/, '$1.$2')))
    .map(({ level }) => level);
}

export function buildReleaseFeatures(
  isReleaseAtLeast: ReleaseAtLeastCheck,
  requestedLevels: FeatureLevels,
): ReleaseFeatures {
  const supportedMetadataLevels = listMetadataLevels(isReleaseAtLeast);
  const maxMetadataLevel = Math.max(...supportedMetadataLevels);
  const features = new Map([
    [METADATA_VERSION, { min: Math.min(...supportedMetadataLevels), max: maxMetadataLevel }],
  ]);
  for (const { name, level, since: sinceRelease } of FEATURE_LEVELS_ADDED) {
    if (isReleaseAtLeast(sinceRelease)) features.set(name, { min: 0, max: level });
  }

  const isSupported = (name: string, level: number): boolean =>
    isInRange(level, features.get(name));

  const metadataLevel =
    supportedMetadataLevels.find((level) => level === requestedLevels[METADATA_VERSION]) ??
    maxMetadataLevel;
  const levels = new Map(getDefaultFeatureLevels(metadataLevel));
  for (const [name, level] of Object.entries(requestedLevels)) {
    if (isSupported(name, level) && getRequiredMetadataLevel(name, level) <= metadataLevel) {
      levels.set(name, level);
    }
  }

  const initialFeatures = selectStorableLevels(levels);
  const getEffectiveFeatureLevel = (name: string, storedLevel: number): number =>
    isSupported(name, storedLevel) ? storedLevel : (initialFeatures.get(name) ?? 0);

  return {
    features,
    initialFeatures,
    ignoredFeatures: listIgnoredFeatures(requestedLevels, initialFeatures),
    getEffectiveFeatureLevel,
    buildFeatureLevelsWarning: (storedLevels) => {
      // No warning if the log has the release's metadata version: then any other levels are the
      // user's own changes.
      if (storedLevels.get(METADATA_VERSION) === metadataLevel) return undefined;

      const differences = [...levels].flatMap(([name, expectedLevel]) => {
        const level = getEffectiveFeatureLevel(name, storedLevels.get(name) ?? 0);
        return name === KRAFT_VERSION || level === expectedLevel
          ? []
          : `${name}=${level} instead of ${expectedLevel}`;
      });

      if (differences.length === 0) return undefined;
      return `the data directory keeps feature levels of another release: ${differences.join(', ')}; change them with kafka-features, or use a new directory`;
    },
    finalizedFeatures: (storedLevels) =>
      storedLevels
        .map(({ name, level }) => ({ name, level: getEffectiveFeatureLevel(name, level) }))
        .filter(({ level }) => level > 0),
  };
}

/**
 * Builds the features of a release before 4.0, which has only metadata.version, and only with
 * KRaft. Clients are told that release's level, while the metadata log stores the levels of the
 * newest release.
 */
export function buildFeaturesBeforeKafka4(
  isReleaseAtLeast: ReleaseAtLeastCheck,
  isKraft: boolean,
  requestedLevels: FeatureLevels,
): ReleaseFeatures {
  const maxMetadataLevel = isKraft ? listMetadataLevels(isReleaseAtLeast).at(-1) : undefined;
  const features = new Map(
    maxMetadataLevel === undefined ? [] : [[METADATA_VERSION, { min: 1, max: maxMetadataLevel }]],
  );
  const reportedLevels = [...features].map(([name, range]) => {
    const level = requestedLevels[name] ?? range.max;
    return { name, level: isInRange(level, range) ? level : range.max };
  });

  // Turns off eligible leader replicas, because they would restrict changes of min.insync.replicas,
  // which releases before 4.0 allow.
  const initialLevels = new Map(getDefaultFeatureLevels(METADATA_VERSION_FEATURE?.max ?? 0));
  initialLevels.set(ELR_VERSION, 0);

  return {
    features,
    initialFeatures: selectStorableLevels(initialLevels),
    ignoredFeatures: listIgnoredFeatures(
      requestedLevels,
      new Map(reportedLevels.map(({ name, level }) => [name, level])),
    ),
    getEffectiveFeatureLevel: (_name, storedLevel) => storedLevel,
    buildFeatureLevelsWarning: () => undefined,
    finalizedFeatures: () => reportedLevels,
  };
}

/**
 * Lists the requested levels that were not applied. kraft.version is left out, because its level
 * follows from the settings of the quorum.
 */
const listIgnoredFeatures = (
  requestedLevels: FeatureLevels,
  appliedLevels: ReadonlyMap<string, number>,
): string[] =>
  Object.entries(requestedLevels)
    .filter(([name, level]) => name !== KRAFT_VERSION && level !== (appliedLevels.get(name) ?? 0))
    .map(([name, level]) => `${name}=${level}`);
