/**
 * Follows each piece of printed advice about starting word for word, beside a `blumfeld.json`. The
 * commands run in a network namespace, since some advice opens all addresses.
 */
import { execFile } from 'node:child_process';
import { existsSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { expect } from 'chai';
import { splitShellWords } from '../../src/basics/shell-words.ts';
import { MAIN } from '../support/child-broker.ts';
import { gitIn, needsGit } from '../support/git.ts';
import { useProjectFolder } from '../support/project-folder.ts';
import { needs } from '../support/skips.ts';
import { canCreateMachines, createTwoMachines, type TwoMachines } from '../support/two-machines.ts';

const PROJECT = { users: { alice: 'secret' }, topics: { orders: 2 } };
const FOREVER = '--override log.retention.ms=-1';

describe('the advice about starting', function () {
  this.timeout(120_000);
  const { at, read, write } = useProjectFolder();
  let machines: TwoMachines | undefined;
  let folder = '';
  before(async function () {
    needs(this, 'unshare, nsenter, ip and the right to create namespaces', canCreateMachines());
    machines = await createTwoMachines();
  });
  after(() => machines?.close());
  beforeEach(() => describeProject(PROJECT));

  function describeProject(content: object, path = 'shop'): void {
    folder = path;
    write(`${folder}/blumfeld.json`, JSON.stringify(content));
  }

  /** Runs a command in the project's folder, checks its exit code, and returns all its output. */
  async function run(line: string, expectedCode = 0, variables = {}): Promise<string> {
    const words = splitShellWords(line).flatMap((word) => (word === 'SELF' ? [process.execPath, MAIN] : word));
    const [program = '', ...args] = [...(machines?.onServer ?? []), process.execPath, MAIN, ...words];
    const env = { PATH: process.env['PATH'], TMPDIR: at(''), ...variables };

    const { promise, resolve } = Promise.withResolvers<[code: unknown, output: string]>();
    execFile(program, args, { cwd: at(folder), env }, (error, stdout, stderr) => resolve([error?.code ?? 0, stdout + stderr]));
    const [code, output] = await promise;
    expect(code, `${line}: ${output}`).to.equal(expectedCode);
    return output;
  }

  function quote(output: string, pattern: RegExp): string {
    expect(output).to.match(pattern);
    return pattern.exec(output)?.[1] ?? '';
  }

  /** Starts the broker, checks that it has the file's login and topic, and stops it. Returns the output of the start. */
  async function expectProject(flags = '', variables = {}): Promise<string> {
    const output = await run(`start -d ${flags}`, 0, variables);
    expect(output).to.include('SASL_PLAINTEXT');
    expect(await run('topic list')).to.match(/^orders +2 /m);
    await run('stop');
    return output;
  }

  it('keeps the file with the flags that the ready line names', async () => {
    const pod = { KUBERNETES_SERVICE_HOST: '192.0.2.2' };
    const output = await expectProject('', pod);
    await run('stop --delete');

    const containerFlag = quote(output, /only for this container \((\S+):/);
    expect(await expectProject(containerFlag, pod)).to.not.include('no authentication');
    await expectProject(quote(output, /; (\S+) for Apache Kafka's/));
  });

  it('leads from a stopped or another broker to that of the file', async () => {
    await run(quote(await run('topic list', 3), /start it with blumfeld (start [^,;\n]+)/));

    describeProject(PROJECT, 'other');
    const output = await run('start -d', 1);
    await expectProject(quote(output, /take free ports with (.*), or stop/));
    await run(quote(output, /or stop it: \S+ (stop .*)/));

    await run('start -d --requests');
    await run(quote(await run('start -d', 1), /stop it first: \S+ (stop .*)/));
    await expectProject();
  });

  for (const [content, givenFlags, advisedFlags] of [
    [{ schemas: { 'orders-value': 'o.avsc' } }, '', '--port 0'],
    [{ control: 9070, schemaRegistry: 8081, forContainers: 'kafka:29092' }, '', '--port 0'],
    [{ schemaRegistry: 8081, brokers: 2 }, '', '--port 0'],
    [{}, '--for-containers=kafka:29092', '--port 0 --for-containers'],
    [{}, '--schema-registry 8081 --control 9070', '--port 0 --schema-registry 0 --control 0'],
  ] as const) {
    it(`names the checkout that has the ports of ${JSON.stringify(content)} ${givenFlags}, and the flags for free ones`, async () => {
      for (const checkout of ['first', 'second']) {
        write(`${checkout}/o.avsc`, '"string"');
        describeProject(content, checkout);
      }
      await run(`start -d --project ../first/blumfeld.json ${givenFlags}`);

      const output = await run(`start -d ${givenFlags}`, 1);
      expect(quote(output, /the Blumfeld \w+ of (.*); take/)).to.equal(at('first'));
      expect(quote(output, /take free ports with (.*), or stop it/)).to.equal(advisedFlags);
      await run(`start -d ${givenFlags} ${advisedFlags}`);
      await run('stop');

      await run(quote(output, /or stop it: \S+ (stop .*)/));
      await run(`start -d ${givenFlags}`);
      await run('stop');
    });
  }

  it("gives one broker to a flag that the file's cluster does not take", async () => {
    describeProject({ ...PROJECT, brokers: 3, topics: { orders: { partitions: 2, replicas: 3 } } });
    await expectProject(`--in-container ${quote(await run('start -d --in-container', 2), /or write (.*)/)}`);
  });

  it('repeats the last start after the folder was renamed, or gives up on purpose', async () => {
    describeProject({ ...PROJECT, settings: { 'log.retention.ms': 60_000 } });
    await expectProject(FOREVER);
    renameSync(at('shop'), at('renamed'));
    folder = 'renamed';

    const output = await run('start -d', 1);
    expect(output).to.include('would lose the longer retention');
    await expectProject(quote(output, /Repeat what its last start had: (.*)/));
    await expectProject(quote(output, /on purpose, add (.*)/));
  });

  it('leads past a damaged record of the last start', async () => {
    await expectProject(FOREVER);
    write('shop/data/blumfeld.last-start', read('shop/data/blumfeld.last-start').slice(0, 50));

    rmSync(quote(await run('start -d', 1), /, delete (.*)/));
    await expectProject(FOREVER);
  });

  for (const [what, occupy] of Object.entries({
    "has the project's own files": () => write('shop/data/customers.csv'),
    'is a link': () => {
      write('elsewhere/customers.csv');
      symlinkSync(at('elsewhere'), at('shop/data'));
    },
  })) {
    it(`finds another directory if ./data ${what}, and so does init`, async () => {
      occupy();
      const member = quote(await run('start -d', 1), /write ("dataDir": ".*") in /);
      describeProject({ ...PROJECT, ...(JSON.parse(`{${member}}`) as object) });
      await expectProject();

      rmSync(at('shop/blumfeld.json'));
      await run('init');
      await run('start -d');
      expect(await run('topic list')).to.include('example');
      await run('stop --delete');
      expect(readdirSync(at('shop/data'))).to.deep.equal(['customers.csv']);
    });
  }

  it('stops the broker behind a link before the link is removed', async () => {
    write('elsewhere/.gitignore', '*');
    symlinkSync(at('elsewhere'), at('shop/data'));
    await run('start -d --project none');

    const output = await run('stop', 1);
    expect(await run('status', 1)).to.equal(output);
    expect(await run(quote(output, /first stop its broker with `\S+ (stop .*)`, then remove/))).to.include('Stopped the broker');
    expect(await run('start -d', 1)).to.not.include('first stop');
    rmSync(at('shop/data'));
    await expectProject();
  });

  it('reaches the schemas of a monorepo without .git', async function () {
    needsGit(this);
    write('mono/schemas/o.avsc', '"string"');
    describeProject({ ...PROJECT, schemas: { 'orders-value': '../../schemas/o.avsc' } }, 'mono/apps/shop');

    const output = await run('start -d', 1);
    await expectProject(quote(output, /or pass (.*)/).replace('FILE', '../../schemas/o.avsc'));
    gitIn(quote(output, /if all of (.*) belongs to it, run git init there/))('init');
    expect(await expectProject()).to.include('schema registry on');
  });

  it('starts from the file of --write-settings with what that leaves out', async () => {
    const output = await run('start --write-settings out.properties');
    expect(await run(`start -d out.properties ${quote(output, /; add (.*) when you start from the file/)}`)).to.include('ready');
    await run('stop');

    describeProject({ users: PROJECT.users });
    await expectProject();
  });

  it('is not needed for a file of --write-settings whose folder was renamed', async () => {
    describeProject({});
    write('shop/config/.keep');
    await run('start --write-settings config/s.properties');
    await run('start -d config/s.properties');
    await run('produce orders kept');
    await run('stop');

    for (const name of ['renamed', 'again, and ü']) {
      renameSync(at(folder), at(name));
      folder = `${name}/config`;
      expect(await run('start -d s.properties')).to.include('has moved');
      expect(await run('consume orders')).to.equal('kept\n');
      expect(await run('stop s.properties')).to.include('Stopped the broker');
      folder = name;
    }
    expect(existsSync(at('shop'))).to.equal(false);
  });

  it("gives a copy of such a file no other broker's data", async () => {
    await run('start --write-settings s.properties');
    describeProject(PROJECT, 'other');
    await expectProject();

    write('other/s.properties', read('shop/s.properties'));
    await run('start -d s.properties');
    expect(await run('stop s.properties')).to.include(at('shop/data'));
  });

  it('is not needed for a file that only check reads', async () => {
    describeProject({ ...PROJECT, check: { like: 'production.json' } });
    await expectProject();
    await run('run -- SELF --version');
    expect(await run('check -- SELF --version', 2)).to.include('check.like: there is no file');
  });
});
