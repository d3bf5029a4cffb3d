import assert from 'node:assert/strict';
import { StateWriter } from '../../../src/partition/share/state-writer.ts';
import { parseRun } from './in-flight-fixture.ts';

describe('The writer of share state', () => {
  let requests: number[][];
  let writer: StateWriter;

  beforeEach(() => {
    requests = [];
    writer = new StateWriter(async (changes) => void requests.push(changes.map(({ firstOffset }) => firstOffset)));
  });

  function write(offset: number, isAlone = false): Promise<unknown> {
    const changes = [{ ...parseRun(`${offset} archived 1`), cause: undefined, maxDeliveryCount: 5 }];
    return new Promise((done) => writer.add({ changes, needsSeparateRequest: isAlone, onComplete: done }));
  }

  it('sends one request at a time, and joins the waiting changes that need not be alone', async () => {
    for (let offset = 0; offset < 7; offset++) void write(offset, offset === 3 || offset === 4);
    assert.deepEqual(requests, [[0]]);

    await writer.waitUntilIdle();
    assert.deepEqual(requests, [[0], [1, 2], [3], [4], [5, 6]]);
  });

  it('sends a change that directly follows the completion of the last one', async () => {
    await write(0);
    void write(1);
    await writer.waitUntilIdle();
    assert.deepEqual(requests, [[0], [1]]);
  });
});
