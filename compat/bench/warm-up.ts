/** Repeats a load until the broker's runtime has compiled the code for it. */
import { readdirSync, readFileSync } from 'node:fs';
import { tryOrUndefined } from '../../src/basics/thrown.ts';
import type { BenchedBroker } from './brokers.ts';
import { scaled } from './options.ts';

/** The names of the threads in which the JVM and V8 compile. */
const COMPILER_THREAD_PATTERN = /Compiler|V8Worker/;
/** A compiler is idle if it takes at most this share of the broker's CPU time, in several passes in a row. */
const MAX_COMPILER_SHARE = 0.05;
const IDLE_PASSES = 3;
const MAX_PASSES = 50;

/** A thread that ends takes its time with it, so each has its own entry. */
function readCompilerSeconds(pid: number): Map<string, number> {
  const read = (id: string, name: string): string =>
    tryOrUndefined(() => readFileSync(`/proc/${pid}/task/${id}/${name}`, 'utf8')) ?? '';
  const ids = readdirSync(`/proc/${pid}/task`).filter((id) => COMPILER_THREAD_PATTERN.test(read(id, 'comm')));
  return new Map(ids.map((id) => [id, Number(read(id, 'schedstat').split(' ')[0]) / 1e9]));
}

/** Returns a sentence about the result. */
export async function warmUp(broker: BenchedBroker, runPass: () => Promise<unknown>): Promise<string> {
  const maxPasses = scaled(MAX_PASSES);
  let idlePasses = 0;

  for (let pass = 1; pass <= maxPasses; pass++) {
    const before = { all: broker.cpuSeconds(), compilers: readCompilerSeconds(broker.pid) };
    await runPass();

    const compilers = [...readCompilerSeconds(broker.pid)];
    const compilerSeconds = compilers.reduce((sum, [id, seconds]) => sum + seconds - (before.compilers.get(id) ?? 0), 0);
    idlePasses = compilerSeconds <= MAX_COMPILER_SHARE * (broker.cpuSeconds() - before.all) ? idlePasses + 1 : 0;
    if (idlePasses === IDLE_PASSES) return `${broker.name} is warm after ${pass} passes`;
  }
  return `${broker.name} may still compile after ${maxPasses} passes`;
}
