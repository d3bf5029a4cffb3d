import { expect } from 'chai';
import { needsChunkedStringify, stringifyInChunks } from '../../src/basics/json-pieces.ts';

describe('JSON in pieces', () => {
  it('is the text of JSON.stringify, in pieces of a limited length', () => {
    const smileys = '😀'.repeat(300_000);
    const value = {
      missing: undefined,
      messages: [{ value: smileys, at: new Date(0) }, undefined, { '"key"': `a${smileys}`, headers: [] }, '"\n'.repeat(200_000)],
      next: null,
    };
    const pieces = [...stringifyInChunks(value)];
    expect(pieces.join('') === JSON.stringify(value)).to.equal(true);
    expect(Math.max(...pieces.map(({ length }) => length))).to.be.below(800_000);
  });

  it('is needed for many short texts, and not for a few', () => {
    const textsOf = (length: number): string[] => Array.from({ length }, () => 'x'.repeat(1000));
    expect([needsChunkedStringify({ texts: textsOf(10) }), needsChunkedStringify({ texts: textsOf(1000) })]).to.deep.equal([
      false,
      true,
    ]);
  });
});
