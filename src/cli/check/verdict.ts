/** The verdict of `blumfeld check`, as it appears in JSON. */
import { formatShellCommand } from '../../basics/shell-command.ts';
import { getEnforcedRights } from '../../profile/profile.ts';
import { type Comparison, compareWithProduction } from './comparison.ts';
import { type CheckedRun, conclude, concludeWithoutUsage, type Conclusion } from './conclusion.ts';
import { formatNames, listChecked, listUnchecked } from './coverage.ts';
import { formatResource, type Lack, listLacks, PLACEHOLDER_PRINCIPAL } from './lacks.ts';
import type { Production, Right } from './production.ts';
import { findRefusingTopics, listVersionNotes, type RefusingTopics } from './refusals.ts';
import { createTestOnlyMatcher } from './test-only.ts';

export interface Verdict extends Conclusion {
  readonly lacks: readonly Lack[];
  /** The flag that leaves out all of `lacks`. */
  readonly testOnlyFlag: string | null;
  /** The flag that leaves out only those of `lacks` that probably come from the tests. */
  readonly probableTestOnlyFlag: string | null;
  /** After failed tests: how to tell whether the delays are the cause. */
  readonly nextStep: string | null;
  readonly takenForTests: readonly string[];
  readonly notes: readonly string[];
  readonly checked: readonly string[];
  readonly notChecked: readonly string[];
}

type Findings = Omit<Verdict, keyof Conclusion>;

const NO_FINDINGS: Findings = {
  lacks: [],
  testOnlyFlag: null,
  probableTestOnlyFlag: null,
  nextStep: null,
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
  const { usage, production } = run;
  if (!usage.hasClients && usage.isComplete) {
    return { ...concludeWithoutUsage(run), ...NO_FINDINGS, notes: listVersionNotes(usage) };
  }

  const isTestOnly = createTestOnlyMatcher(run.testOnlyPatterns);
  const comparison =
    production && compareWithProduction(usage, production, { isTestOnly, isStrict: run.isStrict });
  const refusingTopics = findRefusingTopics(run.refusedRecords, isTestOnly);
  const findings =
    production && comparison
      ? collectFindings(run, comparison, production)
      : {
          ...NO_FINDINGS,
          checked: run.release === undefined ? [] : [`the release ${run.release}`],
          notChecked: ["production's topics, rights and limits (name its profile with --like)"],
        };

  const timing = 'the timing of a slow cluster';
  return {
    ...conclude(run, findings.lacks, comparison, refusingTopics),
    ...findings,
    nextStep: chooseNextStep(run),
    notes: [...listVersionNotes(usage), ...listRecordNotes(refusingTopics), ...findings.notes],
    checked: [...findings.checked, ...(run.hasWorstCase ? [timing] : [])],
    notChecked: [
      ...findings.notChecked,
      ...listUncheckedRecords(refusingTopics),
      ...(run.hasWorstCase ? [] : [timing]),
      ...run.containerDelays.map(
        (setting) => `production's wait for a new group (a container has set ${setting})`,
      ),
    ],
  };
}

/** The command itself is not repeated, because its arguments may contain secrets. */
function chooseNextStep({ exitCode, hasWorstCase }: CheckedRun): string | null {
  if (exitCode === 0) return null;
  return hasWorstCase
    ? 'To see whether the delays are the cause, run the same command with --worst-case=0.'
    : 'The delays were off, so they are not the cause.';
}

function listRecordNotes({ certain }: RefusingTopics): string[] {
  if (certain.length === 0) return [];

  const flag = formatTestOnlyFlag(certain.map((topic) => `${topic}:WRITE`));
  return [`If a test sends such a record on purpose, add ${flag}, which also hides that right.`];
}

const listUncheckedRecords = ({ possible }: RefusingTopics): string[] =>
  possible.length === 0
    ? []
    : [`whether a batch that was too large for ${formatNames(possible)} was stored in parts`];

const ASSUMPTION_NOTE =
  'Without --strict, check guesses which actions come from the tests. If the application itself does one of them, production will refuse it.';

/** After the first paste, a further action of the tests is less likely than a lost right. */
const LOST_RIGHT_NOTE =
  'If the tests have not changed, production has lost these rights; --report prints the commands that grant them.';

function collectFindings(
  run: CheckedRun,
  comparison: Comparison,
  production: Production,
): Findings {
  const { usage } = run;
  const lacks = listLacks(comparison, usage, production);
  const formatFlag = (someLacks: readonly Lack[]): string | null =>
    someLacks.length === 0 ? null : formatTestOnlyFlag(someLacks.map(({ testOnly }) => testOnly));

  return {
    lacks,
    testOnlyFlag: formatFlag(lacks),
    probableTestOnlyFlag: formatFlag(lacks.filter(({ isProbablyOfTests }) => isProbablyOfTests)),
    takenForTests: [
      ...new Set(comparison.rightsOfTests.map(describeUse).sort().reverse()),
      ...(comparison.testOnlyNames.length === 0
        ? []
        : [`${formatNames(comparison.testOnlyNames)} (--test-only)`]),
    ],
    nextStep: null,
    notes: [
      ...(run.testOnlyPatterns.length > 0 &&
      lacks.some(({ isProbablyOfTests }) => isProbablyOfTests)
        ? [LOST_RIGHT_NOTE]
        : []),
      ...listTopicNotes(run, comparison, production),
      ...listPrincipalNotes(comparison, production),
      ...(comparison.rightsOfTests.length === 0 ? [] : [ASSUMPTION_NOTE]),
    ],
    checked: [...listChecked(comparison, production)],
    notChecked: [...listUnchecked(comparison, usage, production)],
  };
}

/** After a space, a value with a leading dash would be taken for a flag. */
function formatTestOnlyFlag(patterns: readonly string[]): string {
  const value = [...new Set(patterns)].join();
  return `--test-only${value.startsWith('-') ? '=' : ' '}${formatShellCommand(value)}`;
}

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
