/**
 * Shows a Protobuf message without its schema, by the numbers of its fields. The data tells only
 * the wire type of a field.
 */
import { bytesToBase64 } from '../../../basics/browser-base64.ts';
import { DecodeError } from '../../../wire/decode-error.ts';
import {
  type ProtobufField,
  readProtobufFields,
  FIXED32,
  FIXED64,
  GROUP_START,
  VARINT,
} from '../../../wire/protobuf-fields.ts';
import type { RecordCodec } from '../codec.ts';
import { formatDouble, formatFloat } from '../numbers.ts';
import { tryDecodePrintableText } from '../utf8.ts';

/** The deepest nesting of messages that is decoded. Protobuf's own parsers have the same limit. */
const MAX_DEPTH = 100;

export const RAW_PROTOBUF_CODEC: RecordCodec = {
  decode: (data) => formatMessage(data, 0),
  encode() {
    throw new Error(
      'Protobuf cannot be written without a schema; use the .proto file as the format',
    );
  },
  buildExample: () => '{}',
};

/**
 * Returns a JSON object whose keys are the field numbers. A field that occurs several times is an
 * array.
 */
function formatMessage(data: Uint8Array, depth: number): string {
  if (depth > MAX_DEPTH) throw new DecodeError(`more than ${MAX_DEPTH} messages are nested`, 0);

  const textsByFieldNumber = new Map<number, string[]>();
  // `Array.from` parses all fields before any is formatted, so that no time is spent on nested
  // values if the bytes are not a message.
  for (const field of Array.from(readProtobufFields(data))) {
    textsByFieldNumber.getOrInsertComputed(field.number, () => []).push(formatField(field, depth));
  }

  const members = Array.from(textsByFieldNumber, ([number, values]) => {
    const valueText = values.length === 1 ? values[0] : `[${values.join(',')}]`;
    return `"${number}":${valueText}`;
  });
  return `{${members.join(',')}}`;
}

function formatField(field: ProtobufField<Uint8Array>, depth: number): string {
  const { type, content } = field;
  if (type === VARINT) return String(BigInt.asIntN(64, field.varints[0] ?? 0n));
  if (type === GROUP_START) return formatMessage(content, depth + 1);

  const view = new DataView(content.buffer, content.byteOffset, content.length);
  if (type === FIXED64) {
    const integer = view.getBigInt64(0, true);
    const double = formatDouble(view.getFloat64(0, true));
    return `{"int64":${integer},"double":${double}}`;
  }
  if (type === FIXED32) {
    const integer = view.getInt32(0, true);
    const float = formatFloat(view.getFloat32(0, true));
    return `{"int32":${integer},"float":${float}}`;
  }

  const text = tryDecodePrintableText(content);
  // Text that begins with a tab or a line break is tried as a message first, because these bytes
  // are also tags: 0x0a, for example, is field 1 with a length.
  if (text !== undefined && !/^[\t\n\r]/.test(text)) return JSON.stringify(text);

  try {
    return formatMessage(content, depth + 1);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return JSON.stringify(text ?? { base64: bytesToBase64(content) });
  }
}
