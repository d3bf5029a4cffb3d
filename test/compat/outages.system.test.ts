/** Tests when the consistency checker accepts a Metadata response without brokers. */
import { expect } from 'chai';
import { mayListNoBrokers, type Outage, outagesIn } from '../../compat/consistency/outages.ts';
import { METADATA_DIRECTORY } from '../../src/log/directories/metadata-topic.ts';
import { LOG_SUFFIX, formatOffsetAsFileNamePrefix } from '../../src/log/segments/segment-names.ts';
import { type MetadataRecordDraft, writeMetadataRecord } from '../../src/wire/metadata-record.ts';
import { RecordBatch } from '../../src/wire/record-batch.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { FakeFiles } from '../sim/fake-files.ts';

const ANY_UUID = 'AAAAAAAAAAAAAAAAAAAAAQ';

const register = (brokerId: number): MetadataRecordDraft => ({
  kind: 'RegisterBrokerRecord',
  value: { brokerId, brokerEpoch: 1, incarnationId: ANY_UUID, endPoints: [], features: [], rack: null, fenced: true },
});
const change = (brokerId: number, fenced: number): MetadataRecordDraft => ({
  kind: 'BrokerRegistrationChangeRecord',
  value: { brokerId, brokerEpoch: 1, fenced },
});
const fence = (brokerId: number): MetadataRecordDraft => change(brokerId, 1);
const unfence = (brokerId: number): MetadataRecordDraft => change(brokerId, -1);

/** The timestamp of each record is its offset. */
function outagesOf(records: readonly MetadataRecordDraft[], endOffset = records.length): Outage[] {
  const batches = records.map((draft, offset) => {
    const record = { key: null, value: writeMetadataRecord(draft, 0), timestamp: offset };
    const bytes = buildBatch({ baseOffset: 0, partitionLeaderEpoch: 0, records: [record] });
    new RecordBatch(bytes).setBaseOffset(offset);
    return bytes;
  });

  const files = new FakeFiles(() => 0);
  const folder = `/data/${METADATA_DIRECTORY}`;
  files.makeDirectory(folder);
  files.writeFile(`${folder}/${formatOffsetAsFileNamePrefix(0)}${LOG_SUFFIX}`, Buffer.concat(batches));
  return outagesIn(files, '/data', endOffset);
}

describe('an outage of all brokers', () => {
  const started = [register(1), register(2), unfence(1), unfence(2)];

  it('lasts from the fencing of the last broker to the return of the first', () => {
    expect(outagesOf([...started, fence(1), fence(2), register(1), unfence(1), unfence(2)])).to.deep.equal([
      { fromMs: 5, toMs: 7 },
    ]);
  });

  it('can begin with a new registration, and need not end', () => {
    expect(outagesOf([...started, fence(1), register(2), change(2, 0)])).to.deep.equal([{ fromMs: 5, toMs: Infinity }]);
  });

  it('has not happened if one broker was always left', () => {
    expect(outagesOf([...started, fence(1), change(2, 0), unfence(1), fence(2)])).to.deep.equal([]);
  });

  it('has not happened if the last fencing is not committed', () => {
    expect(outagesOf([...started, fence(1), fence(2)], 5)).to.deep.equal([]);
  });

  it('allows a response without brokers from its beginning until six sessions after its end', () => {
    const allowed = [99, 100, 260, 261].map((atMs) => mayListNoBrokers([{ fromMs: 100, toMs: 200 }], 10, atMs));
    expect(allowed).to.deep.equal([false, true, true, false]);
    expect(mayListNoBrokers([], 10, 100)).to.equal(false);
  });
});
