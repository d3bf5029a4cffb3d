import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { asError, isError, getErrorMessage } from '../../src/basics/thrown.ts';

describe('thrown values', () => {
  it('are recognized as errors even if they come from another realm', () => {
    const foreign: unknown = runInNewContext("new TypeError('of another realm')");
    expect(foreign).not.to.be.instanceOf(Error);
    expect(isError(foreign)).to.equal(true);
    expect(asError(foreign)).to.equal(foreign);
    expect(getErrorMessage(foreign)).to.equal('of another realm');
    for (const other of ['text', undefined, null, 7, {}, { message: 'a fact' }]) {
      expect(isError(other)).to.equal(false);
      expect(getErrorMessage(other)).to.equal(String(other));
      expect(asError(other).message).to.equal(String(other));
    }
  });
});
