/** Altering configs per resource, with Kafka's errors and messages. */
import { expect } from 'chai';
import { ConfigResourceType, ConfigSource } from '../../../src/wire/config-resource.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { describeResourceConfigs } from '../../../src/machine/metadata/config-description.ts';
import { Cluster } from './cluster.ts';

const { TOPIC, BROKER, BROKER_LOGGER, GROUP, CLIENT_METRICS } = ConfigResourceType;
const SET = 0;
const DELETE = 1;
const APPEND = 2;
const SUBTRACT = 3;

function withTopic(properties: Readonly<Record<string, string>> = {}): Cluster {
  const cluster = new Cluster({ properties });
  cluster.create('a');
  return cluster;
}

function shown(cluster: Cluster, type: number, resource: string, config: string) {
  const found = describeResourceConfigs({ type, name: resource }, cluster.image, 1, cluster.properties);
  if (!found.ok) throw new Error(`${found.error.message}`);
  const one = found.configs.find(({ name }) => name === config);
  return one === undefined ? undefined : { value: one.value, source: one.source, synonyms: one.synonyms };
}

describe('altering configs', () => {
  it('sets, deletes, appends and subtracts values', () => {
    const cluster = withTopic();
    const policy = () => cluster.image.configsOf(TOPIC, 'a').get('cleanup.policy');
    expect(cluster.alter(TOPIC, 'a', [['cleanup.policy', APPEND, 'compact']])).to.deep.equal([0, null]);
    expect(policy()).to.equal('delete,compact');
    expect(cluster.alter(TOPIC, 'a', [['cleanup.policy', SUBTRACT, 'delete']])).to.deep.equal([0, null]);
    expect(policy()).to.equal('compact');
    expect(cluster.alter(TOPIC, 'a', [['cleanup.policy', SET, 'delete']])).to.deep.equal([0, null]);
    expect(cluster.changes).to.deep.equal([
      { kind: 'configsChanged', resource: { type: TOPIC, name: 'a' }, names: ['cleanup.policy'] },
    ]);
    expect(cluster.alter(TOPIC, 'a', [['cleanup.policy', DELETE, null]])).to.deep.equal([0, null]);
    expect(policy()).to.equal(undefined);
  });

  it('writes no record when nothing changes, except for brokers', () => {
    const cluster = withTopic();
    cluster.alter(TOPIC, 'a', [['retention.ms', SET, '5']]);
    cluster.alter(TOPIC, 'a', [['retention.ms', SET, '5']]);
    expect(cluster.records).to.deep.equal([]);
    cluster.alter(BROKER, '', [['message.max.bytes', SET, '5']]);
    cluster.alter(BROKER, '', [['message.max.bytes', SET, '5']]);
    expect(cluster.records).to.have.length(1);
  });

  it('changes nothing if validateOnly is true', () => {
    const cluster = withTopic();
    expect(cluster.alter(TOPIC, 'a', [['retention.ms', SET, '5']], true)).to.deep.equal([0, null]);
    expect(cluster.image.configsOf(TOPIC, 'a').size).to.equal(0);
  });

  const REFUSALS: readonly [string, number, string, Parameters<Cluster['alter']>[2], number, string][] = [
    [
      'a missing topic',
      TOPIC,
      'x',
      [['retention.ms', SET, '5']],
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      "The topic 'x' does not exist.",
    ],
    [
      'the default topic resource',
      TOPIC,
      '',
      [['retention.ms', SET, '5']],
      ErrorCode.INVALID_REQUEST,
      'Default topic resources are not allowed.',
    ],
    [
      'a duplicate config',
      TOPIC,
      'a',
      [
        ['retention.ms', SET, '5'],
        ['retention.ms', SET, '6'],
      ],
      ErrorCode.INVALID_REQUEST,
      'Error due to duplicate config keys',
    ],
    [
      'SET with null',
      TOPIC,
      'a',
      [['retention.ms', SET, null]],
      ErrorCode.INVALID_REQUEST,
      'Null value not supported for : retention.ms',
    ],
    [
      'APPEND to a number',
      TOPIC,
      'a',
      [['retention.ms', APPEND, '5']],
      ErrorCode.INVALID_CONFIG,
      "Can't APPEND to key retention.ms because its type is not LIST.",
    ],
    [
      'the first of several invalid values in definition order',
      TOPIC,
      'a',
      [
        ['cleanup.policy', SET, 'burn'],
        ['segment.bytes', SET, 'many'],
      ],
      ErrorCode.INVALID_CONFIG,
      'Invalid value many for configuration segment.bytes: Not a number of type INT',
    ],
    [
      'an unknown name before any value, and of two the first in hash map order',
      GROUP,
      'a',
      [
        ['share.session.timeout.ms', SET, 'long'],
        ['x', SET, '1'],
        ['a', SET, '1'],
      ],
      ErrorCode.INVALID_CONFIG,
      'Unknown group config name: a',
    ],
    [
      'the first of several invalid operations in hash map order',
      GROUP,
      'a',
      [
        ['x', SUBTRACT, '1'],
        ['a', APPEND, '1'],
      ],
      ErrorCode.INVALID_CONFIG,
      "Can't APPEND to key a because its type is not LIST.",
    ],
    [
      'an unknown client metrics config before any value',
      CLIENT_METRICS,
      'a',
      [
        ['interval.ms', SET, 'long'],
        ['x', SET, '1'],
      ],
      ErrorCode.INVALID_REQUEST,
      'Unknown client metrics configuration: x',
    ],
    [
      'a duplicate tag before any value',
      GROUP,
      'a',
      [
        ['share.session.timeout.ms', SET, 'long'],
        ['streams.rack.aware.assignment.tags', SET, 'zone , zone'],
      ],
      ErrorCode.INVALID_CONFIG,
      'streams.rack.aware.assignment.tags must not contain duplicate tag keys.',
    ],
    [
      'a value that is not in the list of valid ones',
      TOPIC,
      'a',
      [['compression.type', SET, 'zip']],
      ErrorCode.INVALID_CONFIG,
      'Invalid value zip for configuration compression.type: String must be one of: uncompressed, zstd, lz4, snappy, gzip, producer',
    ],
    [
      'an invalid lz4 level',
      TOPIC,
      'a',
      [['compression.lz4.level', SET, '18']],
      ErrorCode.INVALID_CONFIG,
      'Invalid value 18 for configuration compression.lz4.level: Value must be no more than 17',
    ],
    [
      'an invalid gzip level',
      TOPIC,
      'a',
      [['compression.gzip.level', SET, '0']],
      ErrorCode.INVALID_CONFIG,
      'Invalid value 0 for configuration compression.gzip.level: Value must be between 1 and 9 or equal to -1',
    ],
    [
      'a compaction lag above its maximum',
      TOPIC,
      'a',
      [
        ['min.compaction.lag.ms', SET, '10'],
        ['max.compaction.lag.ms', SET, '5'],
      ],
      ErrorCode.INVALID_CONFIG,
      'conflict topic config setting min.compaction.lag.ms (10) > max.compaction.lag.ms (5)',
    ],
    ['another broker', BROKER, '2', [], ErrorCode.INVALID_REQUEST, 'Unexpected broker id, expected 1, but received 2'],
    [
      'a broker id that is not a number',
      BROKER,
      'one',
      [],
      ErrorCode.INVALID_REQUEST,
      'Node id must be an integer, but it is: one',
    ],
    [
      'a read-only broker config',
      BROKER,
      '1',
      [['broker.rack', SET, 'r']],
      ErrorCode.INVALID_REQUEST,
      'Cannot update these configs dynamically: [broker.rack]',
    ],
    [
      'a per-broker config as cluster-wide default',
      BROKER,
      '',
      [['listeners', SET, 'PLAINTEXT://:1']],
      ErrorCode.INVALID_REQUEST,
      'Cannot update these configs at default cluster level, broker id must be specified: [listeners]',
    ],
    [
      'deleting the cluster-wide min.insync.replicas',
      BROKER,
      '',
      [['min.insync.replicas', DELETE, null]],
      ErrorCode.INVALID_CONFIG,
      'Cluster-level min.insync.replicas cannot be removed while ELR is enabled.',
    ],
    ['an unknown group config', GROUP, 'g', [['x', SET, '1']], ErrorCode.INVALID_CONFIG, 'Unknown group config name: x'],
    [
      'a group session timeout below the minimum',
      GROUP,
      'g',
      [['consumer.session.timeout.ms', SET, '1']],
      ErrorCode.INVALID_CONFIG,
      'consumer.session.timeout.ms must be in the range 45000 to 60000 inclusive.',
    ],
    [
      'a dead-letter queue with an invalid name',
      GROUP,
      'g',
      [['errors.deadletterqueue.topic.name', SET, '..']],
      ErrorCode.INVALID_CONFIG,
      "errors.deadletterqueue.topic.name: DLQ topic name is not valid - Topic name is invalid: '..' is not allowed",
    ],
    [
      'an unregistered assignor',
      GROUP,
      'g',
      [['streams.assignor.name', SET, 'x']],
      ErrorCode.INVALID_CONFIG,
      "streams.assignor.name 'x' is not a registered task assignor. Registered assignors are: [sticky].",
    ],
    [
      'an unknown group config before an invalid value',
      GROUP,
      'g',
      [
        ['consumer.session.timeout.ms', SET, 'x'],
        ['none', SET, '1'],
      ],
      ErrorCode.INVALID_CONFIG,
      'Unknown group config name: none',
    ],
    [
      'a metrics interval below the minimum',
      CLIENT_METRICS,
      'm',
      [['interval.ms', SET, '10']],
      ErrorCode.INVALID_REQUEST,
      'Invalid value 10 for interval.ms, interval must be between 100 and 3600000 (1 hour)',
    ],
    ['an unknown resource type', 99, 'a', [], ErrorCode.INVALID_REQUEST, 'Unknown resource type 99'],
  ];
  for (const [what, type, resource, configs, error, message] of REFUSALS) {
    it(`refuses ${what}`, () => {
      const cluster = withTopic();
      expect(cluster.alter(type, resource, configs)).to.deep.equal([error, message]);
      expect(cluster.records).to.deep.equal([]);
    });
  }

  it('fails the request when an error message is too long for the response', () => {
    const cluster = withTopic();
    const long = 'x'.repeat(32_767);
    const UNKNOWN = [ErrorCode.UNKNOWN_SERVER_ERROR, null];
    expect(cluster.alter(TOPIC, 'a', [['compression.type', SET, long]])).to.deep.equal(UNKNOWN);
    expect(cluster.create('b', { configs: { 'compression.type': long } })).to.deep.equal(UNKNOWN);
    expect(cluster.alter(BROKER, '1', [['process.roles', APPEND, 'x']]), 'nothing to add to').to.deep.equal(UNKNOWN);
  });

  it('replaces all configs of a topic if the request is AlterConfigs', () => {
    const cluster = withTopic();
    cluster.alter(TOPIC, 'a', [
      ['retention.ms', SET, '5'],
      ['segment.ms', SET, '6'],
    ]);
    const resources = [{ resourceType: TOPIC, resourceName: 'a', configs: [{ name: 'segment.ms', value: '7' }] }];
    cluster.perform('alterConfigs', { validateOnly: false, resources });
    expect([...cluster.image.configsOf(TOPIC, 'a')]).to.deep.equal([['segment.ms', '7']]);
  });

  it('refuses a duplicate resource, and alters the others', () => {
    const cluster = withTopic();
    cluster.create('b');
    const one = (resourceName: string) => ({
      resourceType: TOPIC,
      resourceName,
      configs: [{ name: 'retention.ms', configOperation: SET, value: '5' }],
    });
    const reply = cluster.perform('incrementalAlterConfigs', { validateOnly: false, resources: [one('a'), one('b'), one('a')] });
    expect(reply.map(({ errorCode }) => errorCode)).to.deep.equal([ErrorCode.INVALID_REQUEST, 0, ErrorCode.INVALID_REQUEST]);
    expect(cluster.image.configsOf(TOPIC, 'a').size).to.equal(0);
  });

  it('clears ELRs when min.insync.replicas changes', () => {
    const cluster = withTopic();
    cluster.alter(TOPIC, 'a', [['min.insync.replicas', SET, '2']]);
    expect(cluster.records.map(({ kind }) => kind)).to.deep.equal(['ConfigRecord', 'ClearElrRecord']);
  });

  const causes: readonly [number, string, Parameters<Cluster['alter']>[2], string][] = [
    [TOPIC, 'a', [['retention.ms', 9, '1']], 'Unknown operations type 9'],
    [TOPIC, 'a b', [], 'Topic name is invalid'],
    [TOPIC, 'a', [['compression.type', SET, 'x'.repeat(32_768)]], 'exceeds the maximum value size'],
    [GROUP, '', [], 'Default group resources are not allowed'],
    [CLIENT_METRICS, 'a', [['metrics', APPEND, 'x']], 'its type is not LIST'],
    [BROKER_LOGGER, '2', [], 'Unexpected node id'],
    [
      BROKER,
      '1',
      [
        ['x', APPEND, '1'],
        ['a', APPEND, '1'],
      ],
      'Unknown config name: x',
    ],
    [BROKER, '1', [['follower.replication.throttled.rate', APPEND, '1']], 'Unknown config name: follower'],
    [BROKER, '1', [['log.retention.ms', APPEND, '1']], 'Config value append is not allowed'],
    [BROKER, '1', [['min.insync.replicas', SET, '2']], 'cannot be altered while ELR is enabled'],
    [BROKER, '1', [['min.insync.replicas', SET, 'x']], 'Not a number of type INT'],
  ];
  for (const [type, name, configs, cause] of causes) {
    it(`names the cause "${cause}"`, () => expect(withTopic().alter(type, name, configs)[1]).to.include(cause));
  }

  it('appends each item once, and ignores missing items and trailing commas', () => {
    const cluster = withTopic();
    const name = 'leader.replication.throttled.replicas';
    for (const [operation, value, result] of [
      [APPEND, '0:1,0:1,', '0:1'],
      [APPEND, '0:1,0:2', '0:1,0:2'],
      [SUBTRACT, '0:3', '0:1,0:2'],
    ] as const) {
      cluster.alter(TOPIC, 'a', [[name, operation, value]]);
      expect(cluster.image.configsOf(TOPIC, 'a').get(name)).to.equal(result);
    }
    expect(cluster.alter(TOPIC, 'a', [['cleanup.policy', APPEND, '']])[0]).to.equal(ErrorCode.INVALID_CONFIG);
  });

  it('writes unchanged values of AlterConfigs only for brokers', () => {
    const cluster = withTopic();
    const configs = [{ name: 'compression.type', value: 'lz4' }];
    const resources = [
      { resourceType: TOPIC, resourceName: 'a', configs },
      { resourceType: BROKER, resourceName: '1', configs },
    ];
    for (const count of [2, 1]) {
      cluster.perform('alterConfigs', { validateOnly: false, resources });
      expect(cluster.records).to.have.length(count);
    }
  });

  it('validates the value of a broker before the cluster-wide one', () => {
    const cluster = new Cluster();
    const setThreads = (name: string, count: string) => cluster.alter(BROKER, name, [['num.io.threads', SET, count]])[0];
    expect([setThreads('1', '9'), setThreads('', '100'), setThreads('1', '100')]).to.deep.equal([
      0,
      0,
      ErrorCode.INVALID_REQUEST,
    ]);
  });

  it('accepts any broker id and any config on a controller listener', () => {
    const cluster = new Cluster();
    cluster.surroundings = { isControllerListener: true };
    const messages = ['0', '-1', 'x'].map((name) => cluster.alter(BROKER, name, [['broker.rack', SET, 'r']])[1]);
    expect(messages).to.deep.equal([null, 'Invalid negative broker ID.', 'Unable to parse broker name as a base 10 number.']);
  });

  it('accepts a group config, and min.insync.replicas of one broker if ELRs are disabled', () => {
    const cluster = new Cluster({ elr: false });
    expect(cluster.alter(GROUP, 'g', [['consumer.session.timeout.ms', SET, '50000']])).to.deep.equal([0, null]);
    cluster.alter(BROKER, '1', [['min.insync.replicas', SET, '2']]);
    expect(cluster.records.map(({ kind }) => kind)).to.deep.equal(['ConfigRecord']);
  });

  it('stores a small segment size of a topic under its internal name if the imitated release allows it', () => {
    const cluster = withTopic();
    Object.assign(cluster.properties, { allowsSmallSegments: true });
    for (const [type, name, stored] of [
      [TOPIC, 'a', '100'],
      [BROKER, '1', undefined],
    ] as const) {
      cluster.alter(type, name, [['segment.bytes', SET, '100']]);
      expect(cluster.image.configsOf(type, name).get('internal.segment.bytes')).to.equal(stored);
    }
  });
});

