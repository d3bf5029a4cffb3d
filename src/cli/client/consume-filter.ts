/**
 * Selects the records of `consume --filter`. An expression always sees keys and values as
 * `--readable` prints them, so that the flags for the output do not change what matches.
 */
import { continueWith, type MaybePromise } from '../../basics/maybe-promise.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { InvalidExpression } from '../../inspect/filter/expression.ts';
import { MissingFieldTracker } from '../../inspect/filter/field-paths.ts';
import {
  createMessagePredicate,
  extractFieldPaths,
  type FilterableMessage,
  toMessageFields,
} from '../../inspect/filter/message-filter.ts';
import { RegistryRefusal, RejectedLogin } from '../../registry/client/registry-requests.ts';
import type {
  DecodeOptions,
  FieldAndJsonNamePairs,
  RecordCodec,
} from '../../registry/records/codec.ts';
import { type DataFormat, jsonToDisplayText } from '../../registry/records/plain/data-format.ts';
import { decodeNumericHeader } from '../../registry/records/plain/known-headers.ts';
import { findRecordSchemaId, type RecordPart } from '../../registry/records/schema-id.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { warn } from '../framework/warn.ts';
import type { ByRecordPart, LoadedFormat } from './data-formats.ts';
import { EXIT_CODE, Failure } from './failure.ts';
import type { TopicRecord } from './record-format.ts';
import type { RecordSchemas } from './record-schemas.ts';

interface DecodedPart {
  readonly text?: string | undefined;
  readonly jsonNames?: FieldAndJsonNamePairs | undefined;
  /** Why the part cannot be decoded. */
  readonly problem?: string;
  decodeWithNumericTimes?(): DecodedPart;
}

const READABLE_FORM = { isReadable: true };
const NUMERIC_TIMES_FORM = { isReadable: true, hasNumericTimes: true };

export class ConsumeFilter {
  readonly #formats: ByRecordPart<LoadedFormat>;
  readonly #schemas: RecordSchemas | undefined;
  readonly #predicates: readonly ((message: FilterableMessage) => boolean)[];
  readonly #namedRoots: ReadonlySet<string>;
  readonly #fieldTracker: MissingFieldTracker;
  readonly #jsonNamesByCodec = new Map<RecordCodec, FieldAndJsonNamePairs>();
  #hasReportedFields = false;
  #undecodableCount = 0;

  /** A record has to match all expressions. Throws a Failure if one is not valid. */
  constructor(
    expressions: readonly string[],
    formats: ByRecordPart<LoadedFormat>,
    schemas: RecordSchemas | undefined,
  ) {
    const paths = expressions.flatMap(parseFieldPaths);
    this.#formats = formats;
    this.#schemas = schemas;
    this.#predicates = expressions.map((where) => createMessagePredicate({ where }));
    this.#namedRoots = new Set(paths.map(({ root }) => root));
    this.#fieldTracker = new MissingFieldTracker(paths);
  }

  /** Waits only to look up a schema. */
  matches(topicRecord: TopicRecord): MaybePromise<boolean> {
    return continueWith(this.#decodePart(topicRecord, 'key'), (key) =>
      continueWith(this.#decodePart(topicRecord, 'value'), (value) =>
        this.#matchesParts(topicRecord, key, value),
      ),
    );
  }

  #matchesParts(topicRecord: TopicRecord, key: DecodedPart, value: DecodedPart): boolean {
    const message = new DecodedMessage(topicRecord, key, value);
    const isMatching = this.#predicates.every((predicate) => predicate(message));
    const { problem } = message;
    if (problem !== undefined) {
      this.#countUndecodable(topicRecord, problem);
      return false;
    }

