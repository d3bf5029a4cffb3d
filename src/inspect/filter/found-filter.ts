/** Applies filters to records that the broker has read, as far as it can decode them. */
import { contentBytesOf } from '../messages/answer-memory.ts';
import type { Found } from '../messages/records.ts';
import { numberInHeader } from '../../registry/records/plain/known-headers.ts';
import { shown } from '../shown.ts';
import { type DecodedRecord, decodeRecord } from '../../wire/decoded-record.ts';
import type { KafkaRecord, RecordHeader } from '../../wire/record.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { WorkThread } from '../../world/work-thread.ts';
import { InvalidExpression } from './expression.ts';
import type { FieldCensus, MissingField } from './field-paths.ts';
import { censusOf, type Filtered, filterOf, type Filters, hasFilter, readsPart } from './message-filter.ts';

export interface Choice extends Filters {
  readonly topic: string;
  readonly undecided?: 'include' | undefined;
  /** The parts whose format only the client knows, separated by a comma. */
  readonly encoded?: string | undefined;
}

/** The key, the value and the values of the headers travel beside the work, in this order. */
export interface FilterWork extends Pick<KafkaRecord, 'offset' | 'timestamp'> {
  readonly choice: Choice;
  readonly partition: number;
  readonly headerKeys: readonly string[];
}

interface Examined {
  readonly matches: boolean;
  readonly missingFields: readonly MissingField[] | undefined;
}

/** An error loses its class on the way from the thread. */
export type FilterOutcome = Examined | { readonly refusal: string } | { readonly failure: unknown };

export type FilterThread = WorkThread<FilterWork, FilterOutcome>;

type Placed = Pick<Found, 'partition' | 'record'>;

/** Filters take some milliseconds for a record of this size. */
const LARGE_BYTES = 128 * 1024;

interface Chooser {
  /** The result is a promise only for a large record, which the thread examines. */
  readonly matches: (found: Placed) => boolean | Promise<boolean>;
  /** Knows which fields of the expression none of the compared records has. */
  readonly census: FieldCensus | undefined;
}

/** Returns undefined if there is no filter. */
export function chosenBy(choice: Choice, thread?: FilterThread): Chooser | undefined {
  if (!hasFilter(choice)) return undefined;
  const { matches, census } = matcherOf(choice);
  if (thread === undefined) return { matches, census };
  const matchesLater = async (found: Placed): Promise<boolean> => {
    const examined = await examinedIn(thread, choice, found);
    census?.include(examined.missingFields);
    return examined.matches;
  };
  return { matches: (found) => (contentBytesOf(found.record) < LARGE_BYTES ? matches(found) : matchesLater(found)), census };
}

async function examinedIn(thread: FilterThread, choice: Choice, { partition, record }: Placed): Promise<Examined> {
  const { offset, timestamp, key, value, headers } = record;
  const work = { choice, partition, offset, timestamp, headerKeys: headers.map((one) => one.key) };
  const done = await thread.doWithBytes(work, [key, value, ...headers.map((one) => one.value)]);
  if (done === undefined)
    throw new Refusal('unavailable', `the thread that filters large records has ended: ${thread.endReason}; try again`);
  if ('refusal' in done.result) throw new Refusal('invalid', done.result.refusal);
  if ('failure' in done.result) throw done.result.failure as Error;
  return done.result;
}

export function doFilterWork(work: FilterWork, bytes: readonly (Buffer | null)[]): Examined {
  const { choice, partition, offset, timestamp, headerKeys } = work;
  const [key = null, value = null, ...values] = bytes;
  const headers = headerKeys.map((name, index) => ({ key: name, value: values[index] ?? null }));
  const { matches, census } = matcherOf(choice);
  return { matches: matches({ partition, record: { offset, timestamp, key, value, headers } }), missingFields: census?.missing };
}

function matcherOf(choice: Choice) {
  const { topic, key, exactKey, value, header } = choice;
  const census = refusingInvalid(() => censusOf(choice));
  const ofAll = filterOf(choice, census);
  const ofKey = filterOf({ key, exactKey, header });
  const ofValue = filterOf({ value, header });
  const ofHeaders = filterOf({ header });
  const mayMatch = ({ record }: Placed, text: DecodedText): boolean => {
    if (!isEncoded(record, 'key', choice)) return ofKey(text);
    return isEncoded(record, 'value', choice) ? ofHeaders(text) : ofValue(text);
  };
  const matches = (found: Placed): boolean => {
    const text = new DecodedText(topic, found);
    if (!undecidedIn(found.record, choice)) return refusingInvalid(() => ofAll(text));
    if (mayMatch(found, text)) return true;
    // The client does not get this record, so it may have any field.
    census?.include([]);
    return false;
  };
  return { matches, census };
}

function refusingInvalid<T>(run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof InvalidExpression) throw new Refusal('invalid', `where: ${error.message}`);
    throw error;
  }
}

/** Whether the filters need a key or value that only a client with its schema or format can decode. */
export const undecidedIn = (record: Encoded, choice: Choice): boolean =>
  choice.undecided !== undefined && PARTS.some((part) => readsPart(choice, part) && isEncoded(record, part, choice));

const PARTS = ['key', 'value'] as const;

type Encoded = Pick<KafkaRecord, 'key' | 'value' | 'headers'>;

/** Serializers with a schema registry write a zero byte and the schema's id before the data, or name the schema in a header. */
function isEncoded(record: Encoded, part: 'key' | 'value', { encoded }: Choice): boolean {
  const { [part]: bytes, headers } = record;
  if (bytes === null) return false;
  if (encoded?.includes(part) === true) return true;
  const hasId = bytes.length > 5 && bytes[0] === 0 && bytes.readInt32BE(1) > 0;
  return hasId || headers.some(({ key }) => key === `__${part}_schema_id`);
}

const textOf = (bytes: Buffer | null): string | null => bytes && bytes.toString();

/** Decodes only what a filter reads. */
class DecodedText implements Filtered {
  readonly #topic: string;
  readonly #found: Placed;
  #decoded: DecodedRecord | undefined;
  #isDecoded = false;

  constructor(topic: string, found: Placed) {
    this.#topic = topic;
    this.#found = found;
  }

  get partition(): number {
    return this.#found.partition;
  }

  get offset(): number {
    return this.#found.record.offset;
  }

  get timestamp(): number {
    return this.#found.record.timestamp;
  }

  get key(): string | null {
    return this.#textOf('key');
  }

  get value(): string | null {
    return this.#textOf('value');
  }

  get headers(): Filtered['headers'] {
    return this.#found.record.headers.map(({ key, value }: RecordHeader) => ({
      key,
      value: value && (numberInHeader(key, value) ?? value.toString()),
    }));
  }

  /** The records of internal topics are shown decoded. */
  #textOf(part: 'key' | 'value'): string | null {
    const { record } = this.#found;
    if (!this.#isDecoded) this.#decoded = decodeRecord(this.#topic, false, record);
    this.#isDecoded = true;
    const decoded = this.#decoded?.[part];
    if (decoded === undefined) return textOf(record[part]);
    return JSON.stringify((shown('fetch', { decoded }) as { readonly decoded: unknown }).decoded);
  }
}
