import { expect } from 'chai';
import { parseRegistryAddress } from '../../../src/registry/client/registry-address.ts';

describe('the address of a schema registry', () => {
  for (const [login, expected] of [
    ['', undefined],
    ['KEY@', 'KEY:'],
    ['KEY:a/b+c=@', 'KEY:a/b+c='],
    ['KEY:/secret@', 'KEY:/secret'],
    ['KEY:123/secret@', 'KEY:123/secret'],
    ['ann@shop:a?b#c\\d@', 'ann@shop:a?b#c\\d'],
    ['KEY:a%2Fb%25@', 'KEY:a/b%'],
  ] as const) {
    it(`keeps the login "${login}" out of its URL`, () => {
      expect(parseRegistryAddress(`https://${login}registry:8081/contexts/a/`)).to.deep.equal({
        url: 'https://registry:8081/contexts/a',
        login: expected,
      });
    });
  }

  for (const text of ['registry:8081', 'https://KEY:100%@registry', 'https://KEY:secret@', 'https://registry/?a=b']) {
    it(`is not ${text}`, () => expect(parseRegistryAddress(text)).to.equal(undefined));
  }
});
