/** Shows a Protobuf message without its schema, by the numbers of its fields. The data tells only the wire type of a field. */
import { bytesToBase64 } from '../../../basics/browser-base64.ts';
import { getOrAdd } from '../../../basics/map-entries.ts';
import { DecodeError } from '../../../wire/decode-error.ts';
import { type ProtobufField, readProtobufFields, FIXED32, FIXED64, GROUP_START, VARINT } from '../../../wire/protobuf-fields.ts';
import type { RecordCodec } from '../codec.ts';
import { doubleText, floatText } from '../numbers.ts';
import { printableOf } from '../utf8.ts';

/** The limit of Protobuf's own parsers. */
const MOST_DEPTH = 100;

export const RAW_PROTOBUF_CODEC: RecordCodec = {
  decode: (data) => messageText(data, 0),
  encode() {
    throw new Error('Protobuf cannot be written without a schema; use the .proto file as the format');
  },
  example: () => '{}',
};

/** A field that occurs several times is an array. */
function messageText(data: Uint8Array, depth: number): string {
  if (depth > MOST_DEPTH) throw new DecodeError(`more than ${MOST_DEPTH} messages are nested`, 0);
  const texts = new Map<number, string[]>();
  // The whole message is checked first, so that no time is spent within bytes that are no message.
  for (const field of Array.from(readProtobufFields(data))) getOrAdd(texts, field.number, () => []).push(fieldText(field, depth));
  const members = Array.from(texts, ([number, all]) => `"${number}":${all.length === 1 ? all[0] : `[${all.join(',')}]`}`);
  return `{${members.join(',')}}`;
}

function fieldText(field: ProtobufField<Uint8Array>, depth: number): string {
  const { type, content } = field;
  if (type === VARINT) return String(BigInt.asIntN(64, field.varints[0] ?? 0n));
  if (type === GROUP_START) return messageText(content, depth + 1);
  const view = new DataView(content.buffer, content.byteOffset, content.length);
  if (type === FIXED64) return `{"int64":${view.getBigInt64(0, true)},"double":${doubleText(view.getFloat64(0, true))}}`;
  if (type === FIXED32) return `{"int32":${view.getInt32(0, true)},"float":${floatText(view.getFloat32(0, true))}}`;
  const text = printableOf(content);
  // A message begins with a line break if its first field has a length.
  if (text !== undefined && !/^[\t\n\r]/.test(text)) return JSON.stringify(text);
  try {
    return messageText(content, depth + 1);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return JSON.stringify(text ?? { base64: bytesToBase64(content) });
  }
}
