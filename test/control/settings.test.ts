import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import type { SettingsList } from '../../src/control/operations/settings.ts';
import { controlOf } from '../support/control.ts';
import { client } from '../support/kafkajs.ts';

const SECRET = 'kept-to-itself';

describe('settings in the control interface', () => {
  let broker: Broker;
  const { ask, refused } = controlOf(() => broker);

  beforeEach(async () => {
    const settings = { 'ssl.keystore.password': SECRET };
    broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 }, settings });
  });
  afterEach(() => broker.stop());

  const setting = async (kind: string, name: string, wanted: string): Promise<SettingsList['settings'][number] | undefined> =>
    (await ask<SettingsList>('GET', `settings?kind=${kind}&name=${encodeURIComponent(name)}`)).settings.find(
      (one) => one.name === wanted,
    );

  it('have a source, a default and a description', async () => {
    const admin = client(broker.bootstrapServers).admin();
    await admin.connect();
    const configEntries = [{ name: 'retention.ms', value: '1000' }];
    const resources = [{ type: kafkajs.ConfigResourceTypes.TOPIC, name: 'orders', configEntries }];
    await admin.alterConfigs({ validateOnly: false, resources });
    await admin.disconnect();
    const retention = await setting('topics', 'orders', 'retention.ms');
    expect(retention).to.include({ value: '1000', source: 'DYNAMIC_TOPIC_CONFIG', type: 'LONG', defaultValue: '604800000' });
    expect(retention).to.include({ isReadOnly: false, isSensitive: false });
    expect(retention?.synonyms[0]).to.deep.equal({ name: 'retention.ms', value: '1000', source: 'DYNAMIC_TOPIC_CONFIG' });
    expect(retention?.documentation).not.to.equal('');
  });

  it('are changed atomically', async () => {
    const path = 'settings?kind=topics&name=orders';
    await ask('PUT', path, { set: { 'retention.ms': '1000' } });
    await ask('PUT', path, { set: { 'max.message.bytes': '2000' }, remove: ['retention.ms'] });
    expect(await setting('topics', 'orders', 'retention.ms')).to.include({ source: 'DEFAULT_CONFIG' });
    expect(await refused('PUT', path, { set: { 'max.message.bytes': '3000', 'retention.ms': 'soon' } })).to.match(
      /^400 the settings of topic orders were not changed: .*soon/,
    );
    await ask('PUT', path, { set: { 'max.message.bytes': '4000' }, validateOnly: true });
    expect(await setting('topics', 'orders', 'max.message.bytes')).to.include({ value: '2000' });
  });

  it('hide the secrets of a broker, and show which configs need a restart', async () => {
    const { nodeId } = broker;
    const all = await ask<SettingsList>('GET', `settings?kind=brokers&name=${nodeId}`);
    expect(JSON.stringify(all)).not.to.include(SECRET);
    const [password, directories] = ['ssl.keystore.password', 'log.dirs'].map((name) =>
      all.settings.find((one) => one.name === name),
    );
    expect(password).to.include({ value: null, isSensitive: true, type: 'PASSWORD' });
    expect(directories).to.include({ isReadOnly: true });
    await ask('PUT', 'settings?kind=brokers&name=', { set: { 'log.retention.ms': '5000' } });
    expect(await setting('brokers', String(nodeId), 'log.retention.ms')).to.include({
      value: '5000',
      source: 'DYNAMIC_DEFAULT_BROKER_CONFIG',
    });
  });

  it('have the same schema for groups and loggers', async () => {
    await ask('PUT', `settings?kind=groups&name=${encodeURIComponent('a/b ..')}`, {
      set: { 'consumer.session.timeout.ms': '50000' },
    });
    expect(await setting('groups', 'a/b ..', 'consumer.session.timeout.ms')).to.include({
      value: '50000',
      source: 'GROUP_CONFIG',
    });
    const loggers = await ask<SettingsList>('GET', `settings?kind=loggers&name=${broker.nodeId}`);
    expect(loggers.settings[0]).to.include({ source: 'DYNAMIC_BROKER_LOGGER_CONFIG' });
  });

  it('cause an error if the topic or broker does not exist', async () => {
    expect(await refused('GET', 'settings?kind=topics&name=none')).to.match(/^404 the settings of topic none cannot be read/);
    expect(await refused('GET', 'settings?kind=brokers&name=77')).to.match(/^400 the settings of broker 77 cannot be read/);
    expect(await refused('GET', 'settings?kind=cats&name=tom')).to.match(/^400 kind must be one of topics, brokers/);
  });
});
