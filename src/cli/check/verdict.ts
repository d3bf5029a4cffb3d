/** The verdict of `blumfeld check`, as it appears in JSON. */
import { formatShellCommand } from '../../basics/shell-command.ts';
import { getEnforcedRights } from '../../profile/profile.ts';
import { type Comparison, compareWithProduction } from './comparison.ts';
import { formatNames, listChecked, listUnchecked } from './coverage.ts';
import { formatResource, type Lack, listLacks, PLACEHOLDER_PRINCIPAL } from './lacks.ts';
import type { Production, Right } from './production.ts';
import { createTestOnlyMatcher } from './test-only.ts';
import type { RunUsage } from './usage.ts';

export const EXIT_CODE_BY_RESULT = { passed: 0, failed: 1, unchecked: 2 } as const;

export interface Verdict {
  readonly result: keyof typeof EXIT_CODE_BY_RESULT;
  readonly summary: string;
  readonly lacks: readonly Lack[];
  /** The flag that leaves out all of `lacks`. */
  readonly testOnlyFlag: string | null;
  readonly takenForTests: readonly string[];
  readonly notes: readonly string[];
  readonly checked: readonly string[];
  readonly notChecked: readonly string[];
}

interface CheckedRun {
  readonly exitCode: number;
  readonly usage: RunUsage;
  /** Undefined unless `--like` names a profile. */
  readonly production: Production | undefined;
  readonly release: string | undefined;
  readonly hasWorstCase: boolean;
  readonly isStrict: boolean;
  readonly testOnlyPatterns: readonly string[];
}

type Findings = Omit<Verdict, 'result' | 'summary'>;

const NO_FINDINGS: Findings = {
  lacks: [],
  testOnlyFlag: null,
  takenForTests: [],
  notes: [],
  checked: [],
  notChecked: [],
};

const VERB_BY_OPERATION: Partial<Record<Right['operation'], string>> = {
  READ: 'reading',
  WRITE: 'writing',
  CREATE: 'creating',
  DELETE: 'deleting',
};

export function buildVerdict(run: CheckedRun): Verdict {
  const { exitCode, usage, production, release, hasWorstCase } = run;
  const testsText =
    exitCode === 0 ? 'the tests passed' : `the tests failed with exit code ${exitCode}`;
  if (!usage.hasClients && usage.isComplete) {
    const summary = `${testsText}, but none of their clients used a broker of this run`;
    return { result: 'unchecked', summary, ...NO_FINDINGS };
  }

  const isTestOnly = createTestOnlyMatcher(run.testOnlyPatterns);
  const comparison =
    production && compareWithProduction(usage, production, { isTestOnly, isStrict: run.isStrict });
  const findings =
    production && comparison
      ? collectFindings(run, comparison, production)
      : {
          ...NO_FINDINGS,
          checked: release === undefined ? [] : [`the release ${release}`],
          notChecked: ["production's topics, rights and limits (name its profile with --like)"],
        };

  const timingList = hasWorstCase ? 'checked' : 'notChecked';
  return {
    ...conclude(run, testsText, findings, comparison),
    ...findings,
    [timingList]: [...findings[timingList], 'the timing of a slow cluster'],
  };
}

function conclude(
  { exitCode, usage, production }: CheckedRun,
  testsText: string,
  { lacks }: Findings,
  comparison: Comparison | undefined,
): Pick<Verdict, 'result' | 'summary'> {
  if (lacks.length > 0) {
    const conjunction = exitCode === 0 ? 'but' : 'and';
    const summary = `${testsText}, ${conjunction} they used what production lacks`;
    return { result: 'failed', summary };
  }
  if (exitCode !== 0) return { result: 'failed', summary: testsText };

  if (!usage.isComplete && (production !== undefined || !usage.hasClients)) {
    const remedy = 'use one release of Blumfeld for check and fixtures, or run fewer tests at once';
    const summary = `${testsText}, but a broker has not reported all that they used; ${remedy}`;
    return { result: 'unchecked', summary };
  }

  if (comparison === undefined) return { result: 'passed', summary: testsText };

  const comparisonText =
    comparison.presentTopics.length === 0
      ? "but they used none of production's topics, so they say little about it"
      : 'and production lacks nothing that was checked';
  const lacksPrincipal =
    production?.profile.acls !== undefined && comparison.unknownRights.length > 0;
  const principalText = lacksPrincipal
    ? '; the rights of clients without a login were NOT checked, so add --principal User:NAME'
    : '';
  return { result: 'passed', summary: `${testsText}, ${comparisonText}${principalText}` };
}

