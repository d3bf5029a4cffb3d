/**
 * Supports users, clients and IP addresses in `kafka-configs`: their quotas, and the SCRAM
 * passwords of users.
 */
import { changeQuota, type QuotaEntity, listMatchingQuotas } from '../../admin/quotas.ts';
import { alterPasswords, SCRAM_MECHANISM_NAMES, listScramUsers } from '../../admin/users.ts';
import { formatJavaDouble } from '../../basics/java-double.ts';
import type { ToolInvocation } from './tool.ts';
import { MIN_SCRAM_ITERATIONS } from '../../wire/special-values.ts';

type Mechanism = (typeof SCRAM_MECHANISM_NAMES)[number];

/**
 * The user, client, topic or other entity to which configs belong. An empty name means the
 * defaults, and undefined means all entities of the type.
 */
export interface ConfigEntity {
  readonly type: string;
  readonly name: string | undefined;
}

export interface EntityConfigChanges {
  readonly added: readonly (readonly [name: string, value: string])[];
  readonly deleted: readonly string[];
}

const QUOTA_FIELD_BY_ENTITY_TYPE = { users: 'user', clients: 'clientId', ips: 'ip' } as const;
const LABEL_BY_QUOTA_FIELD = { user: 'user-principal', clientId: 'client-id', ip: 'ip' } as const;

const CLIENT_QUOTAS = [
  'producer_byte_rate',
  'consumer_byte_rate',
  'request_percentage',
  'controller_mutation_rate',
];

const IP_QUOTAS = ['connection_creation_rate'];

export const QUOTA_ENTITY_TYPES = Object.keys(QUOTA_FIELD_BY_ENTITY_TYPE);

const getQuotaField = (type: string) =>
  QUOTA_FIELD_BY_ENTITY_TYPE[type as keyof typeof QUOTA_FIELD_BY_ENTITY_TYPE];

const isMechanism = (name: string): name is Mechanism =>
  SCRAM_MECHANISM_NAMES.includes(name as Mechanism);

/** Converts the entities to the key of a quota, in which null stands for the default entity. */
const toQuotaEntity = (entities: readonly ConfigEntity[]): QuotaEntity =>
  Object.fromEntries(
    entities.map(({ type, name }) => [getQuotaField(type), name === '' ? null : name]),
  );

export async function describeQuotas(
  { client, output }: ToolInvocation,
  entities: readonly ConfigEntity[],
): Promise<void> {
  for (const { entity, values } of await listMatchingQuotas(toQuotaEntity(entities), client)) {
    const entityLabels = Object.entries(LABEL_BY_QUOTA_FIELD).flatMap(([field, title]) => {
      const name = entity[field as keyof QuotaEntity];
      if (name === undefined) return [];
      return [name === null ? `the default ${title}` : `${title} '${name}'`];
    });

    const quotas = Object.entries(values).map(
      ([name, value]) => `${name}=${formatJavaDouble(value)}`,
    );
    await output.write(`Quota configs for ${entityLabels.join(', ')} are ${quotas.join(', ')}\n`);
  }

  const [{ type, name } = { type: '', name: undefined }] = entities;
  if (entities.length > 1 || type !== 'users' || name === '') return;

  for (const user of await listScramUsers(client, name === undefined ? undefined : [name])) {
    const credentials = user.mechanisms.map(
      ({ mechanism, iterations }) => `${mechanism}=iterations=${iterations}`,
    );
    await output.write(
      `SCRAM credential configs for user-principal '${user.name}' are ${credentials.join(', ')}\n`,
    );
  }
}

function describeAllowedConfigs(entityType: string, isUser: boolean): string {
  if (entityType === 'ips') return 'connection quota';
  return isUser ? 'quota and SCRAM credential' : 'quota';
}

export async function alterQuotas(
  { client }: ToolInvocation,
  entities: readonly ConfigEntity[],
  changes: EntityConfigChanges,
): Promise<void> {
  const { added, deleted } = changes;
  const [{ type, name = '' } = { type: '', name: '' }] = entities;
  const isUser = entities.length === 1 && type === 'users';

  const validQuotaNames = type === 'ips' ? IP_QUOTAS : CLIENT_QUOTAS;
  const names = [...added.map(([key]) => key), ...deleted];
  const unknownNames = names.filter(
    (key) => !validQuotaNames.includes(key) && !(isUser && isMechanism(key)),
  );
  if (unknownNames.length > 0) {
    const configKind = describeAllowedConfigs(type, isUser);
    const verb =
      type === 'ips' || added.some(([key]) => unknownNames.includes(key)) ? 'added' : 'deleted';
    const entityType = type === 'ips' || isUser ? type : 'clients';
    throw new Error(
      `Only ${configKind} configs can be ${verb} for '${entityType}' using --bootstrap-server. Unexpected config names: ${unknownNames.join(',')}`,
    );
  }

  if (!names.some(isMechanism)) return alterQuotaValues(entities, changes, client);

  if (name === '') {
    throw new Error(
      'The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials using --bootstrap-server.',
    );
  }
  if (!names.every(isMechanism)) {
    throw new Error(
      "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.",
    );
  }

  const passwords = added.map(([key, text]) => ({
    mechanism: key as Mechanism,
    ...parseScramCredential(key, text),
  }));
  await alterPasswords(name, { deletedMechanisms: deleted.filter(isMechanism), passwords }, client);
}

function parseScramCredential(mechanism: string, text: string) {
  const [, iterations = '-1', password] =
    /^(?:iterations=(-?\d*),)?password=(.*)$/.exec(text) ?? [];
  if (password === undefined) {
    throw new Error(
      `Invalid credential property ${mechanism}; write ${mechanism}=[iterations=8192,password=...]`,
    );
  }

  const iterationCount = iterations === '-1' ? MIN_SCRAM_ITERATIONS : Number(iterations);
  if (iterationCount < MIN_SCRAM_ITERATIONS) {
    throw new Error(
      `Iterations ${iterationCount} is less than the minimum ${MIN_SCRAM_ITERATIONS} required for ${mechanism}`,
    );
  }
  return { password, iterations: iterationCount };
}

async function alterQuotaValues(
  entities: readonly ConfigEntity[],
  { added, deleted }: EntityConfigChanges,
  client: ToolInvocation['client'],
): Promise<void> {
  const entity = toQuotaEntity(entities);
  const [currentQuota] = await listMatchingQuotas(entity, client);
  const invalidNames = deleted.filter((key) => currentQuota?.values[key] === undefined);
  if (invalidNames.length > 0) throw new Error(`Invalid config(s): ${invalidNames.join(',')}`);

  const entriesToSet = added.map(([key, text]): [string, number] => {
    if (text.trim() === '' || Number.isNaN(Number(text))) {
      throw new Error(`Cannot parse quota configuration value for ${key}: ${text}`);
    }
    return [key, Number(text)];
  });

  await changeQuota({ entity, set: Object.fromEntries(entriesToSet), remove: deleted }, client);
}
