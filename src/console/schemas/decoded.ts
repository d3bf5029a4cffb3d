/**
 * Decodes data by its chosen format or its schema id, or returns the reason why the data cannot be
 * decoded.
 */
import { useEffect, useState } from 'preact/hooks';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { FieldAndJsonNamePairs } from '../../registry/records/codec.ts';
import { jsonToDisplayText } from '../../registry/records/plain/data-format.ts';
import { detectFormat, type DetectedContent } from '../messages/format.ts';
import type { EncodedContent } from '../messages/message.ts';
import { decodeBytesToJson, getCodecId } from './decoding.ts';
import { fetchSchema } from './registry.ts';

/**
 * The result of decoding. All fields are undefined if there is nothing to decode with, or if the
 * bytes are null or too truncated to decode.
 */
export interface DecodedContent {
  readonly json?: string;
  /**
   * The text that the console shows and searches: the JSON, but without quotation marks if the
   * value is a single string.
   */
  readonly text?: string;
  /** Pairs of a Protobuf field's name in the schema and its name in JSON, where they differ. */
  readonly jsonNames?: FieldAndJsonNamePairs | undefined;
  readonly problem?: string;
}

/**
 * Maximum number of decoded values in the cache, which spares decoding rows again that scroll out
 * of view and back.
 */
const MAX_CACHE_ENTRIES = 2000;
const MAX_CACHE_ENTRY_LENGTH = 16_384;
const cache = new Map<string, DecodedContent>();

const EMPTY_CONTENT: DecodedContent = {};
const UTF8_DECODER = new TextDecoder();

/**
 * Decodes a key, value or header in the background, and returns an empty object until that is done.
 * `content` is the result of `detectFormat` for the same bytes.
 */
export function useDecodedContent(
  encoded: EncodedContent,
  content: DetectedContent,
): DecodedContent {
  const { base64, format, schemaIdHeader, subject, fullSizeBytes } = encoded;
  const codecId = format && getCodecId(format);
  const cacheKey = `${codecId} ${subject} ${schemaIdHeader ?? ''} ${fullSizeBytes} ${base64}`;
  const [lastResult, setLastResult] = useState<{
    readonly cacheKey: string;
    readonly content: DecodedContent;
  }>();
  const cachedContent =
    lastResult?.cacheKey === cacheKey ? lastResult.content : cache.get(cacheKey);

  useEffect(() => {
    if (cachedContent !== undefined || (format ?? content.schema) === undefined) return;

    let isCancelled = false;
    void decodeContent(encoded, { content }).then((decoded) => {
      const isCacheable =
        decoded.json !== undefined &&
        cacheKey.length + decoded.json.length <= MAX_CACHE_ENTRY_LENGTH;
      if (isCacheable) addToCache(cacheKey, decoded);
      if (!isCancelled) setLastResult({ cacheKey, content: decoded });
    });

    return () => {
      isCancelled = true;
    };
  }, [cacheKey]);

  return cachedContent ?? EMPTY_CONTENT;
}

interface DecodingOptions {
  /** The result of `detectFormat` for these bytes, if the caller already has it. */
  readonly content?: DetectedContent;
  /** Set to false to get the JSON that programs read. Default: true. */
  readonly isHumanReadable?: boolean;
}

export async function decodeContent(
  encoded: EncodedContent,
  options: DecodingOptions = {},
): Promise<DecodedContent> {
  const { base64, format, schemaIdHeader, subject, fullSizeBytes } = encoded;
  const { content = detectFormat(base64, schemaIdHeader), isHumanReadable = true } = options;
  if (base64 === null) return EMPTY_CONTENT;

  try {
    if (format !== undefined) {
      // Do not decode truncated bytes, because the beginning of a Protobuf message may look like a
      // whole message.
      if (fullSizeBytes !== undefined) return EMPTY_CONTENT;
      const decoded = await decodeBytesToJson(format, content.bytes, { isHumanReadable });
      return { ...decoded, text: jsonToDisplayText(format, decoded.json) };
    }

    if (content.schema === undefined) return EMPTY_CONTENT;
    const { id, data } = content.schema;
    const schema = await fetchSchema(id, subject);
    if (fullSizeBytes !== undefined && schema.schemaType !== 'JSON') return EMPTY_CONTENT;

    const decoded =
      schema.schemaType === 'JSON'
        ? { json: UTF8_DECODER.decode(data) }
        : await decodeBytesToJson(schema, data, { isHumanReadable });
    return { ...decoded, text: decoded.json };
  } catch (error) {
    return { problem: getErrorMessage(error) };
  }
}

function addToCache(cacheKey: string, content: DecodedContent): void {
  cache.set(cacheKey, content);
  const oldestKey = cache.size > MAX_CACHE_ENTRIES ? cache.keys().next().value : undefined;
  if (oldestKey !== undefined) cache.delete(oldestKey);
}
