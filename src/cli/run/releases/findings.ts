/**
 * Finds the releases of Apache Kafka that refuse what the clients of a run have used. Each answer
 * comes from the release as `--like` imitates it.
 */
import type { OlderRelease } from '../../../api/context.ts';
import { findTopicConfigProblem } from '../../../api/older/configs.ts';
import { listReleases, parseOlderRelease } from '../../../api/older/release.ts';
import { formatCountWithNoun, pluralize } from '../../../basics/plural.ts';
import { formatListWithConjunction } from '../../../basics/shortened.ts';
import { formatClient } from '../../../lab/harm/harm.ts';
import {
  type ClientUse,
  CURRENT_FUTURE_LIMIT_MS,
  FUTURE_LIMIT_CONFIG,
  FUTURE_LIMIT_SETTING,
  type FutureTimestamp,
  type UsedMessageFormat,
  type UsedTopicConfig,
} from '../../../lab/needs-and-risks/release-use.ts';
import { APIS } from '../../../wire/generated/apis.ts';
import { RELEASE } from '../../../wire/generated/release.ts';
import type { ServedApi } from '../../../wire/header.ts';
import type { RunReleaseUse, UsedVersion } from './use.ts';

export interface ReleaseFinding {
  readonly kind: 'old-version' | 'new-version' | 'message-format' | 'topic-config' | 'timestamp';
  /** Null for a timestamp, of which only the topic is known. */
  readonly clientId: string | null;
  /** The releases that refuse it, as values of `--like`. */
  readonly refusedBy: readonly string[];
  readonly evidence: string;
  readonly verdict: string;
}

export interface ReleaseJudgement {
  readonly findings: readonly ReleaseFinding[];
  readonly hasClients: boolean;
  /** Whether a broker of the run has refused an old version. Its client may have stopped there. */
  readonly hasEarlyRefusal: boolean;
  /**
   * The versions that later releases refuse, but to which the imitated release has offered no
   * alternative. A client that negotiates may well have a newer one.
   */
  readonly undecidedVersions: readonly UsedVersion[];
}

interface JudgedVersion extends UsedVersion {
  readonly state: 'fine' | 'old' | 'new' | 'undecided';
  readonly refusingReleases: readonly OlderRelease[];
}

const MINUTE_MS = 60_000;
const COUNT_WORDS = ['two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine', 'ten'];
const API_KEY_BY_NAME = new Map(Object.values(APIS).map(({ name, key }) => [name, key]));

export function judgeReleases(use: RunReleaseUse | undefined): ReleaseJudgement {
  if (use === undefined || use.clients.length + use.futureTimestamps.length === 0) {
    return { findings: [], hasClients: false, hasEarlyRefusal: false, undecidedVersions: [] };
  }

  const releases = listReleases();
  const releaseByName = new Map(releases.map((release) => [release.name, release]));
  const versions = use.versions.map((usedVersion) => {
    const name = usedVersion.release ?? `kafka:${RELEASE}`;
    const imitatedRelease = releaseByName.getOrInsertComputed(name, () => parseOlderRelease(name));
    return judgeVersion(usedVersion, imitatedRelease, releases);
  });
  const versionsByClient = Map.groupBy(versions, ({ clientId }) => clientId);

  return {
    findings: [
      ...use.clients.flatMap((client) => {
        const clientVersions = versionsByClient.get(client.clientId) ?? [];
        return [
          ...describeNewVersions(client, clientVersions, releases),
          ...describeOldVersions(client, clientVersions, releases),
        ];
      }),
      ...use.messageFormats.map((format) => describeMessageFormat(format, releases)),
      ...use.topicConfigs.flatMap((config) => describeTopicConfig(config, releases)),
      ...use.futureTimestamps.flatMap((timestamp) => describeTimestamp(timestamp, releases)),
    ],
    hasClients: true,
    hasEarlyRefusal: versions.some(({ state, isRefused }) => state === 'old' && isRefused),
    undecidedVersions: versions.filter(({ state }) => state === 'undecided'),
  };
}

