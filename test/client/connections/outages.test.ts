import { expect } from 'chai';
import { ConnectionFailure, AUTH_REJECTED_ERROR_CODE } from '../../../src/client/connections/connection-failure.ts';
import { OutageReporter } from '../../../src/client/connections/outages.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';

describe('the outage of an address', () => {
  let clock: VirtualClock;
  let outages: OutageReporter;
  let reports: string[];
  const refused = new ConnectionFailure('a:1', 'nothing listens there');
  const fail = (failure = refused) => outages.trackAttempt('a:1', Promise.reject(failure)).catch(() => undefined);
  beforeEach(() => {
    clock = new VirtualClock();
    reports = [];
    outages = new OutageReporter(clock, (address, reason) => void reports.push(`${address}: ${reason}`));
  });

  it('is reported once after three seconds of failures, and again after a connection', async () => {
    const counts: number[] = [];
    for (let outage = 0; outage < 2; outage++) {
      for (const ms of [0, 2999, 1, 5000]) {
        clock.advanceNow(ms);
        await fail();
        counts.push(reports.length);
      }
      await outages.trackAttempt('a:1', Promise.resolve());
    }
    expect(counts).to.deep.equal([0, 0, 1, 1, 1, 1, 2, 2]);
  });

  it('is reported while an attempt gets no answer', () => {
    void outages.trackAttempt('a:1', new Promise(() => undefined));
    clock.advanceNow(5000);
    expect(reports).to.deep.equal(['a:1: no answer within 5 s']);
  });

  it('is not reported for a single failure, or for one that ends the attempts', async () => {
    await fail();
    clock.advanceNow(60_000);
    await fail(new ConnectionFailure('a:1', 'the certificate has expired', AUTH_REJECTED_ERROR_CODE));
    expect([reports, clock.nextAt()]).to.deep.equal([[], undefined]);
  });
});
