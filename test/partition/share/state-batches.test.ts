import assert from 'node:assert/strict';
import { restoreInFlightRecords, toStateBatches } from '../../../src/partition/share/state-batches.ts';
import { formatInFlight, parseRun } from './in-flight-fixture.ts';

describe('State batches', () => {
  for (const [next, ends] of [
    ['10 acknowledged 2', [10]],
    ['11 acknowledged 2', [9, 11]],
    ['4 acknowledged 2', [9, 4]],
    ['10 acknowledged 1', [9, 10]],
    ['10 acknowledged 3', [9, 10]],
    ['10 available 2', [9, 10]],
    ['10 archived 2', [9, 10]],
  ] as const) {
    it(`end at ${ends.join(' and ')} for 5-9 acknowledged 2 and ${next}`, () => {
      const changes = ['5-9 acknowledged 2', next].map((text) => ({ ...parseRun(text), cause: undefined, maxDeliveryCount: 5 }));
      assert.deepEqual(
        toStateBatches(changes).map(({ lastOffset }) => lastOffset),
        ends,
      );
    });
  }

  for (const [stored, expected] of [
    ['4-9 available 1', undefined],
    ['5-4 available 1', undefined],
    ['5-6 available 1 | 6-7 available 1', undefined],
    ['5 available 1', ['5-5 available 1', 5]],
    ['6 archived 1', ['5-5 available 0 | 6-6 archived 1', 5]],
    ['5-9 archived 1', ['', 10]],
  ] as const) {
    it(`${stored} are ${expected ? 'restored' : 'invalid'} with the start offset 5`, () => {
      const runs = stored.split(' | ').map(parseRun);
      const inFlight = restoreInFlightRecords(
        5,
        runs.map((run) => ({ ...run, deliveryState: run.state })),
      );
      assert.deepEqual(inFlight && [formatInFlight(inFlight), inFlight.nextFetchOffset], expected);
    });
  }
});