const findApi = ({ apis }: OlderRelease, { api }: UsedVersion): ServedApi | undefined =>
  apis.get(API_KEY_BY_NAME.get(api) ?? -1);

function judgeVersion(
  usedVersion: UsedVersion,
  imitatedRelease: OlderRelease,
  releases: readonly OlderRelease[],
): JudgedVersion {
  const { version, isRefused } = usedVersion;
  const offeredVersion = findApi(imitatedRelease, usedVersion)?.maxVersion ?? -1;
  if (isRefused && version > offeredVersion) {
    return { ...usedVersion, state: 'new', refusingReleases: [imitatedRelease] };
  }

  const refusingReleases = releases.filter(
    (release) => version < (findApi(release, usedVersion)?.minVersion ?? -Infinity),
  );
  if (refusingReleases.length === 0) return { ...usedVersion, state: 'fine', refusingReleases };
  return {
    ...usedVersion,
    state: version < offeredVersion ? 'old' : 'undecided',
    refusingReleases,
  };
}

export const formatVersion = ({ api, version }: Pick<UsedVersion, 'api' | 'version'>): string =>
  `${api} ${version}`;

const listNames = (releases: readonly OlderRelease[]): string[] => releases.map(({ name }) => name);

const formatClientWithSoftware = ({ clientId, software }: ClientUse): string =>
  `${formatClient(clientId)}${software.length === 0 ? '' : ` (${software.join(', ')})`}`;

/** Sorts the versions in the order of the protocol, and keeps each once. */
function sortVersions(versions: readonly JudgedVersion[]): JudgedVersion[] {
  const getKey = ({ api }: UsedVersion): number => API_KEY_BY_NAME.get(api) ?? -1;
  const uniqueVersions = new Map(versions.map((version) => [formatVersion(version), version]));
  return [...uniqueVersions.values()].sort(
    (a, b) => getKey(a) - getKey(b) || a.version - b.version,
  );
}

function describeOldVersions(
  client: ClientUse,
  versions: readonly JudgedVersion[],
  releases: readonly OlderRelease[],
): ReleaseFinding[] {
  const oldVersions = sortVersions(versions.filter(({ state }) => state === 'old'));
  const versionsByReleases = Map.groupBy(oldVersions, ({ refusingReleases }) =>
    listNames(refusingReleases).join(),
  );

  return Array.from(versionsByReleases.values(), (group, index) => {
    const refusingReleases = group[0]?.refusingReleases ?? [];
    const neededVersions = group.map((usedVersion) => {
      const minVersions = refusingReleases.map((one) => findApi(one, usedVersion)?.minVersion ?? 0);
      return formatVersion({ ...usedVersion, version: Math.max(...minVersions) });
    });

    const usedText = group.map(formatVersion).join(', ');
    const otherCount = client.requests.length - group.length;
    const othersText = otherCount === 0 ? '' : `, and ${otherCount} more`;
    const countText = COUNT_WORDS[group.length - 2] ?? group.length;
    const objectText = group.length === 1 ? 'this version' : `these ${countText}`;
    const needText = pluralize(refusingReleases.length, 'It needs', 'They need');
    return {
      kind: 'old-version',
      clientId: client.clientId,
      refusedBy: listNames(refusingReleases),
      evidence:
        index === 0
          ? `${formatClientWithSoftware(client)} used ${usedText}${othersText}`
          : `${formatClient(client.clientId)} also used ${usedText}`,
      verdict: `${formatRefusers(refusingReleases, releases)} ${objectText}. ${needText} ${[...new Set(neededVersions)].join(', ')}`,
    };
  });
}

