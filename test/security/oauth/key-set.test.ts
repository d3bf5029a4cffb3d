/** How often the keys of a token server are requested, and which of them verifies a token. */
import { expect } from 'chai';
import { type JWK, SignJWT } from 'jose';
import { KeySet, type KeySetOptions } from '../../../src/security/oauth/key-set.ts';
import { checkSignedToken } from '../../../src/security/oauth/signed-tokens.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';

const SECRET = Buffer.alloc(32, 1);
const KEY = { kty: 'oct', kid: 'a', k: SECRET.toString('base64url') };
const OTHER_KEY = { ...KEY, k: Buffer.alloc(32, 2).toString('base64url') };

function createKeySet(keys: readonly JWK[] | undefined, options: Partial<KeySetOptions> = {}) {
  const clock = new VirtualClock();
  const server = {
    keys,
    requestCount: 0,
    async read() {
      server.requestCount++;
      return JSON.stringify({ keys: server.keys });
    },
  };
  const keySet = new KeySet({
    url: 'keys',
    documentFetcher: server,
    tls: undefined,
    clock,
    refreshMs: 1000,
    retryBackoffMs: 10,
    retryBackoffMaxMs: 0,
    ...options,
  });
  return { clock, server, keySet };
}

describe('The keys of a token server', () => {
  for (const [refreshMs, ageMs, requestCount, key] of [
    [60_000, 60_000, 1, KEY],
    [60_000, 60_001, 2, OTHER_KEY],
    [1000, 4000, 2, OTHER_KEY],
  ] as const) {
    it(`are ${key === KEY ? 'still' : 'no longer'} used after ${ageMs} ms`, async () => {
      const { clock, server, keySet } = createKeySet([KEY], { refreshMs });
      await keySet.getKeys();
      server.keys = [OTHER_KEY];
      await clock.advance(ageMs);

      expect([await keySet.getKeys(), server.requestCount]).to.deep.equal([[key], requestCount]);
    });
  }

  it('lose a revoked key while nobody logs in, until the node stops', async () => {
    const stopController = new AbortController();
    const { clock, server, keySet } = createKeySet([KEY], { stopSignal: stopController.signal });
    const advance = async (ms: number): Promise<void> => {
      await clock.advance(ms);
      await new Promise(setImmediate);
    };
    await keySet.getKeys();

    server.keys = [OTHER_KEY];
    await advance(1000);
    server.keys = undefined;
    expect(server.requestCount).to.equal(2);
    await advance(4000);
    expect(await keySet.getKeys()).to.deep.equal([OTHER_KEY]);

    stopController.abort();
    server.requestCount = 0;
    await advance(4000);
    expect(server.requestCount).to.equal(0);
  });

  it('are read from a file for each login', async () => {
    const { server, keySet } = createKeySet([KEY], { url: 'file:///keys.json' });
    await keySet.getKeys();
    server.keys = [OTHER_KEY];
    expect(await keySet.getKeys()).to.deep.equal([OTHER_KEY]);
  });

  it('are not awaited again for a minute after a failure', async () => {
    const { clock, server, keySet } = createKeySet([KEY]);
    await keySet.getKeys();
    server.keys = undefined;
    await clock.advance(100_000);
    await keySet.getKeys();

    server.keys = [OTHER_KEY];
    await clock.advance(60_000);
    expect(await keySet.getKeys()).to.deep.equal([KEY]);
  });

  it('are requested with retries, and for each login while there are none', async () => {
    const { clock, server, keySet } = createKeySet(undefined, { retryBackoffMaxMs: 10 });
    const pendingKeys = keySet.getKeys();
    await new Promise(setImmediate);
    await clock.advance(10);
    expect([await pendingKeys, server.requestCount]).to.deep.equal([[], 2]);

    server.keys = [KEY];
    expect(await keySet.getKeys()).to.deep.equal([KEY]);
  });

  it('are requested once a minute for each of the last 16 unknown ids, and never for a very long id', async () => {
    const { clock, server, keySet } = createKeySet([KEY]);
    const countRequests = async (...keyIds: string[]): Promise<number> => {
      server.requestCount = 0;
      for (const keyId of keyIds) {
        keySet.refreshForMissingKey(keyId);
        await keySet.getKeysAfterRefresh();
      }
      return server.requestCount;
    };

    expect(await countRequests('x'.repeat(1000), 'x'.repeat(1001))).to.equal(1);
    expect(await countRequests(...Array.from('abcdefghijklmnop'), 'a')).to.equal(16);
    expect(await countRequests('q', 'a')).to.equal(2);
    await clock.advance(60_000);
    expect(await countRequests('a', 'a')).to.equal(1);
  });

  it('are selected by id, type, use and algorithm', async () => {
    const settings = { issuer: undefined, audience: [], clockSkewSeconds: 0, scopeClaimName: 'scope', subjectClaimName: 'sub' };
    const verify = async (keys: JWK[], header: object = { kid: 'a' }): Promise<string> => {
      const token = await new SignJWT({ sub: 'alice', iat: 0, exp: 1 })
        .setProtectedHeader({ alg: 'HS256', ...header })
        .sign(SECRET);
      return checkSignedToken(token, 0, createKeySet(keys).keySet, settings).then(({ name }) => name, String);
    };

    for (const difference of [{ kid: 'b' }, { kty: 'RSA' }, { use: 'enc' }])
      expect(await verify([{ ...KEY, ...difference }])).to.include('has no key a');
    for (const key of [KEY, { ...KEY, alg: 'HS256' }])
      expect(await verify([{ ...OTHER_KEY, alg: 'HS512' }, key])).to.equal('alice');
    expect(await verify([{ ...KEY, alg: 'HS512' }])).to.match(/^TokenRefused: .*"alg"/);
    expect(await verify([KEY], {})).to.equal('alice');
  });
});
