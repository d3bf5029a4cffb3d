/**
 * Builds the `OlderRelease` for a name such as `kafka:2.8`: the Kafka release that this broker
 * imitates for its clients. That object holds the differences between releases as data, and
 * handlers read it where they need it. This file is loaded only if a release is chosen.
 */
import { SettingsError } from '../../config/settings-error.ts';
import { APIS } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { BEHAVIOUR, type Behaviour } from '../../wire/generated/older/behaviour.ts';
import {
  type AdvertisedRow,
  EARLIER_PATCHES,
  OLDER_RELEASES,
} from '../../wire/generated/older/releases.ts';
import { BROKER_APIS, CONTROLLER_APIS } from '../../wire/generated/release.ts';
import { buildServedApis, type ServedApis } from '../../wire/header.ts';
import type { OlderRelease } from '../context.ts';
import { APIS_WITH_ALL_VERSIONS } from './codecs.ts';
import {
  buildOlderBrokerConfigs,
  buildOlderBrokerDefaults,
  buildOlderGroupConfigs,
  type ReleaseAtLeastCheck,
  isReleaseInRange,
  buildOlderTopicConfigs,
} from './configs.ts';
import { buildReleaseFeatures, buildFeaturesBeforeKafka4 } from './features.ts';
import { buildOlderReleaseHandlers } from './handlers.ts';

/**
 * Release 0.10.2 is not imitated. Its clients can use 0.11, which serves all API versions that they
 * ask for.
 */
const RELEASES = OLDER_RELEASES.filter(({ release }) => release !== '0.10.2');

const RELEASE_NAMES = RELEASES.map(
  ({ release }) => `kafka:${release.replace(/^0\.11\.0$/, '0.11')}`,
);

const RELEASE_PATTERN = /^(?:kafka:)?v?((\d+\.\d+)(?:\.\d+)*)(?:-(kraft|zookeeper))?$/;

/**
 * Describes where the user has named the release, so that the error about an unknown release can
 * refer to that place.
 */
interface ReleaseOrigin {
  readonly sourceNounInError: 'option' | 'member';
  readonly createError: (problem: string) => SettingsError;
}

const LIKE_OPTION: ReleaseOrigin = {
  sourceNounInError: 'option',
  createError: (problem) => new SettingsError(`like: ${problem}`),
};

/**
 * Parses a name such as `kafka:2.8`, `kafka:2.8.2` or `kafka:3.9-kraft`. Up to 3.9, a name without
 * `-kraft` stands for a cluster with ZooKeeper. A patch release stands for the last one, unless
 * `EARLIER_PATCHES` has it. `featureLevels` override the release's default levels of features.
 */
