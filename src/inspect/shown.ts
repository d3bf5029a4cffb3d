/** Converts decoded messages to JSON: bytes in base64, record sets as their size, and secrets hidden. */
import { BROKER_CONFIGS, GROUP_CONFIGS, TOPIC_CONFIGS } from '../wire/generated/configs.ts';
import type { ApiName } from '../wire/generated/apis.ts';

export type Shown = null | boolean | number | string | readonly Shown[] | { readonly [field: string]: Shown };

const HIDDEN = '(hidden)';

/** Secret fields by API. Messages of these APIs are converted before they are kept. */
const SECRETS: { readonly [N in ApiName]?: readonly string[] } = {
  saslAuthenticate: ['authBytes'],
  alterUserScramCredentials: ['salt', 'saltedPassword'],
  createDelegationToken: ['hmac'],
  renewDelegationToken: ['hmac'],
  expireDelegationToken: ['hmac'],
  describeDelegationToken: ['hmac'],
  envelope: ['requestData', 'responseData'],
  alterConfigs: [],
  incrementalAlterConfigs: [],
  createTopics: [],
  describeConfigs: [],
};

const RECORDS = new Set(['records', 'unalignedRecords']);

/** Known configs without secrets. Any other config may be a password, such as the password of a listener's keystore. */
const OPEN_CONFIGS = new Set(
  [...BROKER_CONFIGS, ...TOPIC_CONFIGS, ...GROUP_CONFIGS]
    .filter(({ type, sensitive }) => type !== 'PASSWORD' && sensitive !== true)
    .map(({ name }) => name),
);

export const hasSecrets = (name: ApiName): boolean => SECRETS[name] !== undefined;

export function shown(name: ApiName, message: object): Shown {
  const secrets = new Set(SECRETS[name] ?? []);
  const of = (value: unknown, field: string, of_: object): Shown => {
    if (secrets.has(field)) return HIDDEN;
    if (field === 'value' && isSecretConfig(of_)) return HIDDEN;
    if (Buffer.isBuffer(value)) return RECORDS.has(field) ? { sizeInBytes: value.length } : value.toString('base64');
    if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
    if (Array.isArray(value)) return value.map((entry: unknown) => of(entry, field, value));
    if (typeof value === 'object' && value !== null) return struct(value);
    return (value ?? null) as Shown;
  };
  const struct = (value: object): Shown =>
    Object.fromEntries(
      Object.entries(value).flatMap(([field, one]) => (field === 'unknownTags' ? [] : [[field, of(one, field, value)]])),
    );
  return struct(message);
}

/** Recognizes configs and their synonyms by their name and value. */
function isSecretConfig(entry: object): boolean {
  const { name, value } = entry as { readonly name?: unknown; readonly value?: unknown };
  return typeof name === 'string' && typeof value === 'string' && !OPEN_CONFIGS.has(name);
}
