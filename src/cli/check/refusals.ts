/**
 * Finds what production would refuse although no topic or right is missing: records that break a
 * topic's limits, and unsupported versions of requests.
 */
import type { Harm } from '../../lab/harm/harm.ts';
import type { RefusedVersion } from '../../lab/needs-and-risks/client-requests.ts';
import type { ErrorName } from '../../wire/generated/errors.ts';
import { buildRunReport } from '../run/report.ts';
import type { RunDirectories } from '../run/summaries.ts';
import { formatNames } from './coverage.ts';
import type { TestOnlyMatcher } from './test-only.ts';
import type { RunUsage } from './usage.ts';

/**
 * The errors with which a topic's configs refuse a record. CORRUPT_MESSAGE is how older releases
 * answer a record without a key in a compacted topic.
 */
const ERRORS_OF_TOPIC_CONFIGS: ReadonlySet<string | undefined> = new Set<ErrorName>([
  'CORRUPT_MESSAGE',
  'INVALID_RECORD',
  'INVALID_TIMESTAMP',
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
]);

export const isRefusedRecord = ({ kind, error, isInjected }: Harm): boolean =>
  kind === 'lost-write' && ERRORS_OF_TOPIC_CONFIGS.has(error) && isInjected !== true;

/**
 * Lists the records that a topic's configs have refused. Counts only the brokers that use the
 * profile of `check --like`, because the others do not have production's limits.
 */
export const listRefusedRecords = (directories: RunDirectories): readonly Harm[] =>
  buildRunReport(directories, undefined, ({ setup }) => setup?.profile === 'checked').harms.filter(
    isRefusedRecord,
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

export const describeRefusedVersions = (
  refusedVersions: readonly RefusedVersion[],
  release: string,
): string => `${release} refuses ${formatNames(refusedVersions.map(formatVersion))}`;

/**
 * A hint that the clients do not support the broker's release: most clients give up after
 * ApiVersions, rather than send a version that the broker does not list.
 */
export const hasOnlyAskedForVersions = ({ apis }: RunUsage): boolean =>
  apis.size === 1 && apis.has('ApiVersions');
