/** The expected texts are those of Apache Kafka's tool. `compat/run tools formats` compares random records with it. */
import { expect } from 'chai';
import { loadFormatter } from '../../../src/cli/kafka-tools/formatter-classes.ts';
import type { ConsumerRecord } from '../../../src/client/reader/fetched-records.ts';
import { writeGroupRecord, writeTransactionRecord } from '../../../src/wire/coordinator-record.ts';
import type { KafkaRecord } from '../../../src/wire/record.ts';
import { codecOf, written } from '../../support/codecs.ts';

const SERIALIZATION = 'org.apache.kafka.common.serialization';
const CONSUMER = 'org.apache.kafka.tools.consumer';

/** Returns the output, with warnings and errors in angle brackets. */
async function print(
  className: string,
  properties: Readonly<Record<string, string>>,
  fields: Partial<KafkaRecord>,
  origin: Partial<ConsumerRecord> = {},
): Promise<string> {
  const parts: Buffer[] = [];
  const write = (part: Buffer | string): void => void parts.push(Buffer.from(part));
  const record = { offset: 7, timestamp: 0, key: null, value: null, headers: [], ...fields };
  try {
    const format = await loadFormatter(className, new Map(Object.entries(properties)), (text) => write(`<${text}>`));
    format({ topic: 't', partition: 0, isAppendTime: false, leaderEpoch: 0, record, ...origin }, write);
  } catch (error) {
    write(`<${(error as Error).message}>`);
  }
  return Buffer.concat(parts).toString();
}

function deserialize(type: string, value: Buffer | null, configs: Readonly<Record<string, string>> = {}): Promise<string> {
  const properties = Object.fromEntries(Object.entries(configs).map(([name, text]) => [`value.deserializer.${name}`, text]));
  const deserializer = `${SERIALIZATION}.${type}Deserializer`;
  return print('DefaultMessageFormatter', { ...properties, 'value.deserializer': deserializer, 'line.separator': '' }, { value });
}

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');

