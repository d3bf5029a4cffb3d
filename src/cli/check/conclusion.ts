/** Decides the result of `blumfeld check`, and says why in the first line of the verdict. */
import type { Harm } from '../../lab/harm/harm.ts';
import type { Comparison } from './comparison.ts';
import { formatNames } from './coverage.ts';
import { formatResource, type Lack } from './lacks.ts';
import type { Production } from './production.ts';
import { hasOnlyAskedForVersions, listReleaseRefusals, type RefusingTopics } from './refusals.ts';
import type { TestNames } from './test-names.ts';
import { createTestOnlyMatcher } from './test-only.ts';
import type { RunUsage } from './usage.ts';

export const EXIT_CODE_BY_RESULT = { passed: 0, failed: 1, unchecked: 2 } as const;

export interface Conclusion {
  readonly result: keyof typeof EXIT_CODE_BY_RESULT;
  readonly summary: string;
}

export interface CheckedRun {
  readonly exitCode: number;
  readonly usage: RunUsage;
  /** Undefined unless `--like` names a profile, the file that describes the production cluster. */
  readonly production: Production | undefined;
  /**
   * The Kafka release that the brokers imitate, if `--like` or its profile names one. It names a
   * patch release only if that is imitated itself.
   */
  readonly release: string | undefined;
  /** The release of the profile, if a second `--like` has moved it to `release`. */
  readonly formerRelease?: string | undefined;
  /** Sentences on what has changed in the profile for the release of a second `--like`. */
  readonly releaseNotes: readonly string[];
  readonly hasWorstCase: boolean;
  /**
   * The initial rebalance delays that the tests' Kafka containers have set and `check` has not
   * overridden, as `name=value`.
   */
  readonly containerDelays: readonly string[];
  /** The refusals of records that production's limits would cause. */
  readonly refusedRecords: readonly Harm[];
  readonly malformedRequests: readonly Harm[];
  readonly testOnlyPatterns: readonly string[];
  readonly testNames: TestNames;
}

const describeTests = ({ exitCode }: CheckedRun): string =>
  exitCode === 0 ? 'the tests passed' : `the tests failed with exit code ${exitCode}`;

const createFailure = (run: CheckedRun, reasons: readonly string[]): Conclusion => ({
  result: 'failed',
  summary: `${describeTests(run)}, ${run.exitCode === 0 ? 'but' : 'and'} ${reasons.join(', and ')}`,
});

function listReleaseReasons({
  usage,
  malformedRequests,
  release,
  formerRelease,
  testOnlyPatterns,
}: CheckedRun): string[] {
  if (release === undefined) return [];

  const isTestOnly = createTestOnlyMatcher(testOnlyPatterns);
  const refusals = listReleaseRefusals(
    usage,
    malformedRequests,
    { release, formerRelease },
    (topic) => isTestOnly(topic, 'ALTER_CONFIGS'),
  );
  return refusals.length === 0 ? [] : [`${release} refuses ${formatNames(refusals)}`];
}

/** Decides the result of a run in which no client has named a topic or a group. */
export function concludeWithoutUsage(run: CheckedRun): Conclusion {
  const { usage, release, exitCode } = run;

  const releaseReasons = listReleaseReasons(run);
  if (releaseReasons.length > 0) return createFailure(run, releaseReasons);
  if (release !== undefined && exitCode !== 0 && hasOnlyAskedForVersions(usage)) {
    return createFailure(run, [
      `their clients only asked for the versions of ${release}; they may not support that release`,
    ]);
  }

  const usedText = usage.apis.size === 0 ? 'a broker of this run' : 'a topic or a group';
  const summary = `${describeTests(run)}, but none of their clients used ${usedText}`;
  return { result: 'unchecked', summary };
}

export function conclude(
  run: CheckedRun,
  lacks: readonly Lack[],
  comparison: Comparison | undefined,
  refusingTopics: RefusingTopics,
): Conclusion {
  const { exitCode, usage, production } = run;
  const testsText = describeTests(run);

  const refusedTopics = formatNames(refusingTopics.certain);
  const reasons = [
    ...listLackReasons(lacks),
    ...listReleaseReasons(run),
    ...(refusedTopics === '' ? [] : [`production refuses a record for ${refusedTopics}`]),
  ];
  if (reasons.length > 0) return createFailure(run, reasons);

  if (exitCode !== 0) {
    const canCompare = comparison !== undefined && usage.isComplete;
    const comparisonText = canCompare ? ', and production lacks nothing that was checked' : '';
    return { result: 'failed', summary: `${testsText}${comparisonText}` };
  }

  if (!usage.isComplete && (production !== undefined || !usage.hasClients)) {
    const remedy = 'use one release of Blumfeld for check and fixtures, or run fewer tests at once';
    const summary = `${testsText}, but a broker has not reported all that they used; ${remedy}`;
    return { result: 'unchecked', summary };
  }

  return production === undefined || comparison === undefined
    ? { result: 'passed', summary: testsText }
    : concludeWithoutFailure(run, comparison, production);
}

function listLackReasons(lacks: readonly Lack[]): string[] {
  if (lacks.length === 0) return [];
  return lacks.every(({ isProbablyOfTests }) => isProbablyOfTests)
    ? ['production lacks the rights for actions that probably come from the tests']
    : ['they used what production lacks'];
}

/**
 * Decides the result of a run whose tests passed and used nothing that production is known to lack.
 */
function concludeWithoutFailure(
  run: CheckedRun,
  comparison: Comparison,
  production: Production,
): Conclusion {
  const testsText = describeTests(run);
  const gap = findRightsGap(run, comparison, production) ?? findTopicsGap(comparison);

  return gap === undefined
    ? { result: 'passed', summary: `${testsText}, and production lacks nothing that was checked` }
    : { result: 'unchecked', summary: `${testsText}, but ${gap}` };
}

/** Says why the rights cannot be judged, although production has ACLs or the user asks for them. */
function findRightsGap(
  { usage }: CheckedRun,
  { unknownRights }: Comparison,
  production: Production,
): string | undefined {
  const { profile, namedPrincipal } = production;
  const remedy = "name the application's user with --principal User:NAME";

  const hasPrincipal = usage.rights.some((right) => production.findPrincipal(right));
  if (profile.acls?.length && !hasPrincipal) return `no right was checked; ${remedy}`;
  if (unknownRights.length === 0) return undefined;
  if (profile.acls !== undefined) {
    return `the rights of clients without a login were not checked; ${remedy}`;
  }
  if (namedPrincipal === undefined) return undefined;

  const resources = formatNames(unknownRights.map(formatResource));
  return `the profile does not show the rights of ${namedPrincipal} on ${resources}; save it with a login that may describe the cluster, which sees the ACLs`;
}

function findTopicsGap({ presentTopics, unknownTopics }: Comparison): string | undefined {
  if (presentTopics.length === 0) {
    return "they used none of production's topics, so they say little about it";
  }
  if (unknownTopics.length === 0) return undefined;

  return `the profile does not show whether production has ${formatNames(unknownTopics)}; save it with a wider --topics, or name the tests' own topics with --test-only`;
}
