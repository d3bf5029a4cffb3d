/**
 * Loads schemas by id. The broker sends the requests to the schema registry, so the page needs neither access to the registry nor
 * its password.
 */
import type { WholeSchema } from '../../registry/records/codec.ts';
import { ask, at } from '../control-client.ts';

const NONE = 'To decode this data, start the broker with --schema-registry and the URL of your schema registry.';
/**
 * A failed request is repeated after this time, because the registry may have recovered, or the schema may have been registered.
 */
const RETRY_MS = 10_000;

const known = new Map<string, Promise<WholeSchema>>();
let registry: Promise<{ readonly registry: string | null }> | undefined;

/** `subject` selects the context of an id. */
export function schemaOf(id: number | string, subject?: string): Promise<WholeSchema> {
  const place = `${id} ${subject}`;
  const before = known.get(place);
  if (before !== undefined) return before;
  const schema = loadSchema(id, subject);
  known.set(place, schema);
  schema.catch(() => setTimeout(() => known.delete(place), RETRY_MS));
  return schema;
}

export async function hasRegistry(): Promise<boolean> {
  registry ??= ask('schemas');
  registry.catch(() => {
    registry = undefined;
  });
  return (await registry).registry !== null;
}

async function loadSchema(id: number | string, subject: string | undefined): Promise<WholeSchema> {
  if (!(await hasRegistry())) throw new Error(NONE);
  return typeof id === 'number' ? ask(at`schemas/${String(id)}`, { query: { subject } }) : ask(at`schemas/guids/${id}`);
}
