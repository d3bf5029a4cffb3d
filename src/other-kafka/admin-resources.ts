/**
 * Undoes what tests have done to the quotas, ACLs, users and dynamic configs of an external Kafka.
 */
import { listMatchingAcls, listAcls, createAcls, deleteMatchingAcls } from '../admin/acls.ts';
import {
  alterConfigs,
  type ConfigChanges,
  type ConfigResource,
  describeConfigs,
} from '../admin/configs.ts';
import { changeQuota, listQuotas } from '../admin/quotas.ts';
import { deletePassword, listScramUsers } from '../admin/users.ts';
import type { Kafka } from '../client/kafka.ts';
import { throwOnErrorCode } from '../client/protocol-errors.ts';
import { ConfigResourceType, ConfigSource } from '../wire/config-resource.ts';
import { FIXTURE_NOTE_CLIENT_ID_PREFIX } from './notes.ts';

interface AdminResource {
  readonly key: string;
  readonly value?: unknown;
  remove(): Promise<void>;
  /**
   * Sets the resource back to its saved value. Missing for secrets, which Kafka does not reveal.
   */
  readonly restore?: (() => Promise<void>) | undefined;
}

export type AdminResourceSnapshot = ReadonlyMap<string, AdminResource>;

const MIN_VERSION_LISTING_GROUP_CONFIGS = 1;

export async function snapshotAdminResources(kafka: Kafka): Promise<AdminResourceSnapshot> {
  const resourceLists = await Promise.all([
    listQuotaResources(kafka),
    listAclResources(kafka),
    listUserResources(kafka),
    listConfigResources(kafka),
  ]);
  return new Map(resourceLists.flat().map((resource) => [resource.key, resource]));
}

export async function restoreAdminResources(
  snapshot: AdminResourceSnapshot,
  kafka: Kafka,
): Promise<void> {
  const currentResources = await snapshotAdminResources(kafka);
  for (const [key, resource] of currentResources) {
    if (!snapshot.has(key)) await resource.remove();
  }

  for (const [key, resource] of snapshot) {
    if (!currentResources.has(key) || currentResources.get(key)?.value !== resource.value) {
      await resource.restore?.();
    }
  }
}

async function listQuotaResources(kafka: Kafka): Promise<readonly AdminResource[]> {
  // Test fixtures store notes, such as their lock, as quotas. Restoring them would break the lock.
  const quotas = (await listQuotas(kafka)).filter(
    ({ entity }) => entity.clientId?.startsWith(FIXTURE_NOTE_CLIENT_ID_PREFIX) !== true,
  );

  return quotas.flatMap(({ entity, values }) =>
    Object.entries(values).map(([name, value]) => ({
      key: JSON.stringify(['quota', entity, name]),
      value,
      remove: () => changeQuota({ entity, remove: [name] }, kafka),
      restore: () => changeQuota({ entity, set: { [name]: value } }, kafka),
    })),
  );
}

async function listAclResources(kafka: Kafka): Promise<readonly AdminResource[]> {
  if ((await listAcls(kafka)) === undefined) return [];

  const acls = await listMatchingAcls({}, kafka);
  return acls.map((acl) => ({
    key: JSON.stringify(['acl', acl]),
    remove: async () => {
      await deleteMatchingAcls([acl], kafka);
    },
    restore: () => createAcls([acl], kafka),
  }));
}

async function listUserResources(kafka: Kafka): Promise<readonly AdminResource[]> {
  if (!(await kafka.supportsApi('describeUserScramCredentials'))) return [];

  const users = await listScramUsers(kafka);
  return users.flatMap(({ name, mechanisms }) =>
    mechanisms.map(({ mechanism }) => ({
      key: JSON.stringify(['user', name, mechanism]),
      remove: () => deletePassword(name, mechanism, kafka),
    })),
  );
}

async function listConfigResources(kafka: Kafka): Promise<readonly AdminResource[]> {
  const { BROKER, GROUP } = ConfigResourceType;
  const canListGroupConfigs = await kafka.supportsApi(
    'listConfigResources',
    MIN_VERSION_LISTING_GROUP_CONFIGS,
  );
  const groupListing = canListGroupConfigs
    ? await kafka.sendToAnyBroker('listConfigResources', { resourceTypes: [GROUP] })
    : undefined;
  const groups = groupListing?.configResources ?? [];

  const resourceLists = await Promise.all([
    listDynamicConfigs(
      { type: BROKER, name: '' },
      ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG,
      kafka,
    ),
    ...(await kafka.listBrokerIds()).map((id) =>
      listDynamicConfigs(
        { type: BROKER, name: String(id) },
        ConfigSource.DYNAMIC_BROKER_CONFIG,
        kafka,
      ),
    ),
    ...groups.map(({ resourceName: name }) =>
      listDynamicConfigs({ type: GROUP, name }, ConfigSource.GROUP_CONFIG, kafka),
    ),
  ]);
  return resourceLists.flat();
}

async function listDynamicConfigs(
  owner: ConfigResource,
  source: number,
  kafka: Kafka,
): Promise<readonly AdminResource[]> {
  const subject = `configs of ${owner.name === '' ? 'the brokers' : owner.name}`;

  const applyConfigChanges = async (changes: ConfigChanges): Promise<void> => {
    const { errorCode, errorMessage } = await alterConfigs(owner, changes, kafka);
    throwOnErrorCode(subject, 'were not reset', errorCode, errorMessage);
  };

  const { errorCode, errorMessage, configs } = await describeConfigs(owner, kafka);
  throwOnErrorCode(subject, 'cannot be read', errorCode, errorMessage);

  return configs
    .filter(({ configSource }) => configSource === source)
    .map(({ name, value }) => ({
      key: JSON.stringify(['config', owner, name]),
      value,
      remove: () => applyConfigChanges({ deleted: [name] }),
      restore: value === null ? undefined : () => applyConfigChanges({ added: [[name, value]] }),
    }));
}
