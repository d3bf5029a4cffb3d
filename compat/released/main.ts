/** main SUITE COMMIT FOLDER: runs a suite of the release's tests against today's build. FOLDER is for temporary files. */
import { readFileSync } from 'node:fs';
import { Checks } from '../checks.ts';
import { UNTESTED_COMMANDS, verdictsOfCommands } from './commands.ts';
import { CORRECTIONS } from './corrections.ts';
import { javaSuite, pythonSuite } from './library-tests.ts';
import { nodeSuite } from './node-tests.ts';
import { type FileRun, git, type Suite, type TestFile } from './release.ts';
import { correctedIn, type Result, verdictOfNames, verdictsOfChangelog, verdictsOfFile } from './verdicts.ts';

const [suiteName = '', commit = '', work = ''] = process.argv.slice(2);

const SUITES: Readonly<Record<string, () => Suite>> = {
  node: () => nodeSuite(commit, work, ['test/lab', 'test/other-kafka', 'test/broker', 'test/library']),
  commands: () => nodeSuite(commit, work, ['test/cli', 'test/prove']),
  http: () => nodeSuite(commit, work, ['test/control', 'test/metrics', 'test/registry', 'test/e2e/schema-registry.test.ts']),
  java: () => javaSuite(commit, work),
  python: () => pythonSuite(commit, work),
};

const only = process.env['ONLY'] ?? '';
const isShort = process.env['COMPAT_PART'] === 'ci';
const checks = new Checks();
/** A file in which no test was recognised runs as a whole. */
const canRun = ({ declared, leftOut }: TestFile): boolean => declared === 0 || leftOut.length < declared;

function report(verdicts: readonly Result[]): void {
  for (const { name, fault } of verdicts) checks.check(name, fault);
}

function checkChangelog(): void {
  report(verdictsOfChangelog(git('show', `${commit}:CHANGELOG.md`), readFileSync('CHANGELOG.md', 'utf8'), CORRECTIONS));
  if (CORRECTIONS.every(({ tests }) => tests.length === 0)) return;
  const files = Object.values(SUITES).flatMap((open) => open().files.filter(canRun));
  report([
    verdictOfNames(
      files.map(({ path }) => path),
      CORRECTIONS,
    ),
  ]);
}

const hasCorrection = (path: string): boolean => correctedIn(path, CORRECTIONS).length > 0;

function runFiles(suite: Suite, paths: readonly string[]): FileRun[] {
  if (paths.length === 0) return [];
  const run = suite.prepare(paths);
  return paths.map((path) => {
    const fileRun = run(path, isShort && !hasCorrection(path));
    const { results, skipped } = fileRun;
    for (const name of skipped) console.log(`left out: ${path}: ${name} skips itself on this machine`);
    if (results.length + skipped.length === 0) checks.check(path, 'no test of this file has run');
    report(verdictsOfFile(path, results, CORRECTIONS));
    return fileRun;
  });
}

function runSuite(suite: Suite): FileRun[] {
  const files = suite.files.filter(({ path }) => path.includes(only));
  const runnable = files.filter(canRun);
  checks.check(`${commit} has public tests`, runnable.length > 0 ? undefined : `no path of such a test contains "${only}"`);

  const chosen = runnable.filter((file) => !isShort || hasCorrection(file.path) || !file.isUnchanged()).map(({ path }) => path);
  const runs = runFiles(suite, chosen);

  const leftOut = files.flatMap((file) => file.leftOut.map(({ title, reason }) => `left out: ${file.path}: ${title} ${reason}`));
  const declared = files.reduce((sum, file) => sum + file.declared, 0);
  if (!isShort) for (const line of leftOut) console.log(line);
  console.log(
    `${files.length} files: ${chosen.length} ran, ${runnable.length - chosen.length} were passed over as unchanged, ${files.length - runnable.length} have no public test`,
  );
  console.log(`${declared} declared tests, of which ${leftOut.length} cannot run`);
  return runs;
}

function checkCommands(runs: readonly FileRun[]): void {
  if (isShort || only !== '') return console.log('Only a run of all files checks that each command has a test.');
  const surface = git('show', `${commit}:test/fixtures/surface/commands.txt`);
  const processes = runs.flatMap((run) => run.processes ?? []);
  report(verdictsOfCommands(surface, processes, UNTESTED_COMMANDS));
}

/** Few tests send enough data to notice a default such as a limit. */
async function checkDefaults(): Promise<void> {
  const { documentedDefaults } = await import('../../test/support/surface/defaults.ts');
  const current = new Set(await documentedDefaults());
  const released = readFileSync('test/fixtures/surface/defaults.txt', 'utf8').trim().split('\n');
  const changed = released.filter((line) => !current.has(line));
  checks.check(
    `${released.length} documented defaults are the released ones`,
    changed.length === 0 ? undefined : `restore these defaults:\n${changed.join('\n')}`,
  );
}

if (suiteName === 'http') await checkDefaults();

const open = SUITES[suiteName];
if (suiteName === 'changelog') checkChangelog();
else if (open === undefined) throw new Error(`There is no suite ${suiteName}; see compat/released/suites`);
else if (suiteName === 'commands') checkCommands(runSuite(open()));
else runSuite(open());
checks.end();
