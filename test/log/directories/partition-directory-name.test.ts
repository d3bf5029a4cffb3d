import { expect } from 'chai';
import {
  parsePartitionDirectoryName,
  generateDeletedOrStrayDirName,
} from '../../../src/log/directories/partition-directory-name.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';

describe('Names of partition directories', () => {
  it('contain the topic, partition and state', () => {
    expect(parsePartitionDirectoryName('with-dash-12')).to.deep.equal({ topic: 'with-dash', partition: 12, state: 'live' });
    expect(parsePartitionDirectoryName('gone-0.b4ce2c1c299c429699c329ec3e724822-delete')).to.deep.equal({
      topic: 'gone',
      partition: 0,
      state: 'delete',
    });
    expect(parsePartitionDirectoryName('a.b-3.b4ce2c1c299c429699c329ec3e724822-stray')).to.deep.equal({
      topic: 'a.b',
      partition: 3,
      state: 'stray',
    });
    expect(parsePartitionDirectoryName('t-1.b4ce2c1c299c429699c329ec3e724822-future')?.state).to.equal('future');
  });

  it('are distinguished from other names', () => {
    for (const name of ['topic', 'topic-', '-1', 'topic-x', 'topic-1.abc-delete', 'lost+found', '.hidden']) {
      expect(parsePartitionDirectoryName(name), name).to.equal(undefined);
    }
  });

  it('are not longer than file systems allow', () => {
    const random = new SeededRandom(1);
    const long = generateDeletedOrStrayDirName('t'.repeat(249), 7, 'delete', random);
    expect(long).to.have.length(255);
    expect(parsePartitionDirectoryName(long)).to.deep.include({ partition: 7, state: 'delete' });
    expect(parsePartitionDirectoryName(generateDeletedOrStrayDirName('orders', 7, 'stray', random))).to.deep.equal({
      topic: 'orders',
      partition: 7,
      state: 'stray',
    });
  });
});
