/** The report at the end of `blumfeld run`. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { formatScreenReport } from '../../src/cli/run/report-text.ts';
import { createHarm, type Harm, type HarmFindings } from '../../src/lab/harm/harm.ts';
import { mergeReviews, type Review } from '../../src/lab/needs-and-risks/review.ts';
import { MAIN, runCommand } from '../support/child-broker.ts';

/** What the scripts of the tests may use. `loseWrite` sends a record to a topic that refuses it for its missing key. */
const SCRIPT_PRELUDE = `
const { Broker, Cluster } = require(${JSON.stringify(join(dirname(MAIN), 'broker.cjs'))});
const { Kafka } = require('kafkajs');
const runDir = process.env.BLUMFELD_REPORT_DIR;
async function loseWrite(topic, { bootstrapServers = process.env.KAFKA_BOOTSTRAP_SERVERS } = {}) {
  const kafka = new Kafka({ brokers: bootstrapServers.split(','), clientId: 'billing', logLevel: 0 });
  const admin = kafka.admin();
  const configEntries = [{ name: 'cleanup.policy', value: 'compact' }];
  await admin.createTopics({ topics: [{ topic, configEntries }], waitForLeaders: false });
  await admin.disconnect();
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, messages: [{ value: 'no key' }] }).catch(() => undefined);
  await producer.disconnect();
}`;

const toCommand = (script: string): string[] => [process.execPath, '-e', `${SCRIPT_PRELUDE}\n(async () => { ${script} })()`];

const listLostTopics = (harms: readonly Harm[]): string[] =>
  harms.flatMap(({ kind, topics }) => (kind === 'lost-write' ? topics : [])).sort();

