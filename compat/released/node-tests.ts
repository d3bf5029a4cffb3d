/**
 * Runs the release's tests in test/ against today's build/bin. The release's own `Broker`, `Cluster` and command are replaced,
 * and no released file imports today's src/, so today's files can move.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  appendFileSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { buildSync, transformSync } from 'esbuild';
import { listFolder } from '../../packaging/folders.ts';
import { reasonToLeaveOut } from './public-tests.ts';
import { changedPaths, extract, type FileRun, releasedPaths, type Suite, type TestFile } from './release.ts';
import { changedTests, type TestCode, testReader } from './test-code.ts';

const CACHE = resolve('build/released');
const OBSERVERS = ['open-resources.js', 'started-processes.js'].map((name) => join(import.meta.dirname, name));
const ROOMS = ['src', 'test', 'compat', 'protocol', 'packaging'];
const REPLACED = {
  'src/library/broker.js': "export { Broker } from '../../bin/broker.js';\n",
  'src/library/cluster.js': "export { Cluster } from '../../bin/broker.js';\n",
  // Suites run side by side, so all of them have to reserve their ports in the same way.
  'compat/free-port.js': readFileSync('build/compat/free-port.js', 'utf8'),
  // The tests of this command call it in their own process.
  'src/cli/explain.js': `import { runCommand } from '../../test/support/child-broker.js';
    export const EXPLAIN_COMMAND = {
      async main(name, args) {
        const { code, stdout, stderr } = await runCommand([name, ...args], process.env).ended;
        process.stdout.write(stdout);
        process.stderr.write(stderr);
        return code;
      },
    };`,
  'src/cli/main.js': "import '../../bin/main.cjs';\n",
};
/** Today's errors are no instances of the release's class, which programs cannot import. */
const REFUSAL_BY_NAME = "Object.defineProperty(Refusal, Symbol.hasInstance, { value: (error) => error?.name === 'Refusal' });\n";

interface MochaTest {
  readonly fullTitle: string;
  readonly err: { readonly stack?: string; readonly message?: string };
}

