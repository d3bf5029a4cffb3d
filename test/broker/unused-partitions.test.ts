/** Partitions of a profile that no test uses. */
import { readdirSync } from 'node:fs';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { profileWriter, withClient } from '../support/profiles.ts';
import { getReplicaStateAtReset } from '../../src/lab/snapshots/replacing.ts';
import { createTopics } from '../../src/broker/topics.ts';

describe('an unused partition of a temporary broker', () => {
  const writeProfile = profileWriter();
  const startBroker = (topics: object) => Broker.start({ port: 0, like: writeProfile({ topics }) });

  it('stays dormant and without a folder until its first record', async () => {
    await using broker = await startBroker({ idle: { partitions: 1, configs: { 'cleanup.policy': 'compact' } }, written: 1 });
    const hasFolder = () => readdirSync(broker.dataDirs[0] ?? '').includes('idle-0');
    const steps = [
      () => broker.produce('written', 'value'),
      () => broker.time.advance('20m'),
      () => broker.snapshot('seeded'),
      () => broker.restore('seeded'),
      () => broker.clear(),
      () => broker.report(),
      () => broker.reset(),
      () => broker.restart(),
    ];
    for (const step of steps) {
      await step();
      expect([broker.services.partitions.find('idle', 0)?.log.isDormant, hasFolder()], String(step)).to.deep.equal([true, false]);
    }

    await broker.produce('idle', 'value', { key: 'key' });
    await broker.restart();
    expect([broker.services.partitions.find('idle', 0)?.highWatermark, hasFolder()]).to.deep.equal([1, true]);
  });

  it('is not even created by the functions that run between tests', async () => {
    await using broker = await startBroker({ idle: 2, written: 1 });
    const steps = [
      () => broker.produce('written', 'value'),
      () => broker.time.advance('20m'),
      () => broker.snapshot('seeded'),
      () => broker.restore('seeded'),
      () => broker.clear(),
      () => broker.reset(),
    ];
    for (const step of steps) {
      await step();
      expect(
        Array.from(broker.services.partitions.listCreated(), ({ topic }) => topic),
        String(step),
      ).not.to.include('idle');
    }

    await broker.produce('idle', 'value', { partition: 1 });
    await createTopics(broker.services.controller, [{ name: 'later', partitions: 1, replicationFactor: 1, configs: {} }]);
    expect(getReplicaStateAtReset(broker.services, 'idle', 1)).to.deep.equal({ index: 1, endOffset: 0, leaderEpoch: 0 });
    expect(getReplicaStateAtReset(broker.services, 'later', 0)).to.equal(undefined);
  });

  it('follows the changes of its topic before its first use', async () => {
    await using broker = await startBroker({ configured: 1, deleted: 1, extended: 1, idle: 1 });
    await withClient(broker, async (kafka) => {
      const configs = [{ name: 'retention.ms', value: '1' }];
      const resources = [{ resourceType: ConfigResourceType.TOPIC, resourceName: 'configured', configs }];
      const topics = [{ name: 'extended', count: 2, assignments: null }];
      await kafka.sendToAnyBroker('alterConfigs', { resources, validateOnly: false });
      await kafka.sendToAnyBroker('createPartitions', { topics, timeoutMs: 1000, validateOnly: false });
    });
    const { controller, partitions } = broker.services;
    await controller.submit('deleteTopics', { topicNames: ['deleted'], topics: [], timeoutMs: 1000 });

    const leaderNames = [...partitions.listAll()].filter(({ isLeader }) => isLeader).map(({ name }) => name);
    expect(leaderNames).to.have.members(['configured-0', 'extended-0', 'extended-1', 'idle-0']);
    expect(partitions.find('configured', 0)?.log.config.retentionMs).to.equal(1);
  });

  it('survives a restore only if the snapshot has the same empty topic', async () => {
    const topics = { idle: 1, early: 1, late: 1, configured: 1 };
    await using broker = await startBroker(topics);
    const listPartitions = () => Object.keys(topics).map((name) => broker.services.partitions.find(name, 0));
    const setConfigs = (configs: { name: string; value: string }[]) => {
      const resources = [{ resourceType: ConfigResourceType.TOPIC, resourceName: 'configured', configs }];
      return withClient(broker, (kafka) => kafka.sendToAnyBroker('alterConfigs', { resources, validateOnly: false }));
    };

    await broker.produce('early', 'value');
    await setConfigs([{ name: 'retention.ms', value: '1' }]);
    await broker.snapshot('seeded');
    await setConfigs([]);
    await broker.reset();
    await broker.produce('late', 'value');

    const formerPartitions = listPartitions();
    await broker.restore('seeded');
    expect(listPartitions().map((partition) => formerPartitions.includes(partition))).to.deep.equal([true, false, false, false]);
    expect(listPartitions().map((partition) => partition?.highWatermark)).to.deep.equal([0, 1, 0, 0]);
    expect(listPartitions().at(-1)?.log.config.retentionMs).to.equal(1);
  });
});
