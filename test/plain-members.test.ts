import { expect } from 'chai';
import { withPlainMembers } from '../packaging/plain-members.ts';

describe('The private members in the bundle', () => {
  it('become plain properties, and texts stay as they are', () => {
    const code = "class A { #size = 'é😀.#size'; #grow() { return this.#size; } }";
    expect(withPlainMembers('a.js', code)).to.equal("class A { $size = 'é😀.#size'; $grow() { return this.$size; } }");
  });

  for (const code of ['class A extends B { #size; }', 'x = class extends B { #size; }', 'class A { #a; is = (b) => #a in b; }']) {
    it(`stay private in ${code}`, () => {
      expect(withPlainMembers('a.js', code)).to.equal(code);
    });
  }
});