const readIfPresent = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');
const stemOf = (path: string): string => basename(path).replace(/\..*/, '');
const withJsImports = (code: string): string => code.replaceAll(/((?:from |import[ (])"\.[^"]*)\.ts"/g, '$1.js"');

export function nodeSuite(commit: string, work: string, folders: readonly string[]): Suite {
  const root = transpiled(commit);
  const released = testReader((path) => readFileSync(join(root, path), 'utf8'));
  const current = testReader(readIfPresent);
  const changedData = changedDataNames(commit, root);
  const keptOf = (path: string) => released(path).tests.filter((test) => reasonToLeaveOut(test) === undefined);

  const changedOf = (path: string): TestCode[] => {
    const currentTests = currentPathsOf(path).flatMap((one) => current(one).tests);
    const kept = keptOf(path);
    const changed = changedTests(kept, currentTests);
    const hasChangedData = (text: string) =>
      /\b(?:fixtures|golden)\b/.test(text) && changedData.some((name) => text.includes(name));
    return kept.filter((test) => changed.includes(test) || hasChangedData(test.text));
  };

  const fileAt = (path: string): TestFile => {
    const { tests } = released(path);
    const leftOut = tests.flatMap((test) => {
      const reason = reasonToLeaveOut(test);
      return reason === undefined ? [] : [{ title: test.title, reason }];
    });
    return { path, declared: tests.length, leftOut, isUnchanged: () => changedOf(path).length === 0 };
  };

  const run = (path: string, onlyChanged: boolean): FileRun => {
    const { code, tests } = released(path);
    const chosen = (onlyChanged ? changedOf(path) : keptOf(path)).map(({ position }) => position);
    const cuts = tests.map(({ position }) => position).filter((position) => !chosen.includes(position));
    const parts = [0, ...cuts].map((start, index) => code.slice(start, cuts[index]));

    // Mocha runs no hook of a `describe` without tests.
    const file = join(root, 'build', path.replace(/\.ts$/, '.js'));
    write(file, withJsImports(parts.join('false && ')));
    return runMocha(root, file, join(work, 'report.json'));
  };

  const paths = releasedPaths(commit, ...folders).filter((path) => path.endsWith('.test.ts'));
  return { files: paths.map(fileAt), prepare: () => run };
}

/** Today's files that may have the tests of a released file: a test moves between `X.test.ts` and `X.KIND.test.ts`. */
export function currentPathsOf(path: string): string[] {
  const folder = dirname(path);
  const names = existsSync(folder) ? listFolder(folder) : [];
  return names.filter((name) => name.endsWith('.test.ts') && stemOf(name) === stemOf(path)).map((name) => join(folder, name));
}

/** The changed entries of test/fixtures and test/golden, without their extensions. A program's comments do not count. */
function changedDataNames(commit: string, root: string): string[] {
  const programAt = (path: string): string => transformSync(readIfPresent(path), { minifyWhitespace: true }).code;
  return changedPaths(commit, 'test/fixtures', 'test/golden')
    .filter((path) => !path.endsWith('.mjs') || programAt(path) !== programAt(join(root, path)))
    .map((path) => stemOf(path.split('/')[2] ?? ''));
}

export function runMocha(root: string, file: string, report: string): FileRun {
  const processesFile = `${report}.processes`;
  rmSync(report, { force: true });
  const mocha = ['node_modules/mocha/bin/mocha.js', '--no-config', '--exit', '--timeout=120000', '--reporter=json'];
  const requires = ['build/test/support/end-of-run.js', ...OBSERVERS].map((path) => `--require=${path}`);
  const args = [...mocha, `--reporter-option=output=${report}`, ...requires, file];
  const env = { ...process.env, RELEASED_PROCESSES: processesFile };
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: root, env, encoding: 'utf8', maxBuffer: Infinity });

  const crash = { results: [{ name: 'runs to its end', fault: `exit code ${status}\n${stderr}` }], skipped: [] };
  if (!existsSync(report)) return crash;
  const { passes, failures, pending } = JSON.parse(readFileSync(report, 'utf8')) as Record<
    'passes' | 'failures' | 'pending',
    MochaTest[]
  >;
  if (status !== 0 && failures.length === 0) return crash;

  const results = [
    ...passes.map(({ fullTitle }) => ({ name: fullTitle, fault: undefined })),
    ...failures.map(({ fullTitle, err }) => ({ name: fullTitle, fault: `${err.stack ?? err.message ?? 'failed'}\n${stderr}` })),
  ];
  const processes = JSON.parse(readFileSync(processesFile, 'utf8')) as string[][];
  return { results, skipped: pending.map(({ fullTitle }) => fullTitle), processes };
}

/** Returns a folder with the release's files. It is kept until the release or this file changes. */
function transpiled(commit: string): string {
  const hash = createHash('sha256')
    .update(readFileSync(import.meta.filename))
    .digest('hex');
  const root = join(CACHE, `${commit}-${hash.slice(0, 8)}`);
  if (existsSync(root)) return root;
  mkdirSync(CACHE, { recursive: true });
  const folder = mkdtempSync(`${root}.`);
  try {
    extract(commit, folder);
    transpile(commit, folder);
    renameSync(folder, root);
  } catch (error) {
    rmSync(folder, { recursive: true });
    // A suite beside this one may have been faster.
    if (!existsSync(root)) throw error;
  }
  return root;
}

function transpile(commit: string, folder: string): void {
  const build = join(folder, 'build');
  mkdirSync(build);
  symlinkSync('../../../node_modules', join(folder, 'node_modules'));
  symlinkSync('../../../bin', join(build, 'bin'));
  const runScript = (name: string) => execFileSync('npm', ['run', '--silent', name], { cwd: folder });
  // Compiling the WebAssembly takes longer than all other steps.
  if (changedPaths(commit, '*.as.ts').length > 0) runScript('wasm');
  else
    for (const name of listFolder('build').filter((one) => one.endsWith('.wasm')))
      copyFileSync(join('build', name), join(build, name));
  runScript('codecs');
  const entryPoints = ROOMS.flatMap((room) =>
    listFolder(join(folder, room), { recursive: true })
      .filter((path) => /(?<!\.as|\.d|\.test)\.ts$/.test(path))
      .map((path) => join(folder, room, path)),
  );
  const { outputFiles } = buildSync({ entryPoints, outbase: folder, outdir: build, target: 'es2022', write: false });
  for (const { path, text } of outputFiles) write(path, withJsImports(text));
  for (const [path, text] of Object.entries(REPLACED)) write(join(build, path), text);
  appendFileSync(join(build, 'src/wire/refusal.js'), REFUSAL_BY_NAME);
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
