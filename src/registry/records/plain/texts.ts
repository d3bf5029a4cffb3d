/** Converts the formats that are UTF-8: text, JSON, and the UUIDs of Kafka's serializer. */
import { formatCountWithNoun } from '../../../basics/plural.ts';
import { parseJson } from '../../../basics/json-text.ts';
import { NIL_UUID, UUID_PATTERN } from '../avro-logical-types.ts';
import type { RecordCodec } from '../codec.ts';
import { createMismatchError, parseRecordJson, requireString } from '../mismatch.ts';
import { decodeUtf8Strictly } from '../utf8.ts';

const UUID_BYTES = 36;
const STRING_OR_SPACE_PATTERN = /("[^"\\]*(?:\\.[^"\\]*)*")|[ \t\r\n]+/g;

const encodeUtf8 = (text: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(text);

const TEXT_CODEC: RecordCodec = {
  decode: (data) => JSON.stringify(decodeUtf8Strictly(data)),
  // The empty string is the path of the root value, for error messages.
  encode: (json) => encodeUtf8(requireString(parseRecordJson(json), '')),
  buildExample: () => '""',
};

/**
 * Checks the syntax but does not print the JSON anew, so numbers, escapes and repeated members stay
 * as they are.
 */
const JSON_CODEC: RecordCodec = {
  decode(data) {
    const text = decodeUtf8Strictly(data);
    parseJson(text);
    return text.replaceAll(STRING_OR_SPACE_PATTERN, '$1');
  },

  encode(json) {
    parseJson(json);
    return encodeUtf8(requireString(json, ''));
  },

  buildExample: () => '{}',
};

/**
 * Converts UUIDs to lowercase, as Java writes them. A key with uppercase digits would go to another
 * partition.
 */
const UUID_CODEC: RecordCodec = {
  decode(data) {
    if (data.length !== UUID_BYTES) {
      const actualSize = formatCountWithNoun(data.length, 'byte');
      throw new Error(
        `the data has ${actualSize}, but Kafka writes a UUID as ${UUID_BYTES} characters`,
      );
    }

    const text = decodeUtf8Strictly(data);
    if (!UUID_PATTERN.test(text)) throw createMismatchError('', 'a UUID', text);
    return `"${text.toLowerCase()}"`;
  },

  encode(json) {
    const text = requireString(parseRecordJson(json), '').trim();
    if (!UUID_PATTERN.test(text)) throw createMismatchError('', 'a UUID', text);
    return encodeUtf8(text.toLowerCase());
  },

  buildExample: () => `"${NIL_UUID}"`,
};

export const TEXT_CODECS = { text: TEXT_CODEC, json: JSON_CODEC, uuid: UUID_CODEC };
