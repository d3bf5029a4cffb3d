/**
 * Loads schemas by id. The broker sends the requests to the schema registry, so the page needs
 * neither access to the registry nor its password.
 */
import type { SchemaWithReferences } from '../../registry/records/codec.ts';
import { requestApi, encodeApiPath } from '../control-client.ts';

const NO_REGISTRY_MESSAGE =
  'To decode this data, start the broker with --schema-registry and the URL of your schema registry.';

/**
 * How long a failed lookup stays in the cache. The next call after that asks again, because the
 * registry may have recovered, or the schema may have been registered.
 */
const RETRY_DELAY_MS = 10_000;

const schemaCache = new Map<string, Promise<SchemaWithReferences>>();
let registryInfo: Promise<{ readonly registry: string | null }> | undefined;

/**
 * Returns the schema with this id or GUID, from the cache if possible. `subject` selects the
 * registry context in which an id is looked up.
 */
export function fetchSchema(id: number | string, subject?: string): Promise<SchemaWithReferences> {
  const cacheKey = `${id} ${subject}`;
  const cachedSchema = schemaCache.get(cacheKey);
  if (cachedSchema !== undefined) return cachedSchema;

  const schema = loadSchema(id, subject);
  schemaCache.set(cacheKey, schema);
  schema.catch(() => setTimeout(() => schemaCache.delete(cacheKey), RETRY_DELAY_MS));
  return schema;
}

export async function hasRegistry(): Promise<boolean> {
  registryInfo ??= requestApi('schemas');
  registryInfo.catch(() => {
    registryInfo = undefined;
  });

  const { registry } = await registryInfo;
  return registry !== null;
}

async function loadSchema(
  id: number | string,
  subject: string | undefined,
): Promise<SchemaWithReferences> {
  if (!(await hasRegistry())) throw new Error(NO_REGISTRY_MESSAGE);
  return typeof id === 'number'
    ? requestApi(encodeApiPath`schemas/${String(id)}`, { query: { subject } })
    : requestApi(encodeApiPath`schemas/guids/${id}`);
}
