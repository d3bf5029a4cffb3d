/**
 * Segments below 1 MiB, which a broker accepts if it imitates a release before 4.1. Later releases
 * cannot open a topic with such a `segment.bytes`, so the value is stored as
 * `internal.segment.bytes`, which has no minimum.
 */
import { parseJavaInt } from '../basics/java-int.ts';
import { ConfigOperation } from '../wire/config-resource.ts';
import type { ConfigFact } from '../wire/generated/configs.ts';

const SEGMENT_BYTES_CONFIG = 'segment.bytes';
export const INTERNAL_SEGMENT_BYTES_CONFIG = 'internal.segment.bytes';
const MIN_SEGMENT_BYTES = 1_048_576;
export const LEGACY_MIN_SEGMENT_BYTES = 14;

/** Lowers the minimum of `segment.bytes` and `log.segment.bytes`. Other configs are unchanged. */
export function withLegacyMinSegmentBytes(definition: ConfigFact): ConfigFact {
  const { name } = definition;
  if (name !== SEGMENT_BYTES_CONFIG && name !== `log.${SEGMENT_BYTES_CONFIG}`) return definition;
  return { ...definition, valid: `[${LEGACY_MIN_SEGMENT_BYTES},...]` };
}

interface ConfigChange {
  readonly name: string;
  readonly value: string | null;
  readonly configOperation?: number;
}

/**
 * Rewrites a request's changes to a topic's configs for storage: a `segment.bytes` below 1 MiB is
 * stored as 1 MiB, and the requested value as `internal.segment.bytes`.
 */
export function rewriteSmallSegmentBytesConfigs<C extends ConfigChange>(
  changes: readonly C[],
): C[] {
  const changesInternalConfig = changes.some(({ name }) => name === INTERNAL_SEGMENT_BYTES_CONFIG);

  return changes.flatMap((change) => {
    if (change.name !== SEGMENT_BYTES_CONFIG) return change;

    const { configOperation, value } = change;
    const segmentBytes =
      configOperation === ConfigOperation.DELETE ? 0 : (parseJavaInt(value?.trim() ?? '') ?? 0);
    const isSmall = segmentBytes >= LEGACY_MIN_SEGMENT_BYTES && segmentBytes < MIN_SEGMENT_BYTES;
    const clampedChange = isSmall ? { ...change, value: String(MIN_SEGMENT_BYTES) } : change;
    if (changesInternalConfig || (!isSmall && configOperation === undefined)) return clampedChange;

    // `internal.segment.bytes` takes precedence over `segment.bytes`. So it is deleted if the new
    // size is not small; otherwise an earlier small size would hide the new value.
    return [
      clampedChange,
      {
        ...change,
        name: INTERNAL_SEGMENT_BYTES_CONFIG,
        ...(!isSmall && { configOperation: ConfigOperation.DELETE }),
      },
    ];
  });
}

/**
 * Returns a topic's configs as a release before 4.1 would show them: with the value of
 * `internal.segment.bytes` as `segment.bytes`.
 */
export function restoreLegacySegmentBytes(
  storedConfigs: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  const segmentBytes = storedConfigs.get(INTERNAL_SEGMENT_BYTES_CONFIG);
  if (segmentBytes === undefined) return storedConfigs;

  const configs = new Map(storedConfigs);
  configs.delete(INTERNAL_SEGMENT_BYTES_CONFIG);
  configs.set(SEGMENT_BYTES_CONFIG, segmentBytes);
  return configs;
}
