/**
 * Checks the schema ids in the records of a topic, like Confluent Server: the schema has to be
 * registered under the subject that the topic's strategy derives. The data is not decoded. Records
 * without a key or a value pass, as tombstones have none.
 */
import { formatListWithConjunction } from '../../basics/shortened.ts';
import type { RecordCheck, RecordCursor } from '../../wire/record-cursor.ts';
import type { SchemaVersion } from '../entities.ts';
import { findIdsByGuid } from '../schemas/look-ups.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { getSubjectContext, resolveRelativeSubject } from '../subject.ts';
import { getRecordNames } from './record-names.ts';
import {
  type RecordPart,
  getSchemaIdHeaderName,
  parseSchemaIdHeader,
  parseSchemaIdPrefix,
} from './schema-id.ts';

/**
 * The class of Confluent Server's validator. The reason for rejecting a record begins with this
 * name, so that clients see the same name as with Confluent Server.
 */
const INTERCEPTOR_CLASS_NAME = 'io.confluent.kafka.schemaregistry.validator.RecordSchemaValidator';

type SubjectNameStrategy = (
  topic: string,
  part: RecordPart,
  names: readonly string[],
) => readonly string[];

/** The subjects under which a schema may be registered, by the name of the strategy's class. */
const STRATEGIES: Readonly<Record<string, SubjectNameStrategy>> = {
  TopicNameStrategy: (topic, part) => [`${topic}-${part}`],
  RecordNameStrategy: (_topic, _part, names) => names,
  TopicRecordNameStrategy: (topic, _part, names) => names.map((name) => `${topic}-${name}`),
};

const MAX_LISTED_SUBJECTS = 3;
const ID_PREFIX_BYTES = 5;

export interface KeyOrValueValidationConfig {
  readonly part: RecordPart;
  /**
   * A class of Confluent's serializers, such as
   * `io.confluent.kafka.serializers.subject.TopicNameStrategy`.
   */
  readonly strategy: string;
}

/**
 * Creates the check for the records of one topic. It caches accepted ids, so create a new one when
 * `state` changes.
 */
export function createSchemaCheck(
  state: RegistryState,
  topic: string,
  keyAndValueConfigs: readonly KeyOrValueValidationConfig[],
): RecordCheck {
  const [keyCheck, valueCheck] = (['key', 'value'] as const).map((part) => {
    const config = keyAndValueConfigs.find((candidate) => candidate.part === part);
    return config && new RecordPartCheck(state, topic, config);
  });

  return {
    allowedKeySchemaIds: keyCheck?.acceptedIds,
    allowedValueSchemaIds: valueCheck?.acceptedIds,
    findRejectionReason(record, bytes) {
      const problem =
        keyCheck?.findProblem(bytes, record.keyPosition, record.keyLength, record) ??
        valueCheck?.findProblem(bytes, record.valuePosition, record.valueLength, record);
      return problem && `${INTERCEPTOR_CLASS_NAME}: ${problem}`;
    },
  };
}

class RecordPartCheck {
  /**
   * The schema ids that have passed the check, so that further records with them need no lookup.
   */
  readonly acceptedIds = new Set<number>();
  readonly #state: RegistryState;
  readonly #topic: string;
  readonly #part: RecordPart;
  readonly #headerName: Buffer;
  readonly #deriveSubjects: SubjectNameStrategy;

  constructor(state: RegistryState, topic: string, { part, strategy }: KeyOrValueValidationConfig) {
    this.#state = state;
    this.#topic = topic;
    this.#part = part;
    this.#headerName = Buffer.from(getSchemaIdHeaderName(part));

    const className = strategy.slice(strategy.lastIndexOf('.') + 1);
    this.#deriveSubjects = STRATEGIES[className] as SubjectNameStrategy;
  }

  findProblem(
    bytes: Buffer,
    position: number,
    length: number,
    record: RecordCursor,
  ): string | undefined {
    if (length < 0) return undefined;

    const header = record.headerCount === 0 ? undefined : record.findHeaderValue(this.#headerName);
    const hasIdPrefix = !header && length >= ID_PREFIX_BYTES && bytes[position] === 0;
    if (hasIdPrefix && this.acceptedIds.has(bytes.readInt32BE(position + 1))) return undefined;

    const data = bytes.subarray(position, position + length);
    const schema = header ? parseSchemaIdHeader(header, data) : parseSchemaIdPrefix(data);
    if (schema === undefined) return `the ${this.#part} does not begin with the id of a schema`;

    const problem = this.#findIdProblem(schema.id);
    if (problem === undefined && typeof schema.id === 'number') this.acceptedIds.add(schema.id);
    return problem;
  }

  #findIdProblem(id: number | string): string | undefined {
    const allVersions = this.#findVersions(id, '');
    const recordNames = [...new Set(allVersions.flatMap(getRecordNames))];
    const subjects = this.#deriveSubjects(this.#topic, this.#part, recordNames);

    let deletedVersion: SchemaVersion | undefined;
    for (const subject of subjects) {
      const alias = this.#state.getConfig(subject)?.alias;
      const targetSubjects = alias ? [subject, resolveRelativeSubject(subject, alias)] : [subject];
      for (const target of targetSubjects) {
        const subjectVersions = this.#findVersions(id, target).filter(
          (candidate) => candidate.subject === target,
        );
        if (subjectVersions.some(({ isDeleted }) => !isDeleted)) return undefined;
        deletedVersion ??= subjectVersions[0];
      }
    }

    const schemaLabel = `the schema ${id} of the ${this.#part}`;
    if (deletedVersion !== undefined) {
      return `${schemaLabel} was deleted from subject ${deletedVersion.subject}`;
    }
    if (allVersions.length === 0) return `${schemaLabel} is not registered`;

    const registeredSubjects = new Set(allVersions.map(({ subject }) => subject));
    const actualSubjects = formatSubjects([...registeredSubjects], ' and ');
    if (subjects.length === 0) {
      return `${schemaLabel} has no name, which the subject name strategy of the topic needs`;
    }

    const expectedSubjects = formatSubjects(subjects, ' or ');
    return `${schemaLabel} belongs to subject ${actualSubjects}, not to ${expectedSubjects}`;
  }

  /**
   * All versions with this id in the context of the subject. Includes those from before a test
   * reset the broker, because running serializers keep their ids and do not register again.
   */
  #findVersions(id: number | string, subject: string): readonly SchemaVersion[] {
    const context = getSubjectContext(subject);
    const numericId =
      typeof id === 'number'
        ? id
        : findIdsByGuid(this.#state, id).find((candidate) => candidate.context === context)?.id;

    const ids = this.#state.getSchemaIdIndex(context);
    return numericId === undefined
      ? []
      : [...ids.getVersions(numericId), ...ids.getPreResetVersions(numericId)];
  }
}

const formatSubjects = (names: readonly string[], conjunction: string): string =>
  formatListWithConjunction(names, MAX_LISTED_SUBJECTS, conjunction);
