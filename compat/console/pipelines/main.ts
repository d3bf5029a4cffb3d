/**
 * Checks that `explain` claims no problem about the groups and topics of real pipelines, which run at once against one broker.
 *
 *   node build/compat/console/pipelines/main.js
 *
 * ONLY=NAME,... selects pipelines. KEEP=1 keeps the folder, in which `answers.jsonl` has every answer.
 */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { createKafkaClient, loadClientConfig } from '../../../src/cli/client/client-config.ts';
import type { Explanation } from '../../../src/inspect/explain/cause.ts';
import type { Question } from '../../../src/inspect/explain/question.ts';
import { explainViaKafkaProtocol } from '../../../src/inspect/explain/with-kafka.ts';
import { Broker } from '../../../src/library/broker.ts';
import { client } from '../../../test/support/kafkajs.ts';
import { endChildren } from '../../../test/support/own-children.ts';
import { Checks } from '../../checks.ts';
import { removeFolder, temporaryFolder } from '../../temporary-folder.ts';
import { lastAnswer, pause, until } from '../../until.ts';
import { allowsManualAssignment, claimsProblem, claimsTopicProblem } from '../claims.ts';
import { buildProgram, type ListProcessedValues, type Pipeline, PIPELINES } from './pipelines.ts';

const PARTITIONS = 3;
const WRITE_INTERVAL_MS = 250;
const QUESTION_INTERVAL_MS = 4000;

/** Connect commits every 60 s: first after an interval that was mostly idle, and then while it is idle. */
const PHASES = [
  { name: 'before the first record', endSeconds: 35, isBusy: false },
  { name: 'busy', endSeconds: 85, isBusy: true },
  { name: 'idle', endSeconds: 155, isBusy: false },
  { name: 'busy again', endSeconds: 180, isBusy: true },
];

const selectedPipelines = (process.env['ONLY']?.split(',') ?? PIPELINES.map(({ name }) => name)).map((wanted) => {
  const pipeline = PIPELINES.find(({ name }) => name === wanted);
  if (pipeline === undefined)
    throw new Error(`ONLY names ${wanted}; choose from ${PIPELINES.map(({ name }) => name).join(', ')}`);
  return { ...pipeline, program: buildProgram(pipeline) };
});
const inputTopics = selectedPipelines.flatMap((pipeline) => pipeline.inputTopics);

const folder = temporaryFolder('pipelines');
const broker = await Broker.start({ port: 0, control: 0, logLevel: 'error' });
const servers = broker.bootstrapServers;
const admin = client(servers).admin();
const producer = client(servers).producer();
const protocolClient = createKafkaClient(loadClientConfig({ servers, file: undefined }, {}));
const checks = new Checks();

let startMs = 0;
const getElapsedSeconds = (): number => Math.floor((performance.now() - startMs) / 1000);
const getPhase = () => PHASES.find(({ endSeconds }) => getElapsedSeconds() < endSeconds);

const ASK_BY_WAY = {
  broker: (question: Question) => broker.explain(question),
  protocol: (question: Question) => explainViaKafkaProtocol(question, protocolClient),
  // The page of a group polls this route. The page of a topic shows no explanation.
  console: async ({ group }: Question) => {
    const response = await fetch(new URL(`/api/explain?group=${group}`, broker.controlUrl));
    if (!response.ok) throw new Error(`status ${response.status}: ${await response.text()}`);
    return (await response.json()) as Explanation;
  },
};
type Way = keyof typeof ASK_BY_WAY;

interface Answer {
  readonly when: string;
  readonly text: string;
  readonly isFault: boolean;
}

async function startPipeline(pipeline: (typeof selectedPipelines)[number]) {
  const listProcessedValues = await pipeline.start(pipeline.program, servers, folder);
  if (pipeline.usesManualAssignment !== true) {
    await until(`the groups of ${pipeline.name} are stable`, async () => {
      const description = await admin.describeGroups([...pipeline.groups]).catch(() => undefined);
      return description?.groups.every(({ state }) => state === 'Stable');
    });
  }
  return { ...pipeline, listProcessedValues };
}

