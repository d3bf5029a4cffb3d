import { expect } from 'chai';
import { createNativeModuleLoader } from '../../../src/wire/compression/native-module.ts';

describe('a missing native module', () => {
  it('is replaced by its fallback, which is created once', () => {
    let calls = 0;
    const load = createNativeModuleLoader('./missing.node', () => ++calls);
    expect([calls, load(), load()]).to.deep.equal([0, 1, 1]);
  });
});
