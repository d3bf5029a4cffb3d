/** Tests `compat/run release` in a repository with a small plan. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { expect } from 'chai';
import { removeFolder, temporaryFolder } from '../../compat/temporary-folder.ts';
import { until } from '../../compat/until.ts';
import { gitIn } from '../support/git.ts';
import { needsLinux } from '../support/linux.ts';

const DEFINITIONS = ['paths log src/log', 'paths api src/api', 'paths reports RESULTS.md', 'variables selecting ONLY='];
const SUITES = `optional=('*')
suite() {
  echo "$1" >> build/started
  case $1 in
    broken) [ -e build/mended ] || { echo 'the cause'; echo 'a warning' > "$COMPAT_LOGS/node.log"; exit 1; } ;;
    impossible) echo '0 passed, 0 failed'; return ;;
    editing) mkdir src; echo edit > src/log ;;
    reporting) echo figure >> RESULTS.md ;;
    release) mkdir -p build/release; touch build/release/SHA256SUMS ;;
    hanging) [ -e build/hung ] || { echo 'so far'; touch build/hung; sleep 100; } ;;
  esac
  echo '1 passed, 0 failed'
}`;

describe('compat/run release', function () {
  this.timeout(180_000);
  let root = '';

  const buildOptions = (variables = {}): { cwd: string; env: NodeJS.ProcessEnv } => ({
    cwd: root,
    env: {
      PATH: process.env['PATH'],
      XDG_CACHE_HOME: join(root, 'build/cache'),
      TMPDIR: join(root, 'build'),
      JOBS: '1',
      ...variables,
    },
  });

  function append(path: string, text = 'changed'): void {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    appendFileSync(join(root, path), `${text}\n`);
  }

  function commit(): string {
    const git = gitIn(root);
    git('add', '.');
    git('commit', '-m', 'next');
    return git('rev-parse', '--short=8', 'HEAD').toString().trim();
  }

  function commitPlan(...suites: string[]): string {
    append('compat/plan.txt', [...DEFINITIONS, ...suites.map((suite) => `suite fixed ${suite}`)].join('\n'));
    return commit();
  }

  function run(command: string, variables = {}): { status: number | null; output: string; started: string } {
    writeFileSync(join(root, 'build/started'), '');
    const { status, stdout, stderr } = spawnSync('compat/run', command.split(' '), {
      ...buildOptions(variables),
      encoding: 'utf8',
    });
    const started = readFileSync(join(root, 'build/started'), 'utf8').trim().replaceAll('\n', ' ');
    return { status, output: stdout + stderr, started };
  }

  const readNamedLog = (output: string): string => readFileSync(/; (\/.*\/log)$/m.exec(output)?.[1] ?? '', 'utf8');

  before(function () {
    needsLinux(this, 'the runner of the suites uses flock and /proc');
  });

  beforeEach(() => {
    root = temporaryFolder('release-checks');
    for (const path of ['compat/run', 'compat/get', 'package.json', '.gitignore']) cpSync(path, join(root, path));
    for (const folder of ['small', 'make']) append(`compat/${folder}/suites`, SUITES);
    append('Makefile', '.PHONY: build\nbuild: build/built\nbuild/built:\n\ttouch $@');
    for (const path of ['build/built', 'build/packaging/bundle.js']) append(path, '');
    symlinkSync(resolve('build/compat'), join(root, 'build/compat'));
    gitIn(root)('init');
  });
  afterEach(() => removeFolder(root));

  it('repeats only what has failed, and what a change needs', () => {
    const firstCommit = commitPlan('small all 1 1 api', 'small part 1 1 -', 'small log 1 1 log', 'small broken 1 1 api');
    const firstRun = run('release');
    expect(firstRun).to.include({ status: 1, started: 'all log broken' });
    expect(readNamedLog(firstRun.output)).to.include('the cause');

    append('src/log');
    append('build/mended');
    const secondCommit = commit();
    const secondRun = run('release');
    expect(secondRun).to.include({ status: 0, started: 'log broken' });
    expect(secondRun.output).to.match(new RegExp(`^passed +${firstCommit} .* small/part; in small/all$`, 'm'));
    expect(secondRun.output).to.match(new RegExp(`^passed +${secondCommit} +\\d+ s, .* small/log$`, 'm'));

    rmSync(join(root, 'build/mended'));
    run('small broken');
    append('src/log');
    commit();
    expect(run('list release').output).to.match(/^outdated .* small\/log; src\/log has changed.*\nfailed .* small\/broken/m);
  });

  it('keeps the logs of a failed suite, also after a later pass', () => {
    commitPlan('small broken 1 1 api');
    const [, folder = ''] = /The logs of compat\/small broken are in (.*)/.exec(run('small broken').output) ?? [];

    append('build/mended');
    expect(run('small broken').output).not.to.include('The logs');
    expect(readFileSync(join(folder, 'node.log'), 'utf8')).to.equal('a warning\n');
    expect(readFileSync(join(folder, 'suite.log'), 'utf8')).to.include('the cause');
  });

  it('counts the passes of CI, except those of a short form', () => {
    commitPlan('small same 1 1 api', 'small shortened 1 1 api whole:2/2');
    expect(run('fixed small', { JOBS: '2' })).to.include({ status: 0 });
    expect(run('release')).to.include({ status: 0, started: 'shortened' });
  });

  it('counts no run without checks, with a selection, with an old build or with uncommitted files', () => {
    commitPlan('small impossible 1 1 api', 'small editing 1 1 api', 'small later 1 1 api');
    run('small later', { ONLY: 'some' });
    rmSync(join(root, 'build/built'));
    run('small later');
    expect(run('release')).to.include({ status: 1, started: 'impossible editing' });
    expect(run('release').output).to.include('no result would count, because src/log is not committed');

    run('small later');
    rmSync(join(root, 'src/log'));
    expect(run('list release').output).to.include("0 of the plan's 3 suites have passed");
  });

  it('builds the packages again for a suite that lacks them, and allows new reports', () => {
    commitPlan('small reporting 1 1 api', 'small install 1 1 api packages', 'make release 1 1 api');
    expect(run('release --skip small/install')).to.include({ status: 0, started: 'release reporting' });
    rmSync(join(root, 'build/release'), { recursive: true });
    expect(run('release small')).to.include({ status: 0, started: 'release install' });
  });

  it('starts nothing after its time limit, or with a wrong argument', () => {
    commitPlan('small first 1 1 api');
    expect(run('release --minutes 0.00001')).to.include({ status: 1, started: '' });
    expect(run('release --minutes 2h').output).to.include('--minutes is "2h"');
    expect(run('release small/frist').output).to.include('the plan has no small/frist');
  });

  for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
    it(`continues after ${signal}`, async () => {
      commitPlan('small first 1 1 api', 'small hanging 1 1 api');
      const child = spawn('compat/run', ['release'], { ...buildOptions(), stdio: 'ignore' });
      await until('the second suite runs', () => existsSync(join(root, 'build/hung')));
      const concurrentRun = run('release');
      child.kill(signal);
      await once(child, 'close');
      expect(concurrentRun.output).to.include('another `compat/run release` is running');

      const { output } = run('list release');
      expect(output).to.match(/^unfinished .* small\/hanging/m);
      expect(readNamedLog(output)).to.include('so far');

      const nextRun = run('release');
      expect(nextRun).to.include({ status: 0, started: 'hanging' });
      expect(nextRun.output.includes('left behind, and ended: sleep')).to.equal(signal === 'SIGKILL');
    });
  }
});
