/** Chooses the text of a record that the console shows, copies, and writes back. */
import type { RecordCodec } from '../../registry/records/codec.ts';

export interface TextForm {
  readonly json: string;
  /** Whether unions name their types, so that paths differ from those of filters and columns. */
  readonly hasUnionNames: boolean;
  /** False if no text gives the same value again, as with fields that the schema does not know. */
  readonly isExact: boolean;
}

const READABLE = { isReadable: true };

/** Returns the readable form, with the names of unions if `encode` needs them for the same value. */
export function decodeToTextForm(codec: RecordCodec, data: Uint8Array): TextForm {
  const readableJson = codec.decode(data, READABLE);
  const messageName = codec.messages?.readName(data);

  for (const hasUnionNames of [false, true]) {
    try {
      const json = codec.decode(data, { ...READABLE, hasUnionNames });
      const written = codec.encode(json, messageName);
      const isSameValue =
        codec.decode(written) === codec.decode(data) &&
        codec.decode(written, READABLE) === readableJson;
      if (isSameValue) return { json, hasUnionNames, isExact: true };
    } catch {
      // The codec refuses this form of the record, so the next one is tried.
    }
  }

  return { json: readableJson, hasUnionNames: false, isExact: false };
}
