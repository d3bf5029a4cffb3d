/**
 * Runs in the broker whose work is counted, before its own code. Makes the work independent of the machine's speed, and counts
 * allocated bytes. Each message from the parent process begins or ends a count.
 */
import { GCProfiler, getHeapStatistics, setFlagsFromString } from 'node:v8';

/** Timers with this delay or more are timeouts and periodic tasks. They would fire more often on a slow machine. */
const LONG_MS = 100;
const NEVER_MS = 3_600_000;

// A slice of work ends after some milliseconds. If the clock stands still, it ends after a number of items.
const { hrtime } = process;
const [seconds, nanoseconds] = hrtime();
const standing = (): [number, number] => {
  const time = hrtime();
  time[0] = seconds;
  time[1] = nanoseconds;
  return time;
};
process.hrtime = Object.assign(standing, { bigint: () => hrtime.bigint() });

// The lock of the data directory would otherwise be checked at a time that depends on the machine, and V8 would drop its code.
const startMs = Date.now();
Date.now = () => startMs;

for (const name of ['setTimeout', 'setInterval'] as const) {
  const start: (run: () => void, delayMs: number, ...args: []) => unknown = globalThis[name];
  const later = (run: () => void, delayMs = 0, ...args: []): unknown =>
    start(run, delayMs < LONG_MS ? delayMs : Math.max(delayMs, NEVER_MS), ...args);
  Object.assign(globalThis, { [name]: later });
}

function usedBytes(): number {
  const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
  return heap + buffers;
}

let profiler: GCProfiler | undefined;
let bytesBefore = 0;

function begin(): number {
  // Compiling one more function costs as much as hundreds of requests.
  setFlagsFromString('--no-turbofan');
  // Each count begins with an empty young generation, so that it contains the same number of collections. An object
  // leaves it only at its second collection.
  gc?.({ type: 'minor' });
  gc?.({ type: 'minor' });
  profiler = new GCProfiler();
  profiler.start();
  bytesBefore = usedBytes();
  return 0;
}

function allocatedBytes(): number {
  let bytes = usedBytes() - bytesBefore;
  for (const { beforeGC, afterGC } of profiler?.stop().statistics ?? []) {
    const before = beforeGC.heapStatistics;
    const after = afterGC.heapStatistics;
    bytes += before.usedHeapSize + before.externalMemory - after.usedHeapSize - after.externalMemory;
  }
  return bytes;
}

process.on('message', (message) => process.send?.(message === 'begin' ? begin() : allocatedBytes()));
