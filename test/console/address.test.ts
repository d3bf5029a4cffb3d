import { expect } from 'chai';
import { buildPageUrl, parsePageLocation } from '../../src/console/address.ts';

const read = (address: string): unknown => {
  const { pathname, search } = new URL(address, 'http://localhost');
  return parsePageLocation(pathname, search);
};

describe('addresses of the console', () => {
  for (const name of ['billing', 'a/b', '..', '.', '~..', '~', '%2E', 'a b?c#d', '日本', '<img src=x>', '~a'])
    it(`preserve the name ${name} in a browser`, () => {
      expect(read(buildPageUrl(['groups', name], { open: name }))).to.deep.equal({
        path: ['groups', name],
        query: { open: name },
      });
    });

  it('omit undefined and empty parameters', () => {
    expect(buildPageUrl(['topics'], { filter: '', internal: undefined, partition: 0 })).to.equal('/topics?partition=0');
  });

  it('keep invalid percent-encoding as text', () => {
    expect(parsePageLocation('/topics/%zz', '')).to.deep.equal({ path: ['topics', '%zz'], query: {} });
  });
});
