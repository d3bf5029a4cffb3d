/**
 * Runs the simulation. `SEED=n` begins with seed n, `SEEDS=n` runs n seeds, `FAULT=name` allows only one kind of fault, and
 * `TRACE=1` prints every step.
 */
import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import { getErrorMessage } from '../../src/basics/thrown.ts';
import { OPTIONAL_DELAYS } from '../../src/lab/worst-case/selection.ts';
import { urlOfModule } from '../support/locations.ts';
import { someOf, THOROUGH } from '../support/property.ts';
import { CLIENT_FAULTS, CLUSTER_FAULTS, NODE_FAULTS } from './faults.ts';
import { WITH_BROKERS } from './layouts.ts';
import { RECENT_RELEASES, simulate, WORKLOADS, workloadOf } from './simulation.ts';

const FIRST = Number(process.env['SEED'] ?? 1);
const USUAL_SEEDS = THOROUGH ? 1000 : 12;
const SEEDS = Number(process.env['SEEDS'] ?? (process.env['SEED'] === undefined ? USUAL_SEEDS : 1));
const SEEDS_PER_TEST = 10;
/** Every change of the broker gives each seed another course, so the usual seeds may miss a rare event. */
const MORE_SEEDS = 400;

const OF_ANY_WORKLOAD = [
  ...NODE_FAULTS,
  ...CLUSTER_FAULTS,
  ...CLIENT_FAULTS,
  ...WITH_BROKERS,
  ...WITH_BROKERS.map((layout) => `worst case: ${layout}`),
  ...OPTIONAL_DELAYS.map((delay) => `worst case: ${delay}`),
  'kafka:3.9',
  ...RECENT_RELEASES,
  'change of metadata beside a sick node',
  'write beside a sick node',
  'removal retried',
];

describe('a simulated world', function () {
  this.timeout(1_200_000);

  const hashes = new Map<number, string>();
  const reached = new Set<string>();
  const run = async (seed: number): Promise<void> => {
    const { trace, events } = await simulate(seed, process.env['FAULT']);
    hashes.set(seed, trace.hash);
    for (const event of events.keys()) reached.add(event);
  };
  const runAlone = async (seed: number, fault: string): Promise<void> => {
    const { events } = await simulate(seed, fault).catch((error: unknown) => {
      throw new Error(`FAULT='${fault}' ${getErrorMessage(error)}`, { cause: error });
    });
    for (const event of events.keys()) reached.add(event);
  };

  for (let first = FIRST; first < FIRST + SEEDS; first += SEEDS_PER_TEST) {
    const last = Math.min(FIRST + SEEDS, first + SEEDS_PER_TEST) - 1;
    it(`keeps every promise with seeds ${first} to ${last}`, async () => {
      for (let seed = first; seed <= last; seed++) await run(seed);
      expect(hashes.get(last)).to.not.equal(hashes.get(last - 1));
    });
  }
  if (process.env['SEED'] !== undefined) return;

  if (THOROUGH)
    it('reaches every fault, and the events of every workload', async function () {
      // MORE_SEEDS bounds the search. Its real time depends on the suites beside it, to which it gives way.
      this.timeout(0);

      const missed = (events: readonly string[]): string[] => events.filter((event) => !reached.has(event));
      for (let seed = FIRST + SEEDS; seed < FIRST + SEEDS + MORE_SEEDS; seed++) {
        // Some faults need healthy nodes, and hundreds of seeds may miss them among other faults.
        const [fault] = missed([...NODE_FAULTS, ...CLUSTER_FAULTS]);
        if (fault !== undefined) await runAlone(seed, fault);
        else if (!reached.has('removal retried')) await runAlone(seed, 'deleted files in use');
        else if (missed([...OF_ANY_WORKLOAD, ...WORKLOADS[workloadOf(seed)].events]).length > 0) await run(seed);
      }
      expect(missed([...OF_ANY_WORKLOAD, ...Object.values(WORKLOADS).flatMap(({ events }) => events)])).to.deep.equal([]);
    });

  it('takes the same course as the first seed of a process, and later', () => {
    const seeds = someOf(Object.keys(WORKLOADS), 3).map(
      (name) => [...hashes.keys()].findLast((seed) => workloadOf(seed) === name) ?? 0,
    );
    const module = JSON.stringify(urlOfModule('test/sim/simulation.ts'));
    for (const seed of seeds) {
      const program = `console.log((await (await import(${module})).simulate(${seed})).trace.hash)`;
      const hash = execFileSync(process.execPath, ['--input-type=module', '--eval', program], { encoding: 'utf8' });
      expect(hash.trim(), `SEED=${seed}`).to.equal(hashes.get(seed));
    }
  });
});
