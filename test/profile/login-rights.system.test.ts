/** A profile that an application's login has read: what it has, what it enforces, and what counts as a change. */
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { type AclWithEnumNames, createAcl, deleteMatchingAcls } from '../../src/admin/acls.ts';
import { alterConfigs } from '../../src/admin/configs.ts';
import { parseOlderRelease } from '../../src/api/older/release.ts';
import { createKafkaClient, loadClientConfig } from '../../src/cli/client/client-config.ts';
import type { ApiResponse, Kafka, SendRequest } from '../../src/client/kafka.ts';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import { extractResponseErrors } from '../../src/lab/client-errors.ts';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { type ProfileSelection, readClusterProfile } from '../../src/profile/cluster-profile.ts';
import { diffProfiles } from '../../src/profile/differences.ts';
import type { Profile } from '../../src/profile/profile.ts';
import { parseProfile } from '../../src/profile/profile-file.ts';
import { formatProfile } from '../../src/profile/profile-text.ts';
import { createPlainResponder } from '../../src/security/sasl-client.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { profileWriter, withClient } from '../support/profiles.ts';

/** Release 1.1.0 wrote it as `billing`, from the broker of these tests. Never change it. */
const RELEASED_FILE = 'test/fixtures/profiles/released-1.1.0-application.json';
const TOPIC_NAMES = ['billing.invoices', 'billing.archive', 'orders', 'salaries'];
const GROUP_CONFIG = 'share.auto.offset.reset';

const buildAcl = (
  operation: AclWithEnumNames['operation'],
  resourceName: string,
  overrides: Partial<AclWithEnumNames> = {},
): AclWithEnumNames => ({
  principal: 'User:billing',
  resourceType: 'TOPIC',
  resourceName,
  patternType: 'LITERAL',
  operation,
  permissionType: 'ALLOW',
  host: '*',
  ...overrides,
});
const ACLS = [
  buildAcl('WRITE', 'billing.', { patternType: 'PREFIXED' }),
  buildAcl('WRITE', 'billing.archive', { permissionType: 'DENY' }),
  buildAcl('READ', 'orders'),
  buildAcl('READ', 'billing', { resourceType: 'GROUP' }),
];
const DESCRIBE_CLUSTER_ACL = buildAcl('DESCRIBE', 'kafka-cluster', { resourceType: 'CLUSTER' });

type AclResources = ApiResponse<'describeAcls'>['resources'];

const listWritableTopics = (target: Broker | Cluster, names = TOPIC_NAMES) =>
  withClient(target, async (kafka) => {
    const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [{ key: null, value: null, timestamp: 1 }] });
    const topicData = names.map((name) => ({ name, partitionData: [{ index: 0, records }] }));
    const { responses } = await kafka.sendToBroker(1, 'produce', { acks: 1, timeoutMs: 60_000, topicData });
    return responses
      .filter(({ partitionResponses }) => partitionResponses[0]?.errorCode !== ErrorCode.TOPIC_AUTHORIZATION_FAILED)
      .map(({ name }) => name);
  });

