/** `blumfeld check` with kafkajs as the application and its tests. */
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect } from 'chai';
import { splitShellWords } from '../../src/basics/shell-words.ts';
import { createTestOnlyMatcher, suggestPattern } from '../../src/cli/check/test-only.ts';
import type { Verdict } from '../../src/cli/check/verdict.ts';
import type { Risk } from '../../src/lab/review/risks.ts';
import { MAIN, runCommand } from '../support/child-broker.ts';
import { openDockerApi } from '../support/docker-api.ts';
import { client, createTopic } from '../support/kafkajs.ts';
import { profileWriter } from '../support/profiles.ts';

const CLIENTS = `
const { Broker, Cluster } = require(${JSON.stringify(`${dirname(MAIN)}/broker.cjs`)});
const { env } = process;
const sasl = env.KAFKA_SASL_USERNAME && { mechanism: 'plain', username: env.KAFKA_SASL_USERNAME, password: env.KAFKA_SASL_PASSWORD };
let address = env.KAFKA_BOOTSTRAP_SERVERS;
async function open(kind, options) {
  const kafka = new (require('kafkajs').Kafka)({ clientId: 'billing', brokers: address.split(','), sasl, logLevel: 0, retry: { initialRetryTime: 30, retries: 12 } });
  const client = kafka[kind](options);
  await client.connect();
  return client;
}
const write = async (topic, value = 'a') => (await open('producer')).send({ topic, messages: [{ value }] });
const create = async (topic) => (await open('admin')).createTopics({ topics: [{ topic, numPartitions: 1 }], waitForLeaders: false });
async function read(topic, groupId) {
  const consumer = await open('consumer', { groupId, maxWaitTimeInMs: 50 });
  await consumer.subscribe({ topic, fromBeginning: true });
  await new Promise((resolve) => consumer.run({ eachMessage: async () => resolve() }));
  await consumer.disconnect();
}`;

const SERVICE =
  "await write('orders'); await read('orders', 'billing'); await write('invoices'); await read('invoices', 'test-reader');";
const allow = (operation: string, resourceType: string, resourceName: string) => ({
  principal: 'User:billing',
  operation,
  resourceType,
  resourceName,
});
const ACLS = [allow('READ', 'TOPIC', 'orders'), allow('WRITE', 'TOPIC', 'invoices'), allow('READ', 'GROUP', 'billing')];
const TOPICS = { orders: 3, invoices: { configs: { 'max.message.bytes': 1000 } } };
const ADMINISTRATOR = { release: 'kafka:4.1', settings: { 'auto.create.topics.enable': false }, topics: TOPICS, acls: ACLS };
const LOGIN = {
  topics: TOPICS,
  rights: { cluster: [], topics: { orders: ['READ', 'DESCRIBE'], invoices: ['WRITE', 'DESCRIBE'] }, groups: {} },
  unknown: { acls: 'refused', 'topics.orders.configs': 'refused' },
};
const AS_BILLING = ['--principal', 'billing'];

const runScript = (args: readonly string[], script: string) =>
  runCommand([
    ...args,
    '--',
    process.execPath,
    // Node.js 24 warns of a negative timeout in kafkajs.
    '--no-warnings',
    '-e',
    `${CLIENTS}\n(async () => { ${script}; process.exit(); })().catch((error) => { console.error(error.message); process.exit(7); })`,
  ]).ended;

