/**
 * Filters the messages that the broker has marked as `isUndecided`, because it cannot decode their
 * keys or values: those with a schema, or in a format that the user has chosen.
 */
import { displayTextToJson, jsonToDisplayText } from '../../registry/records/plain/data-format.ts';
import type { MissingFieldTracker, MissingField } from '../../inspect/filter/field-paths.ts';
import {
  createMissingFieldTracker,
  toMessageFields,
  type FilterableMessage,
  createMessagePredicate,
  type MessageFilterOptions,
  isRecordPartReadByFilters,
} from '../../inspect/filter/message-filter.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { type DecodedContent, decodeContent } from '../schemas/decoded.ts';
import { decodeBytesToJson, encodeJsonToBytes } from '../schemas/decoding.ts';
import { decodeHeaderValue } from './dead-letter.ts';
import { detectContent } from './format.ts';
import { toEncodedContent, type TopicWithFormats, type Message } from './message.ts';

/**
 * A message that is neither a match nor a mismatch, because the filters need a part that cannot be
 * decoded.
 */
export interface UndecodableMessage extends Pick<Message, 'partition' | 'offset'> {
  readonly part: RecordPart;
  readonly problem: string;
}

export interface MessageFilterResult {
  readonly messages: readonly Message[];
  readonly undecodable: readonly UndecodableMessage[];
  readonly missingFields?: readonly MissingField[] | undefined;
}

type MessageSearch = MessageFilterOptions & TopicWithFormats;

const UTF8_DECODER = new TextDecoder();

export async function decodeAndFilterMessages(
  messages: readonly Message[],
  search: MessageSearch,
): Promise<MessageFilterResult> {
  const matchesOtherFilters = createMessagePredicate({ ...search, exactKey: undefined });
  const matchesExactKey = await createExactKeyMatcher(search);
  const matchesFilters = (record: FilterableMessage): boolean =>
    matchesExactKey(record) && matchesOtherFilters(record);
  const fieldTracker = createMissingFieldTracker(search);

  const outcomes = await Promise.all(
    messages.map((message) =>
      message.isUndecided === true
        ? evaluateMessage(message, search, matchesFilters, fieldTracker)
        : Promise.resolve(true),
    ),
  );

  return {
    messages: messages.filter((_, index) => outcomes[index] === true),
    undecodable: outcomes.filter((outcome) => typeof outcome === 'object'),
    missingFields: fieldTracker?.missingFields,
  };
}

async function evaluateMessage(
  message: Message,
  search: MessageSearch,
  matchesFilters: (record: FilterableMessage) => boolean,
  fieldTracker: MissingFieldTracker | undefined,
): Promise<boolean | UndecodableMessage> {
  const { partition, offset, timestamp, headers } = message;
  const [key, value] = await Promise.all([
    decodePart(message, 'key', search),
    decodePart(message, 'value', search),
  ]);

  let undecodableMessage: UndecodableMessage | undefined;
  // Report a part that cannot be decoded only when a filter reads it, which the getters below
  // detect.
  const readPartText = (part: RecordPart, { text, problem }: DecodedContent): string | null => {
    if (problem !== undefined) undecodableMessage ??= { partition, offset, part, problem };
    return text ?? null;
  };

  const filterInput: FilterableMessage = {
    partition,
    offset,
    timestamp,
    // With the JSON names of Protobuf fields, a filter on `order_id` finds `orderId`.
    jsonNames: { key: key.jsonNames, value: value.jsonNames },
    get key() {
      return readPartText('key', key);
    },
    get value() {
      return readPartText('value', value);
    },
    get headers() {
      return headers.map((header) => ({ key: header.key, value: decodeHeaderValue(header) }));
    },
    get withNumericTimes() {
      const { headers: headerTexts, jsonNames } = filterInput;
      const texts = { key: toTextWithNumericTimes(key), value: toTextWithNumericTimes(value) };
      return { partition, offset, timestamp, headers: headerTexts, jsonNames, ...texts };
    },
  };

  const isMatching = matchesFilters(filterInput);
  if (key.problem === undefined && value.problem === undefined) {
    fieldTracker?.observe(toMessageFields(filterInput));
  }
  return undecodableMessage ?? isMatching;
}

function toTextWithNumericTimes({
  json,
  text,
  jsonWithNumericTimes = json,
}: DecodedContent): string | null {
  return (jsonWithNumericTimes === json ? text : jsonWithNumericTimes) ?? null;
}

async function decodePart(
  message: Message,
  part: RecordPart,
  search: MessageSearch,
): Promise<DecodedContent> {
  if (message[part] === null || !isRecordPartReadByFilters(search, part)) return {};

  const encoded = toEncodedContent(message, part, search);
  const content = detectContent(encoded);
  const form = search.where === undefined ? 'readable' : 'comparable';
  const decoded = await decodeContent(encoded, { content, form });

  const needsDecoding = encoded.format !== undefined || content.format === 'schema';
  if (needsDecoding || decoded.text !== undefined) return decoded;
  return { text: content.text || UTF8_DECODER.decode(content.bytes) };
}

/**
 * Returns the predicate for the `exactKey` filter. If the key has a chosen format, it also accepts
 * other spellings, such as `2.0` for 2, and a windowed key of Kafka Streams without its window.
 */
async function createExactKeyMatcher({
  exactKey,
  formats,
}: MessageSearch): Promise<(message: FilterableMessage) => boolean> {
  if (exactKey === undefined) return () => true;
  const format = formats?.key;
  if (format === undefined) return ({ key }) => key === exactKey;

  const acceptedKeys = new Set([exactKey]);
  try {
    // Encoding and decoding the key yields the spelling that decoded records have.
    const keyBytes = await encodeJsonToBytes(format, displayTextToJson(format, exactKey));
    const { json } = await decodeBytesToJson(format, keyBytes, 'readable');
    acceptedKeys.add(jsonToDisplayText(format, json));
  } catch {
    // `exactKey` is not a valid key in this format, so only its literal text is accepted.
  }

  const isWindowed = format.wrappers.some((wrapper) => wrapper !== 'gzip');
  return ({ key }) => {
    if (key === null) return false;
    return acceptedKeys.has(key) || (isWindowed && acceptedKeys.has(stripWindow(key)));
  };
}

function stripWindow(windowedKey: string): string {
  const json = windowedKey.slice('{"key":'.length, windowedKey.lastIndexOf(',"start":'));
  return json.startsWith('"') ? (JSON.parse(json) as string) : json;
}
