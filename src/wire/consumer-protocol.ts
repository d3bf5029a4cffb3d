/** Subscriptions and assignments that consumers of the classic protocol exchange through the coordinator. */
import { DecodeError } from './decode-error.ts';
import {
  type ConsumerProtocolAssignment,
  readConsumerProtocolAssignment,
  writeConsumerProtocolAssignment,
} from './generated/records/consumer-protocol-assignment.ts';
import {
  type ConsumerProtocolSubscription,
  type ConsumerProtocolSubscriptionDraft,
  readConsumerProtocolSubscription,
  writeConsumerProtocolSubscription,
} from './generated/records/consumer-protocol-subscription.ts';
import { Reader } from './reader.ts';
import { Writer } from './writer.ts';

export const CONSUMER_PROTOCOL_TYPE = 'consumer';

const LAST_VERSION = 3;

/** Null if `metadata` cannot be decoded. Versions after `LAST_VERSION` begin with the same fields. */
export function subscriptionOf(metadata: Buffer): (ConsumerProtocolSubscription & { readonly version: number }) | null {
  return read(metadata, (reader, version) => ({ ...readConsumerProtocolSubscription(reader, version), version }));
}

/**
 * The topics in a subscription; null if it cannot be decoded. Read as version 0, since every later version begins with the same
 * fields.
 */
export function topicsIn(metadata: Buffer): readonly string[] | null {
  return read(metadata, (reader) => readConsumerProtocolSubscription(reader, 0).topics);
}

export function subscriptionBytes(subscription: ConsumerProtocolSubscriptionDraft): Buffer {
  const writer = new Writer();
  writer.int16(LAST_VERSION);
  writeConsumerProtocolSubscription(writer, subscription, LAST_VERSION);
  return writer.concat();
}

export function assignmentIn(bytes: Buffer): ConsumerProtocolAssignment | null {
  return read(bytes, readConsumerProtocolAssignment);
}

function read<T>(bytes: Buffer, body: (reader: Reader, version: number) => T): T | null {
  try {
    const reader = new Reader(bytes);
    const version = reader.int16();
    return version < 0 ? null : body(reader, Math.min(version, LAST_VERSION));
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

/** Encodes an assignment in the version of the member's subscription, so that the member can read it. */
export function assignmentBytes(
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
  version: number,
): Buffer {
  const writer = new Writer();
  writer.int16(version);
  writeConsumerProtocolAssignment(writer, { assignedPartitions: topics }, version);
  return writer.concat();
}
