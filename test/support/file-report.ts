/**
 * Measures each test file in a worker of Mocha, and collects what it prints. Mocha passes only the results of tests to its
 * reporter, so these reports travel as files, in a folder that the reporter names in the environment.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';

export interface FileReport {
  readonly file: string;
  /** Includes the time for imports and hooks. */
  readonly elapsedMs: number;
  /** On Linux, includes child processes that have ended. */
  readonly cpuMs: number;
  readonly output: string;
  readonly seed: number;
}

export const FOLDER_VARIABLE = 'TEST_REPORTS';
const MS_PER_TICK = 10;

const pathIn = (folder: string, file: string): string => join(folder, encodeURIComponent(relative('.', file)));

function cpuSoFarMs(): number {
  const { user, system } = process.cpuUsage();
  const stat = existsSync('/proc/self/stat') ? readFileSync('/proc/self/stat', 'latin1') : '';
  const [childrenUser = 0, childrenSystem = 0] = stat.slice(stat.lastIndexOf(')')).split(' ').slice(14, 16).map(Number);
  return (user + system) / 1000 + (childrenUser + childrenSystem) * MS_PER_TICK;
}

/**
 * Starts to collect the output of this process. Returns a function that writes the report of everything since its last call,
 * because a worker loads the next file as soon as it has finished one.
 */
export function startReports(folder: string): (file: string, seed: number) => void {
  let chunks: Buffer[] = [];
  let before = { elapsedMs: 0, cpuMs: 0 };
  for (const stream of [process.stdout, process.stderr]) {
    stream.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
      chunks.push(Buffer.from(chunk));
      const done = rest.at(-1);
      if (typeof done === 'function') process.nextTick(done);
      return true;
    };
  }
  return (file, seed) => {
    const now = { elapsedMs: performance.now(), cpuMs: cpuSoFarMs() };
    const report: FileReport = {
      file: relative('.', file),
      elapsedMs: now.elapsedMs - before.elapsedMs,
      cpuMs: now.cpuMs - before.cpuMs,
      output: Buffer.concat(chunks).toString(),
      seed,
    };
    writeFileSync(pathIn(folder, file), JSON.stringify(report));
    chunks = [];
    before = now;
  };
}

/** Returns undefined if the file did not run to its end in a worker. */
export function readReport(folder: string, file: string): FileReport | undefined {
  const path = pathIn(folder, file);
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as FileReport) : undefined;
}
