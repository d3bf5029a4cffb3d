/** Reads and writes keys and values in the formats that `--key-format` and `--value-format` name. */
import { dirname, join, resolve } from 'node:path';
import { formatCountWithNoun, pluralize } from '../../basics/plural.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { RecordCodec, WholeSchema } from '../../registry/records/codec.ts';
import { type DataFormat, formatText, jsonOfText, parseFormat, textOfJson } from '../../registry/records/plain/data-format.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { single } from '../flags.ts';
import { EXIT, Failure } from './failure.ts';
import { warn } from './output.ts';
import type { TopicRecord } from './record-format.ts';
import { adviceOnJson, type Encoder } from './record-json.ts';
import { textIn } from './schema-file.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

function parse(text: string, flag: string): DataFormat {
  try {
    return parseFormat(text);
  } catch (error) {
    throw new Error(`${flag}: ${getErrorMessage(error)}`, { cause: error });
  }
}

export const FORMAT_FLAGS = {
  'key-format': single(
    'FORMAT',
    '[format](command.md#formats-of-keys-and-values) of keys, such as `long`, `time-window:text`, `msgpack` or `order.proto`',
    { parse },
  ),
  'value-format': single('FORMAT', 'the same for values', { parse }),
};

export const PARTS = ['key', 'value'] as const;

export type ByPart<T> = { readonly [Part in RecordPart]?: T | undefined };

export interface LoadedFormat {
  /** With the content of its files. */
  readonly format: DataFormat;
  readonly codec: RecordCodec;
  /** The flag with its value, for messages. */
  readonly flag: string;
}

/** Throws a Failure if the file of a schema cannot be used. */
export async function loadFormats({ key, value }: ByPart<DataFormat>): Promise<ByPart<LoadedFormat>> {
  return { key: key && (await loadFormat('key', key)), value: value && (await loadFormat('value', value)) };
}

async function loadFormat(part: RecordPart, format: DataFormat): Promise<LoadedFormat> {
  const { codecOfFormat } = await import('../../registry/records/plain/codecs.ts');
  const flag = `--${part}-format ${formatText(format)}`;
  const { file, name } = format;
  try {
    if (file === undefined) return { format, flag, codec: await codecOfFormat(format) };
    const schema = await textIn(file);
    const references = name === 'protobuf' ? await importedBy(file, schema) : [];
    const whole = { ...format, schema, references };
    return { format: whole, flag, codec: await codecOfFormat(whole) };
  } catch (error) {
    throw new Failure(`${flag}: ${getErrorMessage(error)}`, EXIT.misused);
  }
}

/** Imports are relative to a root, which is the file's folder, a folder above it, or the current one. */
async function importedBy(file: string, schema: string): Promise<WholeSchema['references']> {
  const { outlineOfProto } = await import('../../registry/records/plain/codecs.ts');
  const roots = [...foldersAbove(resolve(file)), '.'];
  const files = new NodeFiles();
  const references: WholeSchema['references'][number][] = [];
  const names = new Set((await outlineOfProto(schema)).imports);
  for (const name of names) {
    const path = roots.map((root) => join(root, name)).find((one) => files.stat(one) !== undefined);
    if (path === undefined) continue;
    const text = await textIn(path);
    references.unshift({ name, schema: text });
    const { imports } = await outlineOfProto(text).catch((error: unknown) => {
      throw new Error(`${name}: ${getErrorMessage(error)}`, { cause: error });
    });
    for (const next of imports) names.add(next);
  }
  return references;
}

const foldersAbove = (path: string): readonly string[] =>
  dirname(path) === path ? [] : [dirname(path), ...foldersAbove(dirname(path))];

export function encoderOf({ format, codec, flag }: LoadedFormat): Encoder {
  const fitting = <T>(convert: () => T, adviceOf: () => string | undefined): T => {
    try {
      return convert();
    } catch (error) {
      const advice = adviceOf();
      throw new Error(`does not fit ${flag}: ${getErrorMessage(error)}${advice === undefined ? '' : `; ${advice}`}`, {
        cause: error,
      });
    }
  };
  const ofJson = (json: string): Buffer =>
    fitting(
      () => Buffer.from(codec.encode(json)),
      () => adviceOnJson(json),
    );
  return {
    ofJson,
    ofText: (text) => ofJson(jsonOfText(format, text)),
    check: (bytes) =>
      void fitting(
        () => codec.decode(bytes),
        () => '"key" and "value" are bytes, and "decoded" is encoded',
      ),
  };
}

const MOST_WARNINGS = 10;

/** Decodes records, and marks and counts those that do not fit. */
export class FormatDecoder {
  readonly #formats: ByPart<LoadedFormat>;
  #misfits = 0;

  constructor(formats: ByPart<LoadedFormat>) {
    this.#formats = formats;
  }

  decoded(one: TopicRecord): TopicRecord {
    let result = one;
    for (const part of PARTS) {
      const loaded = this.#formats[part];
      const bytes = one.record[part];
      if (loaded !== undefined && bytes !== null) result = this.#withPart(result, part, bytes, loaded);
    }
    if (result.errors !== undefined && ++this.#misfits === MOST_WARNINGS)
      warn('Further records that do not fit are only marked in the output');
    return result;
  }

  /** Throws a Failure if a record did not fit. */
  end(): void {
    if (this.#misfits > 0)
      throw new Failure(
        `${formatCountWithNoun(this.#misfits, 'record')} ${pluralize(this.#misfits, 'does', 'do')} not fit the format`,
      );
  }

  #withPart(one: TopicRecord, part: RecordPart, bytes: Buffer, { format, codec, flag }: LoadedFormat): TopicRecord {
    try {
      const json = codec.decode(bytes);
      return {
        ...one,
        decoded: { ...one.decoded, [part]: json },
        formats: { ...one.formats, [part]: formatText(format) },
        shown: { ...one.shown, [part]: textOfJson(format, json) },
      };
    } catch (error) {
      const why = getErrorMessage(error);
      if (this.#misfits < MOST_WARNINGS)
        warn(
          `The record at offset ${one.record.offset} of ${formatPartitionName(one.topic, one.partition)} does not fit ${flag}: ${why}`,
        );
      const mark = `<not ${formatText(format)}: ${bytes.toString('hex')}>`;
      return { ...one, errors: { ...one.errors, [part]: why }, shown: { ...one.shown, [part]: mark } };
    }
  }
}
