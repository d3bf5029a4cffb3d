/** Shows the beginning of a key, value or header on one line. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import type { FieldPath } from '../../inspect/filter/field-paths.ts';
import { isPlainTextFormat } from '../../registry/records/plain/data-format.ts';
import { decodeNumericHeader } from '../../registry/records/plain/known-headers.ts';
import { formatBytes } from '../formatting.ts';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { useDecodedContent } from '../schemas/decoded.ts';
import { extractConnectPayload } from './envelope.ts';
import { formatFieldValue } from './field-columns.ts';
import { type DetectedContent, detectContent, detectFormat, formatHex } from './format.ts';
import type { EncodedContent, Message } from './message.ts';

const MAX_PREVIEW_CHARS = 400;

interface PreviewProps {
  readonly encoded: EncodedContent;
  /** The decoded contents of a record in an internal topic, which the broker decodes. */
  readonly decodedByBroker?: unknown;
  /**
   * Whether the column has room for the label "payload", which marks the data of a Kafka Connect
   * envelope.
   */
  readonly isWide?: boolean;
}

export function Preview({ encoded, decodedByBroker, isWide = false }: PreviewProps): JSX.Element {
  const { base64, schemaIdHeader, format } = encoded;
  const content = useMemo(() => detectContent(encoded), [base64, schemaIdHeader]);
  const payload = useMemo(
    () => extractConnectPayload(content.text, encoded.fullSizeBytes === undefined),
    [content],
  );

  if (decodedByBroker !== undefined) return <Text text={JSON.stringify(decodedByBroker)} />;
  if (payload !== undefined && format === undefined) {
    return (
      <span title="The schema of the Kafka Connect envelope is left out">
        {isWide && <span class="tag before dim extra">payload</span>}
        <Text text={payload} />
      </span>
    );
  }

  const hasFormatOrSchema = format !== undefined || content.schema !== undefined;
  if (base64 === null || !hasFormatOrSchema) return <DetectedPreview content={content} />;
  return <DecodedPreview encoded={encoded} content={content} />;
}

/** Shows one field of a key or value. */
export function FieldPreview({
  encoded,
  path,
}: {
  readonly encoded: EncodedContent;
  readonly path: FieldPath;
}): JSX.Element | null {
  const { base64, schemaIdHeader, format, fullSizeBytes } = encoded;
  const content = useMemo(() => detectContent(encoded), [base64, schemaIdHeader]);
  const {
    text: json = content.text,
    jsonNames: protobufJsonNames,
    problem,
  } = useDecodedContent(encoded, content);
  // Pass the JSON names of Protobuf fields, so that the path `order_id` also finds `orderId`.
  const text = useMemo(() => formatFieldValue(json, path, protobufJsonNames), [json, path]);

  if (text !== undefined) return <Text text={text} />;
  if (fullSizeBytes !== undefined) {
    return (
      <span class="dim" title="Open the record to see this field">
        too long
      </span>
    );
  }
  if (problem !== undefined) return <span class="dim">not decoded</span>;

  const isDecoding = base64 !== null && json === '' && (format ?? content.schema) !== undefined;
  return isDecoding ? null : <span class="dim">–</span>;
}

export function HeaderPreview({
  header: { key, value },
}: {
  readonly header: Message['headers'][number];
}): JSX.Element {
  const content = useMemo(() => detectFormat(value), [value]);
  const numericHeaderText = decodeNumericHeader(key, content.bytes);
  const { text = numericHeaderText } = useDecodedContent(
    { base64: numericHeaderText === undefined ? value : null },
    content,
  );

  return text === undefined ? <DetectedPreview content={content} /> : <Text text={text} />;
}

const truncateForPreview = (text: string): string =>
  sanitizeToSingleLine(text.slice(0, MAX_PREVIEW_CHARS));

const Text = ({ text }: { readonly text: string }): JSX.Element => (
  <bdi class="mono">{truncateForPreview(text)}</bdi>
);

function DetectedPreview({
  content: { format, text, bytes },
}: {
  readonly content: DetectedContent;
}): JSX.Element {
  if (format === 'null' || format === 'empty') return <span class="mono dim">{format}</span>;
  return text === '' ? <span class="mono dim">{formatHex(bytes)}</span> : <Text text={text} />;
}

function DecodedPreview({
  encoded,
  content,
}: {
  readonly encoded: EncodedContent;
  readonly content: DetectedContent;
}): JSX.Element {
  const { text, problem } = useDecodedContent(encoded, content);
  const { format, fullSizeBytes } = encoded;

  if (text) return <Text text={text} />;
  if (text === '') return <span class="mono dim">empty</span>;
  if (format === undefined && content.format === 'binary') {
    return <DetectedPreview content={content} />;
  }

  if (problem !== undefined) {
    const problemText = truncateForPreview(problem);
    return (
      <span title={problemText}>
        <span class="tag before warn">
          {format === undefined ? `schema ${content.schema?.id}` : 'does not fit'}
        </span>
        <bdi class="dim">{problemText}</bdi>
      </span>
    );
  }

  const isReadable =
    content.text !== '' &&
    format !== undefined &&
    (isPlainTextFormat(format) || format.name === 'json');
  if (fullSizeBytes === undefined || isReadable) return <DetectedPreview content={content} />;
  return <span class="dim">{formatBytes(fullSizeBytes)}: open the record to decode it</span>;
}
