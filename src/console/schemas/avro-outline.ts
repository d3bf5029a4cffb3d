/** Finds out what an `.avsc` file defines, and what it needs from other files. */
import { findUndefinedAvroTypeNames } from '../../registry/formats/avro/parse.ts';
import { isObject, parseJson } from '../../basics/json-text.ts';

/**
 * `messages` are the full names of the types at the top level. `imports` are names as the schema
 * writes them.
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
