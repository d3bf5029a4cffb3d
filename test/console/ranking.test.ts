import { expect } from 'chai';
import { rankMatches } from '../../src/console/shell/ranking.ts';

const names = (text: string): string[] =>
  rankMatches(
    ['user-orders', 'orders', 'preorders', 'payments', 'o-r-d'].map((name) => ({ kind: 'topic', name })),
    text,
  ).map(({ name }) => name);

describe('the search', () => {
  it('ranks prefixes of names first, then prefixes of words, then other matches', () => {
    expect(names('ord')).to.deep.equal(['orders', 'user-orders', 'preorders', 'o-r-d']);
    expect(names(' PAY')).to.deep.equal(['payments']);
  });

  it('returns everything for an empty text, and nothing for a text without matches', () => {
    expect(names('')).to.have.length(5);
    expect(names('zebra')).to.deep.equal([]);
  });

  it('keeps the original order for an empty text', () => {
    const names = ['Topics', 'lines', 'a'].map((name) => ({ kind: 'page', name }));
    expect(rankMatches(names, ' ')).to.deep.equal(names);
  });
});
