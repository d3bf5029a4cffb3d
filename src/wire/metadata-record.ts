/**
 * Records of `__cluster_metadata`: the frame version, type and version as unsigned varints, then
 * the body (KIP-631, KIP-746). The record key is null.
 */
import { DecodeError } from './decode-error.ts';
import {
  METADATA_RECORDS,
  type MetadataRecordCodec,
  type MetadataRecordKind,
  type MetadataRecordTypes,
} from './generated/records/metadata.ts';
import { Reader } from './reader.ts';
import { Writer } from './writer.ts';

export type MetadataRecord = {
  [K in MetadataRecordKind]: { readonly kind: K; readonly value: MetadataRecordTypes[K]['value'] };
}[MetadataRecordKind];

/**
 * A record to write. `version` is the version of the body, if it is not the version for the current
 * feature level.
 */
export type MetadataRecordDraft = {
  [K in MetadataRecordKind]: {
    readonly kind: K;
    readonly value: MetadataRecordTypes[K]['valueDraft'];
    readonly version?: number;
  };
}[MetadataRecordKind];

const FRAME_VERSION = 1;

const codecsByRecordType = new Map(
  Object.entries(METADATA_RECORDS).map(([kind, codec]) => [
    codec.key,
    { kind: kind as MetadataRecordKind, codec },
  ]),
);

/**
 * Throws DecodeError for an unknown frame version, type or version, a malformed body or trailing
 * bytes.
 */
export function readMetadataRecord(value: Buffer): MetadataRecord {
  const reader = new Reader(value);
  const frameVersion = reader.uvarint();
  if (frameVersion !== FRAME_VERSION) {
    throw new DecodeError(`metadata record frame version ${frameVersion} is unknown`, 0);
  }

  const recordType = reader.uvarint();
  const codecEntry = codecsByRecordType.get(recordType);
  if (codecEntry === undefined) {
    throw new DecodeError(`metadata record type ${recordType} is unknown`, reader.position);
  }

  const version = reader.uvarint();
  const { kind, codec } = codecEntry;
  if (version < codec.minVersion || version > codec.maxVersion) {
    throw new DecodeError(`${kind} version ${version} is unknown`, reader.position);
  }

  const body = codec.read(reader, version);
  if (reader.remaining > 0) {
    throw new DecodeError(`${reader.remaining} bytes left after ${kind}`, reader.position);
  }
  return { kind, value: body } as MetadataRecord;
}

/** `record.version`, if set, takes precedence over `version`. */
export function writeMetadataRecord(record: MetadataRecordDraft, version: number): Buffer {
  const codec = METADATA_RECORDS[record.kind] as MetadataRecordCodec;
  const effectiveVersion = record.version ?? version;
  if (effectiveVersion < codec.minVersion || effectiveVersion > codec.maxVersion) {
    throw new RangeError(`${record.kind} has no version ${effectiveVersion}`);
  }

  const writer = new Writer();
  writer.uvarint(FRAME_VERSION);
  writer.uvarint(codec.key);
  writer.uvarint(effectiveVersion);
  codec.write(writer, record.value, effectiveVersion);
  return writer.concat();
}
