/** Requests messages from the control interface: by page, one by one, or live. */
import type { MessageList } from '../../control/operations/messages.ts';
import { missingInAll } from '../../inspect/filter/field-paths.ts';
import type { Filters } from '../../inspect/filter/message-filter.ts';
import { ask, at } from '../control-client.ts';
import { follow } from '../live-streams.ts';
import { hasRegistry } from '../schemas/registry.ts';
import { beginsWithSchema } from './envelope.ts';
import { detectFormat } from './format.ts';
import { type Copy, type FormattedTopic, type Message, PARTS, schemaHeaderOf } from './message.ts';
import type { Compared } from './undecided.ts';

/** The selected topic and filters. */
export interface Choice extends Filters, FormattedTopic {
  readonly partition?: string | undefined;
  /** `newest`, `earliest`, an offset, or a time in ISO 8601. A time without a zone is in the browser's time zone. */
  readonly from: string;
  /** Whether the list also contains records of open and aborted transactions. */
  readonly isUncommitted?: boolean;
  /** Whether the list shows fields of the values, which it can read only in whole values. */
  readonly hasColumns?: boolean;
}

type MessagePage = Omit<MessageList, 'messages' | 'missingFields'> & Pick<Compared, 'messages' | 'missingFields'>;

interface Bunch {
  readonly messages: readonly Message[];
  /** Number of messages that the broker left out to keep the load of the live view small. */
  readonly skipped: number;
  /** Number of the skipped messages that were not compared with the filters. */
  readonly unsearched?: number;
}

/** Number of bytes that fill one line of the list. */
const SHORT_BYTES = 384;
/** Limit for topics with schemas, because truncated values cannot be decoded. */
const WHOLE_BYTES = 8192;
/** Limit for the pages of a chosen format, whose values may be compressed documents, and for those with columns or envelopes. */
const FORMATTED_BYTES = 262_144;
const topicsWithSchemas = new Set<string>();
const topicsWithEnvelopes = new Set<string>();

const needsLongValues = ({ topic, formats, hasColumns }: Choice): boolean =>
  formats?.value !== undefined || hasColumns === true || topicsWithEnvelopes.has(topic);

const queryOf = async (choice: Choice) => {
  const { partition, key, exactKey, value, header, where, isUncommitted } = choice;
  const encoded = PARTS.filter((part) => choice.formats?.[part] !== undefined);
  const needsDecoding = (key ?? exactKey ?? value ?? where) !== undefined && (encoded.length > 0 || (await hasRegistry()));
  return {
    partition,
    key,
    exactKey,
    value,
    header,
    where,
    isolation: isUncommitted === true ? 'read_uncommitted' : undefined,
    undecided: needsDecoding ? 'include' : undefined,
    encoded: needsDecoding && encoded.length > 0 ? encoded.join() : undefined,
    bytes: 'base64',
  };
};

/** The limit can grow with each response, which may show that the topic has schemas or envelopes. */
export function maxValueBytesOf(choice: Choice, isLive: boolean): number {
  if (needsLongValues(choice)) return isLive ? WHOLE_BYTES : FORMATTED_BYTES;
  return topicsWithSchemas.has(choice.topic) ? WHOLE_BYTES : SHORT_BYTES;
}

async function matching(messages: readonly Message[], choice: Choice): Promise<Compared> {
  if (!messages.some(({ isUndecided }) => isUndecided)) return { messages, undecodable: [] };
  return (await import('./undecided.ts')).compared(messages, choice);
}

interface PageOptions {
  readonly limit: number;
  readonly next: string | undefined;
  readonly signal: AbortSignal;
  /** Returns whole values. Otherwise, long values are truncated. */
  readonly isWhole?: boolean;
  /** Accepts a page without the records of brokers that do not respond. Default: such a page is an error. */
  readonly onSilent?: (ids: string) => void;
}

function refuseSilent(ids: string): never {
  throw new Error(`Broker ${ids} does not respond, so records may be missing. Try again when it is back`);
}

/** Size of a page with whole values. */
const PAGE_BYTES = 4_000_000;

