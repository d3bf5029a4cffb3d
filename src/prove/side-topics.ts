/** Recognizes the topics in which an application puts records aside: to try them again, or as dead letters. */
import type { Run } from './run.ts';

const words = (pattern: string): RegExp => new RegExp(`(?:^|[-._])(?:${pattern})(?:$|[-._\\d])`);
const RETRY = words('retry|retries|delay|delayed|backoff');
const DEAD = words('dlq|dlt|dead|deadletters?|poison|quarantine|parked|parking');
/** An application may also have such a topic as its result. */
const FAILED = words('errors?|failed|failures?|invalid|rejected|rejects|bad|skipped');

const inWords = (topic: string): string => topic.replaceAll(/([a-z])([A-Z])/g, '$1-$2').toLowerCase();

export const isDeadLetters = (topic: string): boolean => DEAD.test(inWords(topic)) || RETRY.test(inWords(topic));

export const mayBeDeadLetters = (topic: string): boolean => isDeadLetters(topic) || FAILED.test(inWords(topic));

export interface Detours {
  /** Topics from which the application takes records to try them again. What it makes of them shows in other topics. */
  readonly retries: readonly string[];
  /** Topics that it writes and reads, and that only some records pass. Other records overtake these. */
  readonly slower: readonly string[];
}

export function detoursIn(run: Pick<Run, 'outputs' | 'requests' | 'isTest'>, input: ReadonlyMap<string, number>): Detours {
  // Tests read all that they write.
  if (run.isTest) return { retries: [], slower: [] };
  const read = new Set(run.requests.filter(({ api }) => api === 'Fetch' || api === 'ShareFetch').flatMap(({ topics }) => topics));
  const own = [...new Set(run.outputs.map(({ topic }) => topic))].filter((topic) => read.has(topic));
  const retries = own.filter((topic) => RETRY.test(inWords(topic)) || input.has(topic));
  const isPartial = (name: string): boolean =>
    run.outputs.filter(({ topic }) => topic === name).length < Math.min(...input.values());
  return { retries, slower: own.filter((topic) => retries.includes(topic) || isPartial(topic)) };
}
