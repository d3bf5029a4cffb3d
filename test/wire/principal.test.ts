import { expect } from 'chai';
import { ANONYMOUS, isSamePrincipal, principalOfText } from '../../src/wire/principal.ts';

describe('principals', () => {
  it('are split at the first colon', () => {
    expect(['User:a:b', ':a', 'alice'].map(principalOfText)).to.deep.equal([
      { type: 'User', name: 'a:b' },
      { type: '', name: 'a' },
      undefined,
    ]);
  });

  it('are the same if their type and name are', () => {
    const others = [{}, { type: 'Group' }, { name: 'alice' }].map((change) => ({ ...ANONYMOUS, ...change }));
    expect(others.map((other) => isSamePrincipal(ANONYMOUS, other))).to.deep.equal([true, false, false]);
  });
});