    if ((key.problem ?? value.problem) === undefined) {
      this.#fieldTracker.observe(toMessageFields(message));
    }
    return isMatching;
  }

  /**
   * Warns once about fields that no record has had. A misspelt field equals null, so it would
   * silently match nothing or everything.
   */
  warnAboutMissingFields(): void {
    if (this.#hasReportedFields) return;
    const { missingFields } = this.#fieldTracker;
    if (missingFields === undefined) return;

    this.#hasReportedFields = true;
    for (const { field, nearest } of missingFields) {
      const suggestion = nearest === undefined ? '' : `; the nearest one is ${nearest}`;
      warn(`No record that --filter has read so far has the field ${field}${suggestion}`);
    }
  }

  /**
   * Throws a Failure if records were left out because they could not be decoded. They might have
   * matched.
   */
  throwIfAnyRecordFailed(): void {
    if (this.#undecodableCount === 0) return;
    const records = formatCountWithNoun(this.#undecodableCount, 'record');
    throw new Failure(`--filter has left out ${records} that it could not decode`);
  }

  #countUndecodable({ topic, partition, record }: TopicRecord, problem: string): void {
    this.#undecodableCount++;
    if (this.#undecodableCount > 1) return;

    const location = `offset ${record.offset} of ${formatPartitionName(topic, partition)}`;
    warn(`--filter leaves out records that it cannot decode, first at ${location}: ${problem}`);
  }

  #decodePart({ topic, record }: TopicRecord, part: RecordPart): MaybePromise<DecodedPart> {
    const bytes = record[part];
    if (bytes === null || !this.#namedRoots.has(part)) return {};

    const loadedFormat = this.#formats[part];
    if (loadedFormat !== undefined) {
      const { codec, format, flag } = loadedFormat;
      try {
        return this.#decodeWith(codec, bytes, format);
      } catch (error) {
        return { problem: `its ${part} does not fit ${flag}: ${getErrorMessage(error)}` };
      }
    }

    const schemas = this.#schemas;
    const schemaReference = findRecordSchemaId(record, part);
    if (schemas === undefined || schemaReference === undefined) return { text: bytes.toString() };

    const { id, data } = schemaReference;
    const describeFailure = (error: unknown): DecodedPart => {
      // Stop if the registry is unreachable or rejects the login. Otherwise, a group would skip all
      // records during the outage, and commit their offsets.
      const isRegistryDown = error instanceof RegistryRefusal && error.kind === 'unavailable';
      if (isRegistryDown || error instanceof RejectedLogin) throw error;
      return {
        problem: `its ${part} names schema ${id}, which cannot decode it: ${getErrorMessage(error)}`,
      };
    };
    const decode = (schema: { readonly codec: RecordCodec } | undefined): DecodedPart => {
      if (schema === undefined) {
        const advice = `use --schema-registry URL, --${part}-format or --raw`;
        return {
          problem: `its ${part} names schema ${id}, but ${schemas.unknownSchemaReason}; ${advice}`,
        };
      }

      try {
        return this.#decodeWith(schema.codec, data);
      } catch (error) {
        return describeFailure(error);
      }
    };

    const lookup = schemas.findSchema(id, `${topic}-${part}`);
    return lookup instanceof Promise ? lookup.then(decode, describeFailure) : decode(lookup);
  }

  #decodeWith(codec: RecordCodec, data: Uint8Array, format?: DataFormat): DecodedPart {
    const jsonNames = this.#jsonNamesByCodec.getOrInsertComputed(
      codec,
      () => codec.listJsonNames?.() ?? [],
    );
    const decode = (options: DecodeOptions): string => {
      const json = codec.decode(data, options);
      return format === undefined ? json : jsonToDisplayText(format, json);
    };

    return {
      text: decode(READABLE_FORM),
      jsonNames,
      decodeWithNumericTimes: () => ({ text: decode(NUMERIC_TIMES_FORM), jsonNames }),
    };
  }
}

/** Notes a decoding problem only when an expression reads that part. Otherwise, it does not matter. */
class DecodedMessage implements FilterableMessage {
  problem: string | undefined;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly jsonNames: FilterableMessage['jsonNames'];
  readonly #topicRecord: TopicRecord;
  readonly #key: DecodedPart;
  readonly #value: DecodedPart;

  constructor(topicRecord: TopicRecord, key: DecodedPart, value: DecodedPart) {
    const { partition, record } = topicRecord;
    this.partition = partition;
    this.offset = record.offset;
    this.timestamp = record.timestamp;
    this.jsonNames = { key: key.jsonNames, value: value.jsonNames };
    this.#topicRecord = topicRecord;
    this.#key = key;
    this.#value = value;
  }

  get key(): string | null {
    return this.#readText(this.#key);
  }

  get value(): string | null {
    return this.#readText(this.#value);
  }

  get headers(): FilterableMessage['headers'] {
    return this.#topicRecord.record.headers.map(({ key: name, value: bytes }) => ({
      key: name,
      value: bytes && (decodeNumericHeader(name, bytes) ?? bytes.toString()),
    }));
  }

  get withNumericTimes(): FilterableMessage {
    const key = this.#key.decodeWithNumericTimes?.() ?? this.#key;
    const value = this.#value.decodeWithNumericTimes?.() ?? this.#value;
    return new DecodedMessage(this.#topicRecord, key, value);
  }

  #readText({ text, problem }: DecodedPart): string | null {
    this.problem ??= problem;
    return text ?? null;
  }
}

function parseFieldPaths(expression: string) {
  try {
    return extractFieldPaths(expression);
  } catch (error) {
    if (!(error instanceof InvalidExpression)) throw error;

    const isPlainText =
      /^[\p{L}\p{N}_ @.:-]+$/u.test(expression) && !expression.includes(' contains ');
    const advice = isPlainText
      ? `; to search for this text, write ${formatShellCommand('--filter', `value contains "${expression}"`)}`
      : '';
    throw new Failure(`--filter '${expression}': ${error.message}${advice}`, EXIT_CODE.usageError);
  }
}
