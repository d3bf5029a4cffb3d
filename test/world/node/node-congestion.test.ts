/** The kernel says which congestion control the broker's side of a connection has. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { expect } from 'chai';
import koffi from 'koffi';
import { NodeNetwork } from '../../../src/world/node/node-network.ts';
import { getSystemCalls } from '../../../src/world/node/node-system-calls.ts';
import { urlOfModule } from '../../support/locations.ts';
import { needs } from '../../support/skips.ts';

/** Returns the congestion control of each socket of this process that is bound to the port. */
function listCongestionControls(port: number): string[] {
  const library = koffi.load(null);
  const getsockname = library.func('int getsockname(int, void *, void *)');
  const getsockopt = library.func('int getsockopt(int, int, int, void *, void *)');

  return readdirSync('/proc/self/fd').flatMap((descriptor) => {
    const address = Buffer.alloc(32);
    const name = Buffer.alloc(16);
    getsockname(Number(descriptor), address, Uint32Array.of(address.length));
    const isTcp = getsockopt(Number(descriptor), 6, 13, name, Uint32Array.of(name.length)) === 0;
    return isTcp && address.readUInt16BE(2) === port ? [name.toString().replaceAll('\0', '')] : [];
  });
}

describe('The congestion control of a listener', () => {
  let systemDefault = '';

  before(function () {
    needs(this, 'Linux with koffi', getSystemCalls() !== null);
    systemDefault = readFileSync('/proc/sys/net/ipv4/tcp_congestion_control', 'utf8').trim();
  });

  async function listWithClient(host: string): Promise<string[]> {
    const accepted = Promise.withResolvers<{ destroy(): void }>();
    const listening = await new NodeNetwork().listen(host, 0, accepted.resolve);
    const client = connect(listening.port, '127.0.0.1');
    const [connection] = await Promise.all([accepted.promise, once(client, 'connect')]);
    try {
      return listCongestionControls(listening.port);
    } finally {
      client.destroy();
      connection.destroy();
      await listening.close();
    }
  }

  for (const host of ['127.0.0.1', 'localhost']) {
    it(`is Reno on ${host}, also for its connections`, async () => {
      const names = await listWithClient(host);
      expect(names).to.have.length.above(1);
      expect(new Set(names)).to.deep.equal(new Set(['reno']));
    });
  }

  it("is the system's if other machines can connect", async () => {
    expect(new Set(await listWithClient('0.0.0.0'))).to.deep.equal(new Set([systemDefault]));
  });

  it('does not load koffi, and becomes Reno when something else does', function () {
    this.timeout(60_000);
    const program = `
      import { readdirSync } from 'node:fs';
      import { createRequire } from 'node:module';
      const { NodeNetwork } = await import(${JSON.stringify(urlOfModule('src/world/node/node-network.ts'))});
      const { getSystemCalls } = await import(${JSON.stringify(urlOfModule('src/world/node/node-system-calls.ts'))});
      const require = createRequire(import.meta.url);
      const { port, close } = await new NodeNetwork().listen('127.0.0.1', 0, () => undefined);
      const wasLoaded = Object.keys(require.cache).join().includes('koffi');
      getSystemCalls();
      const koffi = require('koffi');
      console.log(wasLoaded, ...(${listCongestionControls.toString()})(port));
      await close();`;
    expect(execFileSync(process.execPath, ['--input-type=module', '--eval', program], { encoding: 'utf8' })).to.equal(
      'false reno\n',
    );
  });
});
