/**
 * Lists the waits of the broker that the simulation has not executed, by V8's coverage. Fails unless each is an exception.
 * `SEED=1 SEEDS=90 node build/compat/searches/reach.js`; by default, seeds 1 to 1000.
 */
import { readdirSync, readFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { Session } from 'node:inspector/promises';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { groupBy } from '../../src/basics/grouped-by.ts';
import { Checks } from '../checks.ts';
import { type Exception, EXCEPTIONS } from './unreachable-waits.ts';
import { findWaits, isReached, type Wait } from './waits.ts';

interface MeasuredWait extends Wait {
  readonly file: string;
  readonly line: number;
  readonly isReached: boolean;
}

const ROOMS = ['log', 'partition', 'host'];
const SOURCES = new URL('../../../src/', import.meta.url);
const COMPILED = new URL('../../src/', import.meta.url);
const FIRST_SEED = Number(process.env['SEED'] ?? 1);
const LAST_SEED = FIRST_SEED + Number(process.env['SEEDS'] ?? 1000) - 1;

const checks = new Checks();

async function runSeeds(): Promise<readonly Profiler.ScriptCoverage[]> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });

  // V8 counts blocks only in code that it compiles from now on.
  const { simulate } = await import('../../test/sim/simulation.ts');
  for (let seed = FIRST_SEED; seed <= LAST_SEED; seed++)
    await simulate(seed).catch((error: unknown) => checks.broke(`seed ${seed}`, error));

  const { result } = await session.post('Profiler.takePreciseCoverage');
  session.disconnect();
  return result;
}

/** The build may still contain files whose sources are deleted. */
function listSourceFiles(room: string): readonly string[] {
  const names = readdirSync(new URL(room, SOURCES), { recursive: true, encoding: 'utf8' });
  return names
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `${room}/${name}`)
    .sort();
}

function measureFile(file: string, scripts: readonly Profiler.ScriptCoverage[]): readonly MeasuredWait[] {
  const compiled = new URL(file.replace(/\.ts$/, '.js'), COMPILED);
  const code = readFileSync(compiled, 'utf8');
  const sourceMap = new SourceMap(JSON.parse(readFileSync(new URL(`${compiled.href}.map`), 'utf8')) as SourceMapPayload);
  const functions = scripts.find(({ url }) => url === compiled.href)?.functions ?? [];

  return findWaits(code).map((wait) => {
    const linesBefore = code.slice(0, wait.position).split('\n');
    const entry = sourceMap.findEntry(linesBefore.length - 1, linesBefore.at(-1)?.length ?? 0);
    return { ...wait, file, line: 'originalLine' in entry ? entry.originalLine + 1 : 0, isReached: isReached(wait, functions) };
  });
}

function isExcepted(wait: MeasuredWait, { file, functionName = wait.functionName }: Exception): boolean {
  return wait.file === file && wait.functionName === functionName;
}

function checkWaits(waits: readonly MeasuredWait[]): void {
  for (const [file, ofFile] of groupBy(waits, (wait) => wait.file)) {
    const missed = ofFile.filter((wait) => !wait.isReached && !EXCEPTIONS.some((exception) => isExcepted(wait, exception)));
    const fault = missed.length === 0 ? undefined : `${missed.length} of ${ofFile.length} waits are neither reached nor listed:`;
    checks.check(`src/${file}`, fault);
    for (const { line, kind, functionName } of missed) console.log(`    src/${file}:${line} ${kind} in ${functionName}`);
  }
}

function checkExceptions(waits: readonly MeasuredWait[]): void {
  for (const exception of EXCEPTIONS) {
    const { file, functionName = 'all', reason } = exception;
    const excepted = waits.filter((wait) => isExcepted(wait, exception));
    const isNeeded = excepted.length > 0 && excepted.every((wait) => !wait.isReached);
    const fault = isNeeded
      ? undefined
      : 'It covers no wait, or one that is reached. Remove or narrow it in unreachable-waits.ts.';
    checks.check(`exception for ${functionName} of src/${file}: ${reason}`, fault);
  }
}

function formatShare(waits: readonly MeasuredWait[]): string {
  const reachedCount = waits.filter((wait) => wait.isReached).length;
  return `${reachedCount} of ${waits.length} (${((100 * reachedCount) / waits.length).toFixed(1)} %)`;
}

const coverage = await runSeeds();
const allWaits = ROOMS.flatMap(listSourceFiles).flatMap((file) => measureFile(file, coverage));
checkWaits(allWaits);
checkExceptions(allWaits);

console.log(`Waits that seeds ${FIRST_SEED} to ${LAST_SEED} reach, with exceptions as misses: ${formatShare(allWaits)}`);
for (const [kind, ofKind] of groupBy(allWaits, (wait) => wait.kind)) console.log(`    ${kind}: ${formatShare(ofKind)}`);
checks.end();
