/** How flags and client configs of the console tools change the batches that they write, and the records that they read. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { KafkaClient } from '../../../src/client/kafka-client.ts';
import { Broker } from '../../../src/library/broker.ts';
import { loadClientConfig, createKafkaClient } from '../../../src/cli/client/client-config.ts';
import { GroupMember } from '../../../src/client/member/group-member.ts';
import { parseConsumerConfigs } from '../../../src/cli/client/java-configs.ts';
import { parseProducerConfigs } from '../../../src/cli/client/producer-configs.ts';
import { type RawRecordBatches, RecordSender, type SenderOptions } from '../../../src/cli/client/record-sender.ts';
import { TOOL_FLAGS } from '../../../src/cli/kafka-tools/tool-flags.ts';
import { TOOLS } from '../../../src/cli/client.ts';
import { CODEC_NAMES } from '../../../src/wire/compression/codec.ts';
import { parseBatches } from '../../../src/wire/record-batch.ts';
import { startDelay } from '../../../src/world/pause.ts';
import { runClient, startClient } from '../../support/client-command.ts';

describe('the console tools of Kafka', () => {
  let broker: Broker;
  let client: KafkaClient;
  let topics = 0;

  before(async () => {
    broker = await Broker.start({ port: 0 });
    const config = loadClientConfig({ servers: broker.bootstrapServers, file: undefined }, {});
    client = createKafkaClient(config);
  });

  after(async () => {
    client.close();
    await broker.stop();
  });

  const lines = (count: number): Buffer[] => Array.from({ length: count }, (_unused, i) => Buffer.from(String(i)));

  const batchesIn = async (topic: string, partition = 0) => {
    const partitions = [{ partition, fetchOffset: 0, partitionMaxBytes: 1e6 }];
    const request = { maxWaitMs: 0, minBytes: 0, maxBytes: 1e6, topics: [{ topic, partitions }] };
    const { responses } = await client.sendToBroker(1, 'fetch', request);
    return [...parseBatches(responses[0]?.partitions[0]?.records ?? Buffer.alloc(0))];
  };

  /** Returns the batches that a producer with these configs writes. */
  const written = async (
    configs: Readonly<Record<string, string>>,
    input: RawRecordBatches,
    more: Partial<SenderOptions> = {},
  ) => {
    const topic = `t${topics++}`;
    const options = { ...parseProducerConfigs(new Map(Object.entries(configs))), topic, partition: undefined, ...more };
    const sender = await RecordSender.open(client, options);
    try {
      await sender.sendAll(input, (value) => ({ key: null, value, headers: [], timestamp: undefined }));
    } finally {
      await sender.close();
    }
    return batchesIn(topic);
  };
  const countsOf = (batches: Awaited<ReturnType<typeof batchesIn>>) => batches.map((one) => one.lastOffset - one.baseOffset + 1);

  it('warn about UTF-8 in the file of the line reader', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'blumfeld-reader-'));
    writeFileSync(`${folder}/reader.properties`, 'key.separator=§\n');
    const args = `kafka-console-producer --bootstrap-server ${broker.bootstrapServers} --topic marked`.split(' ');
    const { code, stderr } = await runClient(broker.bootstrapServers, [
      ...args,
      '--reader-config',
      `${folder}/reader.properties`,
    ]);
    rmSync(folder, { recursive: true });
    expect([code, stderr]).to.match(/^0,Warning: key\.separator .*the value is UTF-8/);
  });

  it('refuse the null marker as the key of a header', async () => {
    const args = `kafka-console-producer --bootstrap-server ${broker.bootstrapServers} --topic marked`.split(' ');
    const properties = ['parse.headers=true', 'null.marker=NULL'].flatMap((one) => ['--reader-property', one]);
    const { code, stderr } = await runClient(broker.bootstrapServers, [...args, ...properties], 'NULL:a\tvalue\n');
    expect([code, stderr]).to.deep.equal([
      1,
      "Header keys should not be equal to the null marker 'NULL' as they can't be null\n",
    ]);
  });

  it('close a batch at batch.size, like Apache Kafka', async () => {
    expect(countsOf(await written({ 'batch.size': '100' }, [lines(10)]))).to.deep.equal([4, 4, 2]);
    expect(countsOf(await written({ 'batch.size': '0' }, [lines(3)]))).to.deep.equal([1, 1, 1]);
  });

  it('wait linger.ms for more records', async () => {
    let arrived: () => void = () => undefined;
    const input = async function* () {
      yield [Buffer.from('a')];
      yield [Buffer.from('b')];
      await new Promise<void>((resolve) => void (arrived = resolve));
      yield [Buffer.from('c')];
    };
    const topic = `t${topics}`;
    const done = written({ 'linger.ms': '20' }, input());
    while ((await batchesIn(topic)).length === 0) await startDelay(client.clock, 5).promise;
    arrived();
    expect(countsOf(await done)).to.deep.equal([2, 1]);
  });

  it('compress, and use a producer id only if a retry could write duplicates', async () => {
    const configs = { 'compression.type': 'gzip', 'compression.gzip.level': '9' };
    const [batch] = await written(configs, [lines(100)]);
    expect([CODEC_NAMES[batch?.codec ?? 0], Number(batch?.producerId) >= 0]).to.deep.equal(['gzip', true]);
    for (const [name, value] of [
      ['retries', '0'],
      ['acks', '1'],
      ['acks', '0'],
      ['enable.idempotence', 'false'],
    ] as const) {
      const [plain] = await written({ [name]: value }, [lines(1)]);
      if (plain !== undefined) expect(plain.producerId, `${name}=${value}`).to.equal(-1);
    }
  });

  it('reject records above max.request.size and buffer.memory, and write the others', async () => {
    const refused: string[] = [];
    const onRefused: SenderOptions['onRejected'] = (_record, why) => void refused.push(why);
    const input = [[Buffer.from('a'), Buffer.alloc(200), Buffer.from('b')]];
    for (const name of ['max.request.size', 'buffer.memory'])
      expect(countsOf(await written({ [name]: '150' }, input, { onRejected: onRefused })), name).to.deep.equal([2]);
    expect(refused).to.have.length(2);
    expect(refused[0]).to.include('larger than 150');
  });

  it('refuse invalid values of configs', () => {
    for (const [name, value, why] of [
      ['acks', '5', 'Invalid value 5 for configuration acks: String must be one of: all, -1, 0, 1'],
      ['compression.type', 'zip', 'one of: none, gzip, snappy, lz4, zstd'],
      ['batch.size', '-5', 'Value must be at least 0'],
      ['linger.ms', 'x', 'Not a number'],
      ['partitioner.class', 'com.example.Mine', 'RoundRobinPartitioner is supported'],
      ['transactional.id', 'x', 'the tool does not start transactions'],
    ] as const)
      expect(() => parseProducerConfigs(new Map([[name, value]])), name).to.throw(why);
    expect(() => parseConsumerConfigs(new Map([['isolation.level', 'x']]))).to.throw('one of: read_committed, read_uncommitted');
  });

  it('accept every value that Java accepts', () => {
    const consumer = parseConsumerConfigs(
      new Map([
        ['enable.auto.commit', 'False'],
        ['group.protocol', 'CONSUMER'],
        ['auto.offset.reset', 'by_duration:PT1H'],
      ]),
    );
    expect([consumer.commitIntervalMs, consumer.protocol]).to.deep.equal([Infinity, 'consumer']);
    expect(consumer.reader.autoOffsetReset).to.deep.equal({ agoMs: 3_600_000 });
    const internals = 'org.apache.kafka.clients.producer.internals';
    const ignoresKeys = (name: string) =>
      parseProducerConfigs(new Map([['partitioner.class', `${internals}.${name}`]])).ignoresKeys;
    expect([ignoresKeys('DefaultPartitioner'), ignoresKeys('UniformStickyPartitioner')]).to.deep.equal([undefined, true]);
  });

  it('accept every combination of timeouts that Java accepts', async () => {
    await runClient(broker.bootstrapServers, ['produce', 'timeouts', 'one']);
    const combinations = [
      { 'session.timeout.ms': '120000' },
      { 'heartbeat.interval.ms': '12000' },
      { 'max.poll.interval.ms': '5000' },
      { 'max.poll.interval.ms': '5000', 'group.protocol': 'consumer' },
    ];
    for (const [index, combination] of combinations.entries()) {
      const configs = parseConsumerConfigs(new Map(Object.entries({ ...combination, 'auto.offset.reset': 'earliest' })));
      expect(await firstValueOf(new GroupMember(client, { ...configs, groupId: `g${index}`, topics: ['timeouts'] }))).to.equal(
        'one',
      );
    }
  });

  async function firstValueOf(member: GroupMember): Promise<string | undefined> {
    let value: string | undefined;
    await member.read(([first]) => {
      value = first?.record.value?.toString();
      return Promise.resolve(member.stop());
    });
    return value;
  }

  it('start a group by_duration, where it has no committed offsets', async () => {
    const sender = await RecordSender.open(client, { ...parseProducerConfigs(new Map()), topic: 'times', partition: undefined });
    const now = Date.now();
    await sender.send(
      [7_200_000, 60_000].map((ago) => ({ key: null, value: Buffer.from(`${ago}`), headers: [], timestamp: now - ago })),
    );
    await sender.close();
    const configs = parseConsumerConfigs(new Map([['auto.offset.reset', 'by_duration:PT1H']]));
    const reader = new GroupMember(client, { ...configs, groupId: 'timed', topics: ['times'] });
    expect(await firstValueOf(reader)).to.equal('60000');
  });

  it('start by_duration in a group that has a member already', async () => {
    await client.sendToAnyBroker('createTopics', {
      topics: [{ name: 'shared', numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }],
      timeoutMs: 5000,
    });
    const now = Date.now();
    for (const partition of [0, 1]) {
      const sender = await RecordSender.open(client, { ...parseProducerConfigs(new Map()), topic: 'shared', partition });
      const records = [7_200_000, 60_000].map((ago) => ({ value: Buffer.from(`${ago}`), timestamp: now - ago }));
      await sender.send(records.map((one) => ({ key: null, headers: [], ...one })));
      await sender.close();
    }
    const readerOf = (reset: string) => {
      // As in Java, a member also commits the offset that it has started at.
      const own = { 'auto.offset.reset': reset, 'heartbeat.interval.ms': '100', 'enable.auto.commit': 'false' };
      const configs = parseConsumerConfigs(new Map(Object.entries(own)));
      return new GroupMember(client, { ...configs, groupId: 'sharing', topics: ['shared'] });
    };
    const first = readerOf('latest');
    const rest = first.read(() => Promise.resolve());
    await broker.waitFor({ group: 'sharing', state: 'Stable' });
    const second = readerOf('by_duration:PT1H');
    expect(await firstValueOf(second)).to.equal('60000');
    first.stop();
    await rest;
  });

  it('end after an invalid line, even if more input could arrive', async () => {
    const args = [
      '--bootstrap-server',
      broker.bootstrapServers,
      '--topic',
      'flags',
      '--timeout',
      '50',
      '--property',
      'parse.key=true',
    ];
    const { done } = startClient('', ['kafka-console-producer', ...args], 'no key\n', true);
    const { code, stderr } = await done;
    expect([code, stderr]).to.deep.equal([1, "No key separator found on line number 1: 'no key'\n"]);
  });

  it('ignore interceptors, which Java programs name in the same files', () => {
    const configs = new Map([
      ['interceptor.classes', 'io.confluent.monitoring.clients.interceptor.MonitoringProducerInterceptor'],
    ]);
    expect(parseProducerConfigs(configs)).to.deep.equal(parseProducerConfigs(new Map()));
    expect(parseConsumerConfigs(configs)).to.deep.equal(parseConsumerConfigs(new Map()));
  });

  it('pass every tuning flag of the producer to the config of the same meaning', () => {
    const others = ['topic', 'bootstrap-server', 'broker-list', 'sync', 'compression-codec', 'line-reader', 'property'];
    others.push('reader-property', 'reader-config', 'producer-property', 'command-property', 'producer.config', 'command-config');
    const { options = {} } = TOOL_FLAGS['kafka-console-producer'] ?? {};
    const tuned = Object.keys(TOOLS['kafka-console-producer']?.configByOption ?? {});
    expect([...others, ...tuned].toSorted()).to.deep.equal(Object.keys(options).toSorted());
  });

  it('split headers at a regular expression, and print them with a text between them', async () => {
    const at = ['--bootstrap-server', broker.bootstrapServers, '--topic', 'headers'];
    const produce = (...properties: readonly string[]) => {
      const args = ['parse.headers=true', ...properties].flatMap((one) => ['--reader-property', one]);
      return runClient('', ['kafka-console-producer', ...at, ...args], 'a:1|b:2|\tvalue\n');
    };
    const results = await Promise.all([
      produce('headers.separator=\\|'),
      produce('headers.separator=|'),
      produce('null.marker=,'),
    ]);
    expect(results.map(({ code, stderr }) => [code, stderr])).to.deep.equal([
      [0, ''],
      [
        1,
        "No header key separator found in pair 'a' on line number 1\n" +
          'headers.separator is a regular expression; write \\Q|\\E for this text itself\n',
      ],
      [1, 'null.marker and headers.separator may not be equal\n'],
    ]);

    const printing = ['print.headers=true', 'headers.separator=.*'].flatMap((one) => ['--formatter-property', one]);
    const { stdout } = await runClient('', [
      'kafka-console-consumer',
      ...at,
      '--from-beginning',
      '--max-messages',
      '1',
      ...printing,
    ]);
    expect(stdout.toString()).to.equal('a:1.*b:2\tvalue\n');
  });

  it('print the commits in __consumer_offsets', async () => {
    const own = await Broker.start({ port: 0 });
    const run = (command: string) => runClient('', [...command.split(' '), '--bootstrap-server', own.bootstrapServers]);
    try {
      await run('produce orders one');
      await run('group reset billing --topic orders --to end');
      const formatter = 'org.apache.kafka.tools.consumer.OffsetsMessageFormatter';
      const { stdout } = await run(
        `kafka-console-consumer --topic __consumer_offsets --from-beginning --max-messages 1 --formatter ${formatter}`,
      );
      const { key, value } = JSON.parse(stdout.toString()) as { key: unknown; value: { data: { offset: number } } };
      expect(key).to.deep.equal({ type: 1, data: { group: 'billing', topic: 'orders', partition: 0 } });
      expect(value.data.offset).to.equal(1);
    } finally {
      await own.stop();
    }
  });

  it('use their flags', async () => {
    const at = ['--bootstrap-server', broker.bootstrapServers, '--topic', 'flags'];
    const produced = ['--batch-size', '100', '--compression-codec', 'gzip', '--request-required-acks', '1', '--timeout', '50'];
    const { code } = await runClient('', ['kafka-console-producer', ...at, ...produced], lines(10).join('\n'));
    const batches = await batchesIn('flags');
    expect([code, countsOf(batches), batches[0]?.codec]).to.deep.equal([0, [4, 4, 2], 1]);
    const consume = (...args: readonly string[]) =>
      runClient('', ['kafka-console-consumer', ...at, '--from-beginning', '--max-messages', '2', ...args]);
    const long = ['--value-deserializer', 'org.apache.kafka.common.serialization.LongDeserializer'];
    const read = await Promise.all([
      consume('--enable-systest-events', '--group', 'g', '--command-property', 'enable.auto.commit=false'),
      consume('--skip-message-on-error', ...long),
      consume(...long),
    ]);
    expect(read.map((one) => [one.code, one.stdout.toString()])).to.deep.equal([
      [0, '0\n1\nshutdown_complete\n'],
      [0, ''],
      [1, ''],
    ]);
    expect(read.map(({ stderr }) => /total of (\d)/.exec(stderr)?.[1])).to.deep.equal(['2', '2', '1']);
    const { topics: committed } = await client.sendToCoordinator('g', 'offsetFetch', { groupId: 'g', topics: null });
    expect(committed).to.deep.equal([]);
  });
});
