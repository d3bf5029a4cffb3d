/** Tests the comparison of metadata logs: which differences between them are allowed, and which are errors. */
import { expect } from 'chai';
import { compareMetadataLogs } from '../../compat/consistency/metadata-logs.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { METADATA_DIRECTORY } from '../../src/log/directories/metadata-topic.ts';
import { LOG_SUFFIX, formatOffsetAsFileNamePrefix } from '../../src/log/segments/segment-names.ts';
import { RecordBatch } from '../../src/wire/record-batch.ts';
import { FakeFiles } from '../sim/fake-files.ts';

/** Each log is a text with one character for each offset. A space stands for a missing batch. */
function compared(logs: readonly string[], endOffset: number) {
  const files = new FakeFiles(() => 0);
  for (const [node, log] of logs.entries()) {
    const batches = [...log.matchAll(/\S/g)].map(({ 0: value, index }) => {
      const record = { key: null, value: Buffer.from(value), timestamp: 1 };
      const bytes = buildBatch({ baseOffset: 0, partitionLeaderEpoch: 0, records: [record] });
      new RecordBatch(bytes).setBaseOffset(index);
      return bytes;
    });
    const folder = `/${node}/${METADATA_DIRECTORY}`;
    files.makeDirectory(folder);
    files.writeFile(`${folder}/${formatOffsetAsFileNamePrefix(log.search(/\S/))}${LOG_SUFFIX}`, Buffer.concat(batches));
  }
  return compareMetadataLogs(files, new Map(logs.map((_log, node) => [node, `/${node}`])), endOffset);
}

describe('Metadata logs', () => {
  it('may start at a snapshot, and may differ after the committed records', () => {
    expect(compared(['abcd', 'abcx', '  c'], 3)).to.deep.include({ equal: 3, differences: [] });
  });

  it('must have all committed records, with the same bytes', () => {
    expect(compared(['abc', 'axc', 'ab', 'a c'], 3).differences).to.deep.equal([
      'the metadata log of node 1 differs from that of node 0 in the batch at offset 1',
      'the metadata log of node 2 ends at offset 2, but is committed up to 3',
      'the metadata log of node 3 has offset 2 in place of 1',
    ]);
  });
});
