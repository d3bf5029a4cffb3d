/**
 * Saves the messages of a search as a table, or as the JSON lines that `blumfeld consume --json`
 * prints.
 */
import { base64ToBytes } from '../../basics/browser-base64.ts';
import { tryParseJson } from '../../basics/json.ts';
import type { FieldAndJsonNamePairs } from '../../registry/records/codec.ts';
import { stringifyDataFormat } from '../../registry/records/plain/data-format.ts';
import { decodeNumericHeader } from '../../registry/records/plain/known-headers.ts';
import { tryDecodeUtf8 } from '../../registry/records/utf8.ts';
import { decodeContent } from '../schemas/decoded.ts';
import { downloadFile } from './download.ts';
import { type FieldColumn, formatFieldValue, findHeaderByPath } from './field-columns.ts';
import { detectContent, formatHex } from './format.ts';
import {
  type EncodedContent,
  toEncodedContent,
  type TopicWithFormats,
  type Message,
  RECORD_PARTS,
} from './message.ts';
import { type MessageQuery, fetchMessagePage } from './source.ts';
import { formatCsvRows } from './spreadsheet.ts';

const PAGE_SIZE = 5000;

export type FileType = 'csv' | 'jsonl';

export interface SaveMessagesResult {
  readonly savedCount: number;
  /**
   * Number of records that are not in the file because they could not be decoded for the filters.
   */
  readonly omittedCount: number;
  /** Number of records in the file whose key or value cannot be decoded. */
  readonly undecodedCount: number;
}

interface WithFieldColumns {
  /** The columns that a CSV file has after its standard ones. */
  readonly columns: readonly FieldColumn[];
}

interface ExportLine {
  readonly text: string;
  readonly isUndecoded: boolean;
}

/**
 * Saves all messages that match the filters, with whole values. Keeps the finished parts of the
 * file in blobs, which the browser can move to the disk. `onProgress` gets the number of messages
 * so far.
 */
export async function saveMessages(
  requestedQuery: MessageQuery & WithFieldColumns,
  type: FileType,
  signal: AbortSignal,
  onProgress: (messages: number) => void,
): Promise<SaveMessagesResult> {
  const isCsv = type === 'csv';
  // Write JSON lines from the oldest record on, so that producing the file's lines again keeps the
  // order of the records.
  const messageQuery =
    !isCsv && requestedQuery.from === 'newest'
      ? { ...requestedQuery, from: 'earliest' }
      : requestedQuery;
  const formatLine = isCsv ? formatCsvRow : formatJsonLine;

  const fieldPaths = messageQuery.columns.flatMap(({ columnPath, parsedPath }) =>
    parsedPath === undefined ? [] : [columnPath],
  );
  const columnTitles = ['time', 'partition', 'offset', 'key', 'value', 'headers', ...fieldPaths];
  const blobs = isCsv ? [new Blob([formatCsvRows([columnTitles])])] : [];

  const result = { savedCount: 0, omittedCount: 0, undecodedCount: 0 };
  let nextCursor: string | undefined;
  do {
    const page = await fetchMessagePage(messageQuery, {
      limit: PAGE_SIZE,
      nextCursor,
      signal,
      includeFullValues: true,
    });
    const lines = await Promise.all(
      page.messages.map((message) => formatLine(message, messageQuery)),
    );
    blobs.push(new Blob([lines.map(({ text }) => text).join('')]));

    result.savedCount += lines.length;
    result.omittedCount += page.undecodable.length;
    result.undecodedCount += lines.filter(({ isUndecoded }) => isUndecoded).length;
    onProgress(result.savedCount);
    nextCursor = page.next;
  } while (nextCursor !== undefined);

  signal.throwIfAborted();
  downloadFile(`${messageQuery.topic}.${type}`, isCsv ? 'text/csv' : 'application/jsonl', ...blobs);
  return result;
}

