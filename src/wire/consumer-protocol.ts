/**
 * Subscriptions and assignments that consumers of the classic protocol exchange through the
 * coordinator.
 */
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

const MAX_VERSION = 3;

/**
 * Decodes a member's subscription; null if it cannot be decoded. A later version is read as
 * `MAX_VERSION`, since it begins with the same fields.
 */
export function decodeSubscription(
  metadata: Buffer,
): (ConsumerProtocolSubscription & { readonly version: number }) | null {
  return decodeVersioned(metadata, (reader, version) => ({
    ...readConsumerProtocolSubscription(reader, version),
    version,
  }));
}

/**
 * The topics in a subscription; null if it cannot be decoded. Read as version 0, since every later
 * version begins with the same fields.
 */
export function decodeSubscribedTopics(metadata: Buffer): readonly string[] | null {
  return decodeVersioned(metadata, (reader) => readConsumerProtocolSubscription(reader, 0).topics);
}

export function encodeSubscription(subscription: ConsumerProtocolSubscriptionDraft): Buffer {
  const writer = new Writer();
  writer.int16(MAX_VERSION);
  writeConsumerProtocolSubscription(writer, subscription, MAX_VERSION);
  return writer.concat();
}

export function decodeAssignment(bytes: Buffer): ConsumerProtocolAssignment | null {
  return decodeVersioned(bytes, readConsumerProtocolAssignment);
}

function decodeVersioned<T>(
  bytes: Buffer,
  readBody: (reader: Reader, version: number) => T,
): T | null {
  try {
    const reader = new Reader(bytes);
    const version = reader.int16();
    return version < 0 ? null : readBody(reader, Math.min(version, MAX_VERSION));
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

/**
 * Encodes an assignment in the version of the member's subscription, so that the member can read
 * it.
 */
export function encodeAssignment(
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
  version: number,
): Buffer {
  const writer = new Writer();
  writer.int16(version);
  writeConsumerProtocolAssignment(writer, { assignedPartitions: topics }, version);
  return writer.concat();
}
