/**
 * Decodes data by its chosen format or its schema id, or returns the reason why the data cannot be
 * decoded.
 */
import { getErrorMessage } from '../../basics/thrown.ts';
import type { FieldAndJsonNamePairs } from '../../registry/records/codec.ts';
import { jsonToDisplayText } from '../../registry/records/plain/data-format.ts';
import { detectContent, type DetectedContent } from '../messages/format.ts';
import type { EncodedContent } from '../messages/message.ts';
import { serverEpoch, useQuery } from '../server-cache.ts';
import { decodeBytesToJson, getCodecId, type JsonForm } from './decoding.ts';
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
  readonly hasTypeNames?: boolean;
  readonly jsonWithNumericTimes?: string | undefined;
  readonly problem?: string;
}

/** Spares decoding rows again that scroll out of view and back. A live list has thousands. */
const UNUSED_MAX_AGE_MS = 3000;

const RETRY_INTERVAL_MS = 60_000;

const EMPTY_CONTENT: DecodedContent = {};
const UTF8_DECODER = new TextDecoder();

/**
 * Decodes a key, value or header in the background, and returns an empty object until that is done.
 * `content` is the result of `detectFormat` for the same bytes.
 */
export function useDecodedContent(
  encoded: EncodedContent,
  content: DetectedContent,
  form: JsonForm = 'readable',
): DecodedContent {
  const { base64, format, schemaIdHeader, subject, fullSizeBytes } = encoded;
  const codecId = format && getCodecId(format);
  const enabled = (format ?? content.schema) !== undefined;
  const schemaScope = format === undefined ? serverEpoch.value : undefined;

  const { value } = useQuery<DecodedContent>({
    queryKey: enabled
      ? ['decoded', schemaScope, codecId, form, subject, schemaIdHeader, fullSizeBytes, base64]
      : ['decoded'],
    queryFn: () => decodeContent(encoded, { content, form }),
    enabled,
    staleTime: Number.POSITIVE_INFINITY,
    gcTime: UNUSED_MAX_AGE_MS,
    // The registry may recover, or get the schema.
    refetchInterval: ({ state }) =>
      format === undefined && state.data?.problem !== undefined && RETRY_INTERVAL_MS,
  });

  return value ?? EMPTY_CONTENT;
}

interface DecodingOptions {
  /** The result of `detectFormat` for these bytes, if the caller already has it. */
  readonly content?: DetectedContent;
  /** Default: `readable`. */
  readonly form?: JsonForm;
}

export async function decodeContent(
  encoded: EncodedContent,
  options: DecodingOptions = {},
): Promise<DecodedContent> {
  const { base64, format, subject, fullSizeBytes } = encoded;
  const { content = detectContent(encoded), form = 'readable' } = options;
  if (base64 === null) return EMPTY_CONTENT;

  try {
    if (format !== undefined) {
      // Do not decode truncated bytes, because the beginning of a Protobuf message may look like a
      // whole message.
      if (fullSizeBytes !== undefined) return EMPTY_CONTENT;
      const decoded = await decodeBytesToJson(format, content.bytes, form);
      return { ...decoded, text: jsonToDisplayText(format, decoded.json) };
    }

    if (content.schema === undefined) return EMPTY_CONTENT;
    const { id, data } = content.schema;
    const schema = await fetchSchema(id, subject);
    if (fullSizeBytes !== undefined && schema.schemaType !== 'JSON') return EMPTY_CONTENT;

    const decoded =
      schema.schemaType === 'JSON'
        ? { json: UTF8_DECODER.decode(data) }
        : await decodeBytesToJson(schema, data, form);
    return { ...decoded, text: decoded.json };
  } catch (error) {
    return { problem: getErrorMessage(error) };
  }
}
