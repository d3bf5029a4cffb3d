/** `blumfeld profile` against brokers: with all rights, with those of one application, and with the answers of other vendors. */
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { createAcl } from '../../src/admin/acls.ts';
import { changeQuota } from '../../src/admin/quotas.ts';
import { APIS_WITH_ALL_VERSIONS } from '../../src/api/older/codecs.ts';
import { parseOlderRelease } from '../../src/api/older/release.ts';
import { Broker } from '../../src/library/broker.ts';
import { loadClientConfig, createKafkaClient } from '../../src/cli/client/client-config.ts';
import { fetchProfileWithNewClient } from '../../src/cli/profile/actions.ts';
import type { ApiResponse, SendRequest, Kafka } from '../../src/client/kafka.ts';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import { readClusterProfile } from '../../src/profile/cluster-profile.ts';
import type { Profile } from '../../src/profile/profile.ts';
import { MAX_PROFILE_BYTES, parseProfile } from '../../src/profile/profile-file.ts';
import { formatProfile } from '../../src/profile/profile-text.ts';
import { NO_RESPONSE_REASON } from '../../src/profile/reading/gaps.ts';
import { RegistryRefusal } from '../../src/registry/client/registry-requests.ts';
import type { SchemaRegistry } from '../../src/registry/client/schema-registry.ts';
import { ConfigResourceType, ConfigSource } from '../../src/wire/config-resource.ts';
import type { ApiName } from '../../src/wire/generated/apis.ts';
import { runClient } from '../support/client-command.ts';
import { withClient } from '../support/profiles.ts';

const PASSWORD = 'a-secret-word';
const ALL = { topicPattern: '.*' };
const AUTHORIZER = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' };
const ACL = {
  principal: 'User:billing',
  resourceType: 'TOPIC',
  resourceName: 'orders',
  patternType: 'LITERAL',
  operation: 'READ',
  permissionType: 'ALLOW',
  host: '*',
} as const;
const TOPICS = { orders: { partitions: 2, configs: { 'cleanup.policy': 'compact' } }, prices: 1, salaries: 1 };
const ORDERS = { partitions: 2, replicationFactor: 1, configs: new Map([['cleanup.policy', 'compact']]) };
const { signal } = new AbortController();

const parsed = (content: Buffer | string): Profile => parseProfile(Buffer.from(content), 'p.json').profile;

type Rewrites = { readonly [N in ApiName]?: (answer: ApiResponse<N>, nodeId: number) => ApiResponse<N> };

