/**
 * Loads the descriptions of subjects when a list shows them, because registries describe only one
 * subject at a time.
 */
import { type Signal, signal } from '@preact/signals';
import { getOrAdd } from '../../basics/map-entries.ts';
import type { SubjectDescription } from '../../control/operations/schemas.ts';
import { requestApi, encodeApiPath } from '../control-client.ts';

interface CacheEntry {
  readonly description: Signal<SubjectDescription | undefined>;
  fetchedAtMs: number;
}

/**
 * Descriptions are cached this long, because each one takes several requests to a registry that may
 * be busy.
 */
const CACHE_TTL_MS = 60_000;
const cacheBySubject = new Map<string, CacheEntry>();

export function cacheSubjectDescription(description: SubjectDescription): void {
  const entry = getCacheEntry(description.subject);
  entry.description.value = description;
  entry.fetchedAtMs = Date.now();
}

/**
 * Returns the cached description, or undefined before the first one has arrived. Starts to load it
 * if it is missing or expired.
 */
export function getOrLoadSubjectDescription(subject: string): SubjectDescription | undefined {
  const entry = getCacheEntry(subject);
  if (Date.now() - entry.fetchedAtMs > CACHE_TTL_MS) {
    // Set the time before the response arrives, so that table cells that render meanwhile do not
    // send the request again.
    entry.fetchedAtMs = Date.now();
    requestApi<SubjectDescription>(encodeApiPath`subjects/${subject}`).then(
      cacheSubjectDescription,
      () => {},
    );
  }

  return entry.description.value;
}

function getCacheEntry(subject: string): CacheEntry {
  return getOrAdd(cacheBySubject, subject, () => ({
    description: signal(undefined),
    fetchedAtMs: 0,
  }));
}
