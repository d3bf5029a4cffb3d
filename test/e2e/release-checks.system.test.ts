/** Tests `compat/run release` in a repository with a small plan. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { expect } from 'chai';
import { removeFolder, temporaryFolder } from '../../compat/temporary-folder.ts';
import { until } from '../../compat/until.ts';
import { gitIn, needsGit } from '../support/git.ts';
import { pathOfModule, urlOfModule } from '../support/locations.ts';
import { needsLinux } from '../support/skips.ts';

const DEFINITIONS = ['variables selecting ONLY='];
const SUITES = `optional=('*')
suite() {
  echo "$1" >> build/started
  case $1 in
    broken) [ -e build/mended ] || { echo 'the cause'; echo 'a warning' > "$COMPAT_LOGS/node.log"; exit 1; } ;;
    impossible) echo '0 passed, 0 failed'; return ;;
    editing) mkdir src; echo edit > src/log ;;
    picking) pick WORD first second third; echo "$WORD" >> build/started ;;
    release) [ ! -e build/no-packages ] || exit 1 ;;
    form) echo "$COMPAT_PART" >> build/started ;;
    test) [ ! -e build/abort ] || { cat build/abort; exit 1; } ;;
    test-system) [ ! -e build/red ] || exit 1 ;;
    tests) node "$MOCHA" --no-config --require "$RECORDER" build/test/first.test.js; return ;;
    hanging) [ -e build/hung ] || { echo 'so far'; touch build/hung; sleep 100; } ;;
  esac
  echo '1 passed, 0 failed'
}`;
const RECORDING = { MOCHA: resolve('node_modules/mocha/bin/mocha.js'), RECORDER: pathOfModule('test/support/test-records.ts') };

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

  /** Also pretends that CI has passed. */
  function commit(): void {
    const git = gitIn(root);
    git('add', '.');
    git('commit', '-m', 'next');

    mkdirSync(join(root, 'build/ci/test-records'), { recursive: true });
    writeFileSync(join(root, 'build/ci/passed'), git('rev-parse', 'HEAD'));
  }

  function commitPlan(...suites: string[]): void {
    append('compat/plan.txt', [...DEFINITIONS, ...suites.map((suite) => `suite release ${suite}`)].join('\n'));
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
    for (const path of ['.ci/run', 'compat/run', 'compat/get', '.gitignore']) cpSync(path, join(root, path));
    append('package.json', '{ "type": "module", "version": "2.0.0" }');
    for (const folder of ['small', 'make']) append(`compat/${folder}/suites`, SUITES);
    append('Makefile', '.PHONY: build\nbuild: build/built\nbuild/built:\n\ttouch $@');
    for (const path of ['build/built', 'build/packaging/bundle.js']) append(path, '');
    symlinkSync(resolve('build/compat'), join(root, 'build/compat'));
    gitIn(root)('init');
  });
  afterEach(() => removeFolder(root));

  it('runs its suites in their form for a release, with one pick from each matrix, and the longest first next time', () => {
    commitPlan('small one - one-of:x', 'small other - one-of:x', 'small form -', 'small picking -');
    expect(run('release')).to.include({ status: 0, started: 'one form release picking first' });

    const secondsPath = join(root, 'build/release-logs/seconds.json');
    expect(JSON.parse(readFileSync(secondsPath, 'utf8'))).to.have.all.keys('small/one', 'small/form', 'small/picking');
    writeFileSync(secondsPath, JSON.stringify({ 'small/one': 1, 'small/form': 2, 'small/picking': 3 }));
    const secondRun = run('release');
    expect(secondRun).to.include({ status: 0, started: 'picking first form release one' });
    expect(secondRun.output).to.match(/^3 of 3 suites passed in \d+ min.\n.* lists 0 tests: .*\nCommit \w{8} can be released/m);
  });

  it('needs a whole pass of .ci/run on the same commit, and counts the tests that it has run', () => {
    append('test/first.test.ts');
    append('build/test/first.test.js', "it('passes', () => {});");
    append('compat/plan.txt', 'suite ci small tests -');
    commitPlan('small all -');
    const runCi = (variables = {}): number | null => spawnSync('.ci/run', buildOptions({ ...RECORDING, ...variables })).status;

    append('build/red');
    expect(runCi()).to.equal(1);
    expect(existsSync(join(root, 'build/ci/passed'))).to.equal(false);

    rmSync(join(root, 'build/red'));
    append('src/correction');
    commit();
    expect(runCi({ ONLY: 'some' })).to.equal(0);
    expect(run('release').output).to.include('.ci/run has passed only with the variable ONLY');

    expect(runCi()).to.equal(0);
    expect(run('release')).to.include({ status: 0, started: 'all' });

    gitIn(root)('commit', '--allow-empty', '-m', 'later');
    expect(run('release').output).to.include('.ci/run has not passed on this commit');
  });

  it("finds V8's message and the aborted file again at the end of a failed .ci/run", () => {
    const lines = [
      '# Fatal error in , line 0',
      '# Check failed: a condition.',
      ' 1: 0x942cf1 [node]',
      'failed in a.test.js: a title',
    ];
    append('build/abort', lines.join('\n'));
    append('compat/plan.txt', 'suite ci small early -');
    commitPlan('small all -');

    const { status, stdout } = spawnSync('.ci/run', { ...buildOptions(), encoding: 'utf8' });
    expect(status).to.equal(1);
    expect(stdout.slice(stdout.indexOf('== compat/make test-system')).split('\n')).to.include.members(lines);
  });

  it('fails if its runs on one commit take more than 75 minutes together, and then begins anew', () => {
    commitPlan('small early -', 'small late -');
    const progress = {
      commit: gitIn(root)('rev-parse', 'HEAD').toString().trim(),
      passedIds: ['small/early'],
      elapsedSeconds: 4500,
    };
    append('build/release-logs/progress.json', JSON.stringify(progress));
    mkdirSync(join(root, 'build/release-logs/test-records'));

    const longRun = run('release');
    expect(longRun).to.include({ status: 1, started: 'late' });
    expect(longRun.output).to.include('not ok: a release may take 75 min');
    expect(run('release')).to.include({ status: 0, started: 'early late' });
  });

  it('goes on after a failure, and names its log', () => {
    commitPlan('small broken -', 'small later -');
    const failedRun = run('release');
    const [, logPath = ''] = /^not ok small\/broken: it failed; see (.*)$/m.exec(failedRun.output) ?? [];

    expect(failedRun).to.include({ status: 1, started: 'broken later' });
    expect(readFileSync(join(root, logPath), 'utf8')).to.include('the cause');
  });

  for (const command of ['release', 'small broken']) {
    it(`needs a new commit after \`${command}\` has failed, even if the suite then passes`, () => {
      commitPlan('small broken -', 'small later -');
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
      expect(run('release')).to.include({ status: 0, started: 'broken later' });
    });
  }

  it('keeps the logs of a failed suite, also after a later pass', () => {
    commitPlan('small broken -');
    const [, folder = ''] = /The logs of compat\/small broken are in (.*)/.exec(run('small broken').output) ?? [];

    append('build/mended');
    expect(run('small broken').output).not.to.include('The logs');
    expect(readFileSync(join(folder, 'node.log'), 'utf8')).to.equal('a warning\n');
    expect(readFileSync(join(folder, 'suite.log'), 'utf8')).to.include('the cause');
  });

  it('fails if a suite checks nothing', () => {
    commitPlan('small impossible -');
    const { status, output } = run('release');

    expect(status).to.equal(1);
    expect(output).to.include('not ok small/impossible: it could check nothing on this machine');
  });

  describe('lists all tests, and', () => {
    function runWithTest(code: string): { status: number | null; output: string } {
      const skips = JSON.stringify(urlOfModule('test/support/skips.ts'));
      append('test/first.test.ts');
      append('build/test/first.test.js', `import { needs } from ${skips}; it('passes', () => {}); ${code}`);
      commitPlan('small tests -');
      return run('release', RECORDING);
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
    commitPlan('small editing -');
    expect(run('release', { ONLY: 'some' })).to.include({ status: 2, started: '' });

    for (const started of ['editing', '']) {
      const refusedRun = run('release');
      expect(refusedRun).to.include({ status: 2, started });
      expect(refusedRun.output).to.include('src/log is not committed');
    }
  });

  it('runs named suites with the packages that they need, and says that this is no release', () => {
    commitPlan('small other -', 'small install - packages', 'make release -');
    const partialRun = run('release small/install');
    expect(partialRun).to.include({ status: 0, started: 'release install' });
    expect(partialRun.output).to.include('A release needs a run of all suites');

    append('build/no-packages');
    expect(run('release small')).to.include({ status: 1, started: 'release other' });
    expect(run('release small/frist').output).to.include('a release has no small/frist');
  });

  for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
    it(`runs only once at a time, and continues after ${signal}, without a process of the last run`, async () => {
      commitPlan('small early -', 'small hanging -');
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