const ASSUMPTION_NOTE =
  "Production would refuse what is taken for the tests' own. If the application itself does any of that, add --strict.";

function collectFindings(
  run: CheckedRun,
  comparison: Comparison,
  production: Production,
): Findings {
  const { usage } = run;
  const lacks = listLacks(comparison, usage, production);
  const patterns = new Set(lacks.map(({ testOnly }) => testOnly));

  return {
    lacks,
    testOnlyFlag: lacks.length === 0 ? null : formatTestOnlyFlag([...patterns].join()),
    takenForTests: [
      ...new Set(comparison.rightsOfTests.map(describeUse).sort().reverse()),
      ...(comparison.testOnlyNames.length === 0
        ? []
        : [`${formatNames(comparison.testOnlyNames)} (--test-only)`]),
    ],
    notes: [
      ...listTopicNotes(run, comparison, production),
      ...listPrincipalNotes(comparison, production),
      ...(comparison.rightsOfTests.length === 0 ? [] : [ASSUMPTION_NOTE]),
    ],
    checked: [...listChecked(comparison, production)],
    notChecked: [...listUnchecked(comparison, usage, production)],
  };
}

/** After a space, a value with a leading dash would be taken for a flag. */
const formatTestOnlyFlag = (value: string): string =>
  `--test-only${value.startsWith('-') ? '=' : ' '}${formatShellCommand(value)}`;

function describeUse(right: Right): string {
  if (right.resourceType === 'GROUP') return formatResource(right);

  const verb = VERB_BY_OPERATION[right.operation];
  return verb ? `${verb} ${right.resourceName}` : `${right.operation} on ${formatResource(right)}`;
}

function* listTopicNotes(
  { usage, exitCode }: CheckedRun,
  { creatableTopics, missingTopics }: Comparison,
  { profile, visibleTopics }: Production,
): Iterable<string> {
  const createdTopics = new Set(
    usage.rights.flatMap(({ apis, resourceName }) =>
      apis.includes('CreateTopics') ? resourceName : [],
    ),
  );

  if (missingTopics.length > 0 && getEnforcedRights(profile) !== undefined) {
    yield 'A topic also looks missing if the login has no right on it.';
    if (missingTopics.some((name) => createdTopics.has(name))) {
      yield 'If the login may create such topics, add their prefix to "rights.topics" in the profile, as in "app-*": ["ALL"].';
    }
  }

  const replacedTopics = [...createdTopics].filter((name) => visibleTopics.has(name));
  if (exitCode !== 0 && replacedTopics.length > 0) {
    yield `Clients created ${formatNames(replacedTopics)}, and got production's partitions and configs instead of their own.`;
  }
  if (creatableTopics.length > 0) {
    yield `Production does not have ${formatNames(creatableTopics)}, but would allow the creation as it happened here.`;
  }
}

function* listPrincipalNotes(
  { lackingRights }: Comparison,
  production: Production,
): Iterable<string> {
  if (lackingRights.some((right) => production.findPrincipal(right) === undefined)) {
    yield `Replace ${PLACEHOLDER_PRINCIPAL} with the application's login, or name that with --principal.`;
  }

  const aclPrincipals = new Set(production.profile.acls?.map(({ principal }) => principal));
  const strangers = lackingRights
    .flatMap((right) => production.findPrincipal(right) ?? [])
    .filter((principal) => !aclPrincipals.has(principal));
  if (aclPrincipals.size > 0 && strangers.length > 0) {
    yield `No ACL names ${formatNames(strangers)}; --principal selects another login, such as ${formatNames([...aclPrincipals])}.`;
  }
}