describe('the deserializers of kafka-console-consumer', () => {
  it('print doubles and floats like Java 19', async () => {
    const doubles = [
      '25.0',
      '-0.0',
      '0.001',
      '1.0E-4',
      '9999999.0',
      '1.0E7',
      '2.0E23',
      '4.9E-324',
      '9.9E-324',
      'NaN',
      '-Infinity',
    ];
    const doubleBytes = (text: string): Buffer => Buffer.from(Float64Array.of(Number(text)).buffer).reverse();
    expect(await Promise.all(doubles.map((text) => deserialize('Double', doubleBytes(text))))).to.deep.equal(doubles);

    const floats = ['0.1', '-25.0', '-0.0', '1.0E10', '1.4E-45', '3.4028235E38', '1.2621775E-29', '1048576.2', 'Infinity'];
    const floatBytes = (text: string): Buffer => Buffer.from(Float32Array.of(Number(text)).buffer).reverse();
    expect(await Promise.all(floats.map((text) => deserialize('Float', floatBytes(text))))).to.deep.equal(floats);
  });

  it('print the other types like Java', async () => {
    expect(await deserialize('Long', hex('8000000000000000'))).to.equal('-9223372036854775808');
    expect(await deserialize('Boolean', hex('00'))).to.equal('false');
    expect(await deserialize('Bytes', hex('41 5c 0a ff'))).to.equal('A\\x5C\\x0A\\xFF');
    expect(await deserialize('ByteBuffer', hex('41'))).to.equal('java.nio.HeapByteBuffer[pos=0 lim=1 cap=1]');
    expect(await deserialize('UUID', Buffer.from('1-+2-3-ABCDE-5'))).to.equal('00000001-0002-0003-bcde-000000000005');
    expect(await deserialize('String', hex('41 eda080 ff'))).to.equal('A\uFFFD\uFFFD');
  });

  it('keep the bytes of an array, for which Java prints an arbitrary number', async () => {
    expect(await deserialize('ByteArray', hex('41'))).to.equal('A');
  });

  it('take an encoding only under the names that reach them in Java', async () => {
    expect(await deserialize('String', hex('fffe e400'), { 'deserializer.encoding': 'UTF-16' })).to.equal('ä');
    expect(await deserialize('String', hex('e4'), { 'value.deserializer.encoding': 'ISO-8859-1' })).to.equal('ä');
    expect(await deserialize('String', hex('e4'), { encoding: 'ISO-8859-1' })).to.equal('\uFFFD');
  });

  it('read lists in both layouts', async () => {
    const configs = {
      'default.list.value.serde.type': 'java.util.ArrayList',
      'default.list.value.serde.inner': `${SERIALIZATION}.Serdes$ShortSerde`,
    };
    expect(await deserialize('List', hex('00 00000001 00000000 00000002 0005'), configs)).to.equal('[null, 5]');
    expect(await deserialize('List', hex('01 00000002 ffffffff 00000002 0005'), configs)).to.equal('[null, 5]');
    expect(await deserialize('List', hex('01 7fffffff'), configs)).to.include('<Unable to deserialize into a List');
  });

  it('reject data that does not fit', async () => {
    for (const size of [7, 9]) expect(await deserialize('Long', Buffer.alloc(size))).to.include('LongDeserializer is not 8>');
    expect(await deserialize('Boolean', hex('ff'))).to.equal('<Unexpected byte received by BooleanDeserializer: -1>');
    expect(await deserialize('UUID', Buffer.from('1-2-3-4'))).to.equal('<Error parsing data into UUID>');
    expect(await deserialize('Void', hex(''))).to.equal('<Data should be null for a VoidDeserializer.>');
  });

  it('read null.literal in place of null, and say so', async () => {
    expect(await deserialize('String', null)).to.equal('null');
    expect(await deserialize('Integer', null)).to.match(/^<Null is printed as 1853189228: .*null\.literal.*>1853189228$/);
    expect(await deserialize('Long', null)).to.match(/^<Size .* is not 8: .*null\.literal.*>$/);
  });

  it('refuse what they cannot imitate', async () => {
    expect(await deserialize('Json', null)).to.include('JsonDeserializer is not supported; use StringDeserializer');
    expect(await deserialize('String', null, { 'deserializer.encoding': 'Big5' })).to.include('Big5 is not supported; use UTF-8');
    expect(await deserialize('List', null)).to.include('needs the property value.deserializer.default.list.value.serde.type');
  });
});

