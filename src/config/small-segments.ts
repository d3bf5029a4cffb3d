/**
 * Segments below 1 MiB, which a broker accepts if it imitates a release before 4.1. Later releases cannot open a topic
 * with such a `segment.bytes`, so the value is stored as `internal.segment.bytes`, which has no minimum.
 */
import { parseJavaInt } from '../basics/java-int.ts';
import { ConfigOperation } from '../wire/config-resource.ts';
import type { ConfigFact } from '../wire/generated/configs.ts';

const NAME = 'segment.bytes';
const INTERNAL = 'internal.segment.bytes';
const LEAST_BYTES = 1_048_576;
export const FORMER_LEAST_SEGMENT_BYTES = 14;

/** The same fact for all configs except `segment.bytes` and `log.segment.bytes`. */
export function withFormerLimit(fact: ConfigFact): ConfigFact {
  return fact.name === NAME || fact.name === `log.${NAME}` ? { ...fact, valid: `[${FORMER_LEAST_SEGMENT_BYTES},...]` } : fact;
}

interface Change {
  readonly name: string;
  readonly value: string | null;
  readonly configOperation?: number;
}

/** The changes to store for those that a request makes to a topic. */
export function storedChanges<C extends Change>(changes: readonly C[]): C[] {
  const namesInternal = changes.some(({ name }) => name === INTERNAL);
  return changes.flatMap((change) => {
    if (change.name !== NAME) return change;
    const { configOperation, value } = change;
    const bytes = configOperation === ConfigOperation.DELETE ? 0 : (parseJavaInt(value?.trim() ?? '') ?? 0);
    const isSmall = bytes >= FORMER_LEAST_SEGMENT_BYTES && bytes < LEAST_BYTES;
    const valid = isSmall ? { ...change, value: String(LEAST_BYTES) } : change;
    if (namesInternal || (!isSmall && configOperation === undefined)) return valid;
    return [valid, { ...change, name: INTERNAL, ...(!isSmall && { configOperation: ConfigOperation.DELETE }) }];
  });
}

/** The configs of a topic as the older release would have stored them. */
export function formerConfigs(stored: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const bytes = stored.get(INTERNAL);
  return bytes === undefined ? stored : new Map([...stored].filter(([name]) => name !== INTERNAL)).set(NAME, bytes);
}