export function parseOlderRelease(
  text: string,
  featureLevels: Readonly<Record<string, number>> = {},
  { sourceNounInError, createError }: ReleaseOrigin = LIKE_OPTION,
): OlderRelease {
  const [, fullVersion, version = '', mode] = RELEASE_PATTERN.exec(text.trim()) ?? [];
  const releaseIndex = RELEASE_NAMES.indexOf(`kafka:${version}`);
  const releaseEntry = RELEASES[releaseIndex];

  const hasOnlyKraft = releaseEntry?.zooKeeper === undefined;
  const isKraft = mode === undefined ? hasOnlyKraft : mode === 'kraft';
  const lastPatchRows = isKraft ? releaseEntry?.kraft : releaseEntry?.zooKeeper;
  if (releaseEntry === undefined || lastPatchRows === undefined) {
    throw createError(explainUnknownRelease(text, sourceNounInError));
  }

  const earlierPatch = EARLIER_PATCHES.find(({ patch }) => patch === fullVersion);
  const apiVersionRows = lastPatchRows.map(
    (row) => earlierPatch?.rows.find(([key]) => key === row[0]) ?? row,
  );

  const isReleaseAtLeast = (release: string): boolean => {
    const comparedIndex = RELEASES.findIndex((entry) => entry.release === release);
    return comparedIndex !== -1 && releaseIndex >= comparedIndex;
  };

  // Flags for what this release does, such as serving the API versions that 4.0 has removed.
  const behaviour = resolveBehaviourFlags(isReleaseAtLeast);
  const codecs = behaviour.servesOldestVersions ? APIS_WITH_ALL_VERSIONS : APIS;
  const nameSuffix = isKraft && !hasOnlyKraft ? '-kraft' : '';

  const release: OlderRelease = {
    name: `kafka:${earlierPatch?.patch ?? version}${nameSuffix}`,
    apis: buildServedApis(apiVersionRows.map(toApiVersionRange), codecs),
    advertisedApis: apiVersionRows.map(([apiKey, minVersion, maxVersion]) => ({
      apiKey,
      minVersion,
      maxVersion,
    })),
    forwardedApis: buildServedApis(
      CONTROLLER_APIS.map((range) => ({ ...range, minVersion: 0 })),
      codecs,
    ),
    withLaterApis,
    hasZooKeeper: !isKraft,
    autoCreationPendingError: isKraft
      ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      : ErrorCode.LEADER_NOT_AVAILABLE,
    behaviourFlags: behaviour,
    defaults: buildOlderBrokerDefaults(isReleaseAtLeast),
    topicConfigs: buildOlderTopicConfigs(isReleaseAtLeast, !isKraft),
    brokerConfigs: buildOlderBrokerConfigs(isReleaseAtLeast),
    groupConfigs: buildOlderGroupConfigs(isReleaseAtLeast),
    ...(behaviour.hasFeatureLevels
      ? buildReleaseFeatures(isReleaseAtLeast, featureLevels)
      : buildFeaturesBeforeKafka4(isReleaseAtLeast, isKraft, featureLevels)),
    extendHandlers: (currentHandlers) =>
      releaseEntry === RELEASES.at(-1)
        ? currentHandlers
        : buildOlderReleaseHandlers(currentHandlers, release),
  };
  return release;
}

/** The releases that can be imitated, the oldest first. Up to 3.9, they have ZooKeeper. */
export const listReleases = (): OlderRelease[] =>
  RELEASES.flatMap(({ release }) => [
    ...EARLIER_PATCHES.filter((entry) => entry.release === release).map(({ patch }) => patch),
    release,
  ]).map((version) => parseOlderRelease(version));

function withLaterApis(apis: ServedApis): ServedApis {
  const laterRanges = BROKER_APIS.map((range) => ({ ...range, maxVersion: -1 }));
  return new Map([...buildServedApis(laterRanges), ...apis]);
}

function explainUnknownRelease(text: string, noun: ReleaseOrigin['sourceNounInError']): string {
  const releaseRanges = formatReleaseRanges(RELEASE_NAMES);
  const firstKraftRelease = RELEASE_NAMES[RELEASES.findIndex(({ kraft }) => kraft !== undefined)];
  const newestRelease = RELEASES.at(-1)?.release;
  return `${JSON.stringify(text)} is not a release that Blumfeld imitates; there are ${releaseRanges}, and from ${firstKraftRelease} on also with -kraft at the end. Without this ${noun}, Blumfeld is like Apache Kafka ${newestRelease}`;
}

/** For example `kafka:2.0 to kafka:2.8` for the releases 2.0, 2.1 and so on. */
function formatReleaseRanges(names: readonly string[]): string {
  const lastReleaseByMajor = new Map(names.map((name) => [name.split('.')[0] ?? '', name]));
  const ranges = [...lastReleaseByMajor].map(([major, lastRelease]) => {
    const firstRelease = names.find((name) => name.startsWith(`${major}.`));
    return firstRelease === lastRelease ? lastRelease : `${firstRelease} to ${lastRelease}`;
  });
  return ranges.join(', ');
}

function resolveBehaviourFlags(isReleaseAtLeast: ReleaseAtLeastCheck): Behaviour {
  const entries = Object.entries(BEHAVIOUR).map(([name, releaseRange]) => [
    name,
    isReleaseInRange(releaseRange, isReleaseAtLeast),
  ]);
  return Object.fromEntries(entries) as Behaviour;
}

function toApiVersionRange([key, minVersion, maxVersion]: AdvertisedRow) {
  return { key, minVersion, maxVersion };
}
