/** Turns the table of the fixtures' rules, which pytest and JUnit also run, into tests for a runner of Node.js. */
import { readFileSync } from 'node:fs';

interface RuleCase {
  readonly name: string;
  readonly rule: string;
  readonly options?: object;
  readonly setUp?: readonly string[];
  readonly tests: readonly { readonly steps: readonly string[]; readonly fails?: boolean; readonly isSkipped?: boolean }[];
  readonly output?: readonly string[];
}

/** One process of a runner. */
interface RuleRun {
  readonly name: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly runFlags?: readonly string[];
  readonly cases: readonly RuleCase[];
}

export const RULE_TABLE = JSON.parse(readFileSync('test/fixtures/fixture-rules.json', 'utf8')) as {
  readonly files: Readonly<Record<string, object>>;
  readonly runs: readonly RuleRun[];
};

const STEP_FUNCTIONS = `
function createStepRunner(broker) {
  const received = [];
  let consumer, waitOutcome;
  const connect = () => new Kafka({ brokers: [broker.bootstrapServers], logLevel: 0 });
  async function withAdmin(ask) {
    const admin = connect().admin();
    await admin.connect();
    return ask(admin).finally(() => admin.disconnect());
  }
  async function readConfig(type, name, config) {
    const { resources } = await withAdmin((admin) => admin.describeConfigs({ resources: [{ type, name, configNames: [config] }] }));
    return resources[0].configEntries[0].configValue;
  }
  const steps = {
    produce: (topic, value) => broker.produce(topic, value, { key: 'key' }),
    createTopic: (name, count, policy) => broker.createTopic(name, { partitions: Number(count), configs: { 'cleanup.policy': policy } }),
    async expectTopic(name, count, policy) {
      equal((await withAdmin((admin) => admin.fetchTopicOffsets(name))).length, Number(count));
      equal(await readConfig(2, name, 'cleanup.policy'), policy);
    },
    expectNoTopic: async (name) => equal((await withAdmin((admin) => admin.listTopics())).includes(name), false),
    expectValues: async (topic, ...values) => equal((await broker.messages(topic)).map(({ value }) => value).join(), values.join()),
    addFault: (topic) => void broker.faults.on('Produce', { topic }).error('NOT_ENOUGH_REPLICAS').everyTime(),
    expectNoFaults: () => equal(broker.faults.list().length, 0),
    fail: () => Promise.reject(new Error('as planned')),
    startWait(topic, count) {
      waitOutcome = broker.waitFor({ topic, messages: Number(count) }, { timeoutMs: 60000 }).then(() => 'met', () => 'failed');
    },
    expectWaitFailed: async () => equal(await waitOutcome, 'failed'),
    async startConsumer(groupId, topic) {
      consumer = connect().consumer({ groupId, maxWaitTimeInMs: 100 });
      await consumer.subscribe({ topic });
      await consumer.run({ eachMessage: async ({ message }) => received.push(String(message.value)) });
    },
    waitUntilReady: (group) => broker.waitFor({ group, ready: true }),
    expectReceived: (value) => broker.waitFor(() => received.includes(value)).finally(() => consumer.disconnect()),
    expectSetting: async (name, value) => equal(await readConfig(4, String(broker.nodeId), name), value),
  };
  return async (lines, label) => {
    for (const [name, ...args] of lines.map((line) => line.split(' '))) await steps[name](...args);
    if (label) process.stderr.write('has passed: ' + label + '\\n');
  };
}`;

function formatSuite({ name, options = {}, setUp = [], tests }: RuleCase, commonOptions: object): string {
  return `describe('${name}', () => {
  const runSteps = createStepRunner(useBroker(${JSON.stringify({ ...commonOptions, ...options })}));
  before(() => runSteps(${JSON.stringify(setUp)}));
  ${tests.map(({ steps, isSkipped }, index) => `${isSkipped ? 'itOnBlumfeld' : 'it'}('${index}', () => runSteps(${JSON.stringify(steps)}, '${name} ${index}'));`).join('\n  ')}
});`;
}

export const formatRuleTests = ({ cases }: RuleRun, commonOptions: object): string =>
  [STEP_FUNCTIONS, ...cases.map((ruleCase) => formatSuite(ruleCase, commonOptions))].join('\n');

/** Regular expressions that the output of the run has to match. */
export const listRulePatterns = ({ cases }: RuleRun): readonly string[] =>
  cases.flatMap(({ name, tests, output = [] }) => [
    ...tests.map(({ fails, isSkipped }, index) =>
      fails || isSkipped ? `^(?![^]*has passed: ${name} ${index})` : `has passed: ${name} ${index}`,
    ),
    ...output,
  ]);
