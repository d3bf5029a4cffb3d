/** Finds out what an `.avsc` file defines, and what it needs from other files. */
import { findUndefinedAvroTypeNames } from '../../registry/formats/avro/parse.ts';
import { isObject, parseJson } from '../../basics/json-text.ts';

/**
 * Returns the full names of the types that the schema defines at its top level as `messages`.
 * `imports` are the type names that it uses without defining them, spelled as in the schema.
 */
export function parseAvroOutline(schema: string): {
  messages: readonly string[];
  imports: readonly string[];
} {
  // The top level is a single type, or an array of types.
  const topLevel = parseJson(schema, { allowsComments: true });
  const types = [topLevel].flat().filter(isObject);

  const messages = types.flatMap((type) => {
    const name = type.get('name');
    const namespace = type.get('namespace');
    if (typeof name !== 'string') return [];
    return typeof namespace === 'string' && !name.includes('.') ? `${namespace}.${name}` : name;
  });

  return { messages, imports: findUndefinedAvroTypeNames(schema) };
}
