/** Decodes records that are not user data: control records, and the records of internal topics. */
import { readControlRecord } from './control-record.ts';
import { readGroupRecord, readShareRecord, readTransactionRecord } from './coordinator-record.ts';
import { DecodeError } from './decode-error.ts';
import { readMetadataRecord } from './metadata-record.ts';
import type { KafkaRecord } from './record.ts';
import {
  CLUSTER_METADATA_TOPIC,
  OFFSETS_TOPIC,
  SHARE_STATE_TOPIC,
  TRANSACTION_TOPIC,
} from './topic-name.ts';

export interface DecodedRecord {
  readonly kind: string;
  /** The decoded value; null for a tombstone, and missing if the record cannot be decoded. */
  readonly value?: unknown;
  readonly key?: unknown;
}

function decodeByTopic(
  topic: string,
  key: Buffer | null,
  value: Buffer | null,
): DecodedRecord | undefined {
  if (topic === CLUSTER_METADATA_TOPIC) {
    return value === null ? undefined : readMetadataRecord(value);
  }

  if (key === null) return undefined;
  if (topic === OFFSETS_TOPIC) return readGroupRecord(key, value);
  if (topic === TRANSACTION_TOPIC) return readTransactionRecord(key, value);
  if (topic === SHARE_STATE_TOPIC) return readShareRecord(key, value);
  return undefined;
}

/** Undefined for user data, and for unknown record types. */
export function decodeInternalOrControlRecord(
  topic: string | undefined,
  { isControl }: { readonly isControl: boolean },
  { key, value }: Pick<KafkaRecord, 'key' | 'value'>,
): DecodedRecord | undefined {
  try {
    if (isControl) {
      return key === null || value === null ? undefined : readControlRecord(key, value);
    }
    return topic === undefined ? undefined : decodeByTopic(topic, key, value);
  } catch (error) {
    if (error instanceof DecodeError) return { kind: `undecodable (${error.message})` };
    throw error;
  }
}
