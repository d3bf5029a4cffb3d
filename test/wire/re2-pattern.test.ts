import { expect } from 'chai';
import { findPatternError, compileRe2Pattern, isExpensiveRe2Pattern } from '../../src/wire/re2-pattern.ts';
import { withinCpuTime } from '../support/cpu-time.ts';

describe('RE2 patterns', () => {
  it('match entire texts', () => {
    expect(compileRe2Pattern('tx-[0-9]+')?.matches('tx-12')).to.equal(true);
    expect(compileRe2Pattern('tx-[0-9]+')?.matches('my-tx-12')).to.equal(false);
    expect(compileRe2Pattern('(?i)TX|b')?.matches('tx')).to.equal(true);
  });

  it('may nest more than 250 groups, as in Apache Kafka, which re2js refuses from 2.12 on', () => {
    expect(compileRe2Pattern(`${'('.repeat(300)}a${')'.repeat(300)}`)?.matches('a')).to.equal(true);
  });

  for (const pattern of ['[', '(?=a)', '(a)\\1', 'a{2000}', '*']) {
    it(`${pattern} is invalid`, () => expect(compileRe2Pattern(pattern)).to.equal(undefined));
  }

  it('cause the same error messages as in Apache Kafka if they are invalid', () => {
    expect(findPatternError('a)')).to.equal('regexp/syntax: internal error');
    expect(findPatternError('a{*')).to.equal('invalid nested repetition operator');
    for (const valid of ['[{*]', '\\{*', '\\Q{*\\E', 'a{b*', 'a{2}']) expect(findPatternError(valid), valid).to.equal(undefined);
  });

  it('treat an escaped character beyond ASCII as the character itself', () => {
    expect(compileRe2Pattern('\\é[\\ß]')?.matches('éß')).to.equal(true);
    expect(compileRe2Pattern('\\Q\\é\\E')?.matches('\\é')).to.equal(true);
  });

  it(
    'are parsed in linear time',
    withinCpuTime(2000, () => {
      expect(findPatternError(`\\é${'['.repeat(200_000)}`)).to.equal('missing closing ]');
    }),
  );

  it('match in linear time, even if they would make a backtracking engine hang', () => {
    expect(compileRe2Pattern('(a*)*b')?.matches('a'.repeat(50_000))).to.equal(false);
  });
});

describe('large patterns', () => {
  it('have more than 500 characters, with their repetitions and Unicode classes', () => {
    expect(['a'.repeat(500), 'aaaaaa{50}', '\\pL'].filter(isExpensiveRe2Pattern)).to.deep.equal([]);
    for (const pattern of ['a'.repeat(501), 'aaaaaa{51}', '\\pL{10}'])
      expect(isExpensiveRe2Pattern(pattern), pattern).to.equal(true);
  });
});
