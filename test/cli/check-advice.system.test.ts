/**
 * The flags that `check` calls safe hide nothing that only the application needs. The generator knows what each name of the
 * tests stands for and who needs each right, so it is the oracle.
 */
import { expect } from 'chai';
import { splitShellWords } from '../../src/basics/shell-words.ts';
import { describeProduction } from '../../src/cli/check/production.ts';
import { parseTestName, resolveTestNames } from '../../src/cli/check/test-names.ts';
import { buildVerdict, type Verdict } from '../../src/cli/check/verdict.ts';
import type { UsedRight } from '../../src/lab/needs-and-risks/needed-acls.ts';
import { parseProfile } from '../../src/profile/profile-file.ts';
import { allow } from '../support/check-runs.ts';
import { randomOf, SEED, THOROUGH } from '../support/property.ts';

const CASE_COUNT = THOROUGH ? 2000 : 100;
const MAX_PASTES = 4;

/** Many have eight letters, as a short random name has. Topics, groups and transactional ids share them. */
const WORDS = ['payments', 'invoices', 'shipping', 'weather', 'orders', 'orders-eu', 'audit.log'];
const DERIVATIONS = ['NAME.DLT', 'NAME-dlt', 'NAME-retry-0', 'NAME-retry-1000', 'NAME_errors', 'dlq.NAME'];
const NAMING_STYLES = ['NAME', 'NAME-RANDOM', 'NAME_RANDOM', 'test-NAME', 'it.NAME-RANDOM', 'RANDOM-NAME'];
const API_BY_OPERATION = { READ: 'Fetch', WRITE: 'Produce', CREATE: 'CreateTopics', DESCRIBE: 'Metadata' };

interface Action {
  readonly actor: 'application' | 'test';
  readonly type: 'TOPIC' | 'GROUP' | 'TRANSACTIONAL_ID';
  readonly operation: keyof typeof API_BY_OPERATION;
  /** In production. */
  readonly name: string;
  /** Each run has another text for RANDOM. */
  readonly testName: string;
  readonly readTopic?: string;
}

interface Project {
  readonly actions: readonly Action[];
  readonly createRandomText: () => string;
}

interface Cluster {
  readonly topics: readonly string[];
  readonly grants: readonly Action[];
}

function generateProject(random: () => number): Project {
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)] as T;
  const draw = (characters: string, length: number) => Array.from({ length }, () => pick(characters.split(''))).join('');
  const drawHex = (length: number) => draw('0123456789', 1) + draw('abcdef', 1) + draw('0123456789abcdef', length - 2);
  const createRandomText = pick([() => draw('0123456789', 13), () => drawHex(8), () => [8, 4, 4, 4, 12].map(drawHex).join('-')]);

  const style = pick(NAMING_STYLES);
  const actions: Action[] = [];
  const chosenTopics = WORDS.filter(() => random() < 0.4);
  for (const name of chosenTopics.length > 0 ? chosenTopics : [pick(WORDS)]) {
    const testName = style.replace('NAME', name);
    const topic = { type: 'TOPIC', name, testName } as const;
    const group = { type: 'GROUP', operation: 'READ', readTopic: testName } as const;

    if (random() < 0.5) {
      const groupId = pick([...WORDS, 'billing', 'reader-main']);
      actions.push(
        { ...topic, actor: 'test', operation: 'WRITE' },
        { ...topic, actor: 'application', operation: 'READ' },
        { ...group, actor: 'application', name: groupId, testName: groupId },
      );
    } else {
      const groupId = pick(['RANDOM', 'reader-RANDOM', 'test-reader', 'orders-RANDOM']);
      actions.push(
        { ...topic, actor: 'application', operation: 'WRITE' },
        { ...topic, actor: 'test', operation: 'READ' },
        { ...group, actor: 'test', name: groupId, testName: groupId },
      );
    }

    if (random() < 0.4) actions.push({ ...topic, actor: pick(['application', 'test']), operation: 'CREATE' });
    if (random() < 0.5) {
      const derivation = pick(DERIVATIONS);
      const names = { name: derivation.replace('NAME', name), testName: derivation.replace('NAME', testName) };
      actions.push({ ...names, type: 'TOPIC', actor: 'application', operation: 'WRITE' });
    }
  }

  if (random() < 0.4) {
    const name = pick(WORDS);
    actions.push({ actor: 'application', type: 'TRANSACTIONAL_ID', operation: 'WRITE', name, testName: name });
  }
  return { actions, createRandomText };
}

