/** Supports users, clients and IP addresses in `kafka-configs`: their quotas, and the SCRAM passwords of users. */
import { changeQuota, type QuotaEntity, listMatchingQuotas } from '../../admin/quotas.ts';
import { alterPasswords, SCRAM_MECHANISM_NAMES, listScramUsers } from '../../admin/users.ts';
import { formatJavaDouble } from '../../basics/java-double.ts';
import type { ToolCall } from './tool.ts';
import { MIN_SCRAM_ITERATIONS } from '../../wire/special-values.ts';

type Mechanism = (typeof SCRAM_MECHANISM_NAMES)[number];

/** The owner of configs. An empty name means the defaults, and undefined means all entities of the type. */
export interface ConfigEntity {
  readonly type: string;
  readonly name: string | undefined;
}

export interface Changes {
  readonly added: readonly (readonly [name: string, value: string])[];
  readonly deleted: readonly string[];
}

const PARTS = { users: 'user', clients: 'clientId', ips: 'ip' } as const;
const TITLES = { user: 'user-principal', clientId: 'client-id', ip: 'ip' } as const;

const CLIENT_QUOTAS = ['producer_byte_rate', 'consumer_byte_rate', 'request_percentage', 'controller_mutation_rate'];
const IP_QUOTAS = ['connection_creation_rate'];

export const QUOTA_TYPES = Object.keys(PARTS);

const partOf = (type: string) => PARTS[type as keyof typeof PARTS];
const isMechanism = (name: string): name is Mechanism => SCRAM_MECHANISM_NAMES.includes(name as Mechanism);

/** An empty name means the defaults. */
const quotaEntity = (entities: readonly ConfigEntity[]): QuotaEntity =>
  Object.fromEntries(entities.map(({ type, name }) => [partOf(type), name === '' ? null : name]));

export async function describeQuotas({ client, out }: ToolCall, entities: readonly ConfigEntity[]): Promise<void> {
  for (const { entity, values } of await listMatchingQuotas(quotaEntity(entities), client)) {
    const who = Object.entries(TITLES).flatMap(([part, title]) => {
      const name = entity[part as keyof QuotaEntity];
      if (name === undefined) return [];
      return [name === null ? `the default ${title}` : `${title} '${name}'`];
    });
    const quotas = Object.entries(values).map(([name, value]) => `${name}=${formatJavaDouble(value)}`);
    await out.write(`Quota configs for ${who.join(', ')} are ${quotas.join(', ')}\n`);
  }
  const [{ type, name } = { type: '', name: undefined }] = entities;
  if (entities.length > 1 || type !== 'users' || name === '') return;
  for (const user of await listScramUsers(client, name === undefined ? undefined : [name])) {
    const credentials = user.mechanisms.map(({ mechanism, iterations }) => `${mechanism}=iterations=${iterations}`);
    await out.write(`SCRAM credential configs for user-principal '${user.name}' are ${credentials.join(', ')}\n`);
  }
}

export async function alterQuotas({ client }: ToolCall, entities: readonly ConfigEntity[], changes: Changes): Promise<void> {
  const { added, deleted } = changes;
  const [{ type, name = '' } = { type: '', name: '' }] = entities;
  const isUser = entities.length === 1 && type === 'users';
  const known = type === 'ips' ? IP_QUOTAS : CLIENT_QUOTAS;
  const names = [...added.map(([key]) => key), ...deleted];
  const unknown = names.filter((key) => !known.includes(key) && !(isUser && isMechanism(key)));
  if (unknown.length > 0) {
    const what = type === 'ips' ? 'connection quota' : isUser ? 'quota and SCRAM credential' : 'quota';
    const verb = type === 'ips' || added.some(([key]) => unknown.includes(key)) ? 'added' : 'deleted';
    const whose = type === 'ips' || isUser ? type : 'clients';
    throw new Error(
      `Only ${what} configs can be ${verb} for '${whose}' using --bootstrap-server. Unexpected config names: ${unknown.join(',')}`,
    );
  }
  if (!names.some(isMechanism)) return alterValues(entities, changes, client);
  if (name === '')
    throw new Error(
      'The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials using --bootstrap-server.',
    );
  if (!names.every(isMechanism))
    throw new Error("Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.");
  const passwords = added.map(([key, text]) => ({ mechanism: key as Mechanism, ...passwordIn(key, text) }));
  await alterPasswords(name, { deletedMechanisms: deleted.filter(isMechanism), passwords }, client);
}

function passwordIn(mechanism: string, text: string) {
  const [, iterations = '-1', password] = /^(?:iterations=(-?\d*),)?password=(.*)$/.exec(text) ?? [];
  if (password === undefined)
    throw new Error(`Invalid credential property ${mechanism}; write ${mechanism}=[iterations=8192,password=...]`);
  const count = iterations === '-1' ? MIN_SCRAM_ITERATIONS : Number(iterations);
  if (count < MIN_SCRAM_ITERATIONS)
    throw new Error(`Iterations ${count} is less than the minimum ${MIN_SCRAM_ITERATIONS} required for ${mechanism}`);
  return { password, iterations: count };
}

async function alterValues(
  entities: readonly ConfigEntity[],
  { added, deleted }: Changes,
  client: ToolCall['client'],
): Promise<void> {
  const entity = quotaEntity(entities);
  const [now] = await listMatchingQuotas(entity, client);
  const invalid = deleted.filter((key) => now?.values[key] === undefined);
  if (invalid.length > 0) throw new Error(`Invalid config(s): ${invalid.join(',')}`);
  const set = added.map(([key, text]): [string, number] => {
    if (text.trim() === '' || Number.isNaN(Number(text)))
      throw new Error(`Cannot parse quota configuration value for ${key}: ${text}`);
    return [key, Number(text)];
  });
  await changeQuota({ entity, set: Object.fromEntries(set), remove: deleted }, client);
}