describe("a profile from an application's login", function () {
  this.timeout(120_000);
  const writeProfile = profileWriter();
  let source: Broker;
  let admin: KafkaClient;
  let billing: KafkaClient;
  let warnings: string[];

  const ignore = (): void => undefined;
  const log = { debug: ignore, info: ignore, error: ignore, warn: (line: string) => void warnings.push(line) };
  const toOptions = (profile: Profile) => ({ like: writeProfile(JSON.parse(formatProfile(profile)) as object), log });

  const connect = (username: string): KafkaClient =>
    createKafkaClient({
      ...loadClientConfig({ servers: source.bootstrapServers, file: undefined }, {}),
      login: { mechanism: 'PLAIN', createResponder: () => createPlainResponder({ username, password: 'secret' }) },
    });

  beforeEach(async () => {
    warnings = [];
    source = await Broker.start({
      port: 0,
      topics: Object.fromEntries(TOPIC_NAMES.map((name) => [name, 1])),
      users: { admin: 'secret', billing: 'secret' },
      settings: { 'super.users': 'User:admin', 'allow.everyone.if.no.acl.found': false, 'offsets.topic.num.partitions': 1 },
    });
    admin = connect('admin');
    billing = connect('billing');
    for (const acl of ACLS) await createAcl(acl, admin);

    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] }];
    await admin.sendToCoordinator('billing', 'offsetCommit', { groupId: 'billing', topics });
  });

  afterEach(async () => {
    admin.close();
    billing.close();
    await source.stop();
  });

  function readProfile(
    client: Kafka,
    selection: Partial<ProfileSelection> = {},
    rewriteAcls = (resources: AclResources) => resources,
  ) {
    const sendToAnyBroker: SendRequest = async (name, request) => {
      const response = await client.sendToAnyBroker(name, request);
      if (name !== 'describeAcls') return response;
      return { ...response, resources: rewriteAcls((response as ApiResponse<'describeAcls'>).resources) };
    };
    const kafka: Partial<Kafka> = {
      sendToAnyBroker,
      sendToBroker: client.sendToBroker.bind(client),
      listBrokerIds: client.listBrokerIds.bind(client),
      supportsApi: client.supportsApi.bind(client),
    };

    const username = client === billing ? 'billing' : 'admin';
    return readClusterProfile(
      { kafka: kafka as Kafka, username, usesAwsIam: false, getReleaseCapabilities: parseOlderRelease },
      { topicPattern: '.*', ...selection },
    );
  }

  async function listChanges(expectedProfile: Profile, client = billing): Promise<string[]> {
    const { changes } = diffProfiles(expectedProfile, await readProfile(client, { expectedProfile }));
    return changes.map(({ what: path, file, cluster }) => `${path}: ${file} > ${cluster}`);
  }

  const starters = {
    broker: (profile: Profile) => Broker.start({ port: 0, ...toOptions(profile) }),
    cluster: (profile: Profile) => Cluster.start({ brokers: 2, ...toOptions(profile) }),
  };

  for (const [kind, start] of Object.entries(starters)) {
    it(`gives its rights to any client of a ${kind}, also after a reset`, async () => {
      await using copy = await start(await readProfile(billing, { groupIds: ['payroll'] }));
      expect(warnings).to.have.length(3);
      await copy.reset();
      expect(await listWritableTopics(copy)).to.deep.equal(['billing.invoices']);

      await withClient(copy, async (kafka) => {
        const newTopic = { name: 'ordrs', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
        const responses = [
          await kafka.sendToAnyBroker('metadata', { topics: [{ name: 'ordrs' }], allowAutoTopicCreation: true }),
          await kafka.sendToController('createTopics', { topics: [newTopic] }),
        ];
        for (const response of responses)
          expect(extractResponseErrors({ ...response }, {})[0]?.errorCode).to.equal(ErrorCode.TOPIC_AUTHORIZATION_FAILED);

        const { groups } = await kafka.sendToBroker(1, 'describeGroups', { groups: ['billing', 'payroll', 'new'] });
        const refusedGroups = groups.filter(({ errorCode }) => errorCode === ErrorCode.GROUP_AUTHORIZATION_FAILED);
        expect(refusedGroups.map(({ groupId }) => groupId)).to.deep.equal(['payroll']);
      });

      expect(warnings.join()).to.include('rights on the group "new" are NOT checked');
      for (const text of [warnings.join(), await copy.report({ explainMs: 0 })])
        expect(text).to.include('saw no such topic').and.include('add it to "topics"').and.not.include('kafka-acls');
    });

    it(`has the configs of groups, to which a ${kind} returns`, async () => {
      const group = { type: ConfigResourceType.GROUP, name: 'workers' };
      const earlierProfile = await readProfile(admin);
      await alterConfigs(group, { added: [[GROUP_CONFIG, 'earliest']] }, admin);
      expect(await listChanges(earlierProfile, admin)).to.deep.equal([`groups.workers.configs.${GROUP_CONFIG}: null > earliest`]);
      expect(await listChanges({ ...earlierProfile, groups: undefined }, admin)).to.deep.equal([]);

      await using copy = await start({ ...(await readProfile(admin)), acls: undefined });
      await withClient(copy, (kafka) => alterConfigs(group, { added: [[GROUP_CONFIG, 'latest']] }, kafka));
      await copy.reset();
      const { groups } = await withClient(copy, readProfile);
      expect(groups?.get('workers')?.configs).to.deep.equal(new Map([[GROUP_CONFIG, 'earliest']]));
    });
  }

  it('allows the topics and prefixes that somebody adds', async () => {
    const like = writeProfile({ topics: { added: 1 }, rights: { topics: { 'app-*': ['All'], 'app-old-*': ['Read'] } } });
    await using copy = await Broker.start({ port: 0, like, log, topics: { declared: 1 } });
    expect(await listWritableTopics(copy, ['added', 'declared', 'app-1', 'app-old-1', 'other'])).to.have.members([
      'added',
      'declared',
      'app-1',
    ]);
    expect(warnings.join()).to.include('rights on the topic "declared" are NOT checked');
  });

  it('deletes a topic only with the right on it, or with all rights on the cluster', async () => {
    const topics = { orders: ['Read'], scratch: ['Delete'] };
    const deletedTopics = [];

    for (const cluster of [undefined, ['Describe'], ['All']]) {
      const like = writeProfile({ topics: { orders: 1, scratch: 1 }, rights: { cluster, topics } });
      await using copy = await Broker.start({ port: 0, like, log });
      const request = { topicNames: Object.keys(topics), timeoutMs: 60_000 };
      const { responses } = await withClient(copy, (kafka) => kafka.sendToController('deleteTopics', request));
      deletedTopics.push(new Set(responses.filter(({ errorCode }) => errorCode === ErrorCode.NONE).map(({ name }) => name)));
    }

    expect(deletedTopics).to.deep.equal([new Set(['scratch']), new Set(['scratch']), new Set(['orders', 'scratch'])]);
  });

  it('warns of each way in which the broker may allow more than the cluster', async () => {
    const like = writeProfile({ topics: { orders: 2, audit: 2 }, acls: [], rights: {}, unknown: { settings: 'refused' } });
    await using _copy = await Broker.start({ port: 0, like, log, topics: { orders: 2, audit: 8 } });

    expect(warnings.join())
      .to.include('auto.create.topics.enable is unknown')
      .and.include('other numbers of partitions than the profile: audit (8, not 2);')
      .and.include('"rights" has no effect');
  });

  it('says that a check leaves out transactional ids', async () => {
    const profile = await readProfile(billing);

    expect([...diffProfiles(profile, profile).notCompared.keys()]).to.include('rights.transactionalIds');
  });

  it('has the ACLs if they explain its rights', async () => {
    await createAcl(DESCRIBE_CLUSTER_ACL, admin);
    const { acls, rights, settings } = await readProfile(billing);
    expect([acls?.length, rights, settings.get('allow.everyone.if.no.acl.found')]).to.deep.equal([5, undefined, 'false']);
  });

  const rewrites: Record<string, (resources: AclResources) => AclResources> = {
    'are empty': () => [],
    'name the login by a number': (resources) =>
      resources.map((resource) => ({ ...resource, acls: resource.acls.map((acl) => ({ ...acl, principal: 'User:482913' })) })),
    'have escaped names': (resources) =>
      resources.map((resource) => ({ ...resource, resourceName: resource.resourceName.replace('.', '\\.') })),
    'lack a DENY': (resources) => resources.filter(({ resourceName }) => resourceName !== 'billing.archive'),
  };
  for (const [problem, rewriteAcls] of Object.entries(rewrites))
    it(`has its own rights if the listed ACLs ${problem}`, async () => {
      await createAcl(DESCRIBE_CLUSTER_ACL, admin);
      await using copy = await starters.broker(await readProfile(billing, {}, rewriteAcls));
      expect(warnings.join()).to.include('the listed ACLs do not explain');
      expect(await listWritableTopics(copy)).to.deep.equal(['billing.invoices']);
    });

  it('allows everything if the cluster does so without ACLs', async () => {
    await using copy = await starters.broker(await readProfile(admin, {}, () => []));
    expect(await listWritableTopics(copy, ['orders', 'new'])).to.have.members(['orders', 'new']);
  });

  it('differs from a cluster in which the login has lost rights', async () => {
    const profile = await readProfile(billing);
    expect(await listChanges(profile)).to.deep.equal([]);

    await deleteMatchingAcls([{ resourceName: 'orders' }, { resourceName: 'billing' }], admin);
    await createAcl(buildAcl('WRITE', 'billing.invoices', { permissionType: 'DENY' }), admin);
    expect(await listChanges(profile)).to.have.members([
      'rights.topics.billing.invoices: WRITE DESCRIBE > DESCRIBE',
      'rights.topics.orders: READ DESCRIBE > none',
      'rights.groups.billing: READ DESCRIBE > none',
    ]);
  });

  for (const version of ['1.2.0', '1.3.0'])
    it(`enforces its rights if release ${version} wrote it, and shows no change`, async () => {
      const like = `test/fixtures/profiles/released-${version}-application.json`;
      await using copy = await Broker.start({ port: 0, like, log });

      expect(await listWritableTopics(copy)).to.deep.equal(['billing.invoices']);
      expect(await listChanges(parseProfile(readFileSync(like), like).profile)).to.deep.equal([]);
    });

  it('checks no rights if release 1.1.0 wrote it, and differs only by a lost topic', async () => {
    await using copy = await Broker.start({ port: 0, like: RELEASED_FILE, log });
    expect(await listWritableTopics(copy)).to.have.members(TOPIC_NAMES);
    expect(copy.settings.boolean('auto.create.topics.enable')).to.equal(true);
    expect(warnings.join()).to.include('rights are NOT checked');

    const { profile } = parseProfile(readFileSync(RELEASED_FILE), RELEASED_FILE);
    expect(await listChanges(profile)).to.deep.equal([]);
    await deleteMatchingAcls([{ resourceName: 'orders' }], admin);
    expect(await listChanges(profile)).to.deep.equal(['topics.orders: present > hidden from the login']);
  });
});
