/** Tests brokers that imitate a release of Apache Kafka 4. `compat/older-releases` compares them with the real releases. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { parseOlderRelease } from '../../../src/api/older/release.ts';
import { Broker } from '../../../src/library/broker.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import type { BrokerOptions } from '../../../src/library/options.ts';
import { computeInitialFeatureLevels } from '../../../src/cli/kafka-storage/format-features.ts';
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { configsOf, heartbeatErrors, newTopicError, setConfig, upgrade, versionsOf } from '../../support/release-questions.ts';

async function withBroker<T>(options: BrokerOptions, work: (client: PlainClient) => Promise<T>): Promise<T> {
  const broker = await Broker.start({ port: 0, logLevel: 'error', ...options });
  const client = new PlainClient(address(broker.bootstrapServers));
  try {
    return await work(client);
  } finally {
    client.close();
    await broker.stop();
  }
}

const SERVED = 'INVALID_REQUEST';

describe('A broker like a release of Apache Kafka 4', () => {
  for (const [release, metadata, elr, share, streams] of [
    ['4.0', 25, undefined, 'closed', 'closed'],
    ['4.1', 27, 1, 'UNSUPPORTED_VERSION', 'closed'],
    ['4.2', 29, 1, SERVED, SERVED],
    ['4.3', 30, 1, SERVED, SERVED],
  ] as const)
    it(`has the features, group protocols and configs of ${release}`, () =>
      withBroker({ like: `kafka:${release}` }, async (client) => {
        const { finalized } = await versionsOf(client);
        expect([finalized['metadata.version'], finalized['eligible.leader.replicas.version']]).to.deep.equal([metadata, elr]);
        expect(await heartbeatErrors(client)).to.deep.equal({ consumer: SERVED, share, streams });
        expect(await newTopicError(client, 'segment.bytes', '200')).to.equal(release === '4.0' ? 'NONE' : 'INVALID_CONFIG');
        expect(await newTopicError(client, 'message.format.version', '3.0')).to.equal('INVALID_CONFIG');
        const limit = await setConfig(client, ConfigResourceType.GROUP, 'billing', 'share.delivery.count.limit', '3');
        expect(limit).to.equal(release === '4.3' ? 'NONE' : 'INVALID_CONFIG');
        expect(await setConfig(client, ConfigResourceType.BROKER, '', 'log.segment.bytes', '200')).to.equal('INVALID_REQUEST');
      }));

  it('answers as without a release if the release is the newest', async () => {
    const answers = async (client: PlainClient) => [
      await versionsOf(client),
      await heartbeatErrors(client),
      await configsOf(client, ConfigResourceType.GROUP, 'billing'),
      Object.keys(await configsOf(client, ConfigResourceType.BROKER, '1')),
    ];
    expect(await withBroker({ like: 'kafka:4.4' }, answers)).to.deep.equal(await withBroker({}, answers));
  });

  for (const first of ['kafka:4.0', 'kafka:4.1', 'kafka:4.4'])
    it(`serves share groups like 4.1 only after an upgrade, in a data directory of ${first}`, async () => {
      const dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-features-'));
      try {
        await withBroker({ dataDir, like: first }, versionsOf);
        await withBroker({ dataDir, like: 'kafka:4.1' }, async (client) => {
          expect((await heartbeatErrors(client)).share).to.equal('UNSUPPORTED_VERSION');
          expect((await versionsOf(client)).finalized).not.to.have.any.keys('share.version', 'streams.version');
          expect(await upgrade(client, 'share.version', 2)).to.include('only supports versions 0-1');
          expect(await upgrade(client, 'metadata.version', 27)).to.equal('NONE');
          expect(await upgrade(client, 'share.version', 1)).to.equal('NONE');
          expect((await versionsOf(client)).finalized).to.include({ 'metadata.version': 27, 'share.version': 1 });
          expect((await heartbeatErrors(client)).share).to.equal(SERVED);
        });
        expect((await withBroker({ dataDir }, heartbeatErrors)).share).to.equal(SERVED);
      } finally {
        rmSync(dataDir, { recursive: true });
      }
    });

  it('has the features of the release in a cluster', async () => {
    const cluster = await Cluster.start({ brokers: 2, like: 'kafka:4.1', logLevel: 'error' });
    const client = new PlainClient(address(cluster.bootstrapServers.split(',').at(-1) ?? ''));
    try {
      expect((await heartbeatErrors(client)).share).to.equal('UNSUPPORTED_VERSION');
      expect(await upgrade(client, 'streams.version', 1)).to.include('does not support this feature');
      expect(await upgrade(client, 'share.version', 1)).to.equal('NONE');
    } finally {
      client.close();
      await cluster.stop();
    }
  });

  it('takes the given levels that the release can have, and names the others', () => {
    const impossible = { 'streams.version': 1, 'eligible.leader.replicas.version': 1 };
    const release = parseOlderRelease('kafka:4.1', { 'metadata.version': 22, 'share.version': 1, ...impossible });
    expect(Object.fromEntries(release.initialFeatures)).to.deep.equal({
      'metadata.version': 22,
      'group.version': 1,
      'share.version': 1,
    });
    expect(release.ignoredFeatures).to.deep.equal(['streams.version=1', 'eligible.leader.replicas.version=1']);
  });

  it('formats with the levels of the release, unless the flags name others', () => {
    const flags = {
      features: ['group.version=0'],
      hasStaticVoters: false,
      imitatedLevels: parseOlderRelease('kafka:4.0').initialFeatures,
    };
    const { levels } = computeInitialFeatureLevels({ ...flags, release: undefined });
    expect(Object.fromEntries(levels)).to.deep.equal({ 'metadata.version': 25, 'transaction.version': 2 });
    expect(computeInitialFeatureLevels({ ...flags, release: '3.9' }).version).to.equal('3.9-IV0');
  });

  it('refuses a topic that is named twice, even if one entry has an unknown config', () =>
    withBroker({ like: 'kafka:4.1' }, async (client) => {
      const topic = { name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
      const topics = [topic, { ...topic, configs: [{ name: 'remote.copy.lag.ms', value: '0' }] }];
      const answer = await client.call('createTopics', { topics, timeoutMs: 30_000 }, 7, 'test');
      expect(answer.topics.map(({ errorMessage }) => errorMessage)).to.deep.equal(['Duplicate topic name.']);
    }));

  it('names the levels that a data directory of another release keeps', () => {
    const release = parseOlderRelease('kafka:4.1');
    const warningFor = (like: string, levels = {}) =>
      release.buildFeatureLevelsWarning(parseOlderRelease(like, levels).initialFeatures);
    expect(warningFor('kafka:4.2')).to.include('share.version=1 instead of 0');
    expect(warningFor('kafka:4.0')).to.include('metadata.version=25 instead of 27');
    expect([warningFor('kafka:4.4'), warningFor('kafka:4.1', { 'share.version': 1 })]).to.deep.equal([undefined, undefined]);
  });

  it('does not warn of the defaults of the release', async () => {
    const lines: string[] = [];
    const note = (line: string): void => void lines.push(line);
    const log = { debug: note, info: note, warn: note, error: note };
    await withBroker(
      { like: 'kafka:4.0', log, logLevel: 'warn', settings: { 'share.coordinator.append.linger.ms': '7' } },
      versionsOf,
    );
    expect(lines.join()).to.include('share.coordinator.append.linger.ms=7').and.not.to.include('(kafka:4.0)');
  });

  it('has only KRaft', () => {
    expect(parseOlderRelease('4.1.2-kraft').name).to.equal('kafka:4.1');
    for (const like of ['kafka:4.1-zookeeper', 'kafka:4.5'])
      expect(() => parseOlderRelease(like)).to.throw('kafka:4.0 to kafka:4.4');
  });
});
