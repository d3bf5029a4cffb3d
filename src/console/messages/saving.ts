/** Saves the messages of a search as a table, or as the JSON lines that `blumfeld consume --json` prints. */
import { base64ToBytes } from '../../basics/browser-base64.ts';
import { tryParseJson } from '../../basics/json.ts';
import type { JsonNames } from '../../registry/records/codec.ts';
import { formatText } from '../../registry/records/plain/data-format.ts';
import { numberInHeader } from '../../registry/records/plain/known-headers.ts';
import { utf8Of } from '../../registry/records/utf8.ts';
import { decodedContent } from '../schemas/decoded.ts';
import { save } from './download.ts';
import { type FieldColumn, fieldText, headerAt } from './field-columns.ts';
import { detectFormat, hex } from './format.ts';
import { type Encoded, encodedPart, type FormattedTopic, type Message, PARTS } from './message.ts';
import { type Choice, pageOf } from './source.ts';
import { table } from './spreadsheet.ts';

const AT_ONCE = 5000;

export type FileType = 'csv' | 'jsonl';

export interface Saved {
  readonly messages: number;
  /** Number of records that the filters could not decide on, which are not in the file. */
  readonly leftOut: number;
  /** Number of records in the file whose key or value cannot be decoded. */
  readonly undecoded: number;
}

interface Columns {
  /** A table has these columns after its usual ones. */
  readonly columns: readonly FieldColumn[];
}

interface Line {
  readonly text: string;
  readonly isUndecoded: boolean;
}

/**
 * Saves all messages that match the filters, with whole values. Keeps the finished parts of the file in blobs, which the browser
 * can move to the disk. `progress` gets the number of messages so far.
 */
export async function saveMessages(
  chosen: Choice & Columns,
  type: FileType,
  signal: AbortSignal,
  progress: (messages: number) => void,
): Promise<Saved> {
  const isTable = type === 'csv';
  // Records are produced in the order of the lines, so the oldest one comes first.
  const choice = !isTable && chosen.from === 'newest' ? { ...chosen, from: 'earliest' } : chosen;
  const lineOf = isTable ? rowOf : jsonLineOf;
  const fields = choice.columns.flatMap(({ text, path }) => (path === undefined ? [] : [text]));
  const parts = isTable ? [new Blob([table([['time', 'partition', 'offset', 'key', 'value', 'headers', ...fields]])])] : [];
  const saved = { messages: 0, leftOut: 0, undecoded: 0 };
  let next: string | undefined;
  do {
    const page = await pageOf(choice, { limit: AT_ONCE, next, signal, isWhole: true });
    const lines = await Promise.all(page.messages.map((message) => lineOf(message, choice)));
    parts.push(new Blob([lines.map(({ text }) => text).join('')]));
    saved.messages += lines.length;
    saved.leftOut += page.undecodable.length;
    saved.undecoded += lines.filter(({ isUndecoded }) => isUndecoded).length;
    progress(saved.messages);
    ({ next } = page);
  } while (next !== undefined);
  signal.throwIfAborted();
  save(`${choice.topic}.${type}`, isTable ? 'text/csv' : 'application/jsonl', ...parts);
  return saved;
}

async function rowOf(message: Message, topic: FormattedTopic & Columns): Promise<Line> {
  const { timestamp, partition, offset, headers } = message;
  const time = new Date(timestamp);
  const parts = await Promise.all(PARTS.map((part) => partOf(encodedPart(message, part, topic), true)));
  const decodedHeaders = await Promise.all(
    headers.map(async ({ key, value }) => ({
      key,
      text: numberInHeader(key, base64ToBytes(value ?? '')) ?? (await partOf({ base64: value }, true)).text(),
    })),
  );
  const cells = [
    Number.isNaN(time.getTime()) ? String(timestamp) : time.toISOString(),
    String(partition),
    String(offset),
    ...parts.map(({ text }) => text()),
    decodedHeaders.map(({ key, text }) => `${key}=${text}`).join('; '),
    ...topic.columns.flatMap(({ path }) => {
      if (path === undefined) return [];
      if (path.root === 'headers') return [headerAt(decodedHeaders, path)?.text ?? ''];
      const part = parts[PARTS.indexOf(path.root)];
      return part ? [fieldText(part.text(), path, part.jsonNames) ?? ''] : [];
    }),
  ];
  return { text: table([cells]), isUndecoded: parts.some(({ isUndecoded }) => isUndecoded) };
}

async function jsonLineOf(message: Message, formatted: FormattedTopic): Promise<Line> {
  const { partition, offset, timestamp, key, value, headers } = message;
  const parts = await Promise.all(PARTS.map((part) => partOf(encodedPart(message, part, formatted), false)));
  // With its format's name, `prove` does not take the beginning of a Long for the id of a schema.
  const formats = PARTS.flatMap((part, index) => {
    const format = formatted.formats?.[part];
    return format === undefined || parts[index]?.json === undefined ? [] : [[part, formatText(format)] as const];
  });
  const errors = PARTS.flatMap((part, index) => {
    const problem = parts[index]?.problem;
    return formatted.formats?.[part] === undefined || problem === undefined ? [] : [[part, problem] as const];
  });
  const line = JSON.stringify({
    topic: formatted.topic,
    partition,
    offset,
    timestamp,
    key: jsonBytes(key),
    value: jsonBytes(value),
    headers: headers.length === 0 ? undefined : headers.map((header) => [header.key, jsonBytes(header.value)]),
    formats: formats.length === 0 ? undefined : Object.fromEntries(formats),
    errors: errors.length === 0 ? undefined : Object.fromEntries(errors),
  });
  // The decoded JSON stays text, because its integers may have more digits than JavaScript's numbers. Data with a JSON Schema
  // is whatever its producer wrote, with line breaks or errors.
  const members = parts.flatMap(({ json }, index) =>
    json === undefined || tryParseJson(json) === undefined ? [] : [`"${PARTS[index]}":${json.replaceAll(/[\r\n]/g, '')}`],
  );
  return {
    text: members.length === 0 ? `${line}\n` : `${line.slice(0, -1)},"decoded":{${members.join()}}}\n`,
    isUndecoded: parts.some(({ isUndecoded }) => isUndecoded),
  };
}

const jsonBytes = (base64: string | null): string | null | { readonly base64: string } =>
  base64 === null ? null : (utf8Of(base64ToBytes(base64)) ?? { base64 });

interface Part {
  readonly json: string | undefined;
  readonly jsonNames: JsonNames | undefined;
  readonly problem: string | undefined;
  readonly isUndecoded: boolean;
  text(): string;
}

async function partOf(encoded: Encoded, isReadable: boolean): Promise<Part> {
  const content = detectFormat(encoded.base64, encoded.schemaHeader);
  const { json, jsonNames, text, problem } = await decodedContent(encoded, { content, isReadable });
  const isUndecoded = problem !== undefined && (encoded.format !== undefined || content.format === 'schema');
  const { bytes } = content;
  return {
    json,
    jsonNames,
    problem,
    isUndecoded,
    text: () => text ?? (isUndecoded || content.text === '' ? hex(bytes, bytes.length) : content.text),
  };
}
