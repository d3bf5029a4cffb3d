/**
 * Finds what production would refuse although no topic or right is missing: records that break a
 * topic's limits, malformed requests, and the versions and topic configs that its release lacks.
 */
import { findTopicConfigProblem } from '../../api/older/configs.ts';
import { listReleases, parseOlderRelease } from '../../api/older/release.ts';
import type { Harm } from '../../lab/harm/harm.ts';
import { ERRORS_OF_TOPIC_CONFIGS } from '../../lab/harm/write-tracker.ts';
import type { RefusedVersion } from '../../lab/needs-and-risks/client-requests.ts';
import { RELEASE } from '../../wire/generated/release.ts';
import { buildRunReport } from '../run/report.ts';
import type { RunDirectories } from '../run/summaries.ts';
import type { TestOnlyMatcher } from './test-only.ts';
import { hasProductionRelease, type RunUsage } from './usage.ts';

export const isRefusedRecord = ({ kind, error, mistake, isInjected }: Harm): boolean => {
  // With this error, the mistake is in the retry, and not in the batch.
  const isMalformed = mistake !== undefined && error !== 'NOT_LEADER_OR_FOLLOWER';
  return (
    kind === 'lost-write' &&
    (isMalformed || ERRORS_OF_TOPIC_CONFIGS.has(error)) &&
    isInjected !== true
  );
};

/**
 * Lists the records that a topic's configs have refused. Counts only the brokers that use the
 * profile of `check --like`, because the others do not have production's limits.
 */
export const listRefusedRecords = (directories: RunDirectories): readonly Harm[] =>
  buildRunReport(directories, undefined, ({ setup }) => setup?.profile === 'checked').harms.filter(
    isRefusedRecord,
  );

/** Lists the requests that could not be read. `release` is the value of `--like`. */
export const listMalformedRequests = (
  directories: RunDirectories,
  release: string | undefined,
): readonly Harm[] =>
  buildRunReport(directories, undefined, ({ setup }) =>
    hasProductionRelease(setup, release),
  ).harms.filter(
    ({ kind, error, mistake }) =>
      kind === 'refusal' && error === undefined && mistake !== undefined,
  );

export interface RefusingTopics {
  readonly certain: readonly string[];
  /**
   * Topics with an uncertain MESSAGE_TOO_LARGE. The producer may have split the batch, and stored
   * its parts among too many other records for the broker to recognize them.
   */
  readonly possible: readonly string[];
}

export function findRefusingTopics(
  refusedRecords: readonly Harm[],
  isTestOnly: TestOnlyMatcher,
  toProductionName: (topic: string) => string,
): RefusingTopics {
  const listTopics = (isCertain: boolean): string[] =>
    refusedRecords
      .filter((harm) => (harm.isCertain || harm.error !== 'MESSAGE_TOO_LARGE') === isCertain)
      .flatMap(({ topics }) => topics.map(toProductionName))
      .filter((topic) => !isTestOnly(topic, 'WRITE'));

  return { certain: [...new Set(listTopics(true))], possible: listTopics(false) };
}

const formatVersion = ({ api, version }: RefusedVersion): string => `${api} version ${version}`;

/** Names the requests and topic configs of the run that `release` refuses. */
export function listReleaseRefusals(
  { refusedVersions, topicConfigs }: RunUsage,
  malformedRequests: readonly Harm[],
  {
    release,
    formerRelease,
  }: { readonly release: string; readonly formerRelease: string | undefined },
  isTestTopic: (topic: string) => boolean,
): string[] {
  const checkedRelease = parseOlderRelease(release);
  // A test may send an invalid config on purpose, so one counts only if another release accepts it.
  // In an upgrade, those are production's and the newest, and not ones that it has left behind.
  const otherReleases =
    formerRelease === undefined
      ? listReleases()
      : [formerRelease, RELEASE].map((name) => parseOlderRelease(name));
  const refusedConfigs = topicConfigs.filter(
    (config) =>
      !isTestTopic(config.topic) &&
      findTopicConfigProblem(config, checkedRelease) !== undefined &&
      otherReleases.some((other) => findTopicConfigProblem(config, other) === undefined),
  );

  return [
    ...refusedVersions.map(formatVersion),
    ...refusedConfigs.map(({ name, value, topic }) => `${name}=${value} for ${topic}`),
    ...malformedRequests.flatMap(({ clientIds }) =>
      clientIds.map(
        (clientId) => `a malformed request of ${clientId || 'a client without client.id'}`,
      ),
    ),
  ];
}

/**
 * A hint that the clients do not support the broker's release: most clients give up after
 * ApiVersions, rather than send a version that the broker does not list.
 */
export const hasOnlyAskedForVersions = ({ apis }: RunUsage): boolean =>
  apis.size === 1 && apis.has('ApiVersions');
