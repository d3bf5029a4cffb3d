import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { listFolder } from '../../../packaging/folders.ts';
import { DEVELOPMENT_DEFAULTS, Settings } from '../../../src/broker/settings/settings.ts';
import { SettingsError } from '../../../src/config/settings-error.ts';
import { DEFAULT_LOG_CONFIG } from '../../../src/log/log-config.ts';
import { BROKER_CONFIGS, TOPIC_CONFIGS } from '../../../src/wire/generated/configs.ts';

const settingsOf = (values: Record<string, string>, kafkaDefaults = false): Settings =>
  new Settings([{ origin: 'server.properties', values: new Map(Object.entries(values)) }], { kafkaDefaults });

const ACTED_ON = new Set(BROKER_CONFIGS.filter(({ effectIndex }) => effectIndex !== undefined).map(({ name }) => name));

describe('Settings', () => {
  it("have Apache Kafka's default values, all of the right type", () => {
    const settings = settingsOf({}, true);
    for (const { name, type, default: value } of BROKER_CONFIGS) {
      if (value === undefined || value === null || name === 'broker.id') continue;
      if (type === 'INT' || type === 'SHORT' || type === 'DOUBLE') expect(settings.int(name), name).to.equal(Number(value));
      else if (type === 'LONG') expect(settings.long(name), name).to.equal(Math.min(Number(value), Number.MAX_SAFE_INTEGER));
      else if (type === 'BOOLEAN') expect(settings.boolean(name), name).to.equal(value === 'true');
      else if (type === 'LIST') expect(settings.list(name).join(','), name).to.equal(value);
      else expect(settings.optional(name), name).to.equal(value);
    }
  });

  it('that Kafka requires have defaults in this broker, which count as explicitly set', () => {
    const settings = settingsOf({}, true);
    expect(Object.fromEntries(settings.explicit())).to.deep.equal({
      'broker.id': '1',
      'controller.listener.names': 'CONTROLLER',
      'node.id': '1',
      'process.roles': 'broker,controller',
    });
    expect(settings.int('node.id')).to.equal(1);
    expect(settings.list('process.roles')).to.deep.equal(['broker', 'controller']);
    expect(settingsOf({ 'broker.id': '7' }).int('node.id')).to.equal(7);
    expect(settingsOf({ 'node.id': '7' }).explicit().get('broker.id'), 'shown as if it were set, too').to.equal('7');
  });

  it('lose their development defaults if a file sets a related minimum or maximum', () => {
    const development = settingsOf({
      'group.consumer.min.assignment.interval.ms': '500',
      'group.consumer.max.heartbeat.interval.ms': '20000',
    });
    expect(development.int('group.consumer.assignment.interval.ms')).to.equal(1000);
    expect(development.int('group.consumer.heartbeat.interval.ms')).to.equal(5000);
    expect(development.int('group.consumer.min.heartbeat.interval.ms')).to.equal(5000);
    expect(settingsOf({}).int('group.consumer.heartbeat.interval.ms')).to.equal(500);
  });

  it('have development defaults, which explicit values and kafkaDefaults override', () => {
    const development = settingsOf({ 'offsets.topic.replication.factor': '2' });
    expect(development.int('group.initial.rebalance.delay.ms')).to.equal(0);
    expect(development.int('offsets.topic.replication.factor')).to.equal(2);
    expect([...development.developmentDefaults.keys()]).to.not.include('offsets.topic.replication.factor');
    expect(development.warnings).to.deep.equal([]);
    const production = settingsOf({}, true);
    expect(production.int('group.initial.rebalance.delay.ms')).to.equal(3000);
    expect(production.int('offsets.topic.replication.factor')).to.equal(3);
    expect(production.developmentDefaults.size).to.equal(0);
  });

  it("have Apache Kafka's replicas for the internal topics of three combined nodes, unless a topic's factor is set", () => {
    const replicasWith = (values: Record<string, string>): number[] => {
      const settings = settingsOf(values);
      const names = [
        'offsets.topic.replication.factor',
        'transaction.state.log.replication.factor',
        'transaction.state.log.min.isr',
      ];
      return names.map((name) => settings.int(name));
    };
    const voters = { 'controller.quorum.voters': '1@a:1, 2@b:1, 3@c:1' };
    expect(replicasWith(voters)).to.deep.equal([3, 3, 2]);
    expect(replicasWith({ 'controller.quorum.bootstrap.servers': 'a:1,b:1,c:1' })).to.deep.equal([3, 3, 2]);
    expect(replicasWith({ ...voters, 'transaction.state.log.replication.factor': '1' })).to.deep.equal([3, 1, 1]);
    expect(replicasWith({ ...voters, 'process.roles': 'broker' })).to.deep.equal([1, 1, 1]);
    expect(replicasWith({ 'controller.quorum.voters': '1@a:1,2@b:1' })).to.deep.equal([1, 1, 1]);
  });

  it('from later sources override those from earlier sources', () => {
    const places = ['environment', 'file', '--override'].map((origin, i) => ({
      origin,
      values: new Map([['num.partitions', String(i + 1)]]),
    }));
    expect(new Settings(places).int('num.partitions')).to.equal(3);
  });

  const wrong: Record<string, readonly [Record<string, string>, string]> = {
    'a misspelt name': [
      { 'log.retention.mss': '1' },
      'Unknown setting log.retention.mss (server.properties); did you mean log.retention.ms?',
    ],
    'a name from nowhere': [
      { 'what.is.this': 'x' },
      'Unknown setting what.is.this (server.properties); see the broker configs of Apache Kafka',
    ],
    'no number': [
      { 'num.partitions': 'three' },
      'Invalid value three for configuration num.partitions: Not a number of type INT',
    ],
    'too small a number': [
      { 'num.partitions': '0' },
      'Invalid value 0 for configuration num.partitions: Value must be at least 1',
    ],
    'too large a number': [
      { 'num.partitions': '2147483648' },
      'Invalid value 2147483648 for configuration num.partitions: Not a number of type INT',
    ],
    'no boolean': [
      { 'auto.create.topics.enable': 'yes' },
      'Invalid value yes for configuration auto.create.topics.enable: Expected value to be either true or false',
    ],
    'none of the choices': [
      { 'log.message.timestamp.type': 'Now' },
      'Invalid value Now for configuration log.message.timestamp.type: String must be one of: CreateTime, LogAppendTime',
    ],
    'a class that is not there': [
      { 'create.topic.policy.class.name': 'com.example.Policy' },
      'Invalid value com.example.Policy for configuration create.topic.policy.class.name: Class com.example.Policy could not be found.',
    ],
    'a list without members': [
      { 'log.dirs': '' },
      "Configuration 'log.dirs' must not be empty. Valid values include: any non-empty value",
    ],
    'a member that is empty': [{ 'log.dirs': '/a,,/b' }, "Configuration 'log.dirs' values must not be empty."],
    'none of the choices in any case': [
      { 'group.consumer.migration.policy': 'upward' },
      'Invalid value upward for configuration group.consumer.migration.policy: String must be one of (case insensitive): DISABLED, DOWNGRADE, UPGRADE, BIDIRECTIONAL',
    ],
    'what can only be set at run time': [
      { 'leader.replication.throttled.rate': '1' },
      'leader.replication.throttled.rate (server.properties) cannot be set at start; set it with an admin client while the broker runs',
    ],
    'a listener of its own with a wrong value': [
      { 'listener.name.external.max.connections': 'many' },
      'Invalid value many for configuration listener.name.external.max.connections: Not a number of type INT',
    ],
  };
  for (const [what, [values, message]] of Object.entries(wrong)) {
    it(`refuse ${what}`, () => {
      expect(() => settingsOf(values)).to.throw(SettingsError, message);
    });
  }

  it('with repeated list entries keep each entry once', () => {
    expect(settingsOf({ 'log.dirs': '/a, /b,/a' }).list('log.dirs')).to.deep.equal(['/a', '/b']);
  });

  it('that have no effect cause one warning each, which contains no secrets', () => {
    const { warnings } = settingsOf({
      'num.io.threads': '8',
      'ssl.key.password': 'secret',
      'sasl.oauthbearer.assertion.private.key.passphrase': 'secret',
      'zookeeper.connect': 'zk:2181',
      'listener.name.external.max.connections': '5',
      'listener.name.external.max.connections.per.ip': '5',
      'num.partitions': '3',
    });
    expect(warnings).to.deep.equal([
      'num.io.threads=8, sasl.oauthbearer.assertion.private.key.passphrase=[hidden], listener.name.external.max.connections.per.ip=5 (server.properties) have no effect yet',
      'zookeeper.connect (server.properties) has no effect: there is no ZooKeeper since Apache Kafka 4',
    ]);
  });

  it('beyond 2^53 are clamped to the largest safe number', () => {
    expect(settingsOf({ 'log.flush.interval.messages': '9223372036854775807' }).long('log.flush.interval.messages')).to.equal(
      Number.MAX_SAFE_INTEGER,
    );
  });

  it('throw if code reads them with a wrong name or type', () => {
    const settings = settingsOf({});
    expect(() => settings.int('no.such.thing')).to.throw('no.such.thing is not a broker config');
    expect(() => settings.boolean('num.partitions')).to.throw('is not a boolean');
    expect(() => settings.string('broker.rack')).to.throw('has no value');
    expect(settings.optional('broker.rack')).to.equal(null);
  });

  it('that code reads are documented as supported', () => {
    const names = new Set(BROKER_CONFIGS.map(({ name }) => name));
    const files = listFolder('src', { recursive: true }).filter((path) => path.endsWith('.ts') && !path.includes('generated'));
    const asked = new Set<string>();
    for (const path of files) {
      const text = readFileSync(join('src', path), 'utf8');
      for (const [, name] of text.matchAll(
        /(?:ettings|onfigs)\s*\.(?:int|long|double|boolean|string|optional|list)\('([\w.]+)'\)/g,
      ))
        asked.add(name ?? '');
    }
    expect(asked.size).to.be.above(20);
    expect([...asked].filter((name) => names.has(name) && !ACTED_ON.has(name))).to.deep.equal([]);
  });

  it('that are documented as supported are read by code, and so is every field of LogConfig', () => {
    const tables = /(?:config\/definition|topic-log-config|log-config)\.ts$/;
    const read = listFolder('src', { recursive: true })
      .filter((path) => path.endsWith('.ts') && !path.includes('generated'))
      .map((path) => [path, readFileSync(join('src', path), 'utf8')] as const);
    const code = read.flatMap(([path, text]) => (tables.test(path) ? [] : [text])).join('\n');
    const ofLogs = read.find(([path]) => path.endsWith('topic-log-config.ts'))?.[1] ?? '';
    const isAsked = (name: string): boolean => [code, ofLogs].some((text) => text.includes(`'${name}'`));
    const topicNames = (name: string): string[] =>
      TOPIC_CONFIGS.filter(({ broker }) => typeof broker === 'object' && broker.some((one) => one.name === name)).map(
        (fact) => fact.name,
      );
    // Configs that exist for all group types are read by their name without the group type.
    const sharedName = (name: string): string => name.replace(/^group\.(?:consumer|share|streams)\./, '');
    expect([...ACTED_ON].filter((name) => ![name, sharedName(name), ...topicNames(name)].some(isAsked))).to.deep.equal([]);
    const fields = Object.keys(DEFAULT_LOG_CONFIG).filter((field) => !new RegExp(`\\b${field}\\b`).test(code));
    expect(fields, 'unused fields of LogConfig').to.deep.equal([]);
  });

  it('that have development defaults exist in protocol/configs.json', () => {
    const names = new Set(BROKER_CONFIGS.map(({ name }) => name));
    expect([...DEVELOPMENT_DEFAULTS.keys()].filter((name) => !names.has(name))).to.deep.equal([]);
  });
});
