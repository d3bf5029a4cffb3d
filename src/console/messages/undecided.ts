/** Compares messages with the filters where the broker cannot: keys and values with a schema, or in a chosen format. */
import { jsonOfText, textOfJson } from '../../registry/records/plain/data-format.ts';
import type { FieldCensus, MissingField } from '../../inspect/filter/field-paths.ts';
import { censusOf, fieldsOf, type Filtered, filterOf, type Filters, readsPart } from '../../inspect/filter/message-filter.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { type DecodedContent, decodedContent } from '../schemas/decoded.ts';
import { decode, encode } from '../schemas/decoding.ts';
import { headerText } from './dead-letter.ts';
import { detectFormat } from './format.ts';
import { encodedPart, type FormattedTopic, type Message } from './message.ts';

/** A message that is neither a match nor a mismatch, because the filters need a part that cannot be decoded. */
export interface Undecodable extends Pick<Message, 'partition' | 'offset'> {
  readonly part: RecordPart;
  readonly problem: string;
}

export interface Compared {
  readonly messages: readonly Message[];
  readonly undecodable: readonly Undecodable[];
  readonly missingFields?: readonly MissingField[] | undefined;
}

type Search = Filters & FormattedTopic;

const TEXT = new TextDecoder();

export async function compared(all: readonly Message[], search: Search): Promise<Compared> {
  const matches = filterOf({ ...search, exactKey: undefined });
  const isWanted = await keyTestOf(search);
  const census = censusOf(search);
  const outcomes = await Promise.all(
    all.map((message) =>
      message.isUndecided === true
        ? outcomeOf(message, search, (one) => isWanted(one) && matches(one), census)
        : Promise.resolve(true),
    ),
  );
  return {
    messages: all.filter((_, index) => outcomes[index] === true),
    undecodable: outcomes.filter((outcome) => typeof outcome === 'object'),
    missingFields: census?.missing,
  };
}

async function outcomeOf(
  message: Message,
  search: Search,
  matches: (one: Filtered) => boolean,
  census: FieldCensus | undefined,
): Promise<boolean | Undecodable> {
  const { partition, offset, timestamp, headers } = message;
  const [key, value] = await Promise.all([contentOf(message, 'key', search), contentOf(message, 'value', search)]);
  let undecodable: Undecodable | undefined;
  // A part that cannot be decoded matters only if the filters come to read it.
  const textOf = (part: RecordPart, { text, problem }: DecodedContent): string | null => {
    if (problem !== undefined) undecodable ??= { partition, offset, part, problem };
    return text ?? null;
  };
  const filtered: Filtered = {
    partition,
    offset,
    timestamp,
    jsonNames: { key: key.jsonNames, value: value.jsonNames },
    get key() {
      return textOf('key', key);
    },
    get value() {
      return textOf('value', value);
    },
    get headers() {
      return headers.map((header) => ({ key: header.key, value: headerText(header) }));
    },
  };
  const isMatching = matches(filtered);
  if (key.problem === undefined && value.problem === undefined) census?.note(fieldsOf(filtered));
  return undecodable ?? isMatching;
}

async function contentOf(message: Message, part: RecordPart, search: Search): Promise<DecodedContent> {
  if (message[part] === null || !readsPart(search, part)) return {};
  const encoded = encodedPart(message, part, search);
  const content = detectFormat(encoded.base64, encoded.schemaHeader);
  const decoded = await decodedContent(encoded, { content });
  const needsDecoding = encoded.format !== undefined || content.format === 'schema';
  return needsDecoding || decoded.text !== undefined ? decoded : { text: content.text || TEXT.decode(content.bytes) };
}

/** Also accepts other spellings of the key in its format, such as `2.0` for 2, and a windowed key without its window. */
async function keyTestOf({ exactKey, formats }: Search): Promise<(message: Filtered) => boolean> {
  if (exactKey === undefined) return () => true;
  const format = formats?.key;
  if (format === undefined) return ({ key }) => key === exactKey;
  const wanted = new Set([exactKey]);
  try {
    wanted.add(textOfJson(format, (await decode(format, await encode(format, jsonOfText(format, exactKey)), true)).json));
  } catch {
    // No key of this format has another spelling of this text.
  }
  const isWindowed = format.wrappers.some((wrapper) => wrapper !== 'gzip');
  return ({ key }) => key !== null && (wanted.has(key) || (isWindowed && wanted.has(withoutWindow(key))));
}

function withoutWindow(windowed: string): string {
  const json = windowed.slice('{"key":'.length, windowed.lastIndexOf(',"start":'));
  return json.startsWith('"') ? (JSON.parse(json) as string) : json;
}
