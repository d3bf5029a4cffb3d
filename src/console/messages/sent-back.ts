/**
 * Stores in this browser up to which offset the dead letters of a topic were sent back. The id identifies the topic, because the
 * offsets of a new topic with the same name start at 0 again.
 */
import { storedMap } from '../stored-map.ts';
import type { Message } from './message.ts';

const storedName = (topicId: string): string => `blumfeld.sent-back.${topicId}`;

/** Returns the next offset to send back in each partition. */
export const sentBackOf = (topicId: string): ReadonlyMap<number, number> => storedMap(storedName(topicId));

export function markSentBack(topicId: string, { partition, offset }: Pick<Message, 'partition' | 'offset'>): void {
  const offsets = new Map(sentBackOf(topicId)).set(partition, offset + 1);
  localStorage.setItem(storedName(topicId), JSON.stringify([...offsets]));
}

export const forgetSentBack = (topicId: string): void => localStorage.removeItem(storedName(topicId));
