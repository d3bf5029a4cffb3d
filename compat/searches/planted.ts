/**
 * Plants a mistake, and runs the seeds of its workload until the simulation finds it. `SEED` is the first seed.
 * `MISTAKE=NAME node build/compat/searches/planted.js`; without a name, it prints all names.
 */
import { register } from 'node:module';
import { messageOf } from '../../src/basics/thrown.ts';
import { MISTAKES } from './mistakes.ts';

const MOST_SEEDS = 1000;

async function search(name: string, workload: string): Promise<string> {
  register('./plant.js', import.meta.url);
  const { simulate, workloadOf } = await import('../../test/sim/simulation.ts');
  for (let seed = Number(process.env['SEED'] ?? 1), count = 1; count <= MOST_SEEDS; seed++) {
    if (workloadOf(seed) !== workload) continue;
    try {
      await simulate(seed);
      count++;
    } catch (error) {
      return `ok ${name} is found after ${count} seeds: ${messageOf(error).split('\n')[0]?.slice(0, 200)}`;
    }
  }
  return `not ok ${name} is not found in ${MOST_SEEDS} seeds`;
}

const name = process.env['MISTAKE'];
const mistake = MISTAKES[name ?? ''];
console.log(
  name === undefined || mistake === undefined ? Object.keys(MISTAKES).join('\n') : await search(name, mistake.workload),
);
