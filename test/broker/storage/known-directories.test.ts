import { expect } from 'chai';
import { findReplicasOnEmptiedDisks } from '../../../src/broker/storage/known-directories.ts';
import type { LogDirectory } from '../../../src/log/directories/log-directory.ts';
import type { MetadataImage } from '../../../src/machine/metadata/image.ts';
import { DIRECTORY_LOST, DIRECTORY_UNASSIGNED } from '../../../src/wire/directory-id.ts';
import { FakeFiles } from '../../sim/fake-files.ts';

describe('A replica whose directory was not recorded yet', () => {
  const PATHS = ['/first', '/second'];
  let files: FakeFiles;

  beforeEach(() => {
    files = new FakeFiles();
    for (const path of PATHS) files.makeDirectory(path);
  });

  function findLost(replicas: readonly number[]) {
    const directories = PATHS.map((path) => ({ path, directoryId: `id of ${path}` }) as LogDirectory);
    const partition = { index: 0, replicas, directories: replicas.map(() => DIRECTORY_UNASSIGNED) };
    const image = {
      topicsById: new Map([['orders', { name: 'orders', partitions: new Map([[0, partition]]) }]]),
    } as unknown as MetadataImage;
    return findReplicasOnEmptiedDisks(files, directories, { image, nodeId: 1, isOnlyVoter: false });
  }

  it('is lost if all disks of its broker are empty', () => {
    expect(findLost([1, 2])).to.deep.equal([{ topicId: 'orders', partitionIndex: 0, directoryId: DIRECTORY_LOST }]);
  });

  it('is lost if one disk is empty, and the other lacks its log', () => {
    files.makeDirectory('/second/payments-0');
    expect(findLost([1, 2])).to.have.length(1);
  });

  it('is not lost if no disk is new, since it may have been created while the broker was down', () => {
    for (const path of PATHS) files.writeFile(`${path}/recovery-point-offset-checkpoint`, '0\n0\n');
    expect(findLost([1, 2])).to.deep.equal([]);
  });

  it('is not lost if the broker has kept its log', () => {
    files.makeDirectory('/second/orders-0');
    expect(findLost([1, 2])).to.deep.equal([]);
  });

  it('is not lost if it is the only replica, or that of another broker', () => {
    expect([...findLost([1]), ...findLost([2, 3])]).to.deep.equal([]);
  });
});