describe('describing configs', () => {
  it('uses topic, broker, cluster-wide, static and default values, in this order of precedence', () => {
    const cluster = withTopic({ 'message.max.bytes': '100' });
    const config = () => shown(cluster, TOPIC, 'a', 'max.message.bytes');
    expect(config()).to.deep.include({ value: '100', source: ConfigSource.STATIC_BROKER_CONFIG });
    cluster.alter(BROKER, '', [['message.max.bytes', SET, '200']]);
    expect(config()).to.deep.include({ value: '200', source: ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG });
    cluster.alter(BROKER, '1', [['message.max.bytes', SET, '300']]);
    expect(config()).to.deep.include({ value: '300', source: ConfigSource.DYNAMIC_BROKER_CONFIG });
    cluster.alter(TOPIC, 'a', [['max.message.bytes', SET, ' 400 ']]);
    expect(config()).to.deep.equal({
      value: '400',
      source: ConfigSource.DYNAMIC_TOPIC_CONFIG,
      synonyms: [
        { name: 'max.message.bytes', value: '400', source: ConfigSource.DYNAMIC_TOPIC_CONFIG },
        { name: 'message.max.bytes', value: '300', source: ConfigSource.DYNAMIC_BROKER_CONFIG },
        { name: 'message.max.bytes', value: '200', source: ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG },
        { name: 'message.max.bytes', value: '100', source: ConfigSource.STATIC_BROKER_CONFIG },
        { name: 'message.max.bytes', value: '1048588', source: ConfigSource.DEFAULT_CONFIG },
      ],
    });
  });

  it('converts hours to milliseconds, and negative times to -1', () => {
    expect(shown(withTopic({ 'log.retention.hours': '2' }), TOPIC, 'a', 'retention.ms')?.value).to.equal('7200000');
    expect(shown(withTopic({ 'log.retention.hours': '-5' }), TOPIC, 'a', 'retention.ms')?.value).to.equal('-1');
    expect(shown(withTopic({ 'log.retention.minutes': '1' }), TOPIC, 'a', 'retention.ms')?.value).to.equal('60000');
  });

  it('shows internal configs only when they are set', () => {
    const cluster = withTopic();
    expect(shown(cluster, TOPIC, 'a', 'internal.segment.bytes')).to.equal(undefined);
    expect(cluster.alter(TOPIC, 'a', [['internal.segment.bytes', SET, '1000']])).to.deep.equal([0, null]);
    expect(shown(cluster, TOPIC, 'a', 'internal.segment.bytes')?.value).to.equal('1000');
  });

  const resources: readonly [number, string, ErrorCode, string?][] = [
    [TOPIC, 'a b', ErrorCode.INVALID_TOPIC_EXCEPTION],
    [TOPIC, 'missing', ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
    [BROKER, '', ErrorCode.NONE],
    [BROKER, '1', ErrorCode.NONE],
    [BROKER, '2', ErrorCode.INVALID_REQUEST, 'Unexpected broker id'],
    [BROKER, 'x', ErrorCode.INVALID_REQUEST, 'must be an integer'],
    [BROKER_LOGGER, '', ErrorCode.INVALID_REQUEST, 'must not be empty'],
    [BROKER_LOGGER, '1', ErrorCode.NONE],
    [CLIENT_METRICS, '', ErrorCode.INVALID_REQUEST],
    [CLIENT_METRICS, 'a', ErrorCode.NONE],
    [GROUP, '', ErrorCode.INVALID_REQUEST],
    [GROUP, 'a', ErrorCode.NONE],
  ];
  for (const [type, name, error, message] of resources) {
    it(`returns error code ${error} for "${name}" of resource type ${type}`, () => {
      const { image, properties } = new Cluster();
      const described = describeResourceConfigs({ type, name }, image, 1, properties);
      expect(described.ok ? ErrorCode.NONE : described.error.error).to.equal(error);
      if (message !== undefined) expect(described).to.have.nested.property('error.message').that.includes(message);
    });
  }
});
