/** `blumfeld run` with a command that starts its own brokers, or uses none. */
import { realpathSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { expect } from 'chai';
import { MAIN, runCommand } from '../support/child-broker.ts';
import { profileWriter } from '../support/profiles.ts';

const NODE = process.execPath;
const PRINT_VARIABLES = [NODE, '-p', '`${process.env.BLUMFELD_LIKE} ${process.env.BLUMFELD_WORST_CASE}`'];
const LIST_TOPICS = [NODE, MAIN, 'topic', 'list'];
const START_LIBRARY_BROKER = [
  NODE,
  '-e',
  `require(${JSON.stringify(`${dirname(MAIN)}/broker.cjs`)}).Broker.start({ port: 0 }).then((broker) => broker.stop())`,
];

const run = (...args: string[]) => runCommand(['run', ...args]).ended;

describe('blumfeld run, for fixtures,', function () {
  this.timeout(60_000);
  const writeProfile = profileWriter();

  it('passes on --worst-case, and --like as an absolute path', async () => {
    const file = realpathSync(writeProfile({}));
    const args = ['run', '--like', basename(file), '--worst-case', '--', ...PRINT_VARIABLES];
    const { stdout } = await runCommand(args, {}, dirname(file)).ended;
    expect(stdout).to.equal(`${file} 1\n`);
  });

  it('lets its flags override the variables', async () => {
    const args = ['run', '--like', 'kafka:2.8', '--worst-case-scale', '0', '--', ...PRINT_VARIABLES];
    const { stdout } = await runCommand(args, { BLUMFELD_LIKE: 'kafka:3.0', BLUMFELD_WORST_CASE: '2' }).ended;
    expect(stdout).to.equal('kafka:2.8 undefined\n');
  });

  for (const [title, ...command] of [
    ['a client uses its broker', ...LIST_TOPICS],
    ['the command starts a broker', ...START_LIBRARY_BROKER],
    ['a fixture uses another Kafka', NODE, '-e', "fs.writeFileSync(process.env.BLUMFELD_REPORT_DIR + '/other-kafka', '')"],
    ['the command is another run', NODE, MAIN, 'run', ...LIST_TOPICS],
  ]) {
    it(`is silent if ${title}`, async () => {
      expect(await run(...command)).to.include({ code: 0, stderr: '' });
    });
  }

  it('does not take the nodes of its cluster for clients', async () => {
    const { stderr } = await run('--brokers', '2', '--topic', 'orders:2', NODE, '-v');
    expect(stderr).to.include('no Kafka client used the broker');
  });

  it('names the flags that did not reach the tests', async () => {
    const { stderr } = await run('--topic', 'orders', '--kafka-defaults', '--worst-case', ...START_LIBRARY_BROKER);
    expect(stderr).to.match(/^blumfeld: --kafka-defaults, --topic had no effect, .*\n$/);
  });
});
