import type { Log } from '../../src/log/log.ts';

/** Makes the log report a gap, as after a power failure, until a follower clears it. */
export function reportGap(log: Log, gapOffset: number): void {
  Object.defineProperty(log, 'gapOffset', { value: gapOffset, configurable: true });
  log.clearGapOffset = () => void Reflect.deleteProperty(log, 'gapOffset');
}
