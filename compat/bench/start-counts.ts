/** Counts what a build of the broker needs to start on an empty directory, and to stop. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { numberIn } from './counters.ts';

const TRACE_ROUNDS = 5;
const VALGRIND_ROUNDS = 3;

/**
 * V8 searches random primes for its hashes, which takes between 3 and 8 % of a start's instructions. Unlike most other flags,
 * the seed leaves the code caches valid.
 */
const FIXED_SEED = '--random-seed=1';

/** Returns the log of the tool. */
async function runUnder(buildTool: (logPath: string) => string[], main: string): Promise<string> {
  const folder = temporaryFolder('start-counts');
  const logPath = join(folder, 'log');
  const start = ['start', '--host', '127.0.0.1', '--port', '0', '--control', '0', '--data-dir', join(folder, 'data')];
  const [program, ...args] = [...buildTool(logPath), process.execPath, FIXED_SEED, main, ...start, '--stop-at-eof'];
  try {
    const run = promisify(execFile)(program, args, { cwd: folder, env: { PATH: process.env['PATH'] } });
    run.child.stdout?.on('data', (text: string) => text.includes(' is ready') && run.child.stdin?.end());
    await run;
    return readFileSync(logPath, 'utf8');
  } finally {
    removeFolder(folder);
  }
}

/**
 * Returns the main thread's system calls on the program's files and on the data. Its others depend on the timing of the threads,
 * or on the depth of the checkout's path.
 */
async function traceFiles(main: string): Promise<string[]> {
  const log = await runUnder((path) => ['strace', '-y', '-s', '0', '-e', 'trace=%file,%desc', '-o', path], main);
  return log.split('\n').filter((line) => line.includes(`${dirname(main)}/`) || /start-counts-[^/]+\/data/.test(line));
}

/** On a busy machine, a timer may add some work. */
async function findLowestCount(roundCount: number, count: () => Promise<number>): Promise<number> {
  const counts: number[] = [];
  for (let round = 0; round < roundCount; round++) counts.push(await count());
  return Math.min(...counts);
}

async function countInstructions(main: string): Promise<number> {
  const log = await runUnder(
    (path) => ['valgrind', '--tool=cachegrind', '--cache-sim=no', `--cachegrind-out-file=${path}`],
    main,
  );
  return numberIn(log, /^summary: (\d+)/m, 'Valgrind');
}

export const START_COUNTS: Readonly<Record<string, (main: string) => Promise<number>>> = {
  'system calls on files': (main) => findLowestCount(TRACE_ROUNDS, async () => (await traceFiles(main)).length),
  'loaded bytes': async (main) => {
    const reads = (await traceFiles(main)).filter((line) => /^p?read/.test(line) && line.includes(`<${dirname(main)}/`));
    return reads.reduce((sum, line) => sum + Number(/= (\d+)$/.exec(line)?.[1] ?? 0), 0);
  },
  instructions: (main) => findLowestCount(VALGRIND_ROUNDS, () => countInstructions(main)),
};
