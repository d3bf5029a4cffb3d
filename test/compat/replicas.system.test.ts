/** Tests the comparison of replicas: which differences between them are allowed, and which are errors. */
import { expect } from 'chai';
import { compareReplicas } from '../../compat/consistency/replicas.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { RecordBatch } from '../../src/wire/record-batch.ts';
import { FakeFiles } from '../sim/fake-files.ts';

interface Replica {
  readonly records: readonly (readonly [offset: number, key: string, value: string])[];
  readonly highWatermark: number;
  readonly logStart?: number;
}

/** Returns the differences between the replicas. Each record is written in a separate batch. */
function differencesOf(topic: string, replicas: readonly Replica[], nodes = replicas.map((_, i) => i + 1)): readonly string[] {
  const files = new FakeFiles(() => 0);
  const dataDirs = new Map<number, readonly string[]>();
  for (const [i, { records, highWatermark, logStart = 0 }] of replicas.entries()) {
    const path = `/${i + 1}`;
    files.makeDirectory(`${path}/${topic}-0`);
    const batches = records.map(([offset, key, value]) => {
      const record = { key: Buffer.from(key), value: Buffer.from(value), timestamp: 1 };
      const bytes = buildBatch({ baseOffset: 0, partitionLeaderEpoch: 0, records: [record] });
      new RecordBatch(bytes).setBaseOffset(offset);
      return bytes;
    });
    files.writeFile(`${path}/${topic}-0/00000000000000000000.log`, Buffer.concat(batches));
    files.writeFile(`${path}/replication-offset-checkpoint`, `0\n1\n${topic} 0 ${highWatermark}\n`);
    files.writeFile(`${path}/log-start-offset-checkpoint`, `0\n1\n${topic} 0 ${logStart}\n`);
    dataDirs.set(i + 1, [path]);
  }
  return compareReplicas(files, dataDirs, new Map([[`${topic}-0`, nodes]]), (name) => name === 'compacted').differences;
}

describe('Replicas', () => {
  const a = [0, 'k', 'a'] as const;
  const b = [1, 'k', 'b'] as const;
  const c = [2, 'k', 'c'] as const;

  it('may differ above the high watermark and below the highest log start offset', () => {
    expect(
      differencesOf('t', [
        { records: [a, b, c], highWatermark: 2 },
        { records: [a, b], highWatermark: 1 },
      ]),
    ).to.deep.equal([]);
    const trimmed = { records: [b, c], highWatermark: 3, logStart: 1 };
    expect(differencesOf('t', [{ records: [a, b, c], highWatermark: 3 }, trimmed])).to.deep.equal([]);
  });

  it('must have the same committed batches', () => {
    const whole = { records: [a, b, c], highWatermark: 3 };
    expect(differencesOf('t', [whole, { records: [a, b], highWatermark: 2 }])[0]).to.match(
      /^t-0 from 0 to 3: offset 2 is 1 records.* nowhere on node 2$/,
    );
    const other = { records: [a, [1, 'k', 'x'] as const, c], highWatermark: 3 };
    expect(differencesOf('t', [whole, other])[0]).to.match(/offset 1 is/);
  });

  it('must exist only on the assigned brokers', () => {
    const replica = { records: [a], highWatermark: 1 };
    expect(differencesOf('t', [replica], [1, 2])).to.deep.equal(['t-0 is on 1, and belongs on 1,2']);
    expect(differencesOf('t', [replica, replica], [2])).to.deep.equal(['t-0 is on 1,2, and belongs on 2']);
    expect(differencesOf('t', [], [1])).to.deep.equal(['t-0 is on no node, and belongs on 1']);
  });

  it('may be compacted differently, but must keep the latest record of each key', () => {
    const whole = { records: [a, b, c], highWatermark: 3 };
    expect(differencesOf('compacted', [whole, { records: [c], highWatermark: 3 }])).to.deep.equal([]);
    expect(differencesOf('compacted', [whole, { records: [a, b], highWatermark: 2 }])[0]).to.match(
      /key "k" is \w+ at 2 .* \w+ at 1/,
    );
  });
});