describe('blumfeld check', function () {
  this.timeout(120_000);
  const writeProfile = profileWriter();

  async function check(profile: object, script: string, flags: readonly string[] = AS_BILLING) {
    const file = writeProfile(profile);
    const ended = await runScript(
      ['check', '--like', file, '--worst-case=0', `--report=${file}.out`, ...flags],
      script.replace('PROFILE', JSON.stringify(file)),
    );
    const report = JSON.parse(readFileSync(`${file}.out`, 'utf8')) as { verdict: Verdict; risks: Risk[] };
    return { ...ended, ...report.verdict, risks: report.risks, lacking: report.verdict.lacks.map(({ text }) => text) };
  }

  it('prints the verdict of its guide, whose beginning the README shows', async () => {
    const { code, stderr } = await runScript(
      ['check', '--like', writeProfile(ADMINISTRATOR), ...AS_BILLING],
      `${SERVICE} await write('refunds')`,
    );
    expect(stderr).to.equal(/^blumfeld check failed[^`]+/m.exec(readFileSync('docs/check.md', 'utf8'))?.[0]);
    const [beginning] = /^blumfeld check failed[^`]+/m.exec(readFileSync('README.md', 'utf8')) ?? [];
    expect(stderr.slice(0, beginning?.length)).to.equal(beginning);
    expect(code).to.equal(1);
  });

  it("passes tests that write the input and read the output, and names the gaps of a login's profile", async () => {
    const { code, stderr, notChecked } = await check(LOGIN, SERVICE, []);
    expect(code).to.equal(0);
    expect(notChecked.join()).to.include('rights on the group billing (').and.include('configs of orders');
    expect(stderr).not.to.include('not imitated');
  });

  for (const [lacking, acls] of [
    ['READ on the topic orders', ACLS.slice(1)],
    ['WRITE on the topic invoices', ACLS.toSpliced(1, 1)],
    ['READ on the group billing', [...ACLS.slice(0, 2), allow('WRITE', 'TOPIC', 'orders')]],
    ['READ on the group billing (first remove its DENY ACL)', [...ACLS, { ...ACLS[2], permissionType: 'DENY' }]],
  ] as const) {
    it(`fails without ${lacking}`, async () => {
      const result = await check({ ...ADMINISTRATOR, acls }, SERVICE);
      expect(result.lacking).to.include(lacking);
      expect(result.code).to.equal(1);
    });
  }

  it('with --strict, notices the loss of either right on a topic that the application reads and writes', async () => {
    const { lacking, testOnlyFlag, notes } = await check(LOGIN, SERVICE, ['--strict']);
    expect(lacking).to.deep.equal(['WRITE on the topic orders', 'READ on the topic invoices']);
    expect(testOnlyFlag).to.equal('--test-only orders:WRITE,invoices:READ');
    expect(notes.join()).to.include('Replace User:NAME');
  });

  it("hides the topics of other logins, and says that the tests used none of production's", async () => {
    const script = "console.log((await (await open('admin')).listTopics()).sort().join()); await write('test')";
    const profile = { ...ADMINISTRATOR, topics: { ...TOPICS, salaries: 1 } };
    const { code, stdout, summary, notChecked } = await check(profile, script, [...AS_BILLING, '--test-only', 'test']);

    expect([code, stdout]).to.deep.equal([0, 'invoices,orders\n']);
    expect(summary).to.include("none of production's topics");
    expect(notChecked).to.include('orders, invoices, which no test used');
  });

  it('checks groups with random names if the profile was read with their prefix', async () => {
    const like = writeProfile({ ...ADMINISTRATOR, acls: ACLS.map((acl) => ({ ...acl, principal: 'User:ANONYMOUS' })) });
    const { stdout } = await runCommand(['run', '--like', like, '--', process.execPath, MAIN, 'profile', '--group', 'audit-*'])
      .ended;

    const { lacking } = await check(JSON.parse(stdout) as object, "await write('orders'); await read('orders', 'audit-1')");
    expect(lacking).to.deep.equal(['READ on the group audit-1']);
  });

  it('takes the principal from a login, and checks no rights without one', async () => {
    const anonymous = await check(ADMINISTRATOR, "await write('invoices')", []);
    expect(anonymous.code).to.equal(0);
    expect(anonymous.summary).to.include('--principal');
    expect(anonymous.notChecked.join()).to.include('--principal');

    const stranger = await check(ADMINISTRATOR, "await write('invoices')", ['--user', 'payroll:secret']);
    expect(stranger.lacking).to.deep.equal(['WRITE on the topic invoices']);
    expect(stranger.notes.join()).to.include('No ACL names User:payroll');
  });

  for (const [autoCreates, missing] of [
    [false, ['automatic', 'flag']],
    [true, ['flag']],
  ] as const) {
    it(`counts a topic unless production would create it in that way, with auto.create.topics.enable=${autoCreates}`, async () => {
      const acls = [allow('WRITE', 'TOPIC', '*'), allow('CREATE', 'CLUSTER', 'kafka-cluster')];
      const profile = { topics: TOPICS, acls, settings: { 'auto.create.topics.enable': autoCreates } };
      const { lacks } = await check(profile, "await create('admin'); await write('automatic')", [
        ...AS_BILLING,
        '--topic',
        'flag',
      ]);
      expect(lacks.map(({ name }) => name)).to.deep.equal(missing);
    });
  }

  it("prints a flag that fits the next run, and keeps the rights on production's topics checked", async () => {
    const script = `
      for (const topic of ['test-' + Date.now(), require('crypto').randomUUID()]) { await create(topic); await write(topic); await read(topic, 'reader-' + topic); }
      const admin = await open('admin');
      await admin.fetchTopicOffsets('invoices');
      await admin.deleteTopicRecords({ topic: 'invoices', partitions: [{ partition: 0, offset: '-1' }] })`;
    const { code, stderr, testOnlyFlag } = await check(ADMINISTRATOR, script);
    expect(code).to.equal(1);
    expect(testOnlyFlag, stderr).to.include('invoices:DELETE');

    const flags = [...AS_BILLING, ...splitShellWords(testOnlyFlag ?? '')];
    expect((await check(ADMINISTRATOR, script, flags)).code).to.equal(0);
    expect((await check({ ...ADMINISTRATOR, acls: [] }, "await write('invoices')", flags)).code).to.equal(1);
  });

  it('suggests a pattern for a right on a random topic that the application may create', async () => {
    const acls = [{ ...allow('CREATE', 'TOPIC', 'test-'), patternType: 'PREFIXED' }];
    const script = "const topic = 'test-' + Date.now(); await create(topic); await write(topic)";
    expect((await check({ ...ADMINISTRATOR, acls }, script)).testOnlyFlag).to.include('test-*:WRITE');
  });

  it("suggests patterns that hide none of production's names", () => {
    const names = ['test-1767225600000', 'orders-1767', 'group_9f3ac01b', 'orders.v2', 's3events', 'a, b'];
    const patterns = names.map((name) => suggestPattern(name, ['orders-dlq']));
    expect(patterns).to.deep.equal(['test-*', 'orders-????', 'group_*', 'orders.v2', 's3events', 'a??b']);

    const matches = createTestOnlyMatcher(patterns);
    expect([...names, 'orders-dlq', 'orders-v2'].filter((name) => matches(name))).to.deep.equal(names);
  });

  for (const flags of [[], ['--brokers', '2']]) {
    it(`lets a test create a topic of production once after each reset or deletion ${flags.join(' ')}`, async () => {
      const script = `
        const createTwice = async () => console.log(await create('orders'), await create('orders'));
        await createTwice();
        await fetch(env.BLUMFELD_CONTROL + '/api/reset', { method: 'POST', headers: { authorization: 'Bearer ' + env.BLUMFELD_CONTROL_TOKEN } });
        await createTwice();
        const admin = await open('admin');
        await admin.deleteTopics({ topics: ['orders'] });
        await createTwice();
        let offsets;
        while (!offsets) offsets = await admin.fetchTopicOffsets('orders').catch(() => undefined);
        console.log(offsets.length)`;
      const { code, stdout } = await check(LOGIN, script, ['--control', '0', ...flags]);
      expect([code, stdout]).to.deep.equal([0, `${'true false\n'.repeat(3)}3\n`]);
    });
  }

  for (const [ending, exitCode] of [
    ['', 1],
    ['.catch(() => {})', 0],
  ] as const) {
    it(`names a size limit in its first lines, with exit code ${exitCode}`, async () => {
      const { code, stderr } = await runScript(
        ['check', '--like', writeProfile(LOGIN)],
        `await write('invoices', 'a'.repeat(2000))${ending}`,
      );
      expect(stderr.slice(stderr.indexOf('blumfeld check ')).split('\n', 4).join()).to.include('MESSAGE_TOO_LARGE');
      expect(code).to.equal(exitCode);
    });
  }

  it('exits with 2 if no client came, or if the profile is wrong', async () => {
    const { code, stderr } = await check(LOGIN, '');
    expect(code).to.equal(2);
    expect(stderr).to.include('cannot judge').and.include('--port');
    expect((await runScript(['check', '--like', writeProfile({ topcs: {} })], '')).code).to.equal(2);
  });

  it('says that it checks only the timing without a profile', async () => {
    const { code, stdout, stderr } = await runScript(['check'], "await create('orders'); console.log(env.BLUMFELD_WORST_CASE)");
    expect([code, stdout]).to.deep.equal([0, '-coordinators\n']);
    expect(stderr).to.include("Checked: the timing of a slow cluster.\nNot checked: production's topics");
  });

  it('compares the clients of brokers that take BLUMFELD_LIKE, and leaves one with its own profile strict', async () => {
    const script = `
      address = (await Broker.start({ port: 0, like: PROFILE })).bootstrapServers;
      console.log(await write('forbidden').catch((error) => error.message));
      address = (await Cluster.start({ brokers: 1, like: env.BLUMFELD_LIKE, topics: { refunds: 1 } })).bootstrapServers;
      await write('orders');
      await write('refunds')`;
    const { stdout, lacking, notChecked } = await check(LOGIN, script);
    expect(stdout).to.include('Topic authorization failed');
    expect(lacking).to.deep.equal(['the topic refunds', 'WRITE on the topic refunds']);
    expect(notChecked.join()).to.include('a profile of their own');
  });

  it('compares the clients of containers', async () => {
    const file = writeProfile(LOGIN);
    const docker = await openDockerApi(dirname(file), ['check', '--testcontainers', '--like', file, '--worst-case=0']);
    const topic = await createTopic(client((await docker.startKafka()).address), 'refunds');

    const { code, stderr } = await docker.end();
    expect(stderr).to.include(`kafka-topics --create --topic ${topic}`);
    expect(code).to.equal(1);
  });

  describe('and run', () => {
    it('count equal risks together, and leave out a write after the commit of another test', async () => {
      const { risks } = await check(
        {},
        "for (const topic of ['a-1001', 'a-1002', 'a-1003']) { await write(topic); await read(topic, 'g'); } await write('a-1001')",
        [],
      );
      expect(risks.map(({ kind, name, count }) => [kind, name, count])).to.deep.equal([['no-idempotence', 'a-1001', 3]]);
    });

    it('name a consumer that never started only after a failure', async () => {
      const script = `await write('orders'); read('orders', 'late');
        const admin = await open('admin');
        while ((await admin.describeGroups(['late'])).groups[0].members.length === 0);`;
      const args = ['run', '--report', '--worst-case=10,rebalance', '--topic', 'orders'];
      expect((await runScript(args, `${script} process.exitCode = 1`)).stderr).to.include('never started');
      expect((await runScript(args, script)).stderr)
        .to.include('the command passed')
        .and.not.include('never started');
    });

    it('warn of delays that hide races, and advise no flag that fixtures do not get', async () => {
      const { stderr } = await runScript(
        ['run', '--like', writeProfile(ADMINISTRATOR), '--worst-case=+produce,+fetch,+commit'],
        '',
      );
      expect(stderr).to.include('together: produce with fetch;').and.include('check --principal').and.not.include('--user');
    });
  });
});
