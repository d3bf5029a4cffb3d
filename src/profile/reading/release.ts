/**
 * Detects a cluster's version of Apache Kafka (its release) from the versions of its APIs, and
 * reads its feature levels.
 */
import { formatTruncatedList, formatListWithConjunction } from '../../basics/shortened.ts';
import type { ApiResponse, Kafka } from '../../client/kafka.ts';
import { CLIENT_SOFTWARE } from '../../client/kafka-client.ts';
import { requestFromEachBroker, throwOnErrorCode } from '../../client/protocol-errors.ts';
import { APIS } from '../../wire/generated/apis.ts';
import { FEATURES } from '../../wire/generated/features.ts';
import { EARLIER_PATCHES, OLDER_RELEASES } from '../../wire/generated/older/releases.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';
import { CANNOT_IMITATE_REASON } from '../profile.ts';
import type { ReasonByUnreadablePart } from './gaps.ts';

/** The configs and features that Blumfeld supports when it imitates a release. */
export interface ReleaseCapabilities {
  readonly name: string;
  readonly topicConfigs: ReadonlyMap<string, unknown>;
  readonly brokerConfigs: ReadonlyMap<string, unknown>;
  readonly features: ReadonlyMap<string, { readonly max: number }>;
}

type AdvertisedApiVersions = ApiResponse<'apiVersions'>;

/**
 * The releases that can be detected, with their API versions, oldest first. The ZooKeeper and KRaft
 * modes of a release are separate entries.
 */
const CANDIDATE_RELEASES = OLDER_RELEASES.filter(({ release }) => release !== '0.10.2').flatMap(
  ({ release, zooKeeper, kraft }) => [
    ...(zooKeeper === undefined ? [] : [{ name: release, apiVersionRanges: zooKeeper }]),
    ...(kraft === undefined ? [] : [{ name: `${release}-kraft`, apiVersionRanges: kraft }]),
  ],
);

/**
 * The comparison ignores these APIs, because brokers advertise them only with a plug-in for client
 * metrics.
 */
const OPTIONAL_API_KEYS: readonly number[] = [
  APIS.getTelemetrySubscriptions.key,
  APIS.pushTelemetry.key,
];

const MAX_LISTED_NAMES = 5;

export async function detectKafkaRelease(
  kafka: Kafka,
  getReleaseCapabilities: (release: string) => ReleaseCapabilities,
  gaps: ReasonByUnreadablePart,
) {
  const throwOnError = (response: AdvertisedApiVersions): AdvertisedApiVersions => {
    throwOnErrorCode('the versions of APIs', 'cannot be read', response.errorCode);
    return response;
  };

  const brokerIds = await kafka.listBrokerIds();
  const { responses } = await requestFromEachBroker(brokerIds, (id) =>
    kafka.sendToBroker(id, 'apiVersions', CLIENT_SOFTWARE).then(throwOnError),
  );
  if (responses.length === 0) {
    responses.push(throwOnError(await kafka.sendToAnyBroker('apiVersions', CLIENT_SOFTWARE)));
  }

  const matches = responses
    .map((response) => findNearestRelease(response, getReleaseCapabilities))
    .sort((a, b) => a.index - b.index || Number(a.isLastPatch) - Number(b.isLastPatch));
  const { release, uncertaintyReason, response } = matches[0] as (typeof matches)[number];

  const names = [...new Set(matches.map((candidate) => candidate.release.name))];
  if (uncertaintyReason !== undefined) gaps.set('release', uncertaintyReason);
  if (names.length > 1) {
    const releaseList = formatListWithConjunction(names, MAX_LISTED_NAMES, ' and ');
    gaps.set('brokers.release', `the brokers run ${releaseList}; the profile has the oldest`);
  }

  return { release, features: extractFeatureLevels(response, release, gaps) };
}

/**
 * Finds the release that differs from the response in the fewest APIs. Compares only the highest
 * version of each API, because the lowest ones tell patch releases apart.
 */
