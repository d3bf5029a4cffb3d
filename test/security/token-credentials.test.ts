/** SCRAM credentials of delegation tokens. The password is the token's HMAC, and the principal is the token's owner. */
import { expect } from 'chai';
import { pbkdf2Sync } from 'node:crypto';
import { createScramCredentialLookup } from '../../src/security/sasl/scram-credentials.ts';
import { deriveScramKeys } from '../../src/wire/scram-keys.ts';
import { NodeRandom } from '../../src/world/node/node-random.ts';
import { TokenBroker, userAt } from '../support/token-broker.ts';

const random = new NodeRandom();

describe('SCRAM credentials of delegation tokens', () => {
  for (const [id, hash, bytes] of [
    [1, 'sha256', 32],
    [2, 'sha512', 64],
  ] as const) {
    it(`accept the token's HMAC as the password with ${hash}`, async () => {
      const { image, ...broker } = await withToken();
      const of = createScramCredentialLookup({ id, name: hash, sizeInBytes: bytes }, new Map(), 'sesame');
      const credential = await of({ user: broker.tokenId, isDelegationToken: true }, { image, random });
      expect(credential).to.include({ delegationTokenOwner: 'alice', expiresAtMs: 86_400_000, iterations: 4096 });
      const { salt = Buffer.alloc(0), storedKey } = credential ?? {};
      const salted = pbkdf2Sync(broker.hmac.toString('base64'), salt, 4096, bytes, hash);
      expect(storedKey).to.deep.equal(deriveScramKeys(hash, salted).storedKey);
      expect(await of({ user: broker.tokenId, isDelegationToken: true }, { image, random })).to.deep.equal(credential);
    });
  }

  it('exist only if the token exists and a secret key is configured', async () => {
    const { image, tokenId, hmac, broker } = await withToken();
    const sha256 = { id: 1, name: 'sha256', sizeInBytes: 32 };
    const of = (user: string, key?: string) =>
      createScramCredentialLookup(sha256, new Map(), key)({ user, isDelegationToken: true }, { image, random });
    expect([of('nothing', 'sesame'), of(tokenId), of(tokenId, '')]).to.deep.equal([undefined, undefined, undefined]);
    await broker.ask(userAt('alice'), 'expireDelegationToken', 2, { hmac, expiryTimePeriodMs: -1 });
    expect(of(tokenId, 'sesame')).to.equal(undefined);
  });
});

async function withToken() {
  const broker = new TokenBroker();
  const { tokenId, hmac } = await broker.issue('alice');
  return { broker, image: broker.image, tokenId, hmac };
}