function runCheck({ actions, createRandomText }: Project, { topics, grants }: Cluster, flags: readonly string[]): Verdict {
  const randomText = createRandomText();
  const rights = actions.flatMap(({ actor, type, operation, testName, readTopic }) =>
    [operation, 'DESCRIBE' as const].map(
      (usedOperation): UsedRight => ({
        principal: 'User:ANONYMOUS',
        clientId: actor,
        resourceType: type,
        resourceName: testName.replace('RANDOM', randomText),
        operation: usedOperation,
        apis: [API_BY_OPERATION[usedOperation]],
        topics: readTopic === undefined ? [] : [readTopic.replace('RANDOM', randomText)],
      }),
    ),
  );

  const file = {
    settings: { 'auto.create.topics.enable': false },
    topics: Object.fromEntries([...topics, 'unrelated'].map((name) => [name, 1])),
    acls: grants.map(({ operation, type, name }) => allow(operation, type, name)),
  };
  const { profile } = parseProfile(Buffer.from(JSON.stringify(file)), 'production.json');
  const listValues = (flag: string) => flags.filter((_, index) => flags[index - 1] === flag);
  const testOnlyPatterns = listValues('--test-only').flatMap((value) => value.split(','));

  return buildVerdict({
    exitCode: 0,
    usage: {
      rights,
      configuredTopics: [],
      requestedTopics: [],
      listingClientIds: new Set(),
      apis: new Set(),
      refusedVersions: [],
      topicConfigs: [],
      hasClients: true,
      isComplete: true,
      hasStrictBrokers: false,
      hasBrokersWithoutProfile: false,
      hasUsedRegistry: false,
    },
    production: describeProduction(profile, 'User:billing'),
    release: undefined,
    releaseNotes: [],
    hasWorstCase: true,
    containerDelays: [],
    refusedRecords: [],
    malformedRequests: [],
    testOnlyPatterns,
    testNames: resolveTestNames(listValues('--test-name').map(parseTestName), profile, testOnlyPatterns),
  });
}

function pasteAdvice(project: Project, cluster: Cluster): string[] {
  const flags: string[] = [];
  for (let count = 0; count < MAX_PASTES; count++) {
    const { testNameFlags, probableTestOnlyFlag } = runCheck(project, cluster, flags);
    const advice = testNameFlags ?? probableTestOnlyFlag;
    if (advice === null) break;
    flags.push(...splitShellWords(advice));
  }
  return flags;
}

const formatRight = ({ operation, type, name }: Action) => `${operation} on the ${type.toLowerCase().replace('_', ' ')} ${name}`;

/** Each is production without one thing that only the application needs, and the words that would name it. */
function* listLosses({ actions }: Project, healthy: Cluster): Iterable<{ cluster: Cluster; phrase: string }> {
  for (const grant of healthy.grants) {
    const grants = healthy.grants.filter((other) => formatRight(other) !== formatRight(grant));
    yield { cluster: { ...healthy, grants }, phrase: formatRight(grant) };
  }

  const isNeededOnlyByApplication = (topic: string) =>
    actions.every(({ actor, type, name }) => type !== 'TOPIC' || name !== topic || actor === 'application');
  for (const topic of healthy.topics.filter(isNeededOnlyByApplication)) {
    const topics = healthy.topics.filter((name) => name !== topic);
    const grants = healthy.grants.filter(({ type, name }) => type !== 'TOPIC' || name !== topic);
    yield { cluster: { ...healthy, topics }, phrase: `the topic ${topic}` };
    yield { cluster: { topics, grants }, phrase: `the topic ${topic}` };
  }
}

describe(`the advice of blumfeld check (SEED=${SEED})`, function () {
  this.timeout(THOROUGH ? 1_200_000 : 120_000);

  it('makes a healthy project pass, and hides no topic or right that only the application needs', () => {
    const random = randomOf(SEED);

    for (let index = 0; index < CASE_COUNT; index++) {
      const project = generateProject(random);
      const grants = project.actions.filter(({ actor }) => actor === 'application');
      const healthy = { topics: [...new Set(grants.flatMap(({ type, name }) => (type === 'TOPIC' ? name : [])))], grants };
      const actionLines = project.actions.map((action) => `${action.actor}: ${formatRight(action)} as ${action.testName}`);
      const describeCase = (flags: readonly string[], { lacks, notChecked }: Verdict) =>
        [`SEED=${SEED}, case ${index}`, ...actionLines, flags.join(' '), ...lacks.map(({ text }) => text), ...notChecked].join(
          '\n',
        );

      const healthyFlags = pasteAdvice(project, healthy);
      const healthyVerdict = runCheck(project, healthy, healthyFlags);
      expect(healthyVerdict.result, describeCase(healthyFlags, healthyVerdict)).to.equal('passed');

      for (const { cluster, phrase } of listLosses(project, healthy)) {
        // Production may also lack it before the first paste. A lost CREATE then looks like the tests' own, as the advice says.
        const flagLists = phrase.startsWith('CREATE') ? [healthyFlags] : [healthyFlags, pasteAdvice(project, cluster)];

        for (const flags of flagLists) {
          const verdict = runCheck(project, cluster, flags);
          // No flag can tell who has created a topic, or a fixed group from a random one of its length.
          const mayBeUnchecked = /^CREATE|on the group/.test(phrase);
          const isNamed =
            mayBeUnchecked && verdict.notChecked.some((text) => text.includes(`${phrase},`) || text.includes(`${phrase} `));
          expect(verdict.result !== 'passed' || isNamed, `${describeCase(flags, verdict)}\nhidden: ${phrase}`).to.equal(true);
        }
      }
    }
  });
});
