/** Requests messages from the control interface: by page, one by one, or live. */
import type { MessageList } from '../../control/operations/messages.ts';
import type { Filters } from '../../inspect/filter/message-filter.ts';
import { ask, at } from '../control-client.ts';
import { follow } from '../live-streams.ts';
import { detectFormat } from './format.ts';
import { type Copy, type Message, schemaHeaderOf } from './message.ts';
import { matching, needsDecoding } from './undecided.ts';

/** The selected topic and filters. */
export interface Choice extends Filters {
  readonly topic: string;
  readonly partition?: string | undefined;
  /** `newest`, `earliest`, an offset, or a time in ISO 8601. A time without a zone is in the browser's time zone. */
  readonly from: string;
  /** Whether the list also contains records of open and aborted transactions. */
  readonly isUncommitted?: boolean;
}

type MessagePage = Omit<MessageList, 'messages'> & { readonly messages: readonly Message[] };

interface Bunch {
  readonly messages: readonly Message[];
  /** Number of messages that the broker left out to keep the load of the live view small. */
  readonly skipped: number;
}

/** Number of bytes that fill one line of the list. */
const SHORT_BYTES = 384;
/** Limit for topics with schemas, because truncated values cannot be decoded. */
const WHOLE_BYTES = 8192;
const topicsWithSchemas = new Set<string>();

const queryOf = async (choice: Choice) => {
  const { partition, key, exactKey, value, header, where, isUncommitted } = choice;
  return {
    partition,
    key,
    exactKey,
    value,
    header,
    where,
    isolation: isUncommitted === true ? 'read_uncommitted' : undefined,
    undecided: (await needsDecoding(choice)) ? 'include' : undefined,
    bytes: 'base64',
  };
};

const lengthIn = (topic: string): number => (topicsWithSchemas.has(topic) ? WHOLE_BYTES : SHORT_BYTES);

interface PageOptions {
  readonly limit: number;
  readonly next: string | undefined;
  readonly signal: AbortSignal;
  /** Returns whole values. Otherwise, long values are truncated. */
  readonly isWhole?: boolean;
}

/** Size of a page with whole values. */
const PAGE_BYTES = 4_000_000;

export async function pageOf(choice: Choice, options: PageOptions): Promise<MessagePage> {
  const { topic, from } = choice;
  const { limit, next, signal, isWhole = false } = options;
  const place = /^\d{4}-/.test(from) ? { fromTimeMs: new Date(from).getTime() } : { from };
  const query = await queryOf(choice);
  const page = await ask<MessagePage>(at`topics/${topic}/messages`, {
    query: {
      ...query,
      maxValueBytes: isWhole ? undefined : lengthIn(topic),
      // Messages that only the console can compare with the filters are never truncated.
      maxBytes: isWhole || query.undecided !== undefined ? PAGE_BYTES : undefined,
      ...place,
      limit,
      next,
    },
    signal,
  });
  const isCut = (message: Message): boolean =>
    message.valueSize !== undefined && detectFormat(message.value, schemaHeaderOf(message, 'value')).schema !== undefined;
  if (topicsWithSchemas.has(topic) || !page.messages.some(isCut))
    return { ...page, messages: await matching(page.messages, choice) };
  topicsWithSchemas.add(topic);
  return pageOf(choice, options);
}

export async function wholeMessage(topic: string, partition: number, offset: number): Promise<Message | undefined> {
  const { messages } = await ask<MessagePage>(at`topics/${topic}/messages`, {
    query: { partition, from: offset, limit: 1, bytes: 'base64', isolation: 'read_uncommitted' },
  });
  return messages.find((message) => message.offset === offset);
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

export async function followMessages(choice: Choice, signal: AbortSignal, take: (bunch: Bunch) => void): Promise<void> {
  const query = { ...(await queryOf(choice)), maxValueBytes: lengthIn(choice.topic) };
  const failed = new AbortController();
  const either = AbortSignal.any([signal, failed.signal]);
  let earlier = Promise.resolve();
  await follow<Bunch>(at`topics/${choice.topic}/messages/live`, { query, signal: either }, (bunch) => {
    earlier = earlier.then(async () => take({ ...bunch, messages: await matching(bunch.messages, choice) }));
    earlier.catch(() => failed.abort());
  });
  // Rejects if messages could not be decoded, so that the page shows why the live view has ended.
  await earlier;
}