export async function pageOf(choice: Choice, options: PageOptions): Promise<MessagePage & Compared> {
  const { topic, from } = choice;
  const { limit, next, signal, isWhole = false } = options;
  const place = /^\d{4}-/.test(from) ? { fromTimeMs: new Date(from).getTime() } : { from };
  const query = await queryOf(choice);
  const isLong = needsLongValues(choice);
  const page = await ask<MessagePage>(at`topics/${topic}/messages`, {
    query: {
      ...query,
      maxValueBytes: isWhole ? undefined : maxValueBytesOf(choice, false),
      // Values that only the console can compare with the filters are never truncated.
      maxBytes: isWhole || isLong || query.undecided !== undefined ? PAGE_BYTES : undefined,
      ...place,
      limit,
      next,
    },
    signal,
    onSilent: options.onSilent ?? refuseSilent,
  });
  if (!isLong && learnsOfCutValues(topic, page.messages)) return pageOf(choice, options);
  const compared = await matching(page.messages, choice);
  return { ...page, ...compared, missingFields: missingInAll([page.missingFields, compared.missingFields]) };
}

/** Notes a topic whose truncated values show nothing of their data. Returns true if that is new. */
function learnsOfCutValues(topic: string, messages: readonly Message[]): boolean {
  const known = topicsWithSchemas.size + topicsWithEnvelopes.size;
  for (const message of messages) {
    if (message.valueSize === undefined) continue;
    const { schema, text } = detectFormat(message.value, schemaHeaderOf(message, 'value'));
    if (schema !== undefined) topicsWithSchemas.add(topic);
    else if (beginsWithSchema(text)) topicsWithEnvelopes.add(topic);
  }
  return topicsWithSchemas.size + topicsWithEnvelopes.size > known;
}

/** For each partition with older records, the offset at which a page of the newest messages has stopped. */
export const stopsIn = (next: string | undefined): ReadonlyMap<number, number> =>
  new Map(next?.split('_').map((place) => place.split('.').map(Number) as [number, number]));

export async function wholeMessage(topic: string, partition: number, offset: number): Promise<Message | undefined> {
  let silentIds: string | undefined;
  const { messages } = await ask<MessagePage>(at`topics/${topic}/messages`, {
    onSilent: (ids) => void (silentIds = ids),
    query: { partition, from: offset, limit: 1, bytes: 'base64', isolation: 'read_uncommitted' },
  });
  return messages.find((message) => message.offset === offset) ?? (silentIds === undefined ? undefined : refuseSilent(silentIds));
}

const bytesIn = (base64: string | null): { readonly base64: string } | null => (base64 === null ? null : { base64 });

export function write(
  topic: string,
  { key, value, headers, partition }: Copy,
): Promise<{ readonly partition: number; readonly offset: number }> {
  const sent = headers.map((header) => ({ key: header.key, value: bytesIn(header.value) }));
  const body = { key: bytesIn(key), value: bytesIn(value), headers: sent, partition };
  return ask(at`topics/${topic}/messages`, { method: 'POST', body });
}

interface LiveBunch extends Bunch, Compared {
  /** Each stream begins with an empty bunch, including a stream that is reopened after a broker restart. */
  readonly isFirst: boolean;
}

export async function followMessages(choice: Choice, signal: AbortSignal, take: (bunch: LiveBunch) => void): Promise<void> {
  const query = { ...(await queryOf(choice)), maxValueBytes: maxValueBytesOf(choice, true) };
  const failed = new AbortController();
  const either = AbortSignal.any([signal, failed.signal]);
  let earlier = Promise.resolve();
  await follow<Bunch>(at`topics/${choice.topic}/messages/live`, { query, signal: either }, (bunch) => {
    const { messages, skipped } = bunch;
    if (!needsLongValues(choice)) learnsOfCutValues(choice.topic, messages);
    const isFirst = messages.length === 0 && skipped === 0;
    earlier = earlier.then(async () => take({ ...bunch, ...(await matching(messages, choice)), isFirst }));
    earlier.catch(() => failed.abort());
  });
  // Rejects if messages could not be compared, so that the page shows why the live view has ended.
  await earlier;
}