function describeNewVersions(
  client: ClientUse,
  versions: readonly JudgedVersion[],
  releases: readonly OlderRelease[],
): ReleaseFinding[] {
  return sortVersions(versions.filter(({ state }) => state === 'new')).map((usedVersion) => {
    const { version, refusingReleases } = usedVersion;
    const refusedBy = listNames(refusingReleases);

    // A cluster with ZooKeeper lacks some requests that the same release has with KRaft.
    const firstRelease = releases
      .slice(releases.findIndex(({ name }) => name === refusedBy[0]?.replace('-kraft', '')) + 1)
      .find((release) => version <= (findApi(release, usedVersion)?.maxVersion ?? -1));
    const laterText = firstRelease ? `; ${formatRelease(firstRelease)} has it` : '';
    return {
      kind: 'new-version',
      clientId: client.clientId,
      refusedBy,
      evidence: `${formatClientWithSoftware(client)} used ${formatVersion(usedVersion)}`,
      verdict: `${formatRefusers(refusingReleases, releases)} it as too new${laterText}. Lower the client's fixed protocol version, or do without this request`,
    };
  });
}

function describeMessageFormat(
  { clientId, magic }: UsedMessageFormat,
  releases: readonly OlderRelease[],
): ReleaseFinding {
  const refusingReleases = releases.filter((one) => !one.behaviourFlags.servesOldestVersions);
  return {
    kind: 'message-format',
    clientId,
    refusedBy: listNames(refusingReleases),
    evidence: `${formatClient(clientId)} wrote records in message format ${magic}`,
    verdict: `${formatRefusers(refusingReleases, releases)} them. They need format 2, which comes with Produce 3`,
  };
}

/** A config that no release accepts, or only later ones, is no obstacle to an upgrade. */
function describeTopicConfig(
  config: UsedTopicConfig,
  releases: readonly OlderRelease[],
): ReleaseFinding[] {
  const problems = releases.map((release) => findTopicConfigProblem(config, release));
  const lastAcceptingIndex = problems.lastIndexOf(undefined);
  const refusingReleases = releases.slice(lastAcceptingIndex + 1);
  if (lastAcceptingIndex === -1 || refusingReleases.length === 0) return [];

  const { clientId, topic, name, value } = config;
  const successors = releases[lastAcceptingIndex]?.topicConfigs.get(name)?.now ?? [];
  const successorText = successors.length === 0 ? '' : `. Use ${successors.join(' and ')}`;
  return [
    {
      kind: 'topic-config',
      clientId,
      refusedBy: listNames(refusingReleases),
      evidence: `${formatClient(clientId)} set ${name}=${value} for the topic ${topic}`,
      verdict: `${formatRefusers(refusingReleases, releases)} it: ${problems.at(-1)?.replace(/\.$/, '')}${successorText}`,
    },
  ];
}

function describeTimestamp(
  { topic, aheadMs }: FutureTimestamp,
  releases: readonly OlderRelease[],
): ReleaseFinding {
  const refusingReleases = releases.filter(({ defaults }) => !defaults.has(FUTURE_LIMIT_SETTING));
  const formatMinutes = (ms: number): string =>
    formatCountWithNoun(Math.ceil(ms / MINUTE_MS), 'minute');
  return {
    kind: 'timestamp',
    clientId: null,
    refusedBy: listNames(refusingReleases),
    evidence: `The topic ${topic} got a record whose timestamp was ${formatMinutes(aheadMs)} ahead`,
    verdict: `${formatRefusers(refusingReleases, releases)} more than ${formatMinutes(CURRENT_FUTURE_LIMIT_MS)} by default. Correct the timestamp, or raise the topic's ${FUTURE_LIMIT_CONFIG}`,
  };
}

const formatRelease = ({ name }: OlderRelease): string => name.replace('kafka:', '');

/** Returns the subject and the verb, as in `Apache Kafka 4.0 and later refuse`. */
function formatRefusers(
  refusingReleases: readonly OlderRelease[],
  releases: readonly OlderRelease[],
): string {
  const names = refusingReleases.map(formatRelease);
  const isOpenEnded =
    names.length > 1 && refusingReleases[0] === releases.at(-refusingReleases.length);
  if (!isOpenEnded) {
    const verb = pluralize(names.length, 'refuses', 'refuse');
    return `Apache Kafka ${formatListWithConjunction(names, Infinity, ' and ')} ${verb}`;
  }

  // "4.0.0 and later" begins with the whole release 4.0.
  return `Apache Kafka ${names[0]?.replace(/^(\d+\.\d+)\.0$/, '$1')} and later refuse`;
}
