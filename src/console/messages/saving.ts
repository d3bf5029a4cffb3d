/** Saves messages and their contents as files. */
import { decodedContent } from '../schemas/decoded.ts';
import { detectFormat, hex } from './format.ts';
import { type Message, schemaHeaderOf } from './message.ts';
import { type Choice, pageOf } from './source.ts';
import { table } from './spreadsheet.ts';

const AT_ONCE = 5000;

/**
 * Saves all messages that match the filters as a table, with whole values. Keeps the finished parts of the file in blobs, which
 * the browser can move to the disk. `progress` gets the number of messages so far.
 */
export async function saveTable(choice: Choice, signal: AbortSignal, progress: (messages: number) => void): Promise<void> {
  const parts = [new Blob([table([['time', 'partition', 'offset', 'key', 'value', 'headers']])])];
  let saved = 0;
  let next: string | undefined;
  do {
    const page = await pageOf(choice, { limit: AT_ONCE, next, signal, isWhole: true });
    parts.push(new Blob([table(await Promise.all(page.messages.map((message) => cellsOf(choice.topic, message))))]));
    progress((saved += page.messages.length));
    ({ next } = page);
  } while (next !== undefined);
  save(`${choice.topic}.csv`, 'text/csv', ...parts);
}

async function cellsOf(
  topic: string,
  { timestamp, partition, offset, key, value, headers }: Message,
): Promise<readonly string[]> {
  const time = new Date(timestamp);
  return [
    Number.isNaN(time.getTime()) ? String(timestamp) : time.toISOString(),
    String(partition),
    String(offset),
    await cellOf(key, schemaHeaderOf({ headers }, 'key'), `${topic}-key`),
    await cellOf(value, schemaHeaderOf({ headers }, 'value'), `${topic}-value`),
    (await Promise.all(headers.map(async (header) => `${header.key}=${await cellOf(header.value)}`))).join('; '),
  ];
}

async function cellOf(base64: string | null, schemaHeader?: string | null, subject?: string): Promise<string> {
  const { format, text, bytes: all, schema } = detectFormat(base64, schemaHeader);
  if (format === 'json' || format === 'text') return text;
  const decoded = schema === undefined ? undefined : await decodedContent(schema, subject);
  return decoded?.json ?? hex(all, all.length);
}

/** `type` must not be one that browsers render as a page. */
export function save(name: string, type: string, ...content: (string | Uint8Array<ArrayBuffer> | Blob)[]): void {
  const address = URL.createObjectURL(new Blob(content, { type }));
  const link = document.createElement('a');
  link.href = address;
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(address), 10_000);
}
