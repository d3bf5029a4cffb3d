import { expect } from 'chai';
import { ProducerEntry } from '../../../src/log/producers/producer-entry.ts';
import { ProducerSnapshots } from '../../../src/log/producers/snapshot-store.ts';
import { FakeFiles } from '../../sim/fake-files.ts';

function written(...offsets: readonly number[]): { readonly files: FakeFiles; readonly snapshots: ProducerSnapshots } {
  const files = new FakeFiles();
  files.makeDirectory('/d');
  const snapshots = new ProducerSnapshots(files, '/d', []);
  for (const offset of offsets) snapshots.write(offset, [new ProducerEntry(offset, 0)]);
  return { files, snapshots };
}

const offsetsIn = (files: FakeFiles): number[] =>
  files
    .list('/d')
    .map(({ name }) => Number(name.slice(0, 20)))
    .toSorted((a, b) => a - b);

describe('Producer snapshots', () => {
  it('are found among the other files in the directory', () => {
    const { files } = written(7, 3);
    const names = [...files.list('/d').map(({ name }) => name), '00000000000000000009.log', 'x.snapshot'];
    expect(new ProducerSnapshots(files, '/d', names).latestOffset).to.equal(7);
  });

  it('are read from the newest valid file, and corrupt files are removed', () => {
    const { files, snapshots } = written(1, 2, 3);
    for (const offset of [2, 3]) files.writeFile(`/d/${String(offset).padStart(20, '0')}.snapshot`, Buffer.from('no snapshot'));
    const latest = snapshots.readLatest();
    expect(latest?.offset).to.equal(1);
    expect(latest?.entries.map(({ producerId }) => producerId)).to.deep.equal([1]);
    expect(offsetsIn(files)).to.deep.equal([1]);
  });

  it('are removed if they have no segment, except for the newest one after all segments', () => {
    const { files, snapshots } = written(1, 2, 3, 4, 5);
    snapshots.removeStraySnapshots([0, 2, 4]);
    expect(offsetsIn(files)).to.deep.equal([2, 4, 5]);
    snapshots.removeStraySnapshots([0, 2, 5]);
    expect(offsetsIn(files)).to.deep.equal([2, 5]);
  });

  it('are removed if they are outside the log', () => {
    const { files, snapshots } = written(1, 2, 3, 4);
    snapshots.removeOutsideRange(1, 3);
    expect(offsetsIn(files)).to.deep.equal([2, 3]);
    expect(snapshots.latestOffset).to.equal(3);
  });

  it('are written again after `invalidateAfter` only if their content has changed', () => {
    const { files, snapshots } = written(1, 2, 3, 4);
    snapshots.invalidateAfter(1);
    expect(snapshots.latestOffset).to.equal(1);
    expect(offsetsIn(files)).to.deep.equal([1, 2, 3, 4]);
    const writes: string[] = [];
    const write = files.writeFile.bind(files);
    files.writeFile = (path, content) => {
      writes.push(path);
      write(path, content);
    };
    snapshots.write(2, [new ProducerEntry(2, 0)]);
    snapshots.write(3, [new ProducerEntry(33, 0)]);
    expect(writes).to.deep.equal(['/d/00000000000000000003.snapshot']);
    snapshots.removeInvalidatedFiles();
    expect(offsetsIn(files)).to.deep.equal([1, 2, 3]);
    expect(snapshots.readLatest()?.entries.map(({ producerId }) => producerId)).to.deep.equal([33]);
  });

  it('can be kept in memory without a file', () => {
    const { files, snapshots } = written(1);
    snapshots.keepInMemory(3, [new ProducerEntry(33, 0)]);
    expect(snapshots.readLatest()?.entries.map(({ producerId }) => producerId)).to.deep.equal([33]);
    expect(offsetsIn(files)).to.deep.equal([1]);
    snapshots.dropInMemorySnapshot();
    expect(snapshots.latestOffset).to.equal(1);
  });

  it('have a new path after their directory is renamed, and can be released only once', () => {
    const { snapshots } = written(4);
    snapshots.relocate('/e');
    expect(snapshots.detachSnapshotFile(4)).to.equal('/e/00000000000000000004.snapshot');
    expect(snapshots.detachSnapshotFile(4)).to.equal(undefined);
    expect(snapshots.latestOffset).to.equal(undefined);
  });
});

describe('Producer snapshots around an offset', () => {
  it('are removed below the log start offset, and in the last segment except for the newest', () => {
    const { files, snapshots } = written(1, 3, 4, 5);
    snapshots.removeOutsideRange(2, 9);
    snapshots.removeStraySnapshots([1, 3]);
    expect(offsetsIn(files)).to.deep.equal([3, 5]);
  });

  it('are doubted only above it, each until it is written again', () => {
    const { files, snapshots } = written(1, 2, 3, 4);
    snapshots.invalidateAfter(2);
    expect([3, 4, 5].filter((offset) => snapshots.hasSnapshotsAfter(offset))).to.deep.equal([3]);
    snapshots.write(4, []);
    expect([snapshots.removeInvalidatedFiles(), snapshots.removeInvalidatedFiles(), offsetsIn(files)]).to.deep.equal([
      true,
      false,
      [1, 2, 4],
    ]);
  });

  it('are independent of the one in memory', () => {
    const { snapshots } = written(1, 5);
    snapshots.keepInMemory(3, []);
    expect(snapshots.readLatest()?.offset).to.equal(5);
    for (const offset of [1, 5]) snapshots.remove(offset);
    expect(snapshots.readLatest()).to.deep.equal({ offset: 3, entries: [] });
    snapshots.dropInMemorySnapshot();
    expect(snapshots.readLatest()).to.equal(undefined);
    snapshots.write(3, [new ProducerEntry(1, 0)]);
    expect(snapshots.readLatest()?.entries).to.have.length(1);
  });
});
