import { expect } from 'chai';
import { LeaderEpochs } from '../../src/log/leader-epochs.ts';
import { FakeFiles } from '../sim/fake-files.ts';

async function epochsOf(...entries: readonly (readonly [number, number])[]): Promise<{ epochs: LeaderEpochs; files: FakeFiles }> {
  const files = new FakeFiles();
  files.makeDirectory('/d');
  const epochs = new LeaderEpochs(files, '/d');
  for (const [epoch, startOffset] of entries) epochs.assign(epoch, startOffset);
  epochs.save();
  await epochs.waitUntilSaved();
  return { epochs, files };
}

describe('LeaderEpochs', () => {
  it('writes and reads the same file format as Apache Kafka', async () => {
    const { files, epochs } = await epochsOf([0, 0], [2, 116], [3, 169]);
    expect(files.readFile('/d/leader-epoch-checkpoint').toString()).to.equal('0\n3\n0 0\n2 116\n3 169\n');
    expect(new LeaderEpochs(files, '/d').entries()).to.deep.equal(epochs.entries());
  });

  it('finds the end offset of an epoch', async () => {
    const { epochs } = await epochsOf([1, 10], [3, 20], [5, 30]);
    expect(epochs.findEpochEndOffset(5, 40)).to.deep.equal({ leaderEpoch: 5, endOffset: 40 });
    expect(epochs.findEpochEndOffset(4, 40)).to.deep.equal({ leaderEpoch: 3, endOffset: 30 });
    expect(epochs.findEpochEndOffset(3, 40)).to.deep.equal({ leaderEpoch: 3, endOffset: 30 });
    expect(epochs.findEpochEndOffset(0, 40)).to.deep.equal({ leaderEpoch: 0, endOffset: 10 });
    expect(epochs.findEpochEndOffset(6, 40)).to.deep.equal({ leaderEpoch: -1, endOffset: -1 });
    expect(epochs.findEpochEndOffset(-1, 40)).to.deep.equal({ leaderEpoch: -1, endOffset: -1 });
  });

  it('finds the epoch of an offset', async () => {
    const { epochs } = await epochsOf([1, 10], [3, 20]);
    expect([9, 10, 19, 20, 99].map((offset) => epochs.findEpochForOffset(offset))).to.deep.equal([-1, 1, 1, 3, 3]);
  });

  it('removes entries that conflict with a new entry', async () => {
    const { epochs } = await epochsOf([1, 10], [2, 20], [3, 30]);
    epochs.assign(4, 20);
    expect(epochs.entries()).to.deep.equal([
      { epoch: 1, startOffset: 10 },
      { epoch: 4, startOffset: 20 },
    ]);
    epochs.assign(4, 25);
    expect(epochs.latestEntry).to.deep.equal({ epoch: 4, startOffset: 20 });
  });

  it('removes or shortens epochs when the log is truncated at either end', async () => {
    const { epochs } = await epochsOf([1, 10], [2, 20], [3, 30]);
    epochs.truncateFromEnd(30);
    expect(epochs.latestEpoch).to.equal(2);
    epochs.truncateFromStart(25);
    expect(epochs.entries()).to.deep.equal([{ epoch: 2, startOffset: 25 }]);
  });

  it('saves entries that are added during a save', async () => {
    const { epochs, files } = await epochsOf([0, 0]);
    for (let i = 1; i < 50; i++) {
      epochs.assign(i, i * 2);
      epochs.save();
      if (i % 7 === 0) await Promise.resolve();
    }
    await epochs.waitUntilSaved();
    expect(new LeaderEpochs(files, '/d').entries()).to.deep.equal(epochs.entries());
  });

  it('writes its file only when `save` is called', async () => {
    const { epochs, files } = await epochsOf([0, 0], [1, 5]);
    epochs.assign(2, 9);
    epochs.truncateFromStart(3);
    await epochs.waitUntilSaved();
    expect(files.readFile('/d/leader-epoch-checkpoint').toString()).to.equal('0\n2\n0 0\n1 5\n');
    epochs.save();
    await epochs.waitUntilSaved();
    expect(files.readFile('/d/leader-epoch-checkpoint').toString()).to.equal('0\n3\n0 3\n1 5\n2 9\n');
  });

  it('starts empty if its file is corrupt', () => {
    const files = new FakeFiles();
    files.makeDirectory('/d');
    files.writeFile('/d/leader-epoch-checkpoint', '0\n2\n1 0\n');
    expect(new LeaderEpochs(files, '/d').entries()).to.deep.equal([]);
  });
});

describe('LeaderEpochs at the boundaries of an epoch', () => {
  const cases: readonly (readonly [string, (epochs: LeaderEpochs) => void, string | undefined])[] = [
    ['the same start', (epochs) => epochs.assign(3, 20), undefined],
    ['a later start', (epochs) => epochs.assign(3, 21), undefined],
    ['an earlier start', (epochs) => epochs.assign(3, 19), '1@10 3@19'],
    ['an older epoch', (epochs) => epochs.assign(2, 21), '1@10 2@21'],
    // Apache Kafka moves the start. Here recovery uses this call to remove an epoch whose records were lost.
    ['another record of the previous epoch', (epochs) => epochs.assign(1, 20), '1@10'],
    ['a negative epoch', (epochs) => epochs.assign(-1, 30), undefined],
    ['a negative offset', (epochs) => epochs.assign(4, -1), undefined],
    ['a log end above the last start', (epochs) => epochs.truncateFromEnd(21), undefined],
    ['a log start below the first epoch', (epochs) => epochs.truncateFromStart(9), undefined],
    ['a log start at the first epoch', (epochs) => epochs.truncateFromStart(10), undefined],
    ['a log start below the second epoch', (epochs) => epochs.truncateFromStart(19), '1@19 3@20'],
    ['a log start at the second epoch', (epochs) => epochs.truncateFromStart(20), '3@20'],
    ['a restart of the log', (epochs) => epochs.clear(), ''],
  ];
  for (const [what, change, expected] of cases) {
    it(`${expected === undefined ? 'ignores' : 'saves'} ${what}`, async () => {
      const { epochs } = await epochsOf([1, 10], [3, 20]);
      change(epochs);
      epochs.save();
      expect(epochs.isSaving).to.equal(expected !== undefined);
      expect(
        epochs
          .entries()
          .map(({ epoch, startOffset }) => `${epoch}@${startOffset}`)
          .join(' '),
      ).to.equal(expected ?? '1@10 3@20');
    });
  }

  it('does not take a bug during a save for a failure of the disk', async () => {
    const { epochs, files } = await epochsOf([1, 10]);
    files.replaceFile = () => Promise.reject(new TypeError('bug'));
    epochs.clear();
    epochs.save();
    expect(await epochs.waitUntilSaved().catch(String)).to.equal('TypeError: bug');
  });

  it('reports a failed save to an owner that arrives later', async () => {
    const { epochs, files } = await epochsOf([1, 10]);
    files.failAfter(1, 'EIO');
    epochs.clear();
    epochs.save();
    await epochs.waitUntilSaved();
    const codes: string[] = [];
    epochs.setFailureHandler({ fail: ({ code }) => void codes.push(code) });
    expect(codes).to.deep.equal(['EIO']);
  });
});
