import { expect } from 'chai';
import { decodeInternalOrControlRecord } from '../../src/wire/decoded-record.ts';
import { CLUSTER_METADATA_TOPIC, OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '../../src/wire/topic-name.ts';
import { fromHex } from '../support/wire-bytes.ts';

describe('decoding a record by its topic', () => {
  const COMMIT = { key: fromHex('0000 0001'), value: fromHex('0000 00000007') };

  it('reads the records of each internal topic, and leaves the same bytes alone elsewhere', () => {
    for (const [topic, kind, key, value] of [
      [OFFSETS_TOPIC, 'GroupMetadata', fromHex('0002 0001 67'), null],
      [TRANSACTION_TOPIC, 'TransactionLog', fromHex('0000 0001 67'), null],
      [SHARE_STATE_TOPIC, 'ShareSnapshot', fromHex(`0000 0001 67 ${'00'.repeat(20)}`), null],
      [CLUSTER_METADATA_TOPIC, 'NoOpRecord', null, fromHex('01 14 00 00')],
    ] as const) {
      expect(decodeInternalOrControlRecord(topic, { isControl: false }, { key, value })?.kind).to.equal(kind);
      expect(decodeInternalOrControlRecord(topic, { isControl: false }, { key: null, value: null })).to.equal(undefined);
      for (const other of ['orders', undefined])
        expect(decodeInternalOrControlRecord(other, { isControl: false }, { key, value })).to.equal(undefined);
    }
  });

  it('reads a control record of any topic, if it has a key and a value', () => {
    expect(decodeInternalOrControlRecord('orders', { isControl: true }, COMMIT)?.kind).to.equal('Commit');
    expect(decodeInternalOrControlRecord('orders', { isControl: true }, { ...COMMIT, key: null })).to.equal(undefined);
    expect(decodeInternalOrControlRecord('orders', { isControl: true }, { ...COMMIT, value: null })).to.equal(undefined);
  });

  it('says why a record cannot be read', () => {
    const reasonOf = (topic: string, isControl: boolean, key: string, value: string) =>
      decodeInternalOrControlRecord(topic, { isControl }, { key: fromHex(key), value: fromHex(value) })?.kind;
    const emptyGroup = '0000 00000000 ffff ffff 00000000';

    expect(reasonOf('orders', true, 'ffff 0001', '0000 00000007')).to.include('key version -1');
    expect(reasonOf('orders', true, '0000 0001', 'ffff 00000007')).to.include('marker version -1');
    expect(reasonOf(OFFSETS_TOPIC, false, '0002 0000 00', `0000 ${emptyGroup}`)).to.include('1 bytes left after the key');
    expect(reasonOf(OFFSETS_TOPIC, false, '0002 0000', `0000 ${emptyGroup} 00`)).to.include('1 bytes left after the value');
    expect(reasonOf(OFFSETS_TOPIC, false, '0002 0000', `ffff ${emptyGroup}`)).to.include('version -1 is unknown');
    for (const version of [0, 2])
      expect(reasonOf(CLUSTER_METADATA_TOPIC, false, '', `0${version} 14 00 00`)).to.include(`frame version ${version}`);
  });
});
