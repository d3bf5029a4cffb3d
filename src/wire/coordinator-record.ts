/**
 * Records of the coordinators' topics: `__consumer_offsets`, `__transaction_state` and
 * `__share_group_state`. The record key contains the type (int16) and a body of version 0. The
 * value contains a version (int16) and a body; a null value is a tombstone.
 *
 * Unknown types are skipped without an error, since a newer broker may have written them.
 *
 * Source: KIP-98, KIP-848, KIP-932; `key-value` in the protocol data.
 */
import { DecodeError } from './decode-error.ts';
import { GROUP_RECORDS, type GroupRecordTypes } from './generated/records/group.ts';
import { SHARE_RECORDS, type ShareRecordTypes } from './generated/records/share.ts';
import {
  TRANSACTION_RECORDS,
  type TransactionRecordTypes,
} from './generated/records/transaction.ts';
import { Reader } from './reader.ts';
import { Writer } from './writer.ts';

interface KeyValueTypes {
  key: object;
  keyDraft: object;
  value: object;
  valueDraft: object;
}

interface Codec {
  /** The record type, with which the record's key begins. */
  readonly key: number;
  readonly minVersion: number;
  readonly maxVersion: number;
  readKey(reader: Reader, version: number): object;
  writeKey(writer: Writer, message: object, version: number): void;
  readValue(reader: Reader, version: number): object;
  writeValue(writer: Writer, message: object, version: number): void;
}

type DecodedRecordUnion<T> = {
  [K in keyof T]: T[K] extends KeyValueTypes
    ? { readonly kind: K; readonly key: T[K]['key']; readonly value: T[K]['value'] | null }
    : never;
}[keyof T];

type DraftRecordUnion<T> = {
  [K in keyof T]: T[K] extends KeyValueTypes
    ? {
        readonly kind: K;
        readonly key: T[K]['keyDraft'];
        readonly value: T[K]['valueDraft'] | null;
        readonly version?: number;
      }
    : never;
}[keyof T];

export type GroupRecord = DecodedRecordUnion<GroupRecordTypes>;
export type TransactionRecord = DecodedRecordUnion<TransactionRecordTypes>;
export type ShareRecord = DecodedRecordUnion<ShareRecordTypes>;

/** A record to write. `version` is the version of the value, if it is not Kafka's default. */
export type GroupRecordDraft = DraftRecordUnion<GroupRecordTypes>;
export type TransactionRecordDraft = DraftRecordUnion<TransactionRecordTypes>;
export type ShareRecordDraft = DraftRecordUnion<ShareRecordTypes>;

/** Value versions that Kafka 4.4 writes with its default features. All others are 0. */
const DEFAULT_VALUE_VERSION_BY_KIND: { readonly [kind: string]: number } = {
  GroupMetadata: 3,
  OffsetCommit: 4,
  TransactionLog: 1,
};

interface CodecRegistry {
  readonly codecs: { readonly [kind: string]: Codec };
  readonly entriesByRecordType: ReadonlyMap<number, readonly [string, Codec]>;
}

function createCodecRegistry(records: { readonly [kind: string]: unknown }): CodecRegistry {
  const codecs = records as CodecRegistry['codecs'];
  const entriesByRecordType = new Map<number, readonly [string, Codec]>();
  for (const [kind, codec] of Object.entries(codecs)) {
    entriesByRecordType.set(codec.key, [kind, codec]);
  }

  return { codecs, entriesByRecordType };
}

const groupCodecs = createCodecRegistry(GROUP_RECORDS);
const transactionCodecs = createCodecRegistry(TRANSACTION_RECORDS);
const shareCodecs = createCodecRegistry(SHARE_RECORDS);

function readRecord(
  registry: CodecRegistry,
  key: Buffer,
  value: Buffer | null,
): { kind: string; key: object; value: object | null } | undefined {
  const keyReader = new Reader(key);
  const codecEntry = registry.entriesByRecordType.get(keyReader.int16());
  if (codecEntry === undefined) return undefined;

  const [kind, codec] = codecEntry;
  const keyBody = codec.readKey(keyReader, 0);
  if (keyReader.remaining > 0) {
    throw new DecodeError(
      `${keyReader.remaining} bytes left after the key of ${kind}`,
      keyReader.position,
    );
  }
  if (value === null) return { kind, key: keyBody, value: null };

  const valueReader = new Reader(value);
  const version = valueReader.int16();
  if (version < codec.minVersion || version > codec.maxVersion) {
    throw new DecodeError(`${kind} version ${version} is unknown`, 0);
  }

  const body = codec.readValue(valueReader, version);
  if (valueReader.remaining > 0) {
    throw new DecodeError(
      `${valueReader.remaining} bytes left after the value of ${kind}`,
      valueReader.position,
    );
  }

  return { kind, key: keyBody, value: body };
}

function writeRecord(
  { codecs }: CodecRegistry,
  record: {
    readonly kind: string;
    readonly key: object;
    readonly value: object | null;
    readonly version?: number;
  },
  version = record.version ?? DEFAULT_VALUE_VERSION_BY_KIND[record.kind] ?? 0,
): { readonly key: Buffer; readonly value: Buffer | null } {
  const codec = codecs[record.kind] as Codec;
  const keyWriter = new Writer(128);
  keyWriter.int16(codec.key);
  codec.writeKey(keyWriter, record.key, 0);
  if (record.value === null) return { key: keyWriter.concat(), value: null };

  if (version < codec.minVersion || version > codec.maxVersion) {
    throw new RangeError(`${record.kind} has no version ${version}`);
  }

  const valueWriter = new Writer(256);
  valueWriter.int16(version);
  codec.writeValue(valueWriter, record.value, version);
  return { key: keyWriter.concat(), value: valueWriter.concat() };
}

/**
 * Decodes a record of `__consumer_offsets`. Undefined for an unknown type. Throws DecodeError for
 * an unknown version, a malformed body or trailing bytes.
 */
export const readGroupRecord = (key: Buffer, value: Buffer | null) =>
  readRecord(groupCodecs, key, value) as GroupRecord | undefined;

export const writeGroupRecord = (record: GroupRecordDraft, version?: number) =>
  writeRecord(groupCodecs, record, version);

/** Decodes a record of `__transaction_state`. Undefined for an unknown type; throws DecodeError. */
export const readTransactionRecord = (key: Buffer, value: Buffer | null) =>
  readRecord(transactionCodecs, key, value) as TransactionRecord | undefined;

export const writeTransactionRecord = (record: TransactionRecordDraft) =>
  writeRecord(transactionCodecs, record);

/** Decodes a record of `__share_group_state`. Undefined for an unknown type; throws DecodeError. */
export const readShareRecord = (key: Buffer, value: Buffer | null) =>
  readRecord(shareCodecs, key, value) as ShareRecord | undefined;

export const writeShareRecord = (record: ShareRecordDraft) => writeRecord(shareCodecs, record);
