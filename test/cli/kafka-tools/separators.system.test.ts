import { expect } from 'chai';
import { compileSeparator, scanLikeJava, splitLikeJava } from '../../../src/cli/kafka-tools/separators.ts';

const compile = (pattern: string): RegExp => compileSeparator('separator', pattern);

describe("Java's regular expressions", () => {
  it('split without groups, and without empty parts at the end', () => {
    expect(splitLikeJava(',a;;b,,', compile('(,|;)'))).to.deep.equal(['', 'a', '', 'b']);
    expect(splitLikeJava('ab', compile('|'))).to.deep.equal(['a', 'b']);
    expect(splitLikeJava(',', compile(','))).to.deep.equal([]);
    expect(splitLikeJava('', compile(','))).to.deep.equal(['']);
  });

  it('scan with one delimiter before each token', () => {
    expect(scanLikeJava('\na\n\nb\n', compile('\\n'))).to.deep.equal(['a', '', 'b']);
    expect(scanLikeJava('a,,b', compile(',*'))).to.deep.equal(['a', 'b']);
    expect(scanLikeJava('a\nb', compile('\\A'))).to.deep.equal(['a\nb']);
  });

  it('keep their meaning where JavaScript has another', () => {
    const matchesOf = (pattern: string): string => 'a.*;]}-\u00a0 b'.match(compile(pattern))?.join('') ?? '';
    const patterns = ['\\Q.*\\E', '\\;', ']}{1}', '[]a]', '\\s', '[\\s-a]'];
    expect(patterns.map(matchesOf)).to.deep.equal(['.*', ';', ']}', 'a]', ' ', 'a- ']);
  });

  it('are refused if they are invalid, or if only Java supports them', () => {
    for (const pattern of ['(', '*', '\\', ',++', '(?i)a', '(?i:a)', '(a)\\1', '\\p{Alpha}', '[a[b]]', '[a&&b]', '\\h']) {
      expect(() => compile(pattern), pattern).to.throw(`separator is a regular expression, and '${pattern}' is invalid or`);
    }
  });
});
