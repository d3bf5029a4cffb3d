import { expect } from 'chai';
import {
  envVariableToSettingName,
  readEnvironmentSettings,
  parseTopicSpec,
  parseTopicsFromEnvironment,
} from '../../../src/broker/settings/environment.ts';
import { SettingsError } from '../../../src/config/settings-error.ts';

describe('Environment variables', () => {
  const names: Record<string, string | undefined> = {
    KAFKA_LOG_RETENTION_MS: 'log.retention.ms',
    KAFKA_CFG_LOG_RETENTION_MS: 'log.retention.ms',
    KAFKA_NODE_ID: 'node.id',
    KAFKA_A__B: 'a_b',
    KAFKA_A___B: 'a-b',
    'KAFKA_AUTO_CREATE_TOPICS.ENABLE': 'auto.create.topics.enable',
    KAFKA_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH: 'listener.name.sasl_ssl.ssl.client.auth',
    KAFKA_LISTENER_NAME_SASL__SSL_SSL_CLIENT_AUTH: 'listener.name.sasl_ssl.ssl.client.auth',
    KAFKA_LOGS_DIRS: 'log.dirs',
    KAFKA_LISTENER_NAME_EXTERNAL_MAX_CONNECTIONS: 'listener.name.external.max.connections',
    KAFKA_HEAP_OPTS: undefined,
    KAFKA_JVM_PERFORMANCE_OPTS: undefined,
    KAFKA_JMX_PORT: undefined,
    KAFKA_LOG4J_ROOT_LOGLEVEL: undefined,
    KAFKA_LOG4J_OPTS: undefined,
    KAFKA_OPTS: undefined,
    KAFKA_HOME: undefined,
    KAFKA_VERSION: undefined,
    KAFKA_CREATE_TOPICS: undefined,
    KAFKA_KRAFT_CLUSTER_ID: undefined,
    // Variables that Kubernetes and Docker links set for a service named `kafka`.
    KAFKA_SERVICE_HOST: undefined,
    KAFKA_SERVICE_PORT_CLIENT: undefined,
    KAFKA_PORT: undefined,
    KAFKA_PORT_9092_TCP: undefined,
    KAFKA_PORT_9092_TCP_ADDR: undefined,
    KAFKA_REST_SERVICE_HOST: undefined,
    KAFKA_REST_SERVICE_PORT_HTTP: undefined,
    KAFKA_REST_PORT_8082_TCP_PROTO: undefined,
    KAFKA_1_ENV_PATH: undefined,
    KAFKA_ENABLE_KRAFT: undefined,
    KAFKA_CLIENT_PASSWORDS_FILE: undefined,
    KAFKA_BROKER_ID_COMMAND: undefined,
    KAFKA_: undefined,
    CLUSTER_ID: undefined,
    PATH: undefined,
    MY_KAFKA_NODE_ID: undefined,
  };
  for (const [variable, name] of Object.entries(names)) {
    it(`map ${variable} to ${name ?? 'no setting'}`, () => {
      expect(envVariableToSettingName(variable)).to.equal(name);
    });
  }

  const settingsOf = (environment: Record<string, string | undefined>) =>
    Object.fromEntries(readEnvironmentSettings(environment).values);

  it('are ignored if they are empty or set no config', () => {
    const variables = { KAFKA_NODE_ID: '3', KAFKA_CFG_NUM_PARTITIONS: '4', KAFKA_OPTS: '-Dx', HOME: 'there' };
    expect(settingsOf({ ...variables, KAFKA_X: undefined, KAFKA_BROKER_RACK: '' })).to.deep.equal({
      'node.id': '3',
      'num.partitions': '4',
    });
  });

  it('with the prefix KAFKA_ take precedence over KAFKA_CFG_', () => {
    for (const name of ['BROKER_RACK', 'NUM_PARTITIONS'])
      expect(Object.values(settingsOf({ [`KAFKA_${name}`]: '1', [`KAFKA_CFG_${name}`]: '2' })), name).to.deep.equal(['1']);
  });

  it("include the broker's port in KAFKA_PORT only if KAFKA_ZOOKEEPER_CONNECT is set as well", () => {
    expect(settingsOf({ KAFKA_PORT: '9094' })).to.deep.equal({});
    const zookeeper = { KAFKA_ZOOKEEPER_CONNECT: 'zk:2181' };
    expect(settingsOf({ ...zookeeper, KAFKA_PORT: '9094' })).to.include({ port: '9094' });
    expect(settingsOf({ ...zookeeper, KAFKA_PORT: 'tcp://10.0.0.1:9092' })).to.not.have.property('port');
    expect(settingsOf({ KAFKA_REST_PORT: 'tcp://10.0.0.14:8082' })).to.deep.equal({});
  });

  it("with commands are ignored, and placeholders for the commands' output are removed", () => {
    const { values, warnings } = readEnvironmentSettings({
      HOSTNAME_COMMAND: 'exit 1',
      KAFKA_NODE_ID_COMMAND: 'exit 1',
      KAFKA_ADVERTISED_LISTENERS: 'IN://:9092,OUT://_{HOSTNAME_COMMAND}:_{PORT_COMMAND}',
    });
    expect(Object.fromEntries(values)).to.deep.equal({ 'advertised.listeners': 'IN://:9092,OUT://:0' });
    expect(warnings).to.deep.equal([
      'commands in variables are not run: HOSTNAME_COMMAND, KAFKA_NODE_ID_COMMAND; set their output instead',
    ]);
  });

  it('create topics by KAFKA_CREATE_TOPICS as in the container images', () => {
    const topics = parseTopicsFromEnvironment({
      KAFKA_CREATE_TOPICS: 'a:1:1, b:3:1:compact ,c,d:2::retention.ms=1000;segment.ms=5',
    });
    expect(topics).to.deep.equal([
      { name: 'a', partitions: 1, replicationFactor: 1, configs: {}, mayHaveFewerReplicas: true },
      { name: 'b', partitions: 3, replicationFactor: 1, configs: { 'cleanup.policy': 'compact' }, mayHaveFewerReplicas: true },
      { name: 'c', partitions: -1, replicationFactor: -1, configs: {}, mayHaveFewerReplicas: true },
      {
        name: 'd',
        partitions: 2,
        replicationFactor: -1,
        configs: { 'retention.ms': '1000', 'segment.ms': '5' },
        mayHaveFewerReplicas: true,
      },
    ]);
    for (const variables of [{}, { KAFKA_CREATE_TOPICS: ' ' }, { KAFKA_CREATE_TOPICS: 'false' }])
      expect(parseTopicsFromEnvironment(variables)).to.deep.equal([]);
    expect(
      parseTopicsFromEnvironment({ KAFKA_CREATE_TOPICS: 'a:1:1;b:1:1', KAFKA_CREATE_TOPICS_SEPARATOR: ';' }).map(
        ({ name }) => name,
      ),
    ).to.deep.equal(['a', 'b']);
    // This is how a newline is written in a Compose file.
    expect(
      parseTopicsFromEnvironment({ KAFKA_CREATE_TOPICS: 'a:1:1\nb:1:1\n', KAFKA_CREATE_TOPICS_SEPARATOR: "$'\n'" }).map(
        ({ name }) => name,
      ),
    ).to.deep.equal(['a', 'b']);
  });

  it('are refused if they contain invalid topics', () => {
    for (const text of ['', ':3', 'a:0', 'a:x', 'a:1:1:x=1;='])
      expect(() => parseTopicSpec(text, '--topic'), text).to.throw(SettingsError, '--topic');
  });
});
