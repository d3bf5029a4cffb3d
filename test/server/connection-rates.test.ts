import { expect } from 'chai';
import { ConnectionRates } from '../../src/server/connection-rates.ts';
import { FakeNetwork } from '../sim/fake-network.ts';

const WINDOWS = { count: 11, sizeMs: 1000 };
const LISTENER = { name: 'PLAINTEXT', isProtected: false };

const quota = (entityType: string, entityName: string | null, rate: number) => ({
  entity: [{ entityType, entityName }],
  values: new Map([['connection_creation_rate', rate]]),
});

describe('Connection rate quotas', () => {
  it('apply to an address or its host name, and the default quota applies to all other addresses', async () => {
    const rates = new ConnectionRates(new FakeNetwork(), WINDOWS);
    const come = (address: string, count: number): number[] =>
      Array.from({ length: count }, () => rates.recordAndGetThrottleTimeMs(address, LISTENER, 0)).filter((ms) => ms > 0);
    expect(come('10.0.0.1', 100)).to.deep.equal([]);
    const unknown = await rates.configure([quota('ip', 'localhost', 1), quota('ip', null, 2), quota('ip', 'no.such.host', 1)]);
    expect(unknown).to.deep.equal(['no.such.host']);
    expect(come('127.0.0.1', 12), 'what is refused does not count').to.deep.equal([1000, 1000]);
    expect(come('10.0.0.1', 21)).to.deep.equal([500]);
    expect(rates.recordAndGetThrottleTimeMs('127.0.0.1', LISTENER, 11_000), 'when the first are forgotten').to.equal(0);
  });

  it('apply to every notation of an address', async () => {
    for (const [host, address] of [
      ['::ffff:10.0.0.1', '10.0.0.1'],
      ['10.0.0.1', '::FFFF:10.0.0.1'],
      ['FE80:0:0::0001', 'fe80::1%eth0'],
    ] as const) {
      const rates = new ConnectionRates(new FakeNetwork(), WINDOWS);
      await rates.configure([quota('ip', host, 1)]);
      const late = Array.from({ length: 12 }, () => rates.recordAndGetThrottleTimeMs(address, LISTENER, 0)).filter(
        (ms) => ms > 0,
      );
      expect(late, `${host} for ${address}`).to.deep.equal([1000, 1000]);
    }
  });
});
