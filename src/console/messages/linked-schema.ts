/** Packs the schema files of a format into a parameter of the page's address. */
import { deflateSync, inflateSync, strFromU8, strToU8 } from 'fflate';
import { base64ToBytes, bytesToBase64 } from '../../basics/browser-base64.ts';
import type { DataFormat } from '../../registry/records/plain/data-format.ts';

type SchemaFiles = Pick<DataFormat, 'file' | 'schema' | 'references'>;

/** The link of each row contains the parameter, so a longer one would slow the list down. */
const MAX_PACKED_CHARS = 32_000;

/** Undefined for a format without files, or with too large ones. */
export function packSchemaFiles({ file, schema, references }: SchemaFiles): string | undefined {
  if (schema === undefined) return undefined;

  const text = bytesToBase64(deflateSync(strToU8(JSON.stringify({ file, schema, references }))));
  return text.length > MAX_PACKED_CHARS ? undefined : text;
}

export function unpackSchemaFiles(text: string): SchemaFiles {
  try {
    return JSON.parse(strFromU8(inflateSync(base64ToBytes(text)))) as SchemaFiles;
  } catch (error) {
    throw new Error('its schema is cut off or damaged', { cause: error });
  }
}