async function formatCsvRow(
  message: Message,
  topic: TopicWithFormats & WithFieldColumns,
): Promise<ExportLine> {
  const { timestamp, partition, offset, headers } = message;
  const time = new Date(timestamp);

  const decodedParts = await Promise.all(
    RECORD_PARTS.map((part) => decodePart(toEncodedContent(message, part, topic), true)),
  );
  const decodedHeaders = await Promise.all(
    headers.map(async ({ key, value }) => {
      const numericText = decodeNumericHeader(key, base64ToBytes(value ?? ''));
      if (numericText !== undefined) return { key, text: numericText };

      const decodedValue = await decodePart({ base64: value }, true);
      return { key, text: decodedValue.toText() };
    }),
  );

  const cells = [
    Number.isNaN(time.getTime()) ? String(timestamp) : time.toISOString(),
    String(partition),
    String(offset),
    ...decodedParts.map(({ toText }) => toText()),
    decodedHeaders.map(({ key, text }) => `${key}=${text}`).join('; '),
    ...topic.columns.flatMap(({ parsedPath }) => {
      if (parsedPath === undefined) return [];
      if (parsedPath.root === 'headers') {
        return [findHeaderByPath(decodedHeaders, parsedPath)?.text ?? ''];
      }
      const part = decodedParts[RECORD_PARTS.indexOf(parsedPath.root)];
      return part ? [formatFieldValue(part.toText(), parsedPath, part.jsonNames) ?? ''] : [];
    }),
  ];

  return {
    text: formatCsvRows([cells]),
    isUndecoded: decodedParts.some(({ isUndecoded }) => isUndecoded),
  };
}

async function formatJsonLine(
  message: Message,
  topicWithFormats: TopicWithFormats,
): Promise<ExportLine> {
  const { partition, offset, timestamp, key, value, headers } = message;
  const decodedParts = await Promise.all(
    RECORD_PARTS.map((part) =>
      decodePart(toEncodedContent(message, part, topicWithFormats), false),
    ),
  );

  // The line names the format that the user has chosen for the key or value. Otherwise `blumfeld
  // prove`, which accepts such files as input, could take the first bytes of a Long for a schema
  // id.
  const formats = RECORD_PARTS.flatMap((part, index) => {
    const format = topicWithFormats.formats?.[part];
    if (format === undefined || decodedParts[index]?.json === undefined) return [];
    return [[part, stringifyDataFormat(format)] as const];
  });
  const errors = RECORD_PARTS.flatMap((part, index) => {
    const problem = decodedParts[index]?.problem;
    if (topicWithFormats.formats?.[part] === undefined || problem === undefined) return [];
    return [[part, problem] as const];
  });

  const line = JSON.stringify({
    topic: topicWithFormats.topic,
    partition,
    offset,
    timestamp,
    key: toJsonBytes(key),
    value: toJsonBytes(value),
    headers:
      headers.length === 0
        ? undefined
        : headers.map((header) => [header.key, toJsonBytes(header.value)]),
    formats: formats.length === 0 ? undefined : Object.fromEntries(formats),
    errors: errors.length === 0 ? undefined : Object.fromEntries(errors),
  });

  // Splice the decoded JSON into the line as text, because parsing would round its large integers.
  // Data with a JSON Schema is whatever its producer wrote, so skip invalid JSON and remove line
  // breaks.
  const decodedMembers = decodedParts.flatMap(({ json }, index) => {
    if (json === undefined || tryParseJson(json) === undefined) return [];
    const singleLineJson = json.replaceAll(/[\r\n]/g, '');
    return [`"${RECORD_PARTS[index]}":${singleLineJson}`];
  });
  const completeLine =
    decodedMembers.length === 0
      ? line
      : `${line.slice(0, -1)},"decoded":{${decodedMembers.join()}}}`;

  return {
    text: `${completeLine}\n`,
    isUndecoded: decodedParts.some(({ isUndecoded }) => isUndecoded),
  };
}

const toJsonBytes = (base64: string | null): string | null | { readonly base64: string } =>
  base64 === null ? null : (tryDecodeUtf8(base64ToBytes(base64)) ?? { base64 });

interface DecodedPart {
  readonly json: string | undefined;
  /** Protobuf field names, each with its name in JSON, where the two differ. */
  readonly jsonNames: FieldAndJsonNamePairs | undefined;
  readonly problem: string | undefined;
  readonly isUndecoded: boolean;
  toText(): string;
}

async function decodePart(encoded: EncodedContent, isHumanReadable: boolean): Promise<DecodedPart> {
  const content = detectContent(encoded);
  const {
    json,
    jsonNames: protobufJsonNames,
    text,
    problem,
  } = await decodeContent(encoded, { content, form: isHumanReadable ? 'readable' : 'standard' });
  const isUndecoded =
    problem !== undefined && (encoded.format !== undefined || content.format === 'schema');

  const { bytes } = content;
  return {
    json,
    jsonNames: protobufJsonNames,
    problem,
    isUndecoded,
    toText: () =>
      text ?? (isUndecoded || content.text === '' ? formatHex(bytes, bytes.length) : content.text),
  };
}
