import { expect } from 'chai';
import { Settings } from '../../src/broker/settings/settings.ts';
import { ConnectionLimits, loadConnectionLimits } from '../../src/server/connection-limits.ts';
import { FakeNetwork } from '../sim/fake-network.ts';

const configs: Record<string, string> = {
  'max.connections': '100',
  'max.connection.creation.rate': '100',
  'max.connections.per.ip': '3',
  'max.connections.per.ip.overrides': '::FFFF:10.0.0.1:1,FE80:0:0::0001:2,localhost:0',
};

describe('Connection limits', () => {
  it('apply to every notation of an address', async () => {
    const limits = new ConnectionLimits();
    limits.configure(
      await loadConnectionLimits(new Settings([{ origin: 'test', values: new Map(Object.entries(configs)) }]), new FakeNetwork()),
    );
    const come = (...addresses: string[]) => addresses.map((address) => limits.tryAcquire(address, 'PLAINTEXT'));
    expect(come('10.0.0.1', '::ffff:10.0.0.1')).to.deep.equal([true, false]);
    expect(come('fe80::1%eth0', 'fe80::1', 'fe80:0:0:0:0:0:0:1%2')).to.deep.equal([true, true, false]);
    expect(come('::1', '0:0:0:0:0:0:0:1', '::1', '0::1')).to.deep.equal([true, true, true, false]);
    expect(come('127.0.0.1', '::ffff:7f00:1')).to.deep.equal([false, false]);
    limits.release('::ffff:10.0.0.1', 'PLAINTEXT');
    expect(come('10.0.0.1')).to.deep.equal([true]);
  });
});