describe('the report of blumfeld run', function () {
  this.timeout(120_000);
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-report-'));
  });

  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const run = (script: string, ...flags: string[]) =>
    runCommand(['run', ...flags, '--', ...toCommand(script)], { TMPDIR: folder }).ended;

  async function runWithReport(script: string, ...flags: string[]) {
    const file = join(folder, 'new', 'report.json');
    const { stderr } = await run(script, `--report=${file}`, ...flags);
    return { stderr, ...(JSON.parse(readFileSync(file, 'utf8')) as HarmFindings & Review & { exitCode: number }) };
  }

  it('names the harm after a failed command, and keeps its exit code', async () => {
    const { code, stdout, stderr } = await run("await loseWrite('orders'); process.exit(3)");
    expect([code, stdout]).to.deep.equal([3, '']);
    expect(stderr).to.match(/^ +\d\d:\d\d:\d\d\S* .*billing.*orders/m);
    expect(stderr).to.not.include('kafka-acls');
  });

  it('names --topic for a missing topic', async () => {
    const script = `
      const brokers = process.env.KAFKA_BOOTSTRAP_SERVERS.split(',');
      const producer = new Kafka({ brokers, logLevel: 0, retry: { retries: 1 } }).producer({ allowAutoTopicCreation: false });
      await producer.connect();
      await producer.send({ topic: 'orders', messages: [{ value: 'a' }] }).catch(() => process.exit(1))`;
    expect((await run(script)).stderr).to.match(/UNKNOWN_TOPIC_OR_PARTITION[^]*--topic/);
  });

  it('is absent after a passed command', async () => {
    const { code, stderr } = await run("await loseWrite('orders')");
    expect(code).to.equal(0);
    expect(stderr).to.not.match(/^blumfeld:/m);
  });

  it('has the harms and the ACLs of a cluster', async () => {
    const { exitCode, harms, acls, gaps, stderr } = await runWithReport("await loseWrite('orders')", '--brokers', '2');
    expect([exitCode, listLostTopics(harms), gaps], stderr).to.deep.equal([0, ['orders'], []]);
    expect(JSON.stringify(acls)).to.include('orders');
    expect(stderr).to.match(/kafka-acls.*orders/);
  });

  it('merges all brokers across resets, restarts and forks, also if they are never stopped', async () => {
    const { exitCode, harms, acls, gaps, stderr } = await runWithReport(`
      await loseWrite('at-run');
      const broker = await Broker.start({ port: 0 });
      await loseWrite('before-reset', broker);
      await broker.reset();
      await loseWrite('before-restart', broker);
      await broker.restart();
      await loseWrite('before-stop', broker);
      await loseWrite('in-fork', await broker.fork());
      await broker.stop();
      const cluster = await Cluster.start({ brokers: 1 });
      await loseWrite('in-killed-node', cluster);
      await cluster.brokers[0].kill();
      process.exit(0);`);

    const topics = ['at-run', 'before-reset', 'before-restart', 'before-stop', 'in-fork', 'in-killed-node'];
    expect([exitCode, listLostTopics(harms), gaps], stderr).to.deep.equal([0, topics, []]);
    for (const topic of topics) expect(JSON.stringify(acls)).to.include(topic);
  });

  it('has all of a broker that outlives the command', async () => {
    const [program, ...args] = toCommand(`
      await loseWrite('orders', await Broker.start({ port: 0 }));
      setInterval(() => fs.existsSync(runDir) || process.exit(), 20);
      console.log('written');`);
    const { harms, gaps } = await runWithReport(
      `child_process.spawn(${JSON.stringify(program)}, ${JSON.stringify(args)}).stdout.on('data', () => process.exit())`,
    );
    expect([listLostTopics(harms), gaps]).to.deep.equal([['orders'], []]);
  });

  it('has what a killed broker has saved, and says that the rest is missing', async () => {
    const { exitCode, harms, stderr } = await runWithReport(`
      await loseWrite('orders', await Broker.start({ port: 0 }));
      const writtenAtMs = Date.now();
      const file = path.join(runDir, fs.readdirSync(runDir).find((name) => name.endsWith('.json')));
      setInterval(() => JSON.parse(fs.readFileSync(file)).savedAtMs > writtenAtMs && process.kill(process.pid, 'SIGKILL'), 20);`);

    expect([exitCode, listLostTopics(harms)]).to.deep.equal([137, ['orders']]);
    expect(harms.filter(({ isCertain }) => isCertain)).to.deep.equal([]);
    expect(stderr).to.match(/1 broker was killed or blocked; nothing is known of \S+ after \d\d:/);
  });

  it('names the brokers that it cannot cover', async () => {
    const { gaps } = await runWithReport(`
      const files = { 'other-kafka': '', 'a-1.json': '{', 'b-1.json': '{"format":0}' };
      for (const [name, text] of Object.entries(files)) fs.writeFileSync(path.join(runDir, name), text);`);
    expect(gaps.join()).to.include('BLUMFELD_KAFKA').and.include('cannot be read').and.include('another release');
  });

  it('says that the command has deleted the summaries', async () => {
    const { gaps } = await runWithReport('fs.rmSync(runDir, { recursive: true })');
    expect(gaps.join()).to.include('were deleted');
  });

  it('refuses a wrong file before the command starts', async () => {
    const directoryResult = await run('console.log(1)', `--report=${folder}`);
    expect(directoryResult).to.include({ code: 1, stdout: '' });
    expect(directoryResult.stderr).to.include(`--report=${folder} cannot be written`);

    const { stderr } = await run('', '--report', 'out.json');
    expect(stderr).to.include('write --report=out.json');
  });

  for (const textLength of [20, 200, 30_000]) {
    it(`fits a screen with texts of ${textLength} characters, and escapes them`, () => {
      const text = '\x1b\n'.padEnd(textLength, 'x');
      const harm = createHarm({ timeMs: 0 }, { kind: 'gave-up', isCertain: true, cause: text, evidence: text, remedy: text });
      const report = { harms: Array.from({ length: 100 }, () => harm), gaps: [text, text], review: mergeReviews([]) };

      const screen = formatScreenReport(report, 1);
      expect(screen.match(/.{1,120}/g)).to.have.length.within(10, 24);
      expect(screen).to.include('may be incomplete').and.not.include('\x1b');
    });
  }
});
