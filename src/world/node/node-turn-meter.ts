/** Measures the turns of the event loop of Node.js. */
import { openSync, readSync } from 'node:fs';
import { NodeClock } from './node-clock.ts';
import type { EventLoopMeter } from '../turn-meter.ts';

const { setImmediate } = globalThis;
const NS_PER_MS = 1e6;
const US_PER_MS = 1000;

export function createNodeEventLoopMeter(): EventLoopMeter {
  const clock = new NodeClock();
  return {
    monotonic: () => clock.monotonic(),
    getCpuTimeMs: createThreadCpuTimeReader() ?? createProcessCpuTimeReader(),
    onEachTurn: (run) => {
      let isStopped = false;
      const onTurn = (): void => {
        if (isStopped) return;
        // `unref` keeps the immediate from causing a turn of its own: it waits until something else
        // wakes the event loop.
        setImmediate(onTurn).unref();
        run();
      };

      setImmediate(onTurn).unref();
      return () => {
        isStopped = true;
      };
    },
  };
}

/**
 * Returns a function that reads this thread's CPU time in milliseconds from /proc, or undefined if
 * the system does not provide it. The file stays open, so that a shortage of descriptors cannot
 * make a read fail.
 */
function createThreadCpuTimeReader(): (() => number) | undefined {
  try {
    const descriptor = openSync('/proc/thread-self/schedstat', 'r');
    const bytes = Buffer.alloc(64);
    const readCpuMs = (): number => {
      const bytesRead = readSync(descriptor, bytes, 0, bytes.length, 0);
      const cpuNs = Number.parseInt(bytes.toString('latin1', 0, bytesRead), 10);
      return cpuNs / NS_PER_MS;
    };

    return readCpuMs() > 0 ? readCpuMs : undefined;
  } catch {
    return undefined;
  }
}

/**
 * The fallback for other systems. The CPU time of the process includes its other threads, so each
 * interval counts at most the time in which the event loop was busy.
 */
function createProcessCpuTimeReader(): () => number {
  let sumMs = 0;
  let previousSample = { cpuMs: 0, busyMs: 0 };

  return () => {
    const { user, system } = process.cpuUsage();
    const currentSample = {
      cpuMs: (user + system) / US_PER_MS,
      busyMs: performance.eventLoopUtilization().active,
    };

    sumMs += Math.min(
      currentSample.cpuMs - previousSample.cpuMs,
      currentSample.busyMs - previousSample.busyMs,
    );
    previousSample = currentSample;
    return sumMs;
  };
}
