/** Tests how compat/released selects the tests of the last release, and judges their results. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { currentPathsOf, runMocha } from '../../compat/released/node-tests.ts';
import { reasonToLeaveOut } from '../../compat/released/public-tests.ts';
import { changedTests, testReader } from '../../compat/released/test-code.ts';
import { type Result, verdictOfNames, verdictsOfChangelog, verdictsOfFile } from '../../compat/released/verdicts.ts';
import { removeFolder, temporaryFolder } from '../../compat/temporary-folder.ts';

const CORRECTIONS = [{ ifYou: 'count', tests: ['a.ts: counts'] }];
const passes = (verdicts: readonly Result[]): boolean[] => verdicts.map(({ fault }) => fault === undefined);
const importOf = (names: string, path: string): string => `import { ${names} } from ${JSON.stringify(path)};`;

const FILES: Readonly<Record<string, string>> = {
  'test/support.ts': `${importOf('Broker', '../src/library/broker.ts')}
    export const start = () => Broker.start({ port: 0 });
    export const peek = (one) => one.laboratory;`,
  'test/a.ts': `${importOf('start, peek', './support.ts')} ${importOf('parse', '../src/lab/parse.ts')}
    describe('a broker', () => {
      let broker;
      before(() => { broker = start(); });
      for (const size of [1, 2]) it('public', () => broker.reset({ size }));
      it('member', () => peek(broker));
      it('function', () => broker.reset({ parse }));
    });
    it('unit', () => parse());
    it('command in a new way', () => spawn(locateCommand()));
    it('command beside a function', () => parse(spawn(pathOfBundle('main.cjs'))));
    it('host', () => spawn(locateCommand(), { DOCKER_HOST: 'tcp://docker.invalid:2375' }));
    thorough('long', () => start());`,
};
const testsWith = (old = '', replacement = '') =>
  testReader((path) => FILES[path]?.replace(old, replacement) ?? '')('test/a.ts').tests;

describe('the tests of the last release', () => {
  let folder: string;
  beforeEach(() => void (folder = temporaryFolder('released')));
  afterEach(() => removeFolder(folder));

  it('run unless they have a reason not to', () => {
    expect(testsWith().map((test) => [JSON.parse(test.title) as string, reasonToLeaveOut(test)])).to.deep.equal([
      ['public', undefined],
      ['member', 'uses the internal member laboratory'],
      ['function', "calls the release's own src/lab/parse.ts"],
      ['unit', "calls the release's own src/lab/parse.ts"],
      ['command in a new way', undefined],
      ['command beside a function', undefined],
      ['host', 'names the outside host docker.invalid'],
      ['long', "is skipped in the release unless THOROUGH is set; today's version runs instead"],
    ]);
  });

  it("are compared with today's files of the same name, whichever command runs those", () => {
    const names = ['run.system.test.ts', 'run.test.ts'];
    for (const name of [...names, 'run-report.test.ts', 'run.ts']) writeFileSync(join(folder, name), '');

    expect(currentPathsOf(join(folder, 'run.test.ts'))).to.have.members(names.map((name) => join(folder, name)));
    expect(currentPathsOf(join(folder, 'gone', 'run.test.ts'))).to.deep.equal([]);
  });

  it('count as changed only if code that they use has changed', () => {
    for (const [old, replacement, isChanged] of [
      ['reset({ size })', 'reset()', true],
      ['[1, 2]', '[1]', true],
      ['start();', 'start(1);', true],
      ['port: 0', 'port: 1', true],
      ['describe', 'xdescribe', true],
      ['one.laboratory', 'one.lab', false],
      ['broker/broker', 'moved/broker', false],
      ["it('member'", "it('new', () => 1); it('member'", false],
    ] as const)
      expect(testsWith(old, replacement)[0]?.text !== testsWith()[0]?.text, old).to.equal(isChanged);
  });

  it('run in CI after each change of their own, and once in a file after a change of a support file', () => {
    const titlesAfter = (old: string, replacement: string) =>
      changedTests(testsWith(), testsWith(old, replacement)).map(({ title }) => JSON.parse(title) as string);

    expect(titlesAfter('', '')).to.deep.equal([]);
    expect(titlesAfter('start();', 'start(1);')).to.deep.equal(['public', 'member', 'function']);
    expect(titlesAfter('port: 0', 'port: 1')).to.deep.equal(['public']);
  });

  it('may fail only if a correction names them', () => {
    const results = [{ name: 'counts', fault: 'expected 2' }];
    expect(passes(verdictsOfFile('a.ts', results, CORRECTIONS))).to.deep.equal([true]);
    expect(passes(verdictsOfFile('b.ts', results, CORRECTIONS))).to.deep.equal([false]);
  });

  it('refuse a correction whose test passes or does not exist', () => {
    expect(passes(verdictsOfFile('a.ts', [{ name: 'counts', fault: undefined }], CORRECTIONS))).to.deep.equal([false]);
    expect(passes(verdictsOfFile('a.ts', [{ name: 'other', fault: undefined }], CORRECTIONS))).to.deep.equal([true, false]);
    expect(passes(['a.ts', 'b.ts'].map((file) => verdictOfNames([file], CORRECTIONS)))).to.deep.equal([true, false]);
  });

  it('need a wrong result in each new row of "When you update", and a new row for each correction', () => {
    const sectionOf = (version: number, line: string) =>
      `## ${version}\n\n- News.\n\n### When you update\n\n#### If you count\n\n| if you | then |\n|---|---|\n${line}\n\n`;
    const released = sectionOf(1, '| count | expect less |');
    const passesWith = (line: string) => passes(verdictsOfChangelog(released, sectionOf(2, line) + released, CORRECTIONS));

    expect(passesWith('| count | expect less | One too many. Apache Kafka says so |')).to.deep.equal([true, true]);
    expect(passesWith('| count | expect a \\| less |')).to.deep.equal([false, true]);
    expect(passesWith('Count again.')).to.deep.equal([false, false]);
    expect(passes(verdictsOfChangelog(released, released, CORRECTIONS))).to.deep.equal([true, false]);
  });

  it('name what a hook that never ends has left open', () => {
    const file = join(folder, 'hangs.cjs');
    writeFileSync(
      file,
      `it('passes', () => undefined);
      after(function (done) {
        require('node:net').createServer().listen(0, '127.0.0.1', () => this.timeout(1));
      });`,
    );

    const faults = runMocha('.', file, join(folder, 'report.json')).results.flatMap(({ fault }) => fault ?? []);
    expect(faults.join()).to.match(/Timeout of 1ms exceeded[^]*Open after the last test: .*TCP/);
  });

  it('report the processes that they have started', () => {
    const file = join(folder, 'starts.mjs');
    writeFileSync(
      file,
      `${importOf('execFile, execFileSync, spawnSync', 'node:child_process')}
      it('starts', (done) => {
        spawnSync(process.execPath, ['-p', '1']);
        execFileSync(process.execPath, ['-p', '2'], { encoding: 'utf8' });
        execFile(process.execPath, ['-p', '3'], done);
      });`,
    );

    const { processes } = runMocha('.', file, join(folder, 'report.json'));
    expect(processes).to.deep.equal(['1', '2', '3'].map((code) => [process.execPath, '-p', code]));
  });
});
