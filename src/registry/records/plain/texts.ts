/** Converts the formats that are UTF-8: text, JSON, and the UUIDs of Kafka's serializer. */
import { formatCountWithNoun } from '../../../basics/plural.ts';
import { parseJson } from '../../formats/json-text.ts';
import type { RecordCodec } from '../codec.ts';
import { mismatch, parseRecord, textOf } from '../mismatch.ts';
import { exactText } from '../utf8.ts';

const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
const UUID_BYTES = 36;
const STRING_OR_SPACE = /("[^"\\]*(?:\\.[^"\\]*)*")|[ \t\r\n]+/g;

const bytesOf = (text: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(text);

const TEXT: RecordCodec = {
  decode: (data) => JSON.stringify(exactText(data)),
  encode: (json) => bytesOf(textOf(parseRecord(json), '')),
  example: () => '""',
};

/** Numbers, escapes and repeated members stay as they are. */
const JSON_TEXT: RecordCodec = {
  decode(data) {
    const text = exactText(data);
    parseJson(text);
    return text.replaceAll(STRING_OR_SPACE, '$1');
  },
  encode(json) {
    parseJson(json);
    return bytesOf(textOf(json, ''));
  },
  example: () => '{}',
};

/** Java writes lowercase digits, and a key with other digits would go to another partition. */
const UUID_TEXT: RecordCodec = {
  decode(data) {
    if (data.length !== UUID_BYTES)
      throw new Error(
        `the data has ${formatCountWithNoun(data.length, 'byte')}, but Kafka writes a UUID as ${UUID_BYTES} characters`,
      );
    const text = exactText(data);
    if (!UUID.test(text)) throw mismatch('', 'a UUID', text);
    return `"${text.toLowerCase()}"`;
  },
  encode(json) {
    const text = textOf(parseRecord(json), '').trim();
    if (!UUID.test(text)) throw mismatch('', 'a UUID', text);
    return bytesOf(text.toLowerCase());
  },
  example: () => '"00000000-0000-0000-0000-000000000000"',
};

export const TEXT_CODECS = { text: TEXT, json: JSON_TEXT, uuid: UUID_TEXT };
