/**
 * Ensures that a test run ends, and reports which handles a test left open.
 *
 * Mocha runs test files in parallel worker processes, and terminates these processes itself. Therefore a test file fails if a
 * handle is still open shortly after its last test. Without workers (`--no-parallel`), Mocha waits until no handle is open. A
 * broker that a test forgot to stop would then keep the run alive forever.
 *
 * An unhandled rejection would terminate a broker's process, so here it fails the current test. Mocha alone would ignore it.
 */
import { join, relative } from 'node:path';
import type { Context, RootHookObject, Suite } from 'mocha';
import { FOLDER_VARIABLE, startReports } from './file-report.ts';
import { MODULE_EXTENSION } from './locations.ts';
import './only-this-machine.ts';
import { endChildren } from './own-children.ts';
import { SEED } from './property.ts';

const PATIENCE_MS = 30_000;
const LOOKS_AGAIN_MS = 20;
const RUNS_ALONE = process.env['MOCHA_WORKER_ID'] === undefined;

// Tests connect only to their own servers. With this variable, Node.js 20 parses all certificates of the machine at every start,
// which doubles the CPU time of the many short commands that tests run.
delete process.env['NODE_EXTRA_CA_CERTS'];

// This variable may name a real cluster and its login, which the commands of the tests would use.
delete process.env['BLUMFELD_COMMAND_CONFIG'];

// On another Node.js than that of the build, commands would store code caches in the user's real cache folder.
process.env['NODE_DISABLE_COMPILE_CACHE'] = '1';

process.on('unhandledRejection', (reason) => {
  throw reason;
});

/** Exits with code 1 if the process is still running after `patienceMs`. */
export function endWithin(patienceMs: number): void {
  setTimeout(() => {
    const left = process.getActiveResourcesInfo().join(', ');
    console.error(`Still there ${patienceMs} ms after the last test: ${left}. Stop it in the test, also where the test fails.`);
    // Mocha's own listener sets the code to the number of failed tests.
    process.on('exit', () => void (process.exitCode = 1));
    process.exit(1);
  }, patienceMs).unref();
}

/**
 * Returns the types of all open handles except those in `own`, such as servers, sockets and processes. Ignores timers, because
 * they expire.
 */
function leftBeside(own: readonly string[]): string[] {
  const left = process.getActiveResourcesInfo().filter((kind) => kind !== 'Timeout');
  for (const kind of own) {
    const index = left.indexOf(kind);
    if (index >= 0) left.splice(index, 1);
  }
  return left;
}

/** Waits until no handles are open except those in `own`. Rejects after `patienceMs`, and names the open handles. */
export async function nothingIsLeft(own: readonly string[], patienceMs: number): Promise<void> {
  const end = performance.now() + patienceMs;
  while (leftBeside(own).length > 0) {
    if (performance.now() > end) {
      const left = leftBeside(own).join(', ');
      throw new Error(
        `Still there ${patienceMs} ms after the last test: ${left}. Stop it in the test, also where the test fails.`,
      );
    }
    await new Promise((resolve) => setTimeout(resolve, LOOKS_AGAIN_MS));
  }
}

const reports = RUNS_ALONE ? undefined : process.env[FOLDER_VARIABLE];
// Programs that tests start import this file too, and their output belongs to these tests.
Reflect.deleteProperty(process.env, FOLDER_VARIABLE);
const report = reports === undefined ? undefined : startReports(reports);
let own: readonly string[] | undefined;

/** A compiled test would get its own copy of these helpers, with another seed, and may be older than its source. */
function refuseCompiledTests(root: Suite | undefined): void {
  const path = root?.suites.map(({ file = '' }) => relative('.', file)).find((one) => one.startsWith(join('build', 'test')));
  if (path !== undefined && MODULE_EXTENSION === '.ts')
    throw new Error(`${path} is compiled; run its source, ${relative('build', path).replace(/js$/, 'ts')}`);
}

export const mochaHooks: RootHookObject = {
  beforeAll(this: Context) {
    own ??= process.getActiveResourcesInfo();
    refuseCompiledTests(this.test?.parent);
  },
  async afterAll(this: Context) {
    if (RUNS_ALONE) {
      endWithin(PATIENCE_MS);
      return;
    }
    this.timeout(0);
    const file = this.test?.parent?.suites[0]?.file ?? this.test?.parent?.tests[0]?.file ?? '';
    if (this.test !== undefined) this.test.file = file;
    try {
      await nothingIsLeft(own ?? [], PATIENCE_MS);
    } catch (error) {
      // Otherwise every later file of this worker would fail because of the same handles.
      endChildren();
      own = undefined;
      throw error;
    } finally {
      report?.(file, SEED);
    }
  },
};
