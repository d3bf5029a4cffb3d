/**
 * Runs the cases of a suite on Blumfeld, and compares the answers with those of Apache Kafka. README.md explains the commands.
 * `node build/compat/settings/main.js limits|changes`
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listFolder } from '../../packaging/folders.ts';
import { jarsOf } from '../apache-kafka/java.ts';
import { type BrokerName, THREE_BROKERS } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { FIRST_IS_CONTROLLER, Nodes } from '../nodes.ts';
import { compareAnswers, formatDifference, formatTitle, listOutdated, readSection, writeSection } from '../recording.ts';
import { SUITES } from './all.ts';
import type { Case, ClusterPlan } from './case.ts';

type Answers = Map<string, string>;

const HEADER = 'The answers of Apache Kafka, which UPDATE=1 writes.';
const REFERENCE = 'docs/reference';

const checks = new Checks();
const fileOf = (plan: ClusterPlan): string => `compat/settings/answers/${plan.name}.txt`;
const titleOf = (plan: ClusterPlan, { name }: Case): string => formatTitle(name, plan.settings);

async function startCluster(kind: BrokerName, plan: ClusterPlan, folder: string): Promise<Nodes> {
  const ownShape = await plan.prepare?.(folder);
  const isBlumfeld = kind === 'Blumfeld';
  return new Nodes(isBlumfeld ? '' : jarsOf('broker'), folder, {
    ...FIRST_IS_CONTROLLER,
    controllers: [kind],
    brokers: [kind, kind],
    formatting: isBlumfeld ? 'none' : [],
    ...ownShape,
    settingsOf: (node) => [...THREE_BROKERS, ...plan.settings, ...(ownShape?.settingsOf?.(node) ?? [])],
  }).open();
}

async function runCase(testCase: Case, nodes: Nodes, folder: string): Promise<Answers> {
  const answers: Answers = new Map();
  await testCase.run({
    nodes,
    folder,
    answer(question, answer) {
      if (answers.has(question)) throw new Error(`the case has already answered "${question}"`);
      answers.set(question, String(answer).replaceAll(/\s+/g, ' ').trim() || 'nothing');
      if (process.env['SHOW'] !== undefined) console.log(`  ${nodes.kindOf(1)}: ${question} -> ${answers.get(question)}`);
    },
    async restart(id) {
      await nodes.stop(id);
      await nodes.start(id);
    },
  });
  if (answers.size === 0) throw new Error('the case has no answers');
  return answers;
}

/** Passes the answers of each case to `take`. A case that throws has failed. */
function runCases(kind: BrokerName, plan: ClusterPlan, cases: readonly Case[], take: (testCase: Case, answers: Answers) => void) {
  return checks.inFolder(`the cluster ${plan.name} of ${kind}`, async (folder) => {
    const nodes = await startCluster(kind, plan, folder);
    try {
      for (const testCase of cases) {
        try {
          take(testCase, await runCase(testCase, nodes, folder));
        } catch (error) {
          checks.broke(`${testCase.name} (${kind})`, error);
        }
      }
    } finally {
      await nodes.end();
    }
  });
}

function record(plan: ClusterPlan, testCase: Case, answers: Answers): void {
  const allTitles = plan.cases.map((other) => titleOf(plan, other));
  writeSection(fileOf(plan), HEADER, { title: titleOf(plan, testCase), answers, comment: '' }, allTitles);
}

const isInReference = (sentence: string): boolean =>
  listFolder(REFERENCE).some((page) => readFileSync(join(REFERENCE, page), 'utf8').replaceAll(/\s+/g, ' ').includes(sentence));

/** Returns one line for each fault. */
function judge(plan: ClusterPlan, testCase: Case, answers: Answers): string[] {
  const recorded = readSection(fileOf(plan), titleOf(plan, testCase));
  if (recorded === undefined) return [`${fileOf(plan)} lacks this version of the case; record it with UPDATE=1`];

  const known = testCase.differences ?? [];
  const differences = compareAnswers(recorded.answers, answers);
  const unknown = differences.filter(({ question }) => !known.some((declared) => question.includes(declared.question)));
  return [
    ...unknown.map((difference) => formatDifference(difference, 'Blumfeld')),
    ...listOutdated(known, differences),
    ...known.filter(({ reason }) => !isInReference(reason)).map(({ reason }) => `no page in ${REFERENCE} says: ${reason}`),
  ];
}

const suiteName = process.argv[2];
if (suiteName !== 'limits' && suiteName !== 'changes') throw new Error('usage: main.js limits|changes');

const selection = process.env['ONLY'] ?? '';
const selected = SUITES[suiteName].clusters
  .map((plan) => ({ plan, cases: plan.cases.filter(({ name }) => new RegExp(selection).test(`${plan.name}: ${name}`)) }))
  .filter(({ cases }) => cases.length > 0);
if (selected.length === 0) throw new Error(`no case of ${suiteName} matches "${selection}"`);

for (const { plan, cases } of selected) {
  if (process.env['UPDATE'] !== undefined)
    await runCases('Apache Kafka', plan, cases, (testCase, answers) => record(plan, testCase, answers));

  await runCases('Blumfeld', plan, cases, (testCase, answers) =>
    checks.check(testCase.name, judge(plan, testCase, answers).join('\n') || undefined),
  );
}
checks.end();
