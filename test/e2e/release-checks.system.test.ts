/** Tests `compat/run release` in a repository with a small plan. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { expect } from 'chai';
import { removeFolder, temporaryFolder } from '../../compat/temporary-folder.ts';
import { until } from '../../compat/until.ts';
import { gitIn, needsGit } from '../support/git.ts';
import { pathOfModule, urlOfModule } from '../support/locations.ts';
import { needsLinux } from '../support/skips.ts';

const DEFINITIONS = ['paths reports RESULTS.md', 'variables selecting ONLY='];
const SUITES = `optional=('*')
suite() {
  echo "$1" >> build/started
  case $1 in
    broken) [ -e build/mended ] || { echo 'the cause'; echo 'a warning' > "$COMPAT_LOGS/node.log"; exit 1; } ;;
    impossible) echo '0 passed, 0 failed'; return ;;
    editing) mkdir src; echo edit > src/log ;;
    reporting) echo figure >> RESULTS.md ;;
    release) [ ! -e build/no-packages ] || exit 1 ;;
    form) echo "$COMPAT_PART" >> build/started ;;
    tests) node "$MOCHA" --no-config --require "$RECORDER" build/test/first.test.js; return ;;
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

  function commit(): void {
    const git = gitIn(root);
    git('add', '.');
    git('commit', '-m', 'next');
  }

  function commitPlan(...suites: string[]): void {
    append('compat/plan.txt', [...DEFINITIONS, ...suites.map((suite) => `suite ci ${suite}`)].join('\n'));
    commit();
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

  before(function () {
    needsLinux(this, 'the runner of the suites uses flock and /proc');
    needsGit(this);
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

  it('runs every suite in its form for a release, whatever has passed before', () => {
    commitPlan('small all 1 1 -', 'small part 1 1 - in:small/all', 'small form 1 1 -', 'small reporting 1 1 -');
    expect(run('release')).to.include({ status: 0, started: 'all form release reporting' });

    append('src/unknown');
    commit();
    const secondRun = run('release');
    expect(secondRun).to.include({ status: 0, started: 'all form release reporting' });
    expect(secondRun.output).to.match(/^3 of 3 suites passed in \d+ min.\n.* lists 0 tests: .*\nCommit \w{8} can be released/m);
  });

  it('goes on after a failure, and names its log', () => {
    commitPlan('small broken 2 1 -', 'small later 1 1 -');
    const failedRun = run('release');
    const [, logPath = ''] = /^not ok small\/broken: it failed; see (.*)$/m.exec(failedRun.output) ?? [];

    expect(failedRun).to.include({ status: 1, started: 'broken later' });
    expect(readFileSync(join(root, logPath), 'utf8')).to.include('the cause');
  });

  for (const command of ['release', 'small broken']) {
    it(`needs a new commit after \`${command}\` has failed, even if the suite then passes`, () => {
      commitPlan('small broken 1 1 -');
      run(command);
      append('build/mended');
      expect(run('small broken')).to.include({ status: 0 });

      const refusedRun = run('release');
      expect(refusedRun).to.include({ status: 2, started: '' });
      expect(refusedRun.output).to.include(
        'a suite has failed on this commit, with its logs in build/failed-suites/small-broken-',
      );

      append('src/correction');
      commit();
      expect(run('release')).to.include({ status: 0, started: 'broken' });
    });
  }

  it('keeps the logs of a failed suite, also after a later pass', () => {
    commitPlan('small broken 1 1 -');
    const [, folder = ''] = /The logs of compat\/small broken are in (.*)/.exec(run('small broken').output) ?? [];

    append('build/mended');
    expect(run('small broken').output).not.to.include('The logs');
    expect(readFileSync(join(folder, 'node.log'), 'utf8')).to.equal('a warning\n');
    expect(readFileSync(join(folder, 'suite.log'), 'utf8')).to.include('the cause');
  });

  it('fails if a suite checks nothing', () => {
    commitPlan('small impossible 1 1 -');
    const { status, output } = run('release');

    expect(status).to.equal(1);
    expect(output).to.include('not ok small/impossible: it could check nothing on this machine');
  });

  describe('lists all tests, and', () => {
    function runWithTest(code: string): { status: number | null; output: string } {
      const skips = JSON.stringify(urlOfModule('test/support/skips.ts'));
      append('test/first.test.ts');
      append('build/test/first.test.js', `import { needs } from ${skips}; it('passes', () => {}); ${code}`);
      commitPlan('small tests 1 1 -');
      return run('release', {
        MOCHA: resolve('node_modules/mocha/bin/mocha.js'),
        RECORDER: pathOfModule('test/support/test-records.ts'),
      });
    }

    it('fails for a test that is skipped without a reason', () => {
      const { status, output } = runWithTest('it.skip("is planted", () => {});');

      expect(status).to.equal(1);
      expect(output).to.include('1 of 1 suites passed').and.include('not ok missing: test/first.test.ts: is planted\n');
    });

    it('fails for a file that no suite runs', () => {
      append('test/second.slow.test.ts');
      const { status, output } = runWithTest('');

      expect(status).to.equal(1);
      expect(output).to.include('not ok missing: test/second.slow.test.ts: all of its tests\n');
    });

    it('names what the platform lacks for a test or its suite', () => {
      const { status, output } = runWithTest(`
        it('prints', function () { needs(this, 'a printer', false); });
        describe('a tape', () => { before(function () { needs(this, 'a drive', false); }); it('rewinds', () => {}); });`);

      expect(status).to.equal(0);
      expect(output).to.include('excused, needs a printer: test/first.test.ts: prints\n');
      expect(output).to.include('excused, needs a drive: test/first.test.ts: a tape rewinds\n');
      expect(readFileSync(join(root, 'build/release-logs/tests.txt'), 'utf8')).to.include('ran: test/first.test.ts: passes\n');
    });
  });

  it('refuses a selection, and files that are changed before or during the run', () => {
    commitPlan('small editing 1 1 -');
    expect(run('release', { ONLY: 'some' })).to.include({ status: 2, started: '' });

    for (const started of ['editing', '']) {
      const refusedRun = run('release');
      expect(refusedRun).to.include({ status: 2, started });
      expect(refusedRun.output).to.include('src/log is not committed');
    }
  });

  it('runs named suites with the packages that they need, and says that this is no release', () => {
    commitPlan('small other 1 1 -', 'small install 1 1 - packages', 'make release 1 1 -');
    const partialRun = run('release small/install');
    expect(partialRun).to.include({ status: 0, started: 'release install' });
    expect(partialRun.output).to.include('A release needs a run of all suites');

    append('build/no-packages');
    expect(run('release small')).to.include({ status: 1, started: 'release other' });
    expect(run('release small/frist').output).to.include('a release has no small/frist');
  });

  for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
    it(`runs only once at a time, and leaves no process to the next run after ${signal}`, async () => {
      commitPlan('small hanging 1 1 -');
      const child = spawn('compat/run', ['release'], { ...buildOptions(), stdio: 'ignore' });
      await until('the suite runs', () => existsSync(join(root, 'build/hung')));
      const concurrentRun = run('release');
      child.kill(signal);
      await once(child, 'close');
      expect(concurrentRun.output).to.include('another `compat/run release` is running');

      const nextRun = run('release');
      expect(nextRun).to.include({ status: 0, started: 'hanging' });
      expect(nextRun.output.includes('left behind, and ended: sleep')).to.equal(signal === 'SIGKILL');
    });
  }
});
