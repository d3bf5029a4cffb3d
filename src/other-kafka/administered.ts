/** Undoes what tests have done to the quotas, ACLs, users and dynamic configs of another Kafka. */
import { listMatchingAcls, listAcls, createAcls, deleteMatchingAcls } from '../admin/acls.ts';
import { alterConfigs, type ConfigChanges, type ConfigResource, describeConfigs } from '../admin/configs.ts';
import { changeQuota, listQuotas } from '../admin/quotas.ts';
import { deletePassword, listScramUsers } from '../admin/users.ts';
import type { Kafka } from '../client/kafka.ts';
import { throwOnErrorCode } from '../client/refused.ts';
import { ConfigResourceType, ConfigSource } from '../wire/config-resource.ts';
import { NOTE_PREFIX } from './notes.ts';

interface Item {
  readonly key: string;
  readonly value?: unknown;
  remove(): Promise<void>;
  /** Missing for secrets, which Kafka does not reveal. */
  readonly restore?: (() => Promise<void>) | undefined;
}

export type Administered = ReadonlyMap<string, Item>;

const FIRST_WITH_GROUP_CONFIGS = 1;

export async function administeredIn(kafka: Kafka): Promise<Administered> {
  const items = await Promise.all([quotaItems(kafka), aclItems(kafka), userItems(kafka), configItems(kafka)]);
  return new Map(items.flat().map((item) => [item.key, item]));
}

export async function restoreAdministered(before: Administered, kafka: Kafka): Promise<void> {
  const now = await administeredIn(kafka);
  for (const [key, item] of now) if (!before.has(key)) await item.remove();
  for (const [key, item] of before) if (!now.has(key) || now.get(key)?.value !== item.value) await item.restore?.();
}

async function quotaItems(kafka: Kafka): Promise<readonly Item[]> {
  const quotas = (await listQuotas(kafka)).filter(({ entity }) => entity.clientId?.startsWith(NOTE_PREFIX) !== true);
  return quotas.flatMap(({ entity, values }) =>
    Object.entries(values).map(([name, value]) => ({
      key: JSON.stringify(['quota', entity, name]),
      value,
      remove: () => changeQuota({ entity, remove: [name] }, kafka),
      restore: () => changeQuota({ entity, set: { [name]: value } }, kafka),
    })),
  );
}

async function aclItems(kafka: Kafka): Promise<readonly Item[]> {
  if ((await listAcls(kafka)) === undefined) return [];
  return (await listMatchingAcls({}, kafka)).map((acl) => ({
    key: JSON.stringify(['acl', acl]),
    remove: async () => void (await deleteMatchingAcls([acl], kafka)),
    restore: () => createAcls([acl], kafka),
  }));
}

async function userItems(kafka: Kafka): Promise<readonly Item[]> {
  if (!(await kafka.supportsApi('describeUserScramCredentials'))) return [];
  return (await listScramUsers(kafka)).flatMap(({ name, mechanisms }) =>
    mechanisms.map(({ mechanism }) => ({
      key: JSON.stringify(['user', name, mechanism]),
      remove: () => deletePassword(name, mechanism, kafka),
    })),
  );
}

async function configItems(kafka: Kafka): Promise<readonly Item[]> {
  const { BROKER, GROUP } = ConfigResourceType;
  const listsGroups = await kafka.supportsApi('listConfigResources', FIRST_WITH_GROUP_CONFIGS);
  const groups = listsGroups
    ? (await kafka.sendToAnyBroker('listConfigResources', { resourceTypes: [GROUP] })).configResources
    : [];
  const lists = await Promise.all([
    configsOf({ type: BROKER, name: '' }, ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG, kafka),
    ...(await kafka.listBrokerIds()).map((id) =>
      configsOf({ type: BROKER, name: String(id) }, ConfigSource.DYNAMIC_BROKER_CONFIG, kafka),
    ),
    ...groups.map(({ resourceName: name }) => configsOf({ type: GROUP, name }, ConfigSource.GROUP_CONFIG, kafka)),
  ]);
  return lists.flat();
}

async function configsOf(owner: ConfigResource, source: number, kafka: Kafka): Promise<readonly Item[]> {
  const what = `configs of ${owner.name === '' ? 'the brokers' : owner.name}`;
  const alter = async (changes: ConfigChanges): Promise<void> => {
    const { errorCode, errorMessage } = await alterConfigs(owner, changes, kafka);
    throwOnErrorCode(what, 'were not reset', errorCode, errorMessage);
  };
  const { errorCode, errorMessage, configs } = await describeConfigs(owner, kafka);
  throwOnErrorCode(what, 'cannot be read', errorCode, errorMessage);
  return configs
    .filter(({ configSource }) => configSource === source)
    .map(({ name, value }) => ({
      key: JSON.stringify(['config', owner, name]),
      value,
      remove: () => alter({ deleted: [name] }),
      restore: value === null ? undefined : () => alter({ added: [[name, value]] }),
    }));
}