describe('the formatters of kafka-console-consumer', () => {
  const commit = (version: number) =>
    writeGroupRecord({
      kind: 'OffsetCommit',
      key: { group: 'g', topic: 't', partition: 1 },
      value: { offset: 2n ** 60n + 1n, leaderEpoch: 3, metadata: '', commitTimestamp: 9 },
      version,
    });
  const transaction = writeTransactionRecord({
    kind: 'TransactionLog',
    key: { transactionalId: 'x' },
    value: {
      producerId: 1,
      producerEpoch: 2,
      transactionTimeoutMs: 3,
      transactionStatus: 1,
      transactionPartitions: [{ topic: 't', partitionIds: [0] }],
      transactionLastUpdateTimestampMs: 5,
      transactionStartTimestampMs: 4,
    },
  });
  const group = writeGroupRecord({
    kind: 'GroupMetadata',
    key: { group: 'g' },
    value: { protocolType: 'consumer', generation: 2, protocol: null, leader: null, members: [] },
  });

  it('print nothing without columns, and the columns before one that fails', async () => {
    expect(await print('DefaultMessageFormatter', { 'print.value': 'false' }, {})).to.equal('');
    const properties = { 'print.offset': 'true', 'value.deserializer': `${SERIALIZATION}.LongDeserializer` };
    expect(await print('kafka.tools.DefaultMessageFormatter', properties, { value: hex('00') })).to.match(/^Offset:7\t<Size/);
  });

  it('print NO_TIMESTAMP only for the oldest message format', async () => {
    const properties = { 'print.timestamp': 'true', 'print.value': 'false' };
    expect(await print('DefaultMessageFormatter', properties, { timestamp: -1 })).to.equal('CreateTime:-1\n');
    expect(await print('DefaultMessageFormatter', properties, { timestamp: -1 }, { leaderEpoch: -1 })).to.equal('NO_TIMESTAMP\n');
  });

  it('print JSON with the fields of the version of the record', async () => {
    const key = '{"key":{"type":1,"data":{"group":"g","topic":"t","partition":1}},"value":';
    const records = [commit(4), commit(1), { ...commit(4), value: null }];
    expect(await Promise.all(records.map((record) => print(`${CONSUMER}.OffsetsMessageFormatter`, {}, record)))).to.deep.equal([
      `${key}{"version":4,"data":{"offset":1152921504606846977,"leaderEpoch":3,"metadata":"","commitTimestamp":9}}}\n`,
      `${key}{"version":1,"data":{"offset":1152921504606846977,"metadata":"","commitTimestamp":9,"expireTimestamp":-1}}}\n`,
      `${key}null}\n`,
    ]);
    expect(await print(`${CONSUMER}.TransactionLogMessageFormatter`, {}, transaction)).to.include(
      '{"producerId":1,"producerEpoch":2,"transactionTimeoutMs":3,"transactionStatus":"Ongoing",',
    );
  });

  it('skip records of other types, and name the offset of a damaged one', async () => {
    const records = [group, { key: null }, { key: hex('03e7') }];
    expect(await Promise.all(records.map((record) => print(`${CONSUMER}.OffsetsMessageFormatter`, {}, record)))).to.deep.equal([
      '',
      '',
      '',
    ]);
    expect(await print(`${CONSUMER}.OffsetsMessageFormatter`, {}, { ...commit(4), value: hex('0004') })).to.include(
      '<Could not read record at offset 7 due to: ',
    );
  });

  it('print the lines of release 3.9 under the older names', async () => {
    const manager = 'kafka.coordinator.group.GroupMetadataManager';
    expect(await print(`${manager}$OffsetsMessageFormatter`, {}, commit(3))).to.equal(
      '[g,t,1]::OffsetAndMetadata(offset=1152921504606846977, leaderEpoch=Optional[3], metadata=, commitTimestamp=9, expireTimestamp=None)\n',
    );
    expect(await print(`${manager}\\$GroupMetadataMessageFormatter`, {}, group)).to.equal(
      'g::GroupMetadata(groupId=g, generation=2, protocolType=Some(consumer), currentState=Empty, members=HashMap())\n',
    );
    expect(
      await print('kafka.coordinator.transaction.TransactionLog$TransactionLogMessageFormatter', {}, transaction),
    ).to.include(
      'state=Ongoing, pendingState=None, topicPartitions=HashSet(t-0), txnStartTimestamp=4, txnLastUpdateTimestamp=5)\n',
    );
  });

  it('print the metadata of remote logs', async () => {
    const topicIdPartition = { name: 't', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partition: 2 };
    const deletion = { topicIdPartition, brokerId: 1, eventTimestampMs: 9, remotePartitionDeleteState: 0 };
    const value = Buffer.concat([hex('01 02 00'), written(codecOf('RemotePartitionDeleteMetadataRecord', 'value'), deletion, 0)]);
    expect(await print('RemoteLogMetadataSerde$RemoteLogMetadataFormatter', {}, { value })).to.equal(
      'partition: 0, offset: 7, value: RemotePartitionDeleteMetadata{topicPartition=AAAAAAAAAAAAAAAAAAAAAQ:t-2, ' +
        'state=DELETE_PARTITION_MARKED, eventTimestampMs=9, brokerId=1}\n',
    );
  });

  it('refuse other classes, with a remedy', async () => {
    expect(await print('io.confluent.kafka.formatter.AvroMessageFormatter', {}, {})).to.include('is not supported; use Default');
    expect(await print('kafka.coordinator.group.GroupMetadataManager', {}, {})).to.include('put the name in single quotes');
  });
});
