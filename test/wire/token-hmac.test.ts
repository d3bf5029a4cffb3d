import { expect } from 'chai';
import { matchesTokenHmac, computeTokenHmac, getTokenSecretKey } from '../../src/wire/token-hmac.ts';

describe('the HMAC of a delegation token', () => {
  it('needs a secret key that is not empty', () => {
    expect([null, '', 'key'].map((value) => getTokenSecretKey({ optional: () => value }))).to.deep.equal([
      undefined,
      undefined,
      'key',
    ]);
  });

  it('is HMAC-SHA-512 of the token id, as in RFC 4231, and is computed once', () => {
    const token = { tokenId: 'what do ya want for nothing?' };
    expect(computeTokenHmac(token, 'Jefe').toString('hex')).to.match(/^164b7a7bfcf819e2e395fbe73b56e0a3/);
    expect(computeTokenHmac(token, 'Jefe')).to.equal(computeTokenHmac(token, 'Jefe'));
  });

  it('is refused with another length, content or secret key', () => {
    const token = { tokenId: 'id' };
    const hmac = computeTokenHmac(token, 'key');
    expect(matchesTokenHmac(token, 'key', hmac)).to.equal(true);
    expect(matchesTokenHmac(token, 'other', hmac)).to.equal(false);
    for (const size of [63, 65]) expect(matchesTokenHmac(token, 'key', Buffer.alloc(size, hmac))).to.equal(false);
  });
});
