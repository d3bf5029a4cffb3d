import { expect } from 'chai';
import { ByteRateLimiter } from '../../../src/client/reader/read-rate.ts';

describe('a bounded rate', () => {
  it('delays readers once the burst is over, and grants a new burst after a pause', async () => {
    let nowMs = 0;
    const clock = {
      monotonic: () => nowMs,
      after: (ms: number, then: () => void) => {
        nowMs += ms;
        then();
        return { cancel: () => undefined };
      },
    };
    const rate = new ByteRateLimiter(1000, clock);
    const timesMs: number[] = [];
    const read = async (bytes: number): Promise<void> => {
      await rate.turn();
      timesMs.push(nowMs);
      rate.add(bytes);
    };
    nowMs = 10_000;
    for (const bytes of [1500, 1500, 500, 500]) await read(bytes);
    nowMs = 20_000;
    for (const bytes of [2000, 2000, 1]) await read(bytes);
    expect(timesMs).to.deep.equal([10_000, 10_000, 11_000, 11_500, 20_000, 20_000, 22_000]);
  });
});