/** Returns the values that each input topic has got. */
async function writeRecords(): Promise<readonly string[]> {
  const values: string[] = [];
  for (let phase = getPhase(); phase !== undefined; phase = getPhase()) {
    if (phase.isBusy) {
      const messages = Array.from({ length: PARTITIONS }, (_, partition) => {
        const id = values.length + partition;
        return { partition, key: `customer-${id % (10 * PARTITIONS)}`, value: `{"id":${id}}` };
      });
      await producer.sendBatch({ topicMessages: inputTopics.map((topic) => ({ topic, messages })) });
      values.push(...messages.map(({ value }) => value));
    }
    await pause(WRITE_INTERVAL_MS);
  }
  return values;
}

async function ask(question: Question, way: Way): Promise<Answer> {
  const { group, topic } = question;
  const when = `${getElapsedSeconds()} s, ${getPhase()?.name ?? 'at the end'}`;
  try {
    const isUnknownGroup = group !== undefined && !(await admin.listGroups()).groups.some(({ groupId }) => groupId === group);
    const explanation = await ASK_BY_WAY[way](question);

    const isClaim = topic === undefined ? claimsProblem(explanation) : claimsTopicProblem(topic, explanation);
    const isFault = isClaim && !(isUnknownGroup && allowsManualAssignment(explanation));
    appendFileSync(join(folder, 'answers.jsonl'), `${JSON.stringify({ ...question, way, when, isFault, explanation })}\n`);
    return { when, text: explanation.text, isFault };
  } catch (error) {
    return { when, text: `The question has failed: ${String(error)}`, isFault: true };
  }
}

/** Shows only the first of the faults that differ in nothing but numbers. */
function describeFaults(answers: readonly Answer[]): string | undefined {
  const faults = answers.filter(({ isFault }) => isFault);
  if (faults.length === 0) return undefined;

  const wordings = faults.map(({ text }) => text.replaceAll(/\d+/g, ''));
  const examples = faults.filter((_, index) => wordings.indexOf(wordings[index] ?? '') === index);
  return [`${faults.length} of ${answers.length} answers`, ...examples.map(({ when, text }) => `${when}: ${text}`)].join('\n');
}

/** The questions overlap, because an answer may take longer than the interval. */
async function checkAnswers(name: string, question: Question, way: Way): Promise<void> {
  const answers: Promise<Answer>[] = [];
  do {
    answers.push(ask(question, way));
    await pause(QUESTION_INTERVAL_MS);
  } while (getPhase() !== undefined);

  checks.check(`${name} has no problem (${way})`, describeFaults(await Promise.all(answers)));
}

async function checkExplanations(pipeline: Pipeline): Promise<void> {
  const { name, groups, internalTopics = [] } = pipeline;
  await Promise.all([
    ...groups.flatMap((group) =>
      (['broker', 'protocol', 'console'] as const).map((way) => checkAnswers(`${name}: group ${group}`, { group }, way)),
    ),
    ...[...pipeline.inputTopics, ...internalTopics].flatMap((topic) =>
      (['broker', 'protocol'] as const).map((way) => checkAnswers(`${name}: topic ${topic}`, { topic }, way)),
    ),
  ]);
}

async function checkProcessed(topic: string, values: readonly string[], listProcessedValues: ListProcessedValues): Promise<void> {
  const listMissingValues = (): readonly string[] => {
    const processedValues = new Set(listProcessedValues(topic));
    return values.filter((value) => !processedValues.has(value));
  };
  const missingValues = await lastAnswer(listMissingValues, ({ length }) => length === 0);

  const fault = missingValues.length === 0 ? undefined : `${missingValues.length} are missing, such as ${missingValues[0]}`;
  checks.check(`all ${values.length} records of ${topic} are processed`, fault);
}

try {
  await Promise.all([admin.connect(), producer.connect()]);
  await admin.createTopics({ topics: inputTopics.map((topic) => ({ topic, numPartitions: PARTITIONS })) });
  const runningPipelines = await Promise.all(selectedPipelines.map(startPipeline));

  startMs = performance.now();
  const [values] = await Promise.all([writeRecords(), ...runningPipelines.map(checkExplanations)]);
  for (const pipeline of runningPipelines) {
    for (const topic of pipeline.inputTopics) await checkProcessed(topic, values, pipeline.listProcessedValues);
  }
} catch (error) {
  checks.broke('real pipelines', error);
}
endChildren();
await broker.stop();
removeFolder(folder);
checks.end();
// The clients would try to reconnect.
process.exit();
