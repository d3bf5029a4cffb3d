/** Loads the descriptions of subjects when a list shows them, because registries describe only one subject at a time. */
import { type Signal, signal } from '@preact/signals';
import { getOrAdd } from '../../basics/map-entries.ts';
import type { SubjectDescription } from '../../control/operations/schemas.ts';
import { ask, at } from '../control-client.ts';

interface Loaded {
  readonly description: Signal<SubjectDescription | undefined>;
  atMs: number;
}

/** Each description takes several requests to the registry, which may be a busy one. */
const FRESH_MS = 60_000;
const known = new Map<string, Loaded>();

export function remember(description: SubjectDescription): void {
  const loaded = loadedOf(description.subject);
  loaded.description.value = description;
  loaded.atMs = Date.now();
}

/** Undefined until the description is loaded. */
export function descriptionOf(subject: string): SubjectDescription | undefined {
  const loaded = loadedOf(subject);
  if (Date.now() - loaded.atMs > FRESH_MS) {
    loaded.atMs = Date.now();
    ask<SubjectDescription>(at`subjects/${subject}`).then(remember, () => {});
  }
  return loaded.description.value;
}

function loadedOf(subject: string): Loaded {
  return getOrAdd(known, subject, () => ({ description: signal(undefined), atMs: 0 }));
}