describe('blumfeld profile', function () {
  this.timeout(120_000);
  let folder: string;
  let broker: Broker;
  let admin: KafkaClient;
  let registry: SchemaRegistry;
  let whole: string;
  const others: Broker[] = [];

  function saved(name: string, content: string | Buffer): string {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  }

  function loginOf(user: string): string {
    const jaas = `org.apache.kafka.common.security.plain.PlainLoginModule required username="${user}" password="${PASSWORD}";`;
    return saved(
      user,
      `client.id=of-${user}\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${jaas}\n`,
    );
  }

  const run = (user: string, ...args: string[]) =>
    runClient(broker.bootstrapServers, ['profile', '--command-config', loginOf(user), ...args]);

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-profile-'));
    broker = await Broker.start({
      port: 0,
      requests: true,
      schemaRegistry: 0,
      topics: TOPICS,
      users: { admin: PASSWORD, reader: PASSWORD, billing: PASSWORD },
      settings: {
        ...AUTHORIZER,
        'super.users': 'User:admin;User:reader',
        'message.max.bytes': 500_000,
        'log.retention.hours': 2,
      },
    });
    admin = createKafkaClient(loadClientConfig({ servers: broker.bootstrapServers, file: loginOf('admin') }, {}));
    for (const acl of [ACL, { ...ACL, operation: 'DESCRIBE_CONFIGS' }, { ...ACL, resourceName: 'prices' }] as const)
      await createAcl(acl, admin);
    await changeQuota({ entity: { user: 'billing', clientId: null }, set: { producer_byte_rate: 1024 } }, admin);
    registry = (await broker.ownRegistry()) as SchemaRegistry;
    const register = (
      subject: string,
      name: string,
      type: string,
      references = [] as { name: string; subject: string; version: number }[],
    ) =>
      registry.register(
        subject,
        { schemaType: 'AVRO', schema: JSON.stringify({ type: 'record', name, fields: [{ name: 'a', type }] }), references },
        signal,
      );
    await register('prices-value', 'Price', 'long');
    await register('salaries-value', 'Salary', 'long');
    await register('orders-value', 'Order', 'Price', [{ name: 'Price', subject: 'prices-value', version: 1 }]);
    await registry.setCompatibilityLevel('orders-value', 'FULL', signal);
    whole = saved('whole.json', formatProfile(await fetchProfileWithNewClient(admin.config, ALL)));
  });

  afterEach(async () => {
    broker.faults.clear();
    for (const other of others.splice(0)) await other.stop();
  });

  async function expectToStart(profile: Profile): Promise<void> {
    const like = saved('like.json', formatProfile(profile));
    const settings = (profile.acls ?? profile.rights) === undefined ? {} : { 'super.users': 'User:ANONYMOUS' };
    const copy = await Broker.start({ port: 0, like, settings, logLevel: 'error' });
    others.push(copy);
    const found = await fetchProfileWithNewClient(loadClientConfig({ servers: copy.bootstrapServers, file: undefined }, {}), ALL);
    expect([found.release, [...found.topics.keys()].sort()]).to.deep.equal([profile.release, [...profile.topics.keys()].sort()]);
    expect(Object.fromEntries(found.settings)).to.include(Object.fromEntries(profile.settings));
  }

  after(async () => {
    admin.close();
    await broker.stop();
    rmSync(folder, { recursive: true });
  });

  it('prints the same profile each time, without secrets and addresses', async () => {
    const { code, stdout } = await run('reader');
    expect([code, stdout.toString()]).to.deep.equal([0, readFileSync(whole, 'utf8')]);
    expect(stdout.toString()).not.to.match(
      new RegExp(`${PASSWORD}|localhost|127\\.0|/|${(await admin.getClusterMetadata()).clusterId}`),
    );
    const { release, brokers, features, settings, topics, acls, quotas, unknown } = parsed(stdout);
    expect([release, brokers, features.get('group.version')]).to.deep.equal(['kafka:4.4', 1, 1]);
    expect(Object.fromEntries(settings)).to.include({
      'message.max.bytes': '500000',
      'log.retention.ms': '7200000',
      'num.partitions': '1',
    });
    expect([[...topics.keys()], topics.get('orders')]).to.deep.equal([Object.keys(TOPICS), ORDERS]);
    expect(acls).to.have.length(3).and.deep.include(ACL);
    expect(quotas).to.deep.equal([{ user: 'billing', clientId: null, values: new Map([['producer_byte_rate', 1024]]) }]);
    expect([...unknown.keys()]).to.deep.equal(['settings.allow.everyone.if.no.acl.found', 'settings.super.users', 'topics']);
  });

  it('gives the login of one application a usable profile, and names its gaps', async () => {
    const { code, stdout, stderr } = await run('billing');
    const { topics, settings, acls, unknown } = parsed(stdout);
    expect([code, [...topics.keys()], topics.get('orders'), acls]).to.deep.equal([0, ['orders', 'prices'], ORDERS, undefined]);
    expect(Object.fromEntries(settings)).to.include({ 'message.max.bytes': '500000', 'log.retention.ms': '7200000' });
    expect([...unknown.keys()]).to.deep.equal([
      'acls',
      'groups.others',
      'policies',
      'quotas',
      'settings',
      'topics',
      'topics.prices.configs',
    ]);
    expect(unknown.get('acls')).to.equal('the login lacks DESCRIBE on the cluster');
    for (const reason of unknown.values()) expect(stderr).to.include(reason);
    expect(stderr)
      .to.include('\n  the ACLs: the login lacks DESCRIBE on the cluster\n')
      .and.include('\n  the configs of prices: the login lacks DESCRIBE_CONFIGS on the topic\n')
      .and.include('A login with DESCRIBE and DESCRIBE_CONFIGS');
    await expectToStart(parsed(stdout));
  });

  it('sends only requests that read, even for a topic that is missing', async () => {
    expect((await run('reader')).code).to.equal(0);
    const { code, stdout } = await run('reader', '--check', saved('short.json', '{"topics":{"orders":3,"gone":1}}'));
    expect([code, ...stdout.toString().trim().split('\n')]).to.deep.equal([
      1,
      'topics.gone: present in the file, absent in the cluster',
      'topics.orders.partitions: 3 in the file, 2 in the cluster',
      'topics.orders.configs.cleanup.policy: absent in the file, compact in the cluster',
    ]);
    const recorded = await broker.requests({ clientId: 'of-reader' });
    const apis = new Set(recorded.map(({ api }) => api).filter((api) => !api.startsWith('Sasl')));
    expect([...apis]).to.have.members([
      'ApiVersions',
      'Metadata',
      'DescribeConfigs',
      'DescribeAcls',
      'DescribeClientQuotas',
      'DescribeCluster',
      'ListGroups',
      'DescribeGroups',
      'ListConfigResources',
    ]);
    for (const { request } of recorded.filter(({ api }) => api === 'Metadata'))
      expect(request).to.include({ allowAutoTopicCreation: false });
  });

  it('selects topics with their subjects and references, and checks with the same pattern', async () => {
    const url = ['--schema-registry', String(broker.schemaRegistryUrl).replace('//', `//admin:${PASSWORD}@`)];
    const { stdout } = await run('reader', '--topics', 'ord.*|price', ...url);
    const { topics, schemas } = parsed(stdout);
    expect([...topics.keys(), schemas?.compatibility]).to.deep.equal(['orders', 'BACKWARD']);
    expect([...(schemas?.subjects ?? [])].map(([name, one]) => [name, one.compatibility, one.versions[0]?.id])).to.deep.equal([
      ['orders-value', 'FULL', 3],
      ['prices-value', undefined, 1],
    ]);
    const { code, values } = await run(
      'reader',
      '--check',
      saved('some.json', stdout.toString().replace('FULL', 'NONE')),
      '--json',
      ...url,
    );
    expect([code, values.filter((one) => !Object.hasOwn(one as object, 'notCompared'))]).to.deep.equal([
      1,
      [{ what: 'schemas.subjects.orders-value.compatibility', file: 'NONE', cluster: 'FULL' }],
    ]);
  });

  const DESCRIBE_ALL = { ...ACL, principal: 'User:describe', resourceName: '*', operation: 'DESCRIBE' } as const;
  const DENY_ORDERS = { ...DESCRIBE_ALL, resourceName: 'orders', permissionType: 'DENY' } as const;
  for (const [situation, topicAcls, isWarned] of [
    ['may describe all topics', [DESCRIBE_ALL], false],
    ['may describe all, and another login may not', [DESCRIBE_ALL, { ...DENY_ORDERS, principal: 'User:billing' }], false],
    ['may describe all, and not read one', [DESCRIBE_ALL, { ...DENY_ORDERS, operation: 'READ' }], false],
    ['may describe all but one', [DESCRIBE_ALL, DENY_ORDERS], true],
    ['may describe all, but is denied one on its host', [DESCRIBE_ALL, { ...DENY_ORDERS, host: '127.0.0.1' }], true],
    ['may describe one', [{ ...DESCRIBE_ALL, resourceName: 'orders' }], true],
  ] as const) {
    it(`${isWarned ? 'warns' : 'does not warn'} of further topics if the login ${situation}`, async () => {
      const onCluster = { ...DESCRIBE_ALL, resourceType: 'CLUSTER', resourceName: 'kafka-cluster' };
      const acls = [onCluster, { ...onCluster, operation: 'DESCRIBE_CONFIGS' }, ...topicAcls];
      const like = saved('describe.json', JSON.stringify({ topics: TOPICS, acls }));
      await using other = await Broker.start({ port: 0, like, users: { describe: PASSWORD }, logLevel: 'error' });

      const { stdout } = await runClient(other.bootstrapServers, ['profile', '--command-config', loginOf('describe')]);
      expect(parsed(stdout).unknown.has('topics')).to.equal(isWarned);
    });
  }

  it('leaves out a topic whose name collides with another', async () => {
    await using other = await Broker.start({ port: 0, topics: { a_b: 1, 'a.b': 1 } });
    const { topics, unknown } = parsed((await runClient(other.bootstrapServers, ['profile'])).stdout);
    expect(topics).to.have.keys('a.b');
    expect(unknown.get('topics.a_b')).to.equal('the name collides with a.b');
  });

  it('names a refused subject, and those that refer to it', async () => {
    const refusing = (await broker.ownRegistry()) as SchemaRegistry;
    const versions = refusing.listVersions.bind(refusing);
    refusing.listVersions = (name) =>
      name === 'prices-value' ? Promise.reject(new RegistryRefusal('conflict', 'no')) : versions(name, signal);
    const { schemas, unknown } = await fetchProfileWithNewClient(admin.config, { ...ALL, registry: refusing });
    refusing.listVersions = versions;
    expect(schemas?.subjects).to.have.keys('salaries-value');
    expect(unknown).to.include.keys('schemas.subjects.prices-value', 'schemas.subjects.orders-value');
  });

  it('does not take what a login may not see for a change', async () => {
    const { code, stdout, stderr } = await run('billing', '--check', whole);
    expect([code, stdout.toString()]).to.deep.equal([0, '']);
    expect(stderr)
      .to.include('not compared: topics.salaries: the login lacks DESCRIBE on the topic')
      .and.include('as far as it was compared');
  });

  it('names refused requests and closed connections, and then has no result for --check', async () => {
    broker.faults.on('DescribeAcls').disconnect().everyTime();
    broker.faults.on('DescribeClientQuotas').error('INVALID_REQUEST').everyTime();
    const { acls, unknown } = await fetchProfileWithNewClient(admin.config, ALL);
    expect([acls, unknown.get('acls'), unknown.get('quotas')]).to.deep.equal([
      undefined,
      NO_RESPONSE_REASON,
      'the cluster answers with INVALID_REQUEST',
    ]);
    expect((await run('reader', '--check', whole)).code).to.equal(3);
  });

  for (const [security, options, isCheck] of [
    ['TLS', { tls: 'auto' }, false],
    ['SASL', { users: { admin: PASSWORD } }, false],
    ['TLS and SASL', { tls: 'auto', users: { admin: PASSWORD } }, true],
  ] as const) {
    it(`names --command-config at a cluster with ${security}`, async () => {
      await using secured = await Broker.start({ port: 0, logLevel: 'error', ...options });
      const { code, stderr } = await runClient(secured.bootstrapServers, ['profile', ...(isCheck ? ['--check', whole] : [])]);
      expect(code).to.equal(3);
      expect(stderr).to.match(/it requires .*security\.protocol.* --command-config FILE\n$/);
    });
  }

  it('has exit codes other than 0 and 1 for a failed login, a wrong file and a wrong flag', async () => {
    const large = saved('large.json', '');
    truncateSync(large, MAX_PROFILE_BYTES + 1);
    for (const [args, exitCode, message] of [
      [['--check', whole], 3, 'rejected this client'],
      [['--check', join(folder, 'none.json')], 2, 'none.json cannot be read: there is no such file'],
      [['--check', large], 2, 'a profile may have 64 MiB'],
      [['--check', saved('wrong.json', '{\n"release":"kafka:2.9"}')], 2, 'wrong.json:2:1: release: "kafka:2.9" is not a release'],
      [['--topics', '*'], 2, 'is not a regular expression'],
    ] as const) {
      const { code, stdout, stderr } = await run('nobody', ...args);
      expect([code, stdout.length]).to.deep.equal([exitCode, 0]);
      expect(stderr).to.include(message);
    }
  });

  it('wrote a file of version 1 that still starts a broker', async () => {
    const kept = await Broker.start({
      port: 0,
      like: 'test/fixtures/profiles/version-1.json',
      schemaRegistry: 0,
      logLevel: 'error',
    });
    others.push(kept);
    expect(await (await kept.ownRegistry())?.getVersion('orders-value', 'latest', signal)).to.include({ id: 7, version: 2 });
  });

  it('wrote a file in release 1.1.0 from which a broker gets the same topics, ACLs, quotas and settings', async () => {
    const like = 'test/fixtures/profiles/released-1.1.0.json';
    const settings = { 'super.users': 'User:ANONYMOUS' };
    const kept = await Broker.start({ port: 0, like, settings, schemaRegistry: 0, logLevel: 'error' });
    others.push(kept);

    const profile = await fetchProfileWithNewClient(
      loadClientConfig({ servers: kept.bootstrapServers, file: undefined }, {}),
      ALL,
    );
    const found = JSON.parse(formatProfile(profile)) as Record<string, object>;
    const released = JSON.parse(readFileSync(like, 'utf8')) as Record<string, object>;
    for (const name of ['release', 'features', 'topics', 'acls', 'quotas'])
      expect(found[name], name).to.deep.equal(released[name]);
    expect(found['settings']).to.include(released['settings']);
    expect(await (await kept.ownRegistry())?.getVersion('orders-value', 'latest', signal)).to.include({ id: 7, version: 2 });
  });

  it('prints the JSON Schema of the package without logging in', async () => {
    expect((await run('nobody', '--json-schema')).stdout.toString()).to.equal(
      readFileSync('build/bin/profile.schema.json', 'utf8'),
    );
  });

  for (const like of ['kafka:0.11', 'kafka:1.1', 'kafka:2.8', 'kafka:3.9-kraft', 'kafka:4.1'])
    it(`reads ${like}`, async () => {
      const older = await Broker.start({
        port: 0,
        like,
        topics: TOPICS,
        settings: { ...AUTHORIZER, 'super.users': 'User:ANONYMOUS' },
      });
      others.push(older);
      const config = loadClientConfig({ servers: older.bootstrapServers, file: undefined }, {});
      const client = createKafkaClient({ ...config, apis: APIS_WITH_ALL_VERSIONS });
      await createAcl(ACL, client).finally(() => client.close());

      const profile = await fetchProfileWithNewClient(config, ALL);
      expect([profile.release, profile.topics.get('orders'), profile.acls]).to.deep.equal([like, ORDERS, [ACL]]);
      expect([...profile.unknown.keys()].filter((what) => what !== 'quotas')).to.have.members([
        ...parsed(readFileSync(whole)).unknown.keys(),
      ]);
      await expectToStart(profile);
    });

  /** The broker answers for three brokers. Returns the profile as its file has it. */
  async function rewritten(rewrites: Rewrites, isIam = false): Promise<Profile> {
    const of =
      (nodeId: number): SendRequest =>
      async (name, request) => {
        const answer = await admin.sendToAnyBroker(
          name,
          JSON.parse(JSON.stringify(request).replace(`"${nodeId}"`, '"1"')) as typeof request,
        );
        return rewrites[name]?.(answer, nodeId) ?? answer;
      };
    const kafka: Partial<Kafka> = {
      sendToAnyBroker: of(1),
      sendToBroker: (nodeId, name, request) => of(nodeId)(name, request),
      listBrokerIds: async () => [1, 2, 3],
      supportsApi: (name, version) => admin.supportsApi(name, version),
    };
    return parsed(
      formatProfile(
        await readClusterProfile({ kafka: kafka as Kafka, usesAwsIam: isIam, getReleaseCapabilities: parseOlderRelease }, ALL),
      ),
    );
  }

  const withConfigs = (type: number, valuesOf: (nodeId: number) => Record<string, string | null>): Rewrites => ({
    describeConfigs: (answer, nodeId) => ({
      ...answer,
      results: answer.results.map((result) => {
        const [first] = result.configs;
        if (result.resourceType !== type || first === undefined) return result;
        const more = Object.entries(valuesOf(nodeId)).map(([name, value]) => ({
          ...first,
          name,
          value,
          configSource: ConfigSource.DYNAMIC_TOPIC_CONFIG,
        }));
        return { ...result, configs: [...result.configs, ...more] };
      }),
    }),
  });

  it('names plug-ins, hidden values and brokers that disagree', async () => {
    const vendor = withConfigs(ConfigResourceType.BROKER, (nodeId) => ({
      'authorizer.class.name': 'com.example.Roles',
      'create.topic.policy.class.name': 'com.example.Policy',
      'process.roles': 'broker',
      'fetch.max.bytes': null,
      'group.consumer.max.session.timeout.ms': null,
      'group.consumer.session.timeout.ms': '90000',
      'num.partitions': nodeId === 1 ? '4' : '8',
    }));
    const profile = await rewritten(vendor);
    await expectToStart(profile);
    const { settings, acls, unknown } = profile;
    expect([settings.get('num.partitions'), acls]).to.deep.equal(['8', undefined]);
    expect(unknown).to.include.keys(
      'acls',
      'controllers',
      'settings.create.topic.policy.class.name',
      'settings.fetch.max.bytes',
      'settings.group.consumer.session.timeout.ms',
      'brokers.num.partitions',
    );
    const empty = await rewritten({ ...vendor, describeAcls: (answer) => ({ ...answer, resources: [] }) });
    expect([empty.acls, empty.unknown.has('acls')]).to.deep.equal([undefined, true]);
  });

  it('does not take a setting that is set and hidden for false', async () => {
    const hidden = withConfigs(ConfigResourceType.BROKER, () => ({
      'super.users': null,
      'allow.everyone.if.no.acl.found': null,
    }));
    const profile = await rewritten(hidden);
    const listOpenTopics = async (settings: Profile['settings']) => {
      await using copy = await Broker.start({
        port: 0,
        like: saved('like.json', formatProfile({ ...profile, settings })),
        logLevel: 'error',
      });
      const { topics } = await withClient(copy, (kafka) => kafka.sendToAnyBroker('metadata', { topics: null }));
      return topics.map(({ name }) => name);
    };
    expect(await listOpenTopics(profile.settings)).to.deep.equal(['salaries']);
    expect(await listOpenTopics(new Map([['allow.everyone.if.no.acl.found', 'false']]))).to.deep.equal([]);

    const withoutAcls: Rewrites = { describeAcls: (response) => ({ ...response, resources: [] }) };
    const unset = withConfigs(ConfigResourceType.BROKER, () => ({ 'super.users': null }));
    expect((await rewritten({ ...hidden, ...withoutAcls })).acls).to.equal(undefined);
    expect((await rewritten({ ...unset, ...withoutAcls })).acls).to.deep.equal([]);
  });

  it('switches schema validation on only for topics whose schemas were read', async () => {
    const configs = { 'confluent.key.schema.validation': 'true', 'confluent.value.schema.validation': 'true' };
    await using validating = await Broker.start({ port: 0, topics: { orders: { configs } } });
    const config = loadClientConfig({ servers: validating.bootstrapServers, file: undefined }, {});

    const withoutSchemas = await fetchProfileWithNewClient(config, ALL);
    expect(withoutSchemas.topics.get('orders')?.configs.size).to.equal(0);
    expect(withoutSchemas.unknown).to.include.keys('topics.orders.configs.confluent.value.schema.validation');

    const withSchemas = await fetchProfileWithNewClient(config, { ...ALL, registry });
    expect(withSchemas.topics.get('orders')?.configs).to.have.keys('confluent.value.schema.validation');
  });

  it("does not take ACLs for the rights of Amazon MSK's IAM login", async () => {
    const { acls, unknown } = await rewritten({}, true);
    expect(acls).to.equal(undefined);
    expect(unknown.get('acls')).to.include('IAM');
  });

  it("turns a vendor's configs, resources, quotas and features, and a newer release, into gaps", async () => {
    const configs = { 'vendor.bucket': PASSWORD, 'remote.storage.enable': 'true', 'compression.type': 'brotli' };
    const profile = await rewritten({
      ...withConfigs(ConfigResourceType.TOPIC, () => configs),
      apiVersions: (answer) => ({
        ...answer,
        apiKeys: [...answer.apiKeys, { apiKey: 10_000, minVersion: 0, maxVersion: 1 }],
        finalizedFeatures: ['metadata.version', 'vendor.version'].map((name) => ({
          name,
          minVersionLevel: 99,
          maxVersionLevel: 99,
        })),
      }),
      describeAcls: (answer) => ({
        ...answer,
        resources: answer.resources.map((one) => (one.resourceName === 'prices' ? { ...one, resourceType: 99 } : one)),
      }),
      describeClientQuotas: (answer) => ({
        ...answer,
        entries: (answer.entries ?? []).map((one) => ({ ...one, values: [...one.values, { key: 'vendor_rate', value: 1 }] })),
      }),
    });
    const { release, topics, acls, quotas, unknown } = profile;
    expect([release, topics.get('orders'), acls?.length, quotas[0]?.values.size]).to.deep.equal(['kafka:4.4', ORDERS, 2, 1]);
    expect(unknown).to.include.keys(
      'release',
      'features.metadata.version',
      'features.vendor.version',
      'acls.others',
      'quotas.others',
    );
    expect(unknown).to.include.keys(Object.keys(configs).map((name) => `topics.orders.configs.${name}`));
    expect(formatProfile(profile)).not.to.include(PASSWORD);
    await expectToStart(profile);
  });

  it('takes the oldest release during an upgrade', async () => {
    const { release, unknown } = await rewritten({
      apiVersions: (answer, nodeId) =>
        nodeId === 2 ? { ...answer, apiKeys: [...parseOlderRelease('4.2').advertisedApis] } : answer,
    });
    expect([release, unknown.get('brokers.release')]).to.deep.equal([
      'kafka:4.2',
      'the brokers run kafka:4.2 and kafka:4.4; the profile has the oldest',
    ]);
  });
});
