/**
 * Computes the feature levels of a new cluster from the flags --release-version and --feature of `kafka-storage format`, and
 * describes the features of each release.
 *
 * Source: Apache Kafka's Formatter.calculateEffectiveFeatureLevels.
 */
import { KRAFT_VERSION } from '../../machine/metadata/features.ts';
import { getDefaultFeatureLevels, getRequiredMetadataLevel } from '../../wire/default-levels.ts';
import { FEATURES } from '../../wire/generated/features.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

interface FeatureFlags {
  /** The levels of an imitated release, which apply unless the flags name a metadata.version. */
  readonly imitated?: ReadonlyMap<string, number> | undefined;
  readonly release: string | undefined;
  /** Each entry has the form `name=level`. */
  readonly features: readonly string[];
  readonly hasListedVoters: boolean;
}

type Levels = (typeof FEATURES)[number]['levels'];

const ALL_VERSIONS = FEATURES.find(({ name }) => name === METADATA_VERSION)?.levels ?? [];
const VERSIONS = ALL_VERSIONS.filter((one) => one['production'] === true);
const OTHERS = FEATURES.filter(({ name }) => name !== METADATA_VERSION).toSorted((a, b) => (a.name < b.name ? -1 : 1));

/**
 * Returns the level of each feature, with metadata.version first, and the name of the metadata.version. Omits kraft.version and
 * features with level 0. Throws an Error with Apache Kafka's message.
 */
export function formatFeatures({ release, features, hasListedVoters, imitated }: FeatureFlags) {
  const given = new Map(features.map(levelOf));
  if (release !== undefined && given.has(METADATA_VERSION))
    throw new Error('Use --release-version instead of --feature metadata.version=X to avoid ambiguity.');
  const usual = release === undefined && !given.has(METADATA_VERSION) ? imitated : undefined;
  const metadata = metadataVersion(release, (usual ?? given).get(METADATA_VERSION));
  const levels = new Map([[METADATA_VERSION, metadata.level]]);
  for (const name of given.keys()) {
    if (name === METADATA_VERSION || OTHERS.some((one) => one.name === name)) continue;
    throw new Error(`Unsupported feature: ${name}. Supported features are: ${OTHERS.map((one) => one.name).join(', ')}`);
  }
  for (const { name, levels: known } of OTHERS) {
    const level = given.get(name) ?? (usual ?? getDefaultFeatureLevels(metadata.level)).get(name) ?? 0;
    const found = known.find((one) => one.level === level);
    if (found === undefined) throw new Error(`No feature:${name} with feature level ${level}`);
    if (name === KRAFT_VERSION) {
      if (given.has(name)) checkKraftVersion(level, hasListedVoters);
      continue;
    }
    const needed = getRequiredMetadataLevel(name, level);
    if (needed > metadata.level)
      throw new Error(`${name} could not be set to ${level} because it depends on ${METADATA_VERSION} level ${needed}`);
    if (level > 0) levels.set(name, level);
  }
  return { levels, version: String(metadata['version']) };
}

const dependenciesOf = (level: Levels[number]): Readonly<Record<string, number>> => Object(level['dependencies']) as never;

/** The default level of each feature in a release. Throws an Error for an unknown release. */
export function levelsOf(release: string | undefined): ReadonlyMap<string, number> {
  const { level } = release === undefined ? metadataVersion(release) : metadataVersion(release, undefined, ALL_VERSIONS);
  return getDefaultFeatureLevels(level);
}

/** The name of a metadata.version, such as 4.4-IV2. */
export const versionName = (level: number): string | undefined =>
  ALL_VERSIONS.find((one) => one.level === level)?.['version'] as string | undefined;

/** The output of the command `version-mapping`. */
export const versionMapping = (release: string | undefined): string =>
  [...levelsOf(release)]
    .map(([name, level]) => `${name}=${level}${name === METADATA_VERSION ? ` (${release ?? versionName(level)})` : ''}\n`)
    .join('');

/** The output of the command `feature-dependencies`. `features` has entries like `share.version=1`. */
export function featureDependencies(features: readonly string[]): string {
  if (features.length === 0) throw new Error('argument --feature is required');
  const shown = ([name, level]: readonly [string, number]): string =>
    `${name}=${level}${name === METADATA_VERSION ? ` (${versionName(level)})` : ''}`;
  return features
    .map(levelOf)
    .map(([name, level]) => {
      const known = FEATURES.find((one) => one.name === name)?.levels;
      if (known === undefined) throw new Error(`Unknown feature: ${name}`);
      const found = known.find((one) => one.level === level);
      if (found === undefined)
        throw new Error(
          name === METADATA_VERSION ? `Unknown ${name} ${level}` : `No feature:${name} with feature level ${level}`,
        );
      const needed = Object.entries(dependenciesOf(found)).map((one) => `    ${shown(one)}\n`);
      return `${shown([name, level])} ${needed.length === 0 ? 'has no dependencies.' : 'requires:'}\n${needed.join('')}`;
    })
    .join('');
}

export function levelOf(text: string): [string, number] {
  const [, name, level] = /^\s*([^=]*?)\s*=\s*(\d+)\s*$/.exec(text) ?? [];
  if (name === undefined) throw new Error(`Can't parse feature=level string ${text}: write it as transaction.version=2`);
  return [name, Number(level)];
}

/** A release such as 3.9 or 3.9.1 selects the last metadata.version of that release. */
function metadataVersion(release: string | undefined, level?: number, versions: Levels = VERSIONS): Levels[number] {
  const key = release?.split('.').slice(0, 2).join('.');
  const found = versions.findLast(
    (one) =>
      (key === undefined || one['version'] === key || (one['release'] === key && one['production'] === true)) &&
      (level === undefined || one.level === level),
  );
  if (found !== undefined) return found;
  const supported = versions.map((one) => one['version']).join(', ');
  throw new Error(`Unknown metadata.version '${release ?? level}'. Supported metadata.version are: ${supported}`);
}

function checkKraftVersion(level: number, hasListedVoters: boolean): void {
  if (level > 0 === !hasListedVoters) return;
  const [why, remedy] = hasListedVoters
    ? ['unless controller.quorum.voters is empty', 'remove controller.quorum.voters']
    : ['if controller.quorum.voters is empty', 'leave out the --feature flag for kraft.version'];
  throw new Error(`Cannot set kraft.version to ${level} ${why}: ${remedy}`);
}
