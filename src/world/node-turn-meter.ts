/** Measures the turns of the event loop of Node.js. */
import { openSync, readSync } from 'node:fs';
import { NodeClock } from './node-clock.ts';
import type { TurnMeter } from './turn-meter.ts';

const { setImmediate } = globalThis;
const NS_PER_MS = 1e6;
const US_PER_MS = 1000;

export function nodeTurnMeter(): TurnMeter {
  const clock = new NodeClock();
  return {
    monotonic: () => clock.monotonic(),
    computedMs: fromScheduler() ?? fromProcess(),
    eachTurn: (run) => {
      let isOver = false;
      const turn = (): void => {
        if (isOver) return;
        // Without its reference, an immediate waits until something else wakes the loop.
        setImmediate(turn).unref();
        run();
      };
      setImmediate(turn).unref();
      return () => void (isOver = true);
    },
  };
}

/** Linux counts the CPU time of each thread. The file stays open, so that no shortage of descriptors matters. */
function fromScheduler(): (() => number) | undefined {
  try {
    const file = openSync('/proc/thread-self/schedstat', 'r');
    const bytes = Buffer.alloc(64);
    const read = (): number =>
      Number.parseInt(bytes.toString('latin1', 0, readSync(file, bytes, 0, bytes.length, 0)), 10) / NS_PER_MS;
    return read() > 0 ? read : undefined;
  } catch {
    return undefined;
  }
}

/** The CPU time of the process includes its other threads, so it counts only as far as the loop was busy. */
function fromProcess(): () => number {
  let sumMs = 0;
  let before = { cpuMs: 0, busyMs: 0 };
  return () => {
    const { user, system } = process.cpuUsage();
    const now = { cpuMs: (user + system) / US_PER_MS, busyMs: performance.eventLoopUtilization().active };
    sumMs += Math.min(now.cpuMs - before.cpuMs, now.busyMs - before.busyMs);
    before = now;
    return sumMs;
  };
}
