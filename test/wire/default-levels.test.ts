import { expect } from 'chai';
import { getDefaultFeatureLevels, getRequiredMetadataLevel } from '../../src/wire/default-levels.ts';

describe('feature levels', () => {
  it('are on by default from their metadata.version on', () => {
    expect([21, 22, 23].map((level) => getDefaultFeatureLevels(level).get('group.version'))).to.deep.equal([0, 1, 1]);
    expect([23, 24, 25].map((level) => getDefaultFeatureLevels(level).get('transaction.version'))).to.deep.equal([0, 2, 2]);
  });

  it('need a metadata.version only if that level depends on it', () => {
    expect([0, 1, 2].map((level) => getRequiredMetadataLevel('eligible.leader.replicas.version', level))).to.deep.equal([
      0, 23, 0,
    ]);
  });
});
