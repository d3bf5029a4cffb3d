/** Applies filters to records that the broker has read, as far as it can decode them. */
import type { Found } from '../messages/records.ts';
import { shown } from '../shown.ts';
import { type DecodedRecord, decodeRecord } from '../../wire/decoded-record.ts';
import type { KafkaRecord, RecordHeader } from '../../wire/record.ts';
import { Refusal } from '../../wire/refusal.ts';
import { InvalidExpression } from './expression.ts';
import { type Filtered, filterOf, type Filters, hasFilter } from './message-filter.ts';

export interface Choice extends Filters {
  readonly topic: string;
  readonly undecided?: 'include' | undefined;
}

/** Returns undefined if there is no filter. */
export function chosenBy(choice: Choice): ((found: Found) => boolean) | undefined {
  if (!hasFilter(choice)) return undefined;
  const { topic, key, exactKey, value, header, undecided } = choice;
  const matches = checkedFilterOf(choice);
  if (undecided === undefined) return (found) => matches(new DecodedText(topic, found));
  const ofKey = filterOf({ key, exactKey, header });
  const ofValue = filterOf({ value, header });
  const ofHeaders = filterOf({ header });
  return (found) => {
    const text = new DecodedText(topic, found);
    if (!undecidedIn(found.record, choice)) return matches(text);
    if (!hasSchema(found.record, 'key')) return ofKey(text);
    return hasSchema(found.record, 'value') ? ofHeaders(text) : ofValue(text);
  };
}

function checkedFilterOf(filters: Filters): (message: Filtered) => boolean {
  try {
    return filterOf(filters);
  } catch (error) {
    if (error instanceof InvalidExpression) throw new Refusal('invalid', `where: ${error.message}`);
    throw error;
  }
}

/** Whether the filters need a key or value that only a client with its schema can decode. */
export function undecidedIn(record: Encoded, { undecided, ...filters }: Choice): boolean {
  if (undecided === undefined) return false;
  const { key, exactKey, value, where } = filters;
  return (
    (hasSchema(record, 'key') && (key ?? exactKey ?? where) !== undefined) ||
    (hasSchema(record, 'value') && (value ?? where) !== undefined)
  );
}

type Encoded = Pick<KafkaRecord, 'key' | 'value' | 'headers'>;

/** Serializers with a schema registry write a zero byte and the schema's id before the data, or name the schema in a header. */
function hasSchema({ headers, ...record }: Encoded, part: 'key' | 'value'): boolean {
  const bytes = record[part];
  if (bytes === null) return false;
  const hasId = bytes.length > 5 && bytes[0] === 0 && bytes.readInt32BE(1) > 0;
  return hasId || headers.some(({ key }) => key === `__${part}_schema_id`);
}

const textOf = (bytes: Buffer | null): string | null => bytes && bytes.toString();

/** Decodes only what a filter reads. */
class DecodedText implements Filtered {
  readonly #topic: string;
  readonly #found: Found;
  #decoded: DecodedRecord | undefined;
  #isDecoded = false;

  constructor(topic: string, found: Found) {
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
    return this.#found.record.headers.map(({ key, value }: RecordHeader) => ({ key, value: textOf(value) }));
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
