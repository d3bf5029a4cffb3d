/**
 * Records of control batches: transaction markers in any log, and the quorum's records in the
 * metadata log. The key contains a version and the type (both int16), and the value contains the
 * body. The value of a marker starts with an int16 version.
 *
 * Kafka 4.4 writes version 0 of all these records. Unknown types are skipped without an error.
 *
 * Source: KIP-98 (markers), KIP-595, KIP-630, KIP-853 (quorum); `control` in the protocol data.
 */
import { DecodeError } from './decode-error.ts';
import {
  CONTROL_RECORDS,
  type ControlRecordKind as Schema,
  type ControlRecordTypes,
} from './generated/records/control.ts';
import { Reader } from './reader.ts';
import { Writer } from './writer.ts';

/** Schema and type id of each kind. Commit and Abort share one schema. */
const DEFINITION_BY_KIND = {
  Abort: { schema: 'EndTxnMarker', type: 0 },
  Commit: { schema: 'EndTxnMarker', type: 1 },
  LeaderChange: { schema: 'LeaderChangeMessage', type: 2 },
  SnapshotHeader: { schema: 'SnapshotHeaderRecord', type: 3 },
  SnapshotFooter: { schema: 'SnapshotFooterRecord', type: 4 },
  KRaftVersion: { schema: 'KRaftVersionRecord', type: 5 },
  KRaftVoters: { schema: 'VotersRecord', type: 6 },
} as const satisfies {
  readonly [kind: string]: { readonly schema: Schema; readonly type: number };
};

type DefinitionByKind = typeof DEFINITION_BY_KIND;
export type ControlRecordKind = keyof DefinitionByKind;

export type ControlRecord = {
  [K in ControlRecordKind]: {
    readonly kind: K;
    readonly value: ControlRecordTypes[DefinitionByKind[K]['schema']]['value'];
  };
}[ControlRecordKind];

export type ControlRecordDraft = {
  [K in ControlRecordKind]: {
    readonly kind: K;
    readonly value: ControlRecordTypes[DefinitionByKind[K]['schema']]['valueDraft'];
  };
}[ControlRecordKind];

const kindByType = new Map(
  Object.entries(DEFINITION_BY_KIND).map(([kind, { type }]) => [
    type as number,
    kind as ControlRecordKind,
  ]),
);

interface Codec {
  readonly maxVersion: number;
  read(reader: Reader, version: number): object;
  write(writer: Writer, message: object, version: number): void;
}

const codecOf = (kind: ControlRecordKind): Codec =>
  CONTROL_RECORDS[DEFINITION_BY_KIND[kind].schema];

const VERSION = 0;

/**
 * The kind of a control record; undefined for an unknown type. Throws DecodeError when `key` is not
 * a control record key.
 */
export function readControlRecordKind(key: Buffer): ControlRecordKind | undefined {
  const reader = new Reader(key);
  const version = reader.int16();
  if (version < 0) throw new DecodeError(`control record key version ${version}`, 0);
  return kindByType.get(reader.int16());
}

/**
 * Undefined for an unknown type. Throws DecodeError when the value does not match the type's
 * schema.
 */
export function readControlRecord(key: Buffer, value: Buffer): ControlRecord | undefined {
  const kind = readControlRecordKind(key);
  if (kind === undefined) return undefined;

  const reader = new Reader(value);
  if (DEFINITION_BY_KIND[kind].schema === 'EndTxnMarker') {
    const version = reader.int16();
    if (version < 0) throw new DecodeError(`transaction marker version ${version}`, 0);
  }

  return { kind, value: codecOf(kind).read(reader, VERSION) } as ControlRecord;
}

export function writeControlRecord(record: ControlRecordDraft): { key: Buffer; value: Buffer } {
  const { schema, type } = DEFINITION_BY_KIND[record.kind];
  const key = Buffer.alloc(4);
  key.writeInt16BE(type, 2);

  const writer = new Writer(128);
  if (schema === 'EndTxnMarker') writer.int16(VERSION);
  codecOf(record.kind).write(writer, record.value, VERSION);
  return { key, value: writer.concat() };
}
