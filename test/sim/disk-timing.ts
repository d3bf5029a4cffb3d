/** How long the operations of a node's disk take, and what its page cache has. */
import type { FakeFilesHooks, SlowOperation } from './fake-files.ts';
import type { SimulatedClock } from './scheduler.ts';
import type { SeededRandom } from './seeded-random.ts';

export interface DiskTraits {
  /** A cold cache lacks most bytes. With `unknown`, the system can neither tell what it has nor load bytes into it. */
  readonly pageCache: 'warm' | 'cold' | 'unknown';
  /** The factor for the time of a read. */
  readonly readSlowdown: number;
  /** The factor for the time of a sync or a removal. */
  readonly writeSlowdown: number;
  readonly hasBusyFolders?: boolean;
}

/** `faultMs` returns the additional time for an operation that begins now. */
export function createDiskTiming(
  traits: DiskTraits | undefined,
  clock: SimulatedClock,
  random: SeededRandom,
  faultMs: (operation: SlowOperation, path: string) => number,
): FakeFilesHooks {
  const pause = (operation: SlowOperation, path: string): Promise<void> => {
    const slowdown = (operation === 'read' ? traits?.readSlowdown : traits?.writeSlowdown) ?? 1;
    return clock.pause(faultMs(operation, path) + slowdown * random.below(random.oneIn(8) ? 60 : 4), 'disk');
  };
  if (traits === undefined) return { pause };

  const { pageCache, hasBusyFolders = false } = traits;
  return {
    pause,
    isReadEarly: () => random.oneIn(2),
    isRemovalSlow: true,
    hasBusyFolders,
    ...(pageCache === 'cold' && { pageCache: { has: () => random.oneIn(4), canLoad: true } }),
    ...(pageCache === 'unknown' && { pageCache: { has: () => false, canLoad: false } }),
  };
}
