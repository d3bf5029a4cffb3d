/** Decodes data by its chosen format or its schema id, or returns the reason why the data cannot be decoded. */
import { useEffect, useState } from 'preact/hooks';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { JsonNames } from '../../registry/records/codec.ts';
import { textOfJson } from '../../registry/records/plain/data-format.ts';
import { detectFormat, type FormattedBytes } from '../messages/format.ts';
import type { Encoded } from '../messages/message.ts';
import { decode, numberOf } from './decoding.ts';
import { schemaOf } from './registry.ts';

/** Empty if the bytes have neither a chosen format nor a schema. */
export interface DecodedContent {
  readonly json?: string;
  /** What people read and search for: the JSON, but a single text without quotation marks. */
  readonly text?: string;
  readonly jsonNames?: JsonNames | undefined;
  readonly problem?: string;
}

/** Number of decoded values in the cache. Rows that scroll out of view and back are not decoded again. */
const CACHED = 2000;
const CACHED_LENGTH = 16_384;
const cache = new Map<string, DecodedContent>();

const NOTHING: DecodedContent = {};
const TEXT = new TextDecoder();

/** Returns an empty object until the bytes are decoded. `content` is the detected format of the same bytes. */
export function useDecoded(encoded: Encoded, content: FormattedBytes): DecodedContent {
  const { base64, format, schemaHeader, subject, wholeSize } = encoded;
  const key = `${format && numberOf(format)} ${subject} ${schemaHeader ?? ''} ${wholeSize} ${base64}`;
  const [last, setLast] = useState<{ readonly of: string; readonly content: DecodedContent }>();
  const found = last?.of === key ? last.content : cache.get(key);
  useEffect(() => {
    if (found !== undefined || (format ?? content.schema) === undefined) return;
    let isGone = false;
    void decodedContent(encoded, { content }).then((decoded) => {
      if (decoded.json !== undefined && key.length + decoded.json.length <= CACHED_LENGTH) keep(key, decoded);
      if (!isGone) setLast({ of: key, content: decoded });
    });
    return () => {
      isGone = true;
    };
  }, [key]);
  return found ?? NOTHING;
}

interface DecodingOptions {
  /** The detected format, if the caller already has it. */
  readonly content?: FormattedBytes;
  /** False for the JSON that programs read. */
  readonly isReadable?: boolean;
}

export async function decodedContent(encoded: Encoded, options: DecodingOptions = {}): Promise<DecodedContent> {
  const { base64, format, schemaHeader, subject, wholeSize } = encoded;
  const { content = detectFormat(base64, schemaHeader), isReadable = true } = options;
  if (base64 === null) return NOTHING;
  try {
    if (format !== undefined) {
      // The beginning of a Protobuf message may look like a whole one.
      if (wholeSize !== undefined) return NOTHING;
      const decoded = await decode(format, content.bytes, isReadable);
      return { ...decoded, text: textOfJson(format, decoded.json) };
    }
    if (content.schema === undefined) return NOTHING;
    const { id, data } = content.schema;
    const schema = await schemaOf(id, subject);
    if (wholeSize !== undefined && schema.schemaType !== 'JSON') return NOTHING;
    const decoded = schema.schemaType === 'JSON' ? { json: TEXT.decode(data) } : await decode(schema, data, isReadable);
    return { ...decoded, text: decoded.json };
  } catch (error) {
    return { problem: getErrorMessage(error) };
  }
}

function keep(key: string, content: DecodedContent): void {
  cache.set(key, content);
  const oldest = cache.size > CACHED ? cache.keys().next().value : undefined;
  if (oldest !== undefined) cache.delete(oldest);
}
