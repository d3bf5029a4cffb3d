/**
 * Reads and writes keys and values in the formats that `--key-format` and `--value-format` name.
 */
import { dirname, join, resolve } from 'node:path';
import { formatCountWithNoun, pluralize } from '../../basics/plural.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type {
  DecodeOptions,
  RecordCodec,
  SchemaWithReferences,
} from '../../registry/records/codec.ts';
import {
  type DataFormat,
  stringifyDataFormat,
  displayTextToJson,
  parseDataFormat,
  jsonToDisplayText,
} from '../../registry/records/plain/data-format.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { getClientFiles } from './client-machine.ts';
import { valueFlag } from '../framework/flags.ts';
import { EXIT_CODE, Failure } from './failure.ts';
import { warn } from '../framework/warn.ts';
import type { TopicRecord } from './record-format.ts';
import { suggestJsonFix, type RecordPartEncoder } from '../../library/records/record-json.ts';
import { readInputText } from './schema-file.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

function parseFormatFlag(text: string, flag: string): DataFormat {
  try {
    return parseDataFormat(text);
  } catch (error) {
    throw new Error(`${flag}: ${getErrorMessage(error)}`, { cause: error });
  }
}

export const FORMAT_FLAGS = {
  'key-format': valueFlag(
    'FORMAT',
    '[format](consume.md#formats-of-keys-and-values) of keys, such as `long`, `time-window:text`, `msgpack` or `order.proto`',
    { parse: parseFormatFlag },
  ),
  'value-format': valueFlag('FORMAT', 'the same for values', { parse: parseFormatFlag }),
};

export const RECORD_PARTS = ['key', 'value'] as const;

export type ByRecordPart<T> = { readonly [Part in RecordPart]?: T | undefined };

export interface LoadedFormat {
  /** The format, with the text of its schema files filled in. */
  readonly format: DataFormat;
  readonly codec: RecordCodec;
  /** The flag with its value, for messages. */
  readonly flag: string;
}

/**
 * Loads the codecs for the formats of keys and values. Throws a Failure if a schema file cannot be
 * used.
 */
export async function loadKeyAndValueFormats({
  key,
  value,
}: ByRecordPart<DataFormat>): Promise<ByRecordPart<LoadedFormat>> {
  return {
    key: key && (await loadFormat('key', key)),
    value: value && (await loadFormat('value', value)),
  };
}

async function loadFormat(part: RecordPart, format: DataFormat): Promise<LoadedFormat> {
  const { loadFormatCodec } = await import('../../registry/records/plain/codecs.ts');
  const flag = `--${part}-format ${stringifyDataFormat(format)}`;
  const { file, name } = format;

  try {
    if (file === undefined) return { format, flag, codec: await loadFormatCodec(format) };

    const schema = await readInputText(file);
    const references = name === 'protobuf' ? await loadProtoImports(file, schema) : [];
    const formatWithSchema = { ...format, schema, references };
    return { format: formatWithSchema, flag, codec: await loadFormatCodec(formatWithSchema) };
  } catch (error) {
    throw new Failure(`${flag}: ${getErrorMessage(error)}`, EXIT_CODE.usageError);
  }
}

/**
 * Reads the files that a `.proto` file imports, directly or indirectly. It looks for each in the
 * folder of `file`, then in the folders above that, and last in the working directory.
 */
async function loadProtoImports(
  file: string,
  schema: string,
): Promise<SchemaWithReferences['references']> {
  const { loadProtoOutline } = await import('../../registry/records/plain/codecs.ts');
  const roots = [...listAncestorDirectories(resolve(file)), '.'];
  const files = getClientFiles();

  const references: SchemaWithReferences['references'][number][] = [];
  const importNames = new Set((await loadProtoOutline(schema)).imports);
  // The loop also visits the names that it adds to the set, each of them once.
  for (const name of importNames) {
    const path = roots
      .map((root) => join(root, name))
      .find((candidatePath) => files.stat(candidatePath) !== undefined);
    if (path === undefined) continue;

    const text = await readInputText(path);
    references.unshift({ name, schema: text });

    const { imports } = await loadProtoOutline(text).catch((error: unknown) => {
      throw new Error(`${name}: ${getErrorMessage(error)}`, { cause: error });
    });
    for (const importName of imports) importNames.add(importName);
  }

  return references;
}

