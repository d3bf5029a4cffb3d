/**
 * Simulates Blumfeld's own client in clusters. `SEED=n` runs a single seed, and `TRACE=1` also prints every step.
 * `CLIENT_SEEDS=n` runs n seeds.
 */
import { expect } from 'chai';
import { THOROUGH } from '../support/property.ts';
import { type ClientOutcome, simulateClients, simulateIsolatedBroker } from './client-simulation.ts';

const ONLY = process.env['SEED'];
const FIRST = Number(ONLY ?? 1);
const LAST = ONLY === undefined ? Number(process.env['CLIENT_SEEDS'] ?? (THOROUGH ? 300 : 5)) : FIRST;
const SEEDS_PER_TEST = 10;

describe('writers, readers and members in a simulated cluster', function () {
  this.timeout(600_000);

  const outcomes: ClientOutcome[] = [];
  for (let first = FIRST; first <= LAST; first += SEEDS_PER_TEST) {
    const last = Math.min(LAST, first + SEEDS_PER_TEST - 1);
    it(`lose, double and reorder nothing, and read no aborted record, with seeds ${first} to ${last}`, async () => {
      for (let seed = first; seed <= last; seed++) {
        const outcome = await simulateClients(seed, process.env['TRACE'] === '1');
        expect(outcome.events.get('record read'), `SEED=${seed}`).to.be.greaterThan(0);
        outcomes.push(outcome);
      }
    });
  }

  it('find the new leaders while the first broker is cut off from the cluster', async () => {
    const { events } = await simulateIsolatedBroker(FIRST, process.env['TRACE'] === '1');
    expect(events.get('record stored')).to.be.greaterThan(0);
  });
  if (ONLY !== undefined) return;

  it('meet aborted records, lost responses, crashes and moved leaders, in both group protocols', () => {
    const met = outcomes.flatMap(({ events }) => [...events].flatMap(([event, times]) => (times > 0 ? [event] : [])));
    const faults = ['aborted record', 'lost response', 'kill', 'clean stop', 'leader moved', 'member crashed'];
    expect(met).to.include.members([...faults, 'classic member', 'consumer member', 'member left', 'commit']);
  });

  it('give the same result for the same seed', async () => {
    // Repeats the last seed, because the broker still loads modules during the first ones.
    expect((await simulateClients(LAST)).hash).to.equal(outcomes.at(-1)?.hash);
  });
});
