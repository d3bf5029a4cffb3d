import { expect } from 'chai';
import {
  formatCheckpoint,
  formatOffsetCheckpointLine,
  readCheckpoint,
  readOffsetCheckpoint,
} from '../../../src/log/files/checkpoint-file.ts';
import { FakeFiles } from '../../sim/fake-files.ts';

describe('Checkpoint files', () => {
  function holding(content: string): FakeFiles {
    const files = new FakeFiles();
    files.makeDirectory('/d');
    files.writeFile('/d/f', content);
    return files;
  }

  it('have the same format as in Apache Kafka', () => {
    const written = formatCheckpoint(
      [
        { topic: 'codecs', partition: 4, offset: 20 },
        { topic: 'with-dash', partition: 0, offset: 0 },
      ].map(formatOffsetCheckpointLine),
    );
    expect(written).to.equal('0\n2\ncodecs 4 20\nwith-dash 0 0\n');
    expect([...readOffsetCheckpoint(holding(written), '/d/f')]).to.deep.equal([
      ['codecs-4', 20],
      ['with-dash-0', 0],
    ]);
    expect(formatCheckpoint([])).to.equal('0\n0\n');
  });

  it('are ignored if they are missing or empty, or have another version or a wrong number of entries', () => {
    for (const content of ['', '1\n0\n', '0\n2\na 0 1\n', '0\nx\n'])
      expect(readCheckpoint(holding(content), '/d/f')).to.equal(undefined);
    expect(readCheckpoint(holding(''), '/d/other')).to.equal(undefined);
  });
});

describe('A checkpoint of offsets', () => {
  it('skips lines without a valid offset', () => {
    const files = new FakeFiles();
    files.writeFile('/file', formatCheckpoint(['a', 'b 0', 'c 0 x', 'd 0 7']));
    expect([...readOffsetCheckpoint(files, '/file')]).to.deep.equal([['d-0', 7]]);
  });
});
