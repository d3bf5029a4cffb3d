/** Finds out which tests can notice each mutant, and runs them with it. */
import type { TestProcess } from './test-process.ts';

export interface Test {
  readonly file: string;
  readonly title: string;
  readonly timeoutMs: number;
  readonly cpuMs: number;
  readonly triggeredIds: ReadonlySet<number>;
  /** False if the test fails without a mutant when it runs alone or repeatedly. */
  isUsable: boolean;
}

/** `untested` means that the mutant changed the result of its condition in no test. */
export type Verdict = 'caught' | 'survived' | 'untested';

const FIRST_TIMEOUT_MS = 120_000;
const MIN_TIMEOUT_MS = 1500;

export async function measureTest(worker: TestProcess, file: string, title: string): Promise<Test> {
  const { passed, cpuMs, durationMs, triggeredIds } = await worker.run({ file, title, timeoutMs: FIRST_TIMEOUT_MS });
  const timeoutMs = Math.ceil(MIN_TIMEOUT_MS + 5 * durationMs);
  return { file, title, timeoutMs, cpuMs, triggeredIds: new Set(triggeredIds), isUsable: passed };
}

/** A failure counts only if the same test passes without the mutant. */
async function catches(worker: TestProcess, test: Test, mutantId: number): Promise<boolean> {
  const passes = async (activeId?: number): Promise<boolean> => {
    const result = await worker.run({ file: test.file, title: test.title, timeoutMs: test.timeoutMs, mutantId: activeId });
    return result.passed;
  };

  if (await passes(mutantId)) return false;
  if (await passes()) return true;

  // This mutant or an earlier one may have damaged the state of a module.
  worker.stop();
  test.isUsable = (await passes()) && (await passes());
  const isCaught = test.isUsable && !(await passes(mutantId));
  worker.stop();
  return isCaught;
}

export async function judgeMutant(worker: TestProcess, mutantId: number, tests: readonly Test[]): Promise<Verdict> {
  const candidates = tests.filter((test) => test.triggeredIds.has(mutantId));
  candidates.sort((first, second) => first.cpuMs - second.cpuMs);

  for (const test of candidates) {
    if (test.isUsable && (await catches(worker, test, mutantId))) return 'caught';
  }
  return candidates.length === 0 ? 'untested' : 'survived';
}
