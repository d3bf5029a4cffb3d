/** Fixtures in programs that end before their hooks have run. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { listOptions } from '../../../src/library/description/description.ts';
import * as jestRunner from '../../../src/library/runners/jest.ts';
import * as mochaRunner from '../../../src/library/runners/mocha.ts';

const PROGRAM_START = `
  const startHooks = [];
  const ignore = () => {};
  const hooks = { beforeAll: (hook) => startHooks.push(hook), beforeEach: ignore, afterEach: ignore, afterAll: ignore };
  const { useBroker, useCluster } = require('./build/bin/runners/jest-hooks.cjs').fixturesOf(hooks);
  const startFixtures = async () => { for (const hook of startHooks) await hook(); };`;

describe('a declared fixture', function () {
  this.timeout(120_000);
  let directory: string;
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'blumfeld-'))));
  afterEach(() => rmSync(directory, { recursive: true }));

  const runProgram = (code: string) =>
    spawnSync(process.execPath, ['-e', PROGRAM_START + code], { env: { ...process.env, TMPDIR: directory }, encoding: 'utf8' });

  it('names the right kind of set-up file if the runner has no hooks yet', () => {
    expect(() => jestRunner.fixturesOf({} as never).useBroker()).to.throw('setupFilesAfterEnv');
    expect(() => mochaRunner.fixturesOf({} as never).useBroker()).to.throw('--file');
  });

  it('refuses its misspelled options before the file has loaded', () => {
    const calls = ["useBroker({ envs: 'A' })", "useBroker({ envVars: 'A' })", 'useCluster({ Env: undefined, treads: true })'];
    const { stdout } = runProgram(calls.map((call) => `try { ${call} } catch (error) { console.log(error.message) }`).join('\n'));

    expect(stdout.trim().split('\n')).to.deep.equal([
      'useBroker has no option envs; did you mean env?',
      'useBroker has no option envVars; did you mean env?',
      'useCluster has no option treads; did you mean thread?',
    ]);
  });

  it('takes no option of a broker or cluster for a misspelled one', () => {
    const names = [...listOptions('Broker.start').map(([name]) => name), 'brokers', 'controllers'];
    expect(runProgram(`useCluster({ ${names.map((name) => `${name}: 1`).join()} })`).stderr).to.equal('');
  });

  it('is not needed to remove the data of a program that exits at a signal', () => {
    const { status, stdout, stderr } = runProgram(`
      process.once('SIGINT', () => process.exit(1));
      require('blumfeld').Broker.start({ port: 0 }).then(() => {
        console.log(fs.readdirSync(os.tmpdir()).length);
        process.kill(process.pid, 'SIGINT');
      });`);

    expect([status, stdout], stderr).to.deep.equal([1, '1\n']);
    expect(readdirSync(directory)).to.deep.equal([]);
  });

  it('removes the data, snapshots and forks of an interrupted process', () => {
    const { signal, stderr } = runProgram(`
      const broker = useBroker();
      const cluster = useCluster({ brokers: 1 });
      startFixtures().then(async () => {
        await broker.snapshot('saved');
        await broker.fork();
        await cluster.snapshot('saved');
        process.kill(process.pid, 'SIGINT');
      });`);
    expect(signal, stderr).to.equal('SIGINT');
    expect(readdirSync(directory)).to.have.length.of.at.least(4);

    const nextRun = runProgram(`
      (async () => {
        const earlierBroker = await require('blumfeld').Broker.start({ port: 0 });
        const brokers = [earlierBroker, useBroker(), useBroker()];
        await startFixtures();
        console.log(brokers.every(({ dataDirs }) => fs.existsSync(dataDirs[0])));
        for (const broker of brokers) await broker.snapshot('saved');
        process.exit();
      })();`);
    expect(nextRun.stdout, nextRun.stderr).to.equal('true\n');
    expect(readdirSync(directory)).to.deep.equal([]);
  });
});
