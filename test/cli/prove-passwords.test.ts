/** The passwords of `--dependency` stay out of the output of `blumfeld prove`. */
import { expect } from 'chai';
import { createPasswordHider } from '../../src/cli/prove/passwords.ts';

describe('the passwords of dependencies', () => {
  it('are hidden in full if one begins with another', () => {
    const hide = createPasswordHider(['redis://app:abc@cache', 'postgres://app:abcdefgh@db']);
    expect(hide('password=abcdefgh, password=abc')).to.equal('password=[hidden], password=[hidden]');
  });
});
