import { expect } from 'chai';
import { listenHttp } from '../../../src/world/node/node-http.ts';

describe('HTTP server', () => {
  it('returns an error that names the code which cannot be loaded', async () => {
    const listening = await listenHttp('localhost', 0, () => Promise.reject(new Error("Cannot find module 'x'")));
    const response = await fetch(`http://localhost:${listening.port}/`);
    expect([response.status, await response.text()]).to.deep.equal([500, "This cannot be loaded: Cannot find module 'x'\n"]);
    await listening.close();
  });

  it('keeps unused connections open for a minute', async () => {
    const listening = await listenHttp('localhost', 0, async () => async () => ({ status: 200, headers: {}, body: '' }));
    const { headers } = await fetch(`http://localhost:${listening.port}/`);
    await listening.close();
    expect(headers.get('keep-alive')).to.equal('timeout=60');
  });

  it('keeps its code and its connections if one connection gets no certificate', async () => {
    let loaded = 0;
    const load = () => {
      loaded++;
      return Promise.resolve(() => Promise.resolve({ status: 200, headers: {}, body: '' }));
    };
    const tls = () =>
      Promise.resolve({
        get terms(): never {
          throw new Error('no broker runs');
        },
        failed: () => undefined,
      });
    const listening = await listenHttp('localhost', 0, load, { loadTlsListener: tls });
    for (let request = 0; request < 2; request++) {
      const response = await fetch(`http://localhost:${listening.port}/`);
      expect(await response.text()).to.equal('This cannot be loaded: no broker runs\n');
    }
    expect(loaded).to.equal(1);
    await listening.close();
  });
});
