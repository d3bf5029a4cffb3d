import { expect } from 'chai';
import { createTopicNameNormalizer } from '../../../src/prove/comparing/topic-names.ts';

const named = (first: readonly string[], second: readonly string[], third: readonly string[]): readonly string[] =>
  third.map(createTopicNameNormalizer(new Set(first), new Set(second)));

describe('Names of topics in several runs', () => {
  it('replace the random part', () => {
    const topics = ['orders-8f2a', 'orders-paid-77', 'invoices'];
    expect(
      named(topics, ['invoices', 'orders-paid-19', 'orders-8c31'], ['orders-11', 'orders-paid-3', 'invoices']),
    ).to.deep.equal(['orders-*', 'orders-paid-*', 'invoices']);
  });

  it('stay the same if they have nothing in common', () => {
    expect(named(['a1'], ['b2'], ['a1', 'c3'])).to.deep.equal(['a1', 'c3']);
  });
});
