import { expect } from 'chai';
import { sanitizeToSingleLine, sanitizeText } from '../../src/console/sanitize.ts';

describe('untrusted text', () => {
  it('makes invisible and bidirectional characters visible', () => {
    expect(sanitizeText('user\u202Egpj.exe')).to.equal('user\\u202egpj.exe');
    expect(sanitizeText('pay\u200Bments\u0000')).to.equal('pay\\u200bments\\u0000');
  });

  it('keeps markup, line breaks and joined emoji', () => {
    for (const text of ['<b>bold</b>&amp;', 'a\n\tb', '👩‍🚀 naïve עברית']) expect(sanitizeText(text)).to.equal(text);
  });

  it('fits on one line', () => {
    expect(sanitizeToSingleLine('{\n  "id": 1\n}')).to.equal('{ "id": 1 }');
  });
});
