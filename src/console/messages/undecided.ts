/** Compares messages with the filters that the broker could not decode, because they need the schema registry. */
import { decodedContent } from '../schemas/decoded.ts';
import { hasRegistry } from '../schemas/registry.ts';
import { detectFormat } from './format.ts';
import { type Message, schemaHeaderOf } from './message.ts';
import type { Filters } from '../../inspect/filter/message-filter.ts';

const TEXT = new TextDecoder();

/** Returns whether to request messages that the broker cannot compare with the filters. */
export const needsDecoding = async ({ key, exactKey, value, where }: Filters): Promise<boolean> =>
  (key ?? exactKey ?? value ?? where) !== undefined && (await hasRegistry());

export async function matching(
  messages: readonly Message[],
  filters: Filters & { readonly topic: string },
): Promise<readonly Message[]> {
  if (!messages.some(({ isUndecided }) => isUndecided)) return messages;
  const { filterOf } = await import('../../inspect/filter/message-filter.ts');
  const matches = filterOf(filters);
  const decided = messages.map(async (message) => {
    if (message.isUndecided !== true) return true;
    const { partition, offset, timestamp, headers } = message;
    const [key, value] = await Promise.all([
      textOf(message.key, schemaHeaderOf(message, 'key'), `${filters.topic}-key`),
      textOf(message.value, schemaHeaderOf(message, 'value'), `${filters.topic}-value`),
    ]);
    const texts = await Promise.all(headers.map(async (header) => ({ key: header.key, value: await textOf(header.value) })));
    return matches({ partition, offset, timestamp, key, value, headers: texts });
  });
  const isMatching = await Promise.all(decided);
  return messages.filter((_, index) => isMatching[index]);
}

async function textOf(base64: string | null, schemaHeader?: string | null, subject?: string): Promise<string | null> {
  if (base64 === null) return null;
  const { text, bytes, schema } = detectFormat(base64, schemaHeader);
  if (text !== '') return text;
  const { json } = schema === undefined ? {} : await decodedContent(schema, subject);
  return json ?? TEXT.decode(bytes);
}
