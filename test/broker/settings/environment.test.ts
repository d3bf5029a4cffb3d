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
    KAFKA_CONFIG_PROVIDERS_ENV_CLASS: 'config.providers.env.class',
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
    expect(settingsOf({ ...variables, KAFKA_X: undefined, KAFKA_LOG_DIRS: '' })).to.deep.equal({
      'node.id': '3',
      'num.partitions': '4',
    });
  });

  it('may be empty where Apache Kafka gives that a meaning', () => {
    const names = [
      'SSL_ENDPOINT_IDENTIFICATION_ALGORITHM',
      'LISTENER_NAME_IN_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM',
      'SUPER_USERS',
      'AUTHORIZER_CLASS_NAME',
      'LOG_CLEANUP_POLICY',
    ];
    for (const name of names) expect(Object.values(settingsOf({ [`KAFKA_${name}`]: '' })), name).to.deep.equal(['']);

    for (const name of ['NUM_PARTITIONS', 'LISTENERS', 'PROCESS_ROLES', 'SSL_TRUSTSTORE_LOCATION', 'SSL_CLIENT_AUTH', 'UNKNOWN'])
      expect(settingsOf({ [`KAFKA_${name}`]: '' }), name).to.deep.equal({});
  });

  const readOne = (variable: string, text: string, others = {}) => {
    const { values, warnings = [] } = readEnvironmentSettings({ ...others, [variable]: text });
    return { value: values.get(envVariableToSettingName(variable) ?? ''), warnings: warnings.join('\n') };
  };
  const RULES = 'KAFKA_SSL_PRINCIPAL_MAPPING_RULES';

  it('are read like the lines of a properties file', () => {
    expect(readOne('KAFKA_SASL_JAAS_CONFIG', 'a.B required \\\n   user_a="a";\n')).to.deep.equal({
      value: 'a.B required user_a="a";',
      warnings: '',
    });
    expect(readOne(RULES, 'RULE:^CN=(\\\\w+)$/$1/')).to.deep.equal({ value: 'RULE:^CN=(\\w+)$/$1/', warnings: '' });
    expect(readOne('KAFKA_BROKER_RACK', 'z\\u00fc')).to.deep.equal({ value: 'zü', warnings: '' });
    expect(() => readOne('KAFKA_BROKER_RACK', 'a\\user')).to.throw(
      SettingsError,
      'KAFKA_BROKER_RACK, line 1: \\u must be followed',
    );
  });

  it('cause a warning without their value if Java reads something else than they show', () => {
    expect(readOne(RULES, '(\\w+)')).to.deep.equal({
      value: '(w+)',
      warnings: `${RULES} loses a backslash, as in a properties file; double it to keep it`,
    });
    expect(readOne('KAFKA_SSL_KEY_PASSWORD', 'ü').value).to.equal('Ã¼');
    expect(readOne('KAFKA_SSL_KEY_PASSWORD', 'ü').warnings).to.match(/^KAFKA_SSL_KEY_PASSWORD is read as ISO 8859-1/);
  });

  it('cause one warning without their value if an escape changes a password', () => {
    for (const [variable, text] of [
      ['KAFKA_SSL_KEY_PASSWORD', String.raw`hunter\\2\\`],
      ['KAFKA_SSL_KEY_PASSWORD', String.raw`hunter\two`],
      ['KAFKA_SASL_JAAS_CONFIG', String.raw`a.B required user_a="hunter\\2";`],
    ] as const) {
      expect(readOne(variable, text).warnings).to.equal(
        `a password in ${variable} changes, since a backslash starts an escape, as in a properties file; write \\u005c for a backslash`,
      );
    }
    expect(readOne('KAFKA_SSL_KEY_PASSWORD', 'a\\u005cb')).to.deep.equal({ value: 'a\\b', warnings: '' });
  });

  it('may have any text if they name no setting', () => {
    expect(readOne('KAFKA_APP_PASSWORD', 'a\\user\nb')).to.deep.equal({ value: 'a\\user\nb', warnings: '' });
  });

  it('keep the backslashes and letters of paths', () => {
    for (const path of ['C:\\users\\new', '.\\data', '/data/zürich'])
      expect(readOne('KAFKA_LOG_DIRS', path)).to.deep.equal({ value: path, warnings: '' });

    const reference = `\${file:C:\\temp\\secrets:key}`;
    expect(readOne('KAFKA_SSL_KEY_PASSWORD', reference).value).to.equal(reference);
  });

  it('keep lines that no backslash continues, unless those would grant rights', () => {
    const listeners = readOne('KAFKA_LISTENERS', 'A://:1,\nB://:2');
    expect(listeners.value).to.equal('A://:1,\nB://:2');
    expect(listeners.warnings).to.include('the further lines of KAFKA_LISTENERS');

    const superUsers = readOne('KAFKA_SUPER_USERS', 'User:a;\nUser:b');
    expect(superUsers.value).to.equal('User:a;');
    expect(superUsers.warnings).to.include('only the first line of KAFKA_SUPER_USERS counts');
  });

  it("need four backslashes for one in Bitnami's image", () => {
    const bitnami = { KAFKA_CFG_PROCESS_ROLES: 'broker' };
    expect(readOne('KAFKA_CFG_SSL_PRINCIPAL_MAPPING_RULES', '\\'.repeat(4), bitnami).value).to.equal('\\');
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
