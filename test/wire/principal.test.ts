import { expect } from 'chai';
import { ANONYMOUS_PRINCIPAL, isSamePrincipal, parsePrincipal } from '../../src/wire/principal.ts';

describe('principals', () => {
  it('are split at the first colon', () => {
    expect(['User:a:b', ':a', 'alice'].map(parsePrincipal)).to.deep.equal([
      { type: 'User', name: 'a:b' },
      { type: '', name: 'a' },
      undefined,
    ]);
  });

  it('are the same if their type and name are', () => {
    const others = [{}, { type: 'Group' }, { name: 'alice' }].map((change) => ({ ...ANONYMOUS_PRINCIPAL, ...change }));
    expect(others.map((other) => isSamePrincipal(ANONYMOUS_PRINCIPAL, other))).to.deep.equal([true, false, false]);
  });
});
