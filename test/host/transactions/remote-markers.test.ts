import { expect } from 'chai';
import { RemoteMarkerWriter } from '../../../src/host/transactions/remote-markers.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';

describe('Markers for another broker', () => {
  it('cause one warning if the broker has not stored them for ten seconds', async () => {
    const clock = new VirtualClock(0);
    const warnings: string[] = [];
    const markers = new RemoteMarkerWriter(clock, { getPeer: () => undefined }, (message) => warnings.push(message));
    const end = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, committed: true, transactionVersion: 0 };
    const counts = [];
    for (let attempt = 0; attempt < 4; attempt++) {
      expect(await markers.write(2, 'orders', 0, end)).to.not.equal(ErrorCode.NONE);
      counts.push(warnings.length);
      clock.advanceNow(6000);
    }
    expect(counts).to.deep.equal([0, 0, 1, 1]);
    expect(warnings[0]).to.match(/broker 2 has not stored their markers for 12 s: it has no address/);
  });
});
