/** The verdict of `blumfeld check`, as it appears in JSON. */
import { getEnforcedRights } from '../../profile/profile.ts';
import { type Comparison, compareWithProduction } from './comparison.ts';
import { type CheckedRun, conclude, concludeWithoutUsage, type Conclusion } from './conclusion.ts';
import {
  formatNames,
  listChecked,
  listHiddenByFlags,
  listUnchecked,
  listUnusedLoginNames,
} from './coverage.ts';
import { type Lack, listLacks, PLACEHOLDER_PRINCIPAL } from './lacks.ts';
import { chooseNextStep } from './next-step.ts';
import type { Production } from './production.ts';
import { findRefusingTopics, type RefusingTopics } from './refusals.ts';
import { adviseTestNames } from './test-name-advice.ts';
import {
  applyTestNames,
  formatTestNameFlag,
  listRenamingNotes,
  listUncheckedNames,
  type Renaming,
} from './test-names.ts';
import { createTestOnlyMatcher, formatTestOnlyFlag, limitToType } from './test-only.ts';

export interface Verdict extends Conclusion {
  readonly lacks: readonly Lack[];
  /**
   * The `--test-only` flag, with its value, that would exclude all of `lacks` from the comparison.
   */
  readonly testOnlyFlag: string | null;
  /**
   * The `--test-only` flag that would exclude only those `lacks` that probably come from the tests.
   */
  readonly probableTestOnlyFlag: string | null;
  /**
   * Lines that suggest `--test-name`. Empty unless the tests have used only topics that production
   * does not have.
   */
  readonly testNameAdvice: readonly string[];
  /** The `--test-name` flags for the tests' topics whose names resemble production's. */
  readonly testNameFlags: string | null;
  /** After failed tests: what may be the cause. */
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
  testNameAdvice: [],
  testNameFlags: null,
  nextStep: null,
  takenForTests: [],
  notes: [],
  checked: [],
  notChecked: [],
};

export function buildVerdict(runWithTestNames: CheckedRun): Verdict {
  const renaming = applyTestNames(runWithTestNames.usage, runWithTestNames.testNames);
  const run = { ...runWithTestNames, usage: renaming.usage };
  const { usage, production } = run;
  if (!usage.hasClients && usage.isComplete) {
    return { ...concludeWithoutUsage(run), ...NO_FINDINGS };
  }

  const isTestOnly = createTestOnlyMatcher(run.testOnlyPatterns);
  const isRenamed = (topic: string): boolean => renaming.listTestNames('TOPIC', topic).length > 0;
  const isDerived = (topic: string): boolean => renaming.derivedTopics.has(topic);
  const comparison =
    production && compareWithProduction(usage, production, { isTestOnly, isRenamed, isDerived });
  const refusingTopics = findRefusingTopics(
    run.refusedRecords,
    isTestOnly,
    renaming.toProductionName,
  );
  const findings =
    production && comparison
      ? collectFindings(run, comparison, production, renaming)
      : {
          ...NO_FINDINGS,
          notChecked: ["production's topics, rights and limits (name its profile with --like)"],
        };

  const timing = 'the timing of a slow cluster';
  return {
    ...conclude(run, findings.lacks, comparison, refusingTopics),
    ...findings,
    nextStep: chooseNextStep(run, comparison),
    notes: [...run.releaseNotes, ...listRecordNotes(refusingTopics, run), ...findings.notes],
    checked: [
      ...findings.checked,
      ...(run.release === undefined ? [] : [`the release ${run.release}`]),
      ...(run.hasWorstCase ? [timing] : []),
    ],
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

function listRecordNotes({ certain }: RefusingTopics, { usage }: CheckedRun): string[] {
  if (certain.length === 0) return [];

  const flag = formatTestOnlyFlag(
    certain.map((topic) => limitToType(`${topic}:WRITE`, 'TOPIC', usage.rights)),
  );
  return [`If a test sends such a record on purpose, add ${flag}, which also hides that right.`];
}

const listUncheckedRecords = ({ possible }: RefusingTopics): string[] =>
  possible.length === 0
    ? []
    : [`whether a batch that was too large for ${formatNames(possible)} was stored in parts`];

/**
 * Shown if `--test-only` is already given and further rights are lacking. A right that production
 * has lost is then more likely than a new action of the tests.
 */
const LOST_RIGHT_NOTE = 'If the tests have not changed, production has lost these rights.';

function collectFindings(
  run: CheckedRun,
  comparison: Comparison,
  production: Production,
  renaming: Renaming,
): Findings {
  const { usage } = run;
  const lacks = listLacks(comparison, renaming, production);
  const advice = adviseTestNames(comparison, production, renaming);
  const setUpTopics = comparison.setUpRights.map(({ resourceName }) => resourceName);
  const formatFlag = (someLacks: readonly Lack[]): string | null =>
    someLacks.length === 0 ? null : formatTestOnlyFlag(someLacks.map(({ testOnly }) => testOnly));

  return {
    lacks,
    testOnlyFlag: formatFlag(lacks),
    probableTestOnlyFlag: formatFlag(lacks.filter(({ isProbablyOfTests }) => isProbablyOfTests)),
    testNameAdvice: advice?.lines ?? [],
    testNameFlags: advice?.flags ?? null,
    takenForTests: [
      ...(setUpTopics.length === 0
        ? []
        : [`creating or deleting ${formatNames(setUpTopics)} (--test-name)`]),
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
      ...listRenamingNotes(renaming),
      ...listGroupNotes(run, lacks, production),
      ...listTopicNotes(run, comparison, production),
      ...listPrincipalNotes(comparison, production),
    ],
    checked: [...listChecked(comparison, production)],
    notChecked: [
      ...listUncheckedNames(renaming, production.profile),
      ...listHiddenByFlags(comparison, run.testOnlyPatterns, production),
      ...listUnchecked(comparison, usage, production),
    ],
  };
}

/**
 * If a group right is lacking and the login's own group was not used, suggests `--test-name`,
 * because `--test-only` would leave the application's group unchecked.
 */
function listGroupNotes(
  { usage }: CheckedRun,
  lacks: readonly Lack[],
  production: Production,
): string[] {
  const unusedGroups = listUnusedLoginNames('GROUP', usage, production);
  const [firstGroup] = unusedGroups;
  const lacksGroup = lacks.some(({ resourceType }) => resourceType === 'GROUP');
  if (firstGroup === undefined || !lacksGroup) return [];

  const flag = formatTestNameFlag({ from: 'NAME', to: firstGroup });
  return [
    `No test used the login's group ${formatNames(unusedGroups)}. If the tests have renamed it, add ${flag} instead of --test-only.`,
  ];
}

function* listTopicNotes(
  { usage }: CheckedRun,
  { creatableTopics, missingTopics }: Comparison,
  { profile }: Production,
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
