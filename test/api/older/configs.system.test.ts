/** Tests values of configs that only older releases accept. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { APIS_WITH_ALL_VERSIONS } from '../../../src/api/older/codecs.ts';
import { Broker } from '../../../src/library/broker.ts';
import type { BrokerOptions } from '../../../src/library/options.ts';
import { ConfigOperation, ConfigResourceType } from '../../../src/wire/config-resource.ts';
import type { ApiName, ApiTypes } from '../../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { eventually } from '../../support/kafkajs.ts';
import { address, PlainClient } from '../../support/plain-client.ts';

const TOPIC = 'prices';
const OF_TOPIC = { resourceType: ConfigResourceType.TOPIC, resourceName: TOPIC } as const;
const OF_BROKER = { resourceType: ConfigResourceType.BROKER, resourceName: '1' } as const;
const DIFFERENCE = 'message.timestamp.difference.max.ms';
const { NONE, RECORD_LIST_TOO_LARGE, INVALID_TIMESTAMP } = ErrorCode;

type Resource = typeof OF_TOPIC | typeof OF_BROKER;

describe('The configs of a broker like an older release', () => {
  let broker: Broker;
  let client: PlainClient;
  const start = (options: BrokerOptions = {}): Promise<void> => open({ like: 'kafka:2.8', ...options });
  const open = async (options: BrokerOptions): Promise<void> => {
    broker = await Broker.start({ port: 0, topics: { [TOPIC]: 1 }, logLevel: 'error', ...options });
    client = new PlainClient(address(broker.bootstrapServers), undefined, APIS_WITH_ALL_VERSIONS);
  };
  const stop = async (): Promise<void> => {
    client?.close();
    await broker?.stop();
  };
  const call = <N extends ApiName>(name: N, version: number, draft: ApiTypes[N]['requestDraft']) =>
    client.call(name, draft, version, 'test');
  const produce = async (bytes: number, timestamp = Date.now()) => {
    const record = { key: Buffer.from('a'), value: Buffer.alloc(bytes), timestamp };
    const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [record] });
    const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records }] }];
    const { responses } = await call('produce', 7, { transactionalId: null, acks: -1, timeoutMs: 5000, topicData });
    return responses[0]?.partitionResponses[0]?.errorCode;
  };
  const alter = async (resource: Resource, name: string, value: string | null) => {
    const configs = [{ name, value, configOperation: value === null ? ConfigOperation.DELETE : ConfigOperation.SET }];
    return (await call('incrementalAlterConfigs', 0, { resources: [{ ...resource, configs }], validateOnly: false }))
      .responses[0];
  };
  const described = async (resource: Resource, name: string) => {
    const { results } = await call('describeConfigs', 1, { resources: [{ ...resource, configurationKeys: [name] }] });
    return results[0]?.configs.map(({ value }) => value).join();
  };

  afterEach(stop);

  it('compacts a topic with segment.bytes=200, whose directory then opens without the option', async () => {
    const dataDir = mkdtempSync(join(tmpdir(), 'small-segments-'));
    try {
      await start({ dataDir, topics: {}, settings: { 'log.cleaner.backoff.ms': '10' } });
      const values = { 'segment.bytes': '200', 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0' };
      const configs = Object.entries(values).map(([name, value]) => ({ name, value }));
      const topics = [{ name: TOPIC, numPartitions: 1, replicationFactor: 1, assignments: [], configs }];
      const created = (await call('createTopics', 5, { topics, timeoutMs: 5000 })).topics[0]?.configs ?? [];
      expect(created.filter(({ name }) => name.endsWith('segment.bytes')).map(({ value }) => value)).to.deep.equal(['200']);
      for (let count = 0; count < 5; count++) await produce(100);
      const offsets = async () => (await broker.messages(TOPIC)).map(({ offset }) => offset).join();
      await eventually(offsets, (found) => found === '3,4');
      await stop();
      await open({ dataDir });
      expect(await offsets()).to.equal('3,4');
      expect(await described(OF_TOPIC, 'internal.segment.bytes')).to.equal('200');
      expect((await alter(OF_TOPIC, 'retention.ms', '-1'))?.errorCode).to.equal(NONE);
    } finally {
      await stop();
      rmSync(dataDir, { recursive: true });
    }
  });

  for (const [resource, name] of [
    [OF_TOPIC, 'segment.bytes'],
    [OF_BROKER, 'log.segment.bytes'],
  ] as const) {
    it(`follows each change of ${name}`, async () => {
      await start();
      const results = [];
      for (const value of ['200', '2000000', '200', null]) {
        await alter(resource, name, value);
        results.push([await described(resource, name), await produce(300)]);
      }
      await call('alterConfigs', 1, { resources: [{ ...resource, configs: [{ name, value: '14' }] }], validateOnly: false });
      results.push([await described(resource, name), await produce(300)]);
      expect(results).to.deep.equal([
        ['200', RECORD_LIST_TOO_LARGE],
        ['2000000', NONE],
        ['200', RECORD_LIST_TOO_LARGE],
        ['1073741824', NONE],
        ['14', RECORD_LIST_TOO_LARGE],
      ]);
      expect((await alter(resource, name, '13'))?.errorMessage).to.match(/Value must be at least 14$/);
    });
  }

  it('takes a small log.segment.bytes at startup, which a topic can override', async () => {
    await start({ settings: { 'log.segment.bytes': '200' } });
    expect([await described(OF_TOPIC, 'segment.bytes'), await produce(300)]).to.deep.equal(['200', RECORD_LIST_TOO_LARGE]);
    await alter(OF_TOPIC, 'segment.bytes', '2000000');
    expect(await produce(300)).to.equal(NONE);
  });

  it('creates a topic with small segments at startup, and again after a reset', async () => {
    await start({ topics: { [TOPIC]: { configs: { 'segment.bytes': '200' } } } });
    await produce(1);
    await broker.reset();
    expect([await described(OF_TOPIC, 'segment.bytes'), await produce(300)]).to.deep.equal(['200', RECORD_LIST_TOO_LARGE]);
  });

  it('stores and deletes offsets with a small offsets.topic.segment.bytes', async () => {
    await start({ topics: { [TOPIC]: 10 }, settings: { 'offsets.topic.segment.bytes': '200' } });
    expect((await call('findCoordinator', 0, { key: 'billing' })).errorCode).to.equal(NONE);
    for (let partitionIndex = 0; partitionIndex < 10; partitionIndex++) {
      const topics = [{ name: TOPIC, partitions: [{ partitionIndex, committedOffset: 1, committedMetadata: '' }] }];
      expect((await call('offsetCommit', 2, { groupId: 'billing', topics })).topics[0]?.partitions[0]?.errorCode).to.equal(NONE);
    }
    await call('deleteTopics', 1, { topicNames: [TOPIC], timeoutMs: 5000 });
    expect((await call('listGroups', 0, {})).groups).to.deep.equal([]);
  });

  for (const [how, resource, name] of [
    ['of a topic', OF_TOPIC, DIFFERENCE],
    ['of a running broker', OF_BROKER, `log.${DIFFERENCE}`],
    ['at startup', OF_BROKER, `log.${DIFFERENCE}`],
  ] as const) {
    it(`applies and describes ${name} ${how}`, async () => {
      await start(how === 'at startup' ? { settings: { [name]: '3600000' } } : {});
      if (how !== 'at startup') await alter(resource, name, '3600000');
      expect([await described(resource, name), await described(OF_TOPIC, DIFFERENCE)]).to.deep.equal(['3600000', '3600000']);
      const errors = [await produce(1, 1), await produce(1), await produce(1, 2 * Date.now())];
      expect(errors).to.deep.equal([INVALID_TIMESTAMP, NONE, INVALID_TIMESTAMP]);
    });
  }

  it('warns of a value that has no effect, or counts as another', async () => {
    const lines: string[] = [];
    const ignore = (): void => undefined;
    await start({ logLevel: 'warn', log: { debug: ignore, info: ignore, warn: (line) => void lines.push(line), error: ignore } });
    await alter(OF_TOPIC, 'message.format.version', '0.10.2');
    await alter(OF_TOPIC, 'message.format.version', null);
    await alter(OF_TOPIC, 'message.downconversion.enable', 'true');
    await alter(OF_TOPIC, 'segment.index.bytes', '0');
    await alter(OF_BROKER, 'log.message.downconversion.enable', 'false');
    expect(lines.map((line) => /\S+=.*/.exec(line)?.[0])).to.deep.equal([
      'message.format.version=0.10.2 (topic prices) has no effect in Blumfeld',
      'segment.index.bytes=0 (topic prices) counts as 4 in Blumfeld',
      'log.message.downconversion.enable=false (broker 1) has no effect in Blumfeld',
    ]);
  });
});
