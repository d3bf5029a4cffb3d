/** Reads a seed: the first records of a topic, as lines of `produce --json --from-decoded --now`. */
import { createHash } from 'node:crypto';
import { decodeText, InvalidText } from '../../basics/file-text.ts';
import { getErrorMessage, tryOrUndefined } from '../../basics/thrown.ts';
import type { TopicToCreate } from '../../broker/settings/environment.ts';
import { SIZE_LIMIT_CONFIGS } from '../../client/writer/topic-leaders.ts';
import { splitCommaList } from '../../config/list.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { BATCH_HEADER_BYTES } from '../../wire/record-batch.ts';
import { type RecordDraft, sizeOfRecord } from '../../wire/record-batch-builder.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import {
  createLineWarningReporter,
  parseJsonRecord,
  type RecordPartEncoder,
  toRecordHeaders,
} from '../records/record-json.ts';
import { decodeUtf8Line, TextLineSplitter } from '../records/record-lines.ts';
import type { SeedSchema } from './seed-schemas.ts';

export type SeededTopic = TopicToCreate & { readonly seed: string };

export interface SeedFile {
  readonly topic: SeededTopic;
  readonly bytes: Buffer;
  readonly digest: string;
}

export interface SeedRecord extends Pick<RecordDraft, 'key' | 'value'> {
  readonly headers: NonNullable<RecordDraft['headers']>;
  readonly lineNumber: number;
  /** In a batch of its own. */
  readonly sizeBytes: number;
}

export interface ParsedSeed {
  readonly records: readonly SeedRecord[];
  /** The keys and the values that a schema has encoded. They still lack its id. */
  readonly encodedParts: Readonly<Record<RecordPart, readonly Buffer[]>>;
}

export type SeedSchemas = Readonly<Record<RecordPart, SeedSchema | undefined>>;

/** The magic byte 0, and room for the id. */
const SCHEMA_ID_PREFIX = Buffer.alloc(5);

export function readSeedFile(topic: SeededTopic): SeedFile {
  try {
    const bytes = new NodeFiles().readFile(topic.seed);

    // Git for Windows checks the same seed out with other line ends. `parseSeed` names invalid text.
    const text = tryOrUndefined(() =>
      decodeText(bytes, topic.seed).replaceAll('\r\n', '\n').trimEnd(),
    );
    return {
      topic,
      bytes,
      digest: createHash('sha256')
        .update(text ?? bytes)
        .digest('hex'),
    };
  } catch (error) {
    throw new SettingsError(`${describeFile(topic)} cannot be read: ${getErrorMessage(error)}`);
  }
}

const describeFile = ({ name, seed }: SeededTopic): string => `The file ${seed} (seed of ${name})`;

const describeLine = ({ name, seed }: SeededTopic, lineNumber: number): string =>
  `Line ${lineNumber} of ${seed} (seed of ${name})`;

/** Throws SettingsError for the first wrong line. */
export function parseSeed(
  { topic, bytes }: SeedFile,
  schemas: SeedSchemas,
  warn: (message: string) => void,
): ParsedSeed {
  const encodedParts: Record<RecordPart, Buffer[]> = { key: [], value: [] };
  const encoders = {
    key: schemas.key && createEncoder(schemas.key, encodedParts.key),
    value: schemas.value && createEncoder(schemas.value, encodedParts.value),
  };
  const options = {
    shouldEncodeDecodedField: true,
    ignoresTimestamp: true,
    adviseSchema: (part: RecordPart) => `add ${topic.name}-${part} to schemas`,
  };

  const splitter = new TextLineSplitter(describeFile(topic));
  const createWarnForLine = createLineWarningReporter(warn);
  const records: SeedRecord[] = [];
  let lineNumber = 0;
  const warnForLine = (warning: string): void =>
    createWarnForLine(describeLine(topic, lineNumber))(warning);

  try {
    for (const line of splitter.readBuffer(bytes)) {
      lineNumber = splitter.getLineNumber(line, lineNumber);
      const record = parseJsonRecord(decodeUtf8Line(line), encoders, warnForLine, options);

      const { key, value } = record;
      const headers = toRecordHeaders(record.headers);
      const sizeBytes = sizeOfRecord({ key, value, headers, timestamp: 0 }, 0, 0);
      records.push({ key, value, headers, lineNumber, sizeBytes });
    }
  } catch (error) {
    const place = error instanceof InvalidText ? '' : `${describeLine(topic, lineNumber)} `;
    throw new SettingsError(place + getErrorMessage(error));
  }

  refuseUnfitRecords(topic, records, topic.configs);
  return { records, encodedParts };
}

function createEncoder({ subject, codec }: SeedSchema, encodedParts: Buffer[]): RecordPartEncoder {
  // The JSON does not say which of a Protobuf schema's messages it is, but the former bytes do.
  const messages = (codec.messages?.names.length ?? 0) > 1 ? codec.messages : undefined;

  return {
    encodeJson(json, findFormerData) {
      try {
        const formerData = messages && findFormerData?.();
        const messageName = formerData && messages.readName(formerData);
        const bytes = Buffer.concat([SCHEMA_ID_PREFIX, codec.encode(json, messageName)]);
        encodedParts.push(bytes);
        return bytes;
      } catch (error) {
        throw new Error(`does not match the schema of ${subject}: ${getErrorMessage(error)}`, {
          cause: error,
        });
      }
    },
  };
}

/** The size of the largest batch that a topic with these configs takes, and the config that says so. */
export function findSizeLimit(configs: TopicToCreate['configs']) {
  return SIZE_LIMIT_CONFIGS.map((config) => ({
    config,
    maxBytes: Number(configs[config] ?? Infinity),
  })).reduce((lowest, limit) => (limit.maxBytes < lowest.maxBytes ? limit : lowest));
}

/** Throws SettingsError for a record that the broker would refuse after it has stored others. */
export function refuseUnfitRecords(
  topic: SeededTopic,
  records: readonly SeedRecord[],
  configs: TopicToCreate['configs'],
): void {
  const isCompacted = splitCommaList(configs['cleanup.policy'] ?? '').includes('compact');
  const { config, maxBytes } = findSizeLimit(configs);

  for (const { key, lineNumber, sizeBytes } of records) {
    if (isCompacted && key === null) {
      throw new SettingsError(
        `${describeLine(topic, lineNumber)} has no key, which a compacted topic needs; add "key"`,
      );
    }
    if (BATCH_HEADER_BYTES + sizeBytes > maxBytes) {
      throw new SettingsError(
        `${describeLine(topic, lineNumber)} needs ${BATCH_HEADER_BYTES + sizeBytes} bytes, but the topic has ${config}=${maxBytes}; raise that config`,
      );
    }
  }
}
