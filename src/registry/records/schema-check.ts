/**
 * Checks the schema ids in the records of a topic, like Confluent Server: the schema has to be registered under the subject that
 * the topic's strategy derives. The data is not decoded. Records without a key or a value pass, as tombstones have none.
 */
import { formatListWithConjunction } from '../../basics/shortened.ts';
import type { RecordCheck, RecordCursor } from '../../wire/record-cursor.ts';
import type { SchemaVersion } from '../entities.ts';
import { idsWithGuid } from '../schemas/look-ups.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { contextOf, relativeTo } from '../subject.ts';
import { recordNamesOf } from './record-names.ts';
import { type RecordPart, schemaHeaderName, schemaInHeader, schemaOf } from './schema-id.ts';

/** The class whose errors clients of Confluent Server see. */
const INTERCEPTOR = 'io.confluent.kafka.schemaregistry.validator.RecordSchemaValidator';

type SubjectsOf = (topic: string, part: RecordPart, names: readonly string[]) => readonly string[];

/** The subjects under which a schema may be registered, by the name of the strategy's class. */
const STRATEGIES: Readonly<Record<string, SubjectsOf>> = {
  TopicNameStrategy: (topic, part) => [`${topic}-${part}`],
  RecordNameStrategy: (_topic, _part, names) => names,
  TopicRecordNameStrategy: (topic, _part, names) => names.map((name) => `${topic}-${name}`),
};

const MOST_SHOWN = 3;
const ID_BYTES = 5;

export interface CheckedPart {
  readonly part: RecordPart;
  /** A class of Confluent's serializers, such as `io.confluent.kafka.serializers.subject.TopicNameStrategy`. */
  readonly strategy: string;
}

/** The check is valid as long as the state does not change. */
export function schemaCheck(state: RegistryState, topic: string, parts: readonly CheckedPart[]): RecordCheck {
  const [key, value] = (['key', 'value'] as const).map((part) => {
    const checked = parts.find((one) => one.part === part);
    return checked && new PartCheck(state, topic, checked);
  });
  return {
    allowedKeySchemaIds: key?.accepted,
    allowedValueSchemaIds: value?.accepted,
    findRejectionReason(record, bytes) {
      const refusal =
        key?.refusal(bytes, record.keyPosition, record.keyLength, record) ??
        value?.refusal(bytes, record.valuePosition, record.valueLength, record);
      return refusal && `${INTERCEPTOR}: ${refusal}`;
    },
  };
}

class PartCheck {
  /** The ids in the records that were accepted. */
  readonly accepted = new Set<number>();
  readonly #state: RegistryState;
  readonly #topic: string;
  readonly #part: RecordPart;
  readonly #header: Buffer;
  readonly #subjectsOf: SubjectsOf;

  constructor(state: RegistryState, topic: string, { part, strategy }: CheckedPart) {
    this.#state = state;
    this.#topic = topic;
    this.#part = part;
    this.#header = Buffer.from(schemaHeaderName(part));
    this.#subjectsOf = STRATEGIES[strategy.slice(strategy.lastIndexOf('.') + 1)] as SubjectsOf;
  }

  refusal(bytes: Buffer, position: number, length: number, record: RecordCursor): string | undefined {
    if (length < 0) return undefined;
    const header = record.headerCount === 0 ? undefined : record.findHeaderValue(this.#header);
    if (!header && length >= ID_BYTES && bytes[position] === 0 && this.accepted.has(bytes.readInt32BE(position + 1))) {
      return undefined;
    }
    const data = bytes.subarray(position, position + length);
    const schema = header ? schemaInHeader(header, data) : schemaOf(data);
    if (schema === undefined) return `the ${this.#part} does not begin with the id of a schema`;
    const refusal = this.#refusalOf(schema.id);
    if (refusal === undefined && typeof schema.id === 'number') this.accepted.add(schema.id);
    return refusal;
  }

  #refusalOf(id: number | string): string | undefined {
    const all = this.#versions(id, '');
    const names = [...new Set(all.flatMap(recordNamesOf))];
    const subjects = this.#subjectsOf(this.#topic, this.#part, names);
    let deleted: SchemaVersion | undefined;
    for (const subject of subjects) {
      const alias = this.#state.config(subject)?.alias;
      for (const target of alias ? [subject, relativeTo(subject, alias)] : [subject]) {
        const found = this.#versions(id, target).filter((one) => one.subject === target);
        if (found.some(({ isDeleted }) => !isDeleted)) return undefined;
        deleted ??= found[0];
      }
    }
    const schema = `the schema ${id} of the ${this.#part}`;
    if (deleted !== undefined) return `${schema} was deleted from subject ${deleted.subject}`;
    if (all.length === 0) return `${schema} is not registered`;
    const others = listed([...new Set(all.map(({ subject }) => subject))], ' and ');
    if (subjects.length === 0) return `${schema} has no name, which the subject name strategy of the topic needs`;
    return `${schema} belongs to subject ${others}, not to ${listed(subjects, ' or ')}`;
  }

  /** All versions with this id in the context of the subject, also those before a reset: serializers do not register again. */
  #versions(id: number | string, subject: string): readonly SchemaVersion[] {
    const context = contextOf(subject);
    const number = typeof id === 'number' ? id : idsWithGuid(this.#state, id).find((one) => one.context === context)?.id;
    const ids = this.#state.ids(context);
    return number === undefined ? [] : [...ids.versions(number), ...ids.former(number)];
  }
}

const listed = (names: readonly string[], conjunction: string): string =>
  formatListWithConjunction(names, MOST_SHOWN, conjunction);
