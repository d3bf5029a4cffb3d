/**
 * Stores in this browser up to which offset the dead letters of a topic were sent back to their
 * original topics. The storage key contains the topic id, because the offsets of a new topic with
 * the same name start at 0 again.
 */
import { loadStoredMap } from '../stored-map.ts';
import type { Message } from './message.ts';

const buildStorageKey = (topicId: string): string => `blumfeld.sent-back.${topicId}`;

/** Returns the next offset to send back in each partition. */
export const loadResendOffsets = (topicId: string): ReadonlyMap<number, number> =>
  loadStoredMap(buildStorageKey(topicId));

export function markDeadLetterResent(
  topicId: string,
  { partition, offset }: Pick<Message, 'partition' | 'offset'>,
): void {
  const offsets = new Map(loadResendOffsets(topicId)).set(partition, offset + 1);
  localStorage.setItem(buildStorageKey(topicId), JSON.stringify([...offsets]));
}

export const clearResendOffsets = (topicId: string): void =>
  localStorage.removeItem(buildStorageKey(topicId));
