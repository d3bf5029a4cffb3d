/** Tells the release of a cluster by the versions of its APIs, and reads its features. */
import { formatTruncatedList, formatListWithConjunction } from '../../basics/shortened.ts';
import type { ApiResponse, Kafka } from '../../client/kafka.ts';
import { CLIENT_SOFTWARE } from '../../client/kafka-client.ts';
import { requestFromEachBroker, throwOnErrorCode } from '../../client/refused.ts';
import { APIS } from '../../wire/generated/apis.ts';
import { FEATURES } from '../../wire/generated/features.ts';
import { OLDER_RELEASES } from '../../wire/generated/older/releases.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';
import { type Gaps, NOT_IMITATED } from './gaps.ts';

/** What Blumfeld has when it imitates a release. */
export interface Imitation {
  readonly name: string;
  readonly topicConfigs: ReadonlyMap<string, unknown>;
  readonly brokerConfigs: ReadonlyMap<string, unknown>;
  readonly features: ReadonlyMap<string, { readonly max: number }>;
}

type Advertised = ApiResponse<'apiVersions'>;

/** The oldest first. */
const CANDIDATES = OLDER_RELEASES.filter(({ release }) => release !== '0.10.2').flatMap(({ release, zooKeeper, kraft }) => [
  ...(zooKeeper === undefined ? [] : [{ name: release, rows: zooKeeper }]),
  ...(kraft === undefined ? [] : [{ name: `${release}-kraft`, rows: kraft }]),
]);

/** Brokers advertise these APIs only with a plug-in for client metrics. */
const OPTIONAL: readonly number[] = [APIS.getTelemetrySubscriptions.key, APIS.pushTelemetry.key];
const MOST_NAMES = 5;

export async function readRelease(kafka: Kafka, imitationOf: (release: string) => Imitation, gaps: Gaps) {
  const valid = (answer: Advertised): Advertised => {
    throwOnErrorCode('the versions of APIs', 'cannot be read', answer.errorCode);
    return answer;
  };
  const { answers } = await requestFromEachBroker(await kafka.listBrokerIds(), (id) =>
    kafka.sendToBroker(id, 'apiVersions', CLIENT_SOFTWARE).then(valid),
  );
  if (answers.length === 0) answers.push(valid(await kafka.sendToAnyBroker('apiVersions', CLIENT_SOFTWARE)));
  const all = answers.map((answer) => nearestTo(answer, imitationOf)).sort((a, b) => a.index - b.index);
  const { release, doubt, answer } = all[0] as (typeof all)[number];
  const names = [...new Set(all.map((one) => one.release.name))];
  if (doubt !== undefined) gaps.set('release', doubt);
  if (names.length > 1)
    gaps.set(
      'brokers.release',
      `the brokers run ${formatListWithConjunction(names, MOST_NAMES, ' and ')}; the profile has the oldest`,
    );
  return { release, features: featuresOf(answer, release, gaps) };
}

/** Compares only the highest versions, because bug-fix releases have changed the lowest ones. */
function nearestTo(answer: Advertised, imitationOf: (release: string) => Imitation) {
  const theirs = new Map(answer.apiKeys.map(({ apiKey, maxVersion }) => [apiKey, maxVersion]));
  const compared = CANDIDATES.map(({ name, rows }, index) => {
    const ours = new Map(rows.map(([key, , maxVersion]) => [key, maxVersion]));
    const keys = [...new Set([...ours.keys(), ...theirs.keys()])];
    return { name, index, differing: keys.filter((key) => !OPTIONAL.includes(key) && ours.get(key) !== theirs.get(key)) };
  });
  const least = Math.min(...compared.map(({ differing }) => differing.length));
  const nearest = compared
    .filter(({ differing }) => differing.length === least)
    .map((one) => ({ ...one, release: imitationOf(one.name) }));
  const level = answer.supportedFeatures.find(({ name }) => name === METADATA_VERSION)?.maxVersion;
  const withLevel = nearest.filter(({ release }) => release.features.get(METADATA_VERSION)?.max === level);
  const best = withLevel.length > 0 ? withLevel : nearest;
  const { index, release, differing } = best[0] as (typeof best)[number];
  return {
    index,
    release,
    answer,
    doubt: doubtAbout(
      best.map((one) => one.release.name),
      differing,
    ),
  };
}

function doubtAbout(releases: readonly string[], differing: readonly number[]): string | undefined {
  const apis = differing.map((key) => Object.values(APIS).find((api) => api.key === key)?.name ?? `API ${key}`);
  if (apis.length > 0)
    return `no known release has the cluster's API versions; the nearest, ${releases[0]}, differs in ${formatTruncatedList(apis, MOST_NAMES)}`;
  return releases.length > 1
    ? `${formatListWithConjunction(releases, MOST_NAMES, ' and ')} have the same API versions`
    : undefined;
}

/** Only controllers notice this feature. */
const OF_QUORUM = 'kraft.version';

function featuresOf(
  { finalizedFeatures, finalizedFeaturesEpoch }: Advertised,
  release: Imitation,
  gaps: Gaps,
): Map<string, number> {
  const features = new Map<string, number>();
  if (finalizedFeaturesEpoch < 0n || finalizedFeatures.length === 0) {
    if (release.features.size > 0) gaps.set('features', 'the cluster does not show them');
    return features;
  }
  const levels = new Map(finalizedFeatures.map(({ name, maxVersionLevel }) => [name, maxVersionLevel]));
  for (const name of new Set([...release.features.keys(), ...levels.keys()])) {
    if (name === OF_QUORUM) continue;
    // Brokers leave out the features that are off.
    const level = levels.get(name) ?? 0;
    const least = FEATURES.find((one) => one.name === name)?.min ?? Number.POSITIVE_INFINITY;
    if (level >= least && level <= (release.features.get(name)?.max ?? -1)) features.set(name, level);
    else gaps.set(`features.${name}`, NOT_IMITATED);
  }
  return features;
}
