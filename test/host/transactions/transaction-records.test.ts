/** Records of `__transaction_state`, written by Apache Kafka and by this broker. */
import { expect } from 'chai';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readRecord, writeRecord } from '../../../src/host/transactions/transaction-records.ts';
import { newTransaction, transitionTransaction } from '../../../src/machine/transaction/transaction.ts';
import { parseBatches } from '../../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../../src/wire/record.ts';
import { FACTS } from '../../support/protocol-data.ts';

function goldenRecords(name: string): { key: Buffer; value: Buffer | null }[] {
  const path = mkdtempSync(join(tmpdir(), 'blumfeld-'));
  try {
    execFileSync('tar', ['xzf', join(FACTS, 'disk', `${name}.tar.gz`), '-C', path]);
    const logs = readdirSync(path).filter((folder) => folder.startsWith('__transaction_state-'));
    return logs
      .flatMap((folder) => readdirSync(join(path, folder)).map((file) => join(path, folder, file)))
      .filter((file) => file.endsWith('.log'))
      .flatMap((file) => parseBatches(readFileSync(file)))
      .flatMap((batch) => [...decodeBatchRecords(batch)])
      .map(({ key, value }) => ({ key: key ?? Buffer.alloc(0), value }));
  } finally {
    rmSync(path, { recursive: true });
  }
}

const PREPARED = transitionTransaction(
  transitionTransaction({ ...newTransaction(7, 1000, 5), producerEpoch: 3 }, 'Ongoing', {
    partitions: new Map([
      ['a', new Set([0, 2])],
      ['b', new Set([1])],
    ]),
    startMs: 6,
    clientVersion: 2,
  }),
  'PrepareCommit',
  { producerEpoch: 4, nextProducerId: 9 },
);

describe('records of __transaction_state', () => {
  for (const name of ['before-cleaning', 'after-cleaning', 'killed']) {
    it(`are encoded to the same bytes as in Apache Kafka (${name})`, () => {
      const records = goldenRecords(name);
      expect(records.length).to.be.greaterThan(20);
      for (const { key, value } of records) {
        const record = readRecord(key, value);
        if (record === undefined) throw new Error('the record was skipped');
        const written = writeRecord(record, 2);
        expect(written.key.toString('hex')).to.equal(key.toString('hex'));
        expect(written.value?.toString('hex')).to.equal(value?.toString('hex'));
      }
    });
  }

  it('lack only the last epoch in version 1, and also the fields of KIP-890 in version 0', () => {
    for (const [transactionVersion, lost] of [
      [2, {}],
      [0, { previousProducerId: -1, nextProducerId: -1, clientVersion: 0 }],
    ] as const) {
      const { key, value } = writeRecord(
        { transactionalId: 'id', transaction: { ...PREPARED, lastProducerEpoch: 3 } },
        transactionVersion,
      );
      expect(readRecord(key, value)).to.deep.equal({
        transactionalId: 'id',
        transaction: { ...PREPARED, ...lost, lastProducerEpoch: -1 },
      });
    }
  });

  it('are tombstones for expired transactional ids', () => {
    const { key, value } = writeRecord({ transactionalId: 'id', transaction: null }, 2);
    expect(value).to.equal(null);
    expect(readRecord(key, null)).to.deep.equal({ transactionalId: 'id', transaction: null });
  });

  it('are skipped if their type is unknown, and cause an error if their state is unknown', () => {
    const { key, value } = writeRecord({ transactionalId: 'id', transaction: PREPARED }, 2);
    expect(readRecord(Buffer.from([0, 9, 0, 0]), value)).to.equal(undefined);
    const later = Buffer.from(value ?? []);
    later.writeInt16BE(2, 0);
    expect(readRecord(key, later)).to.equal(undefined);
    const dead = Buffer.from(value ?? []);
    dead.writeInt8(6, 2 + 8 + 2 + 4);
    expect(() => readRecord(key, dead)).to.throw('state 6');
  });
});
