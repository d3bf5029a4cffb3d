/** The process that runs single tests on the instrumented code, with or without an active mutant. */
import Mocha from 'mocha';
import { getErrorMessage } from '../../src/basics/thrown.ts';
import { activateMutant } from './probes.ts';

export interface TestRequest {
  readonly file: string;
  /** Without a title, the worker only loads the file. */
  readonly title?: string;
  readonly mutantId?: number | undefined;
  readonly timeoutMs: number;
}

export interface TestResult {
  readonly passed: boolean;
  /** Why the file could not be loaded. */
  readonly error?: string;
  readonly titles: readonly string[];
  readonly triggeredIds: readonly number[];
  readonly cpuMs: number;
  readonly durationMs: number;
}

const mochaByFile = new Map<string, Mocha>();

async function loadFile(file: string): Promise<Mocha> {
  const mocha = new Mocha({ bail: true, reporter: Mocha.reporters.Base });
  await mocha.cleanReferencesAfterRun(false).addFile(file).loadFilesAsync();
  mochaByFile.set(file, mocha);
  return mocha;
}

function runTest(mocha: Mocha, title: string, timeoutMs: number): Promise<number> {
  const escapedTitle = title.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');

  return new Promise((resolve) => {
    const runner = mocha.grep(new RegExp(`^${escapedTitle}$`)).run(resolve);
    runner.on('test', (test) => test.timeout(timeoutMs));
    runner.on('hook', (hook) => hook.timeout(timeoutMs));
  });
}

async function serve({ file, title, mutantId, timeoutMs }: TestRequest): Promise<TestResult> {
  const mocha = mochaByFile.get(file) ?? (await loadFile(file));
  const titles: string[] = [];
  if (title === undefined) mocha.suite.eachTest((test) => titles.push(test.fullTitle()));

  const startMs = performance.now();
  const startCpu = process.cpuUsage();
  const triggeredIds = activateMutant(mutantId);
  const failures = title === undefined ? 0 : await runTest(mocha, title, timeoutMs);
  activateMutant(undefined);

  const { user, system } = process.cpuUsage(startCpu);
  const durationMs = performance.now() - startMs;
  return { passed: failures === 0, titles, triggeredIds: [...triggeredIds], cpuMs: (user + system) / 1000, durationMs };
}

process.on('message', (request: TestRequest) => {
  serve(request).then(
    (result) => process.send?.(result),
    (error: unknown) => process.send?.({ passed: false, error: getErrorMessage(error) }),
  );
});
process.on('disconnect', () => process.exit());
// As in `make test`, an unhandled rejection fails the current test.
process.on('unhandledRejection', (reason) => {
  throw reason;
});
