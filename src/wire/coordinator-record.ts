/**
 * Records of the coordinators' topics: `__consumer_offsets`, `__transaction_state` and `__share_group_state`. The record key
 * contains the type (int16) and a body of version 0. The value contains a version (int16) and a body; a null value is a
 * tombstone.
 *
 * Unknown types are skipped without an error, since a newer broker may have written them.
 *
 * Source: KIP-98, KIP-848, KIP-932; `key-value` in the protocol data.
 */
import { DecodeError } from './decode-error.ts';
import { GROUP_RECORDS, type GroupRecordTypes } from './generated/records/group.ts';
import { SHARE_RECORDS, type ShareRecordTypes } from './generated/records/share.ts';
import { TRANSACTION_RECORDS, type TransactionRecordTypes } from './generated/records/transaction.ts';
import { Reader } from './reader.ts';
import { Writer } from './writer.ts';

interface Sides {
  key: object;
  keyDraft: object;
  value: object;
  valueDraft: object;
}

interface Codec {
  readonly key: number;
  readonly minVersion: number;
  readonly maxVersion: number;
  readKey(r: Reader, v: number): object;
  writeKey(w: Writer, m: object, v: number): void;
  readValue(r: Reader, v: number): object;
  writeValue(w: Writer, m: object, v: number): void;
}

type Read<T> = {
  [K in keyof T]: T[K] extends Sides
    ? { readonly kind: K; readonly key: T[K]['key']; readonly value: T[K]['value'] | null }
    : never;
}[keyof T];
type Draft<T> = {
  [K in keyof T]: T[K] extends Sides
    ? { readonly kind: K; readonly key: T[K]['keyDraft']; readonly value: T[K]['valueDraft'] | null; readonly version?: number }
    : never;
}[keyof T];

export type GroupRecord = Read<GroupRecordTypes>;
export type TransactionRecord = Read<TransactionRecordTypes>;
export type ShareRecord = Read<ShareRecordTypes>;

/** A record to write. `version` is the version of the value, if it is not Kafka's default. */
export type GroupRecordDraft = Draft<GroupRecordTypes>;
export type TransactionRecordDraft = Draft<TransactionRecordTypes>;
export type ShareRecordDraft = Draft<ShareRecordTypes>;

/** Value versions that Kafka 4.4 writes with its default features. All others are 0. */
const WRITTEN_VERSIONS: { readonly [kind: string]: number } = { GroupMetadata: 3, OffsetCommit: 4, TransactionLog: 1 };

interface Family {
  readonly codecs: { readonly [kind: string]: Codec };
  readonly byKey: ReadonlyMap<number, readonly [string, Codec]>;
}

function familyOf(records: { readonly [kind: string]: unknown }): Family {
  const codecs = records as Family['codecs'];
  return { codecs, byKey: new Map(Object.entries(codecs).map((entry) => [entry[1].key, entry])) };
}

const groups = familyOf(GROUP_RECORDS);
const transactions = familyOf(TRANSACTION_RECORDS);
const shares = familyOf(SHARE_RECORDS);

function read(
  family: Family,
  key: Buffer,
  value: Buffer | null,
): { kind: string; key: object; value: object | null } | undefined {
  const k = new Reader(key);
  const known = family.byKey.get(k.int16());
  if (known === undefined) return undefined;
  const [kind, codec] = known;
  const keyBody = codec.readKey(k, 0);
  if (k.remaining > 0) throw new DecodeError(`${k.remaining} bytes left after the key of ${kind}`, k.position);
  if (value === null) return { kind, key: keyBody, value: null };
  const v = new Reader(value);
  const version = v.int16();
  if (version < codec.minVersion || version > codec.maxVersion) throw new DecodeError(`${kind} version ${version} is unknown`, 0);
  const body = codec.readValue(v, version);
  if (v.remaining > 0) throw new DecodeError(`${v.remaining} bytes left after the value of ${kind}`, v.position);
  return { kind, key: keyBody, value: body };
}

function write(
  { codecs }: Family,
  record: { readonly kind: string; readonly key: object; readonly value: object | null; readonly version?: number },
  version = record.version ?? WRITTEN_VERSIONS[record.kind] ?? 0,
): { readonly key: Buffer; readonly value: Buffer | null } {
  const codec = codecs[record.kind] as Codec;
  const k = new Writer(128);
  k.int16(codec.key);
  codec.writeKey(k, record.key, 0);
  if (record.value === null) return { key: k.concat(), value: null };
  if (version < codec.minVersion || version > codec.maxVersion) throw new RangeError(`${record.kind} has no version ${version}`);
  const v = new Writer(256);
  v.int16(version);
  codec.writeValue(v, record.value, version);
  return { key: k.concat(), value: v.concat() };
}

/** Undefined for an unknown type. Throws DecodeError for an unknown version, a malformed body or trailing bytes. */
export const readGroupRecord = (key: Buffer, value: Buffer | null) => read(groups, key, value) as GroupRecord | undefined;
export const writeGroupRecord = (record: GroupRecordDraft, version?: number) => write(groups, record, version);

/** Like `readGroupRecord`. */
export const readTransactionRecord = (key: Buffer, value: Buffer | null) =>
  read(transactions, key, value) as TransactionRecord | undefined;
export const writeTransactionRecord = (record: TransactionRecordDraft) => write(transactions, record);

/** Like `readGroupRecord`. */
export const readShareRecord = (key: Buffer, value: Buffer | null) => read(shares, key, value) as ShareRecord | undefined;
export const writeShareRecord = (record: ShareRecordDraft) => write(shares, record);