function findNearestRelease(
  response: AdvertisedApiVersions,
  getReleaseCapabilities: (release: string) => ReleaseCapabilities,
) {
  const clusterMaxVersions = new Map(
    response.apiKeys.map(({ apiKey, maxVersion }) => [apiKey, maxVersion]),
  );

  const comparisons = CANDIDATE_RELEASES.map(({ name, apiVersionRanges }, index) => {
    const releaseMaxVersions = new Map(
      apiVersionRanges.map(([key, , maxVersion]) => [key, maxVersion]),
    );
    const keys = [...new Set([...releaseMaxVersions.keys(), ...clusterMaxVersions.keys()])];
    const differingApiKeys = keys.filter(
      (key) =>
        !OPTIONAL_API_KEYS.includes(key) &&
        releaseMaxVersions.get(key) !== clusterMaxVersions.get(key),
    );
    return { name, index, differingApiKeys };
  });

  const differenceCounts = comparisons.map(({ differingApiKeys }) => differingApiKeys.length);
  const minDifferenceCount = Math.min(...differenceCounts);
  const nearestCandidates = comparisons
    .filter(({ differingApiKeys }) => differingApiKeys.length === minDifferenceCount)
    .map((candidate) => ({ ...candidate, release: getReleaseCapabilities(candidate.name) }));

  // Among equally near releases, prefer those with the cluster's highest supported metadata
  // version.
  const metadataFeature = response.supportedFeatures.find(({ name }) => name === METADATA_VERSION);
  const candidatesWithSameLevel = nearestCandidates.filter(
    ({ release }) => release.features.get(METADATA_VERSION)?.max === metadataFeature?.maxVersion,
  );
  const bestCandidates =
    candidatesWithSameLevel.length > 0 ? candidatesWithSameLevel : nearestCandidates;

  const { index, name, differingApiKeys } = bestCandidates[0] as (typeof bestCandidates)[number];
  const releaseNames = bestCandidates.map((candidate) => candidate.release.name);
  const uncertaintyReason = explainUncertainty(releaseNames, differingApiKeys);
  const patch = findEarlierPatch(name, response);
  const release = getReleaseCapabilities(patch ?? name);
  return { index, isLastPatch: patch === undefined, release, response, uncertaintyReason };
}

const findEarlierPatch = (name: string, { apiKeys }: AdvertisedApiVersions): string | undefined =>
  EARLIER_PATCHES.find(
    ({ release, rows }) =>
      name === `${release}-kraft` &&
      rows.every(([key, minVersion]) =>
        apiKeys.some((range) => range.apiKey === key && range.minVersion === minVersion),
      ),
  )?.patch;

function explainUncertainty(
  releases: readonly string[],
  differingApiKeys: readonly number[],
): string | undefined {
  const apis = differingApiKeys.map(
    (key) => Object.values(APIS).find((api) => api.key === key)?.name ?? `API ${key}`,
  );
  if (apis.length > 0) {
    const apiList = formatTruncatedList(apis, MAX_LISTED_NAMES);
    return `no known release has the cluster's API versions; the nearest, ${releases[0]}, differs in ${apiList}`;
  }

  if (releases.length <= 1) return undefined;
  const releaseList = formatListWithConjunction(releases, MAX_LISTED_NAMES, ' and ');
  return `${releaseList} have the same API versions`;
}

/** A profile leaves out this feature, because only controllers notice it. */
const KRAFT_VERSION_FEATURE = 'kraft.version';

function extractFeatureLevels(
  { finalizedFeatures, finalizedFeaturesEpoch }: AdvertisedApiVersions,
  release: ReleaseCapabilities,
  gaps: ReasonByUnreadablePart,
): Map<string, number> {
  const features = new Map<string, number>();
  if (finalizedFeaturesEpoch < 0n || finalizedFeatures.length === 0) {
    if (release.features.size > 0) gaps.set('features', 'the cluster does not show them');
    return features;
  }

  const levels = new Map(
    finalizedFeatures.map(({ name, maxVersionLevel }) => [name, maxVersionLevel]),
  );
  for (const name of new Set([...release.features.keys(), ...levels.keys()])) {
    if (name === KRAFT_VERSION_FEATURE) continue;

    // Brokers leave out the features that are off.
    const level = levels.get(name) ?? 0;
    const minLevel =
      FEATURES.find((feature) => feature.name === name)?.min ?? Number.POSITIVE_INFINITY;
    if (level >= minLevel && level <= (release.features.get(name)?.max ?? -1)) {
      features.set(name, level);
    } else {
      gaps.set(`features.${name}`, CANNOT_IMITATE_REASON);
    }
  }

  return features;
}