const listAncestorDirectories = (path: string): readonly string[] =>
  dirname(path) === path ? [] : [dirname(path), ...listAncestorDirectories(dirname(path))];

export function createFormatEncoder({ format, codec, flag }: LoadedFormat): RecordPartEncoder {
  const withFormatError = <T>(convert: () => T, getAdvice: () => string | undefined): T => {
    try {
      return convert();
    } catch (error) {
      const advice = getAdvice();
      const suffix = advice === undefined ? '' : `; ${advice}`;
      throw new Error(`does not fit ${flag}: ${getErrorMessage(error)}${suffix}`, { cause: error });
    }
  };

  const encodeJson = (json: string): Buffer =>
    withFormatError(
      () => Buffer.from(codec.encode(json)),
      () => suggestJsonFix(json),
    );

  return {
    encodeJson,
    encodeText: (text) => encodeJson(displayTextToJson(format, text)),
    validateBytes: (bytes) =>
      void withFormatError(
        () => codec.decode(bytes),
        () => '"key" and "value" are bytes, and "decoded" is encoded',
      ),
  };
}

const MAX_WARNINGS = 10;

/**
 * Decodes keys and values with the formats of the flags. Marks and counts the records that cannot
 * be decoded.
 */
export class FormatDecoder {
  readonly #formats: ByRecordPart<LoadedFormat>;
  readonly #options: DecodeOptions;
  #undecodableCount = 0;

  constructor(formats: ByRecordPart<LoadedFormat>, options: DecodeOptions = {}) {
    this.#options = options;
    this.#formats = formats;
  }

  decode(topicRecord: TopicRecord): TopicRecord {
    let result = topicRecord;
    for (const part of RECORD_PARTS) {
      const loadedFormat = this.#formats[part];
      const bytes = topicRecord.record[part];
      if (loadedFormat !== undefined && bytes !== null) {
        result = this.#decodePart(result, part, bytes, loadedFormat);
      }
    }

    if (result.errors === undefined) return result;

    this.#undecodableCount++;
    if (this.#undecodableCount === MAX_WARNINGS) {
      warn('Further records that do not fit are only marked in the output');
    }

    return result;
  }

  /** Throws a Failure if a record did not fit. */
  throwIfAnyRecordFailed(): void {
    if (this.#undecodableCount > 0) {
      const records = formatCountWithNoun(this.#undecodableCount, 'record');
      const verb = pluralize(this.#undecodableCount, 'does', 'do');
      throw new Failure(`${records} ${verb} not fit the format`);
    }
  }

  #decodePart(
    topicRecord: TopicRecord,
    part: RecordPart,
    bytes: Buffer,
    { format, codec, flag }: LoadedFormat,
  ): TopicRecord {
    try {
      const json = codec.decode(bytes, this.#options);
      return {
        ...topicRecord,
        decoded: { ...topicRecord.decoded, [part]: json },
        formats: { ...topicRecord.formats, [part]: stringifyDataFormat(format) },
        displayText: { ...topicRecord.displayText, [part]: jsonToDisplayText(format, json) },
      };
    } catch (error) {
      const reason = getErrorMessage(error);
      if (this.#undecodableCount < MAX_WARNINGS) {
        const { offset } = topicRecord.record;
        const partitionName = formatPartitionName(topicRecord.topic, topicRecord.partition);
        warn(`The record at offset ${offset} of ${partitionName} does not fit ${flag}: ${reason}`);
      }

      const placeholder = `<not ${stringifyDataFormat(format)}: ${bytes.toString('hex')}>`;
      return {
        ...topicRecord,
        errors: { ...topicRecord.errors, [part]: reason },
        displayText: { ...topicRecord.displayText, [part]: placeholder },
      };
    }
  }
}
