/** Tests what `make test` prints, with a run of Mocha on small test files. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { pathOfModule } from './support/locations.ts';

const REPORTER = pathOfModule('test/support/reporter.ts');
const END_OF_RUN = pathOfModule('test/support/end-of-run.ts');

const FILES = {
  'good.cjs': `describe('good', () => it('passes', () => console.log('noise of the good file')));
    it('mounts [needs Linux: a reason]');`,
  'bad.cjs': `describe('bad', () => it('fails', () => { console.error('noise of the bad file'); throw new Error('the cause'); }));`,
  'broken.cjs': `throw new Error('cannot be loaded');`,
};

describe('the summary of a test run', () => {
  let folder: string;
  let run: { readonly status: number | null; readonly stdout: string; readonly stderr: string };

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-reporter-'));
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text);
    const flags = ['--no-config', '--no-color', '--parallel', '--jobs=2', '-r', END_OF_RUN, '-R', REPORTER];
    run = spawnSync(
      process.execPath,
      [resolve('node_modules/mocha/bin/mocha.js'), ...flags, '-O', 'durations=durations.txt', ...Object.keys(FILES)],
      { cwd: folder, encoding: 'utf8', env: { PATH: process.env['PATH'], SEED: '42' } },
    );
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  it('has the totals that CI reads, and counts a file that cannot be loaded', () => {
    expect(run.stdout).to.match(/^ {2}1 passing .*\n {2}1 pending\n {2}2 failing$/m);
    expect(run.status).to.equal(2);
  });

  it('names a failure as soon as its file has ended', () => {
    expect(run.stdout).to.include('failed in bad.cjs: bad fails\n  the cause\n');
  });

  it('shows each failure with its cause and its seed', () => {
    expect(run.stdout).to.include('Error: the cause').and.include('Error: cannot be loaded');
    expect(run.stdout).to.include('bad.cjs failed. Its random tests used SEED=42');
  });

  it('shows the output of failed files only', () => {
    expect(run.stdout).to.include('  | noise of the bad file');
    expect(run.stdout + run.stderr).not.to.include('noise of the good file');
  });

  it('says why a test needs Linux', () => {
    expect(run.stdout).to.include('skipped in good.cjs, needs Linux: a reason\n');
  });

  it('writes the duration of each file', () => {
    const files = readFileSync(join(folder, 'durations.txt'), 'utf8').match(/(?<=^ +\d+\.\d +\d+\.\d {2}).*/gm);
    expect(files).to.have.members(['good.cjs', 'bad.cjs']);
  });
});
