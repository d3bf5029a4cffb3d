/** Metrics of this process, from Node.js and /proc. */
import { readdir, readFile } from 'node:fs/promises';
import {
  constants,
  type EventLoopUtilization,
  performance,
  PerformanceObserver,
} from 'node:perf_hooks';
import type { ProcessMetricsCollector, ProcessMetrics } from '../vitals.ts';

const GC_KIND_NAMES: ReadonlyMap<number, string> = new Map([
  [constants.NODE_PERFORMANCE_GC_MINOR, 'minor'],
  [constants.NODE_PERFORMANCE_GC_MAJOR, 'major'],
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL, 'incremental'],
  [constants.NODE_PERFORMANCE_GC_WEAKCB, 'weak callbacks'],
]);

/** This type is missing in Node's type definitions. */
interface GcEntry {
  readonly detail: { readonly kind: number };
  readonly duration: number;
}

export class NodeProcessMetricsCollector implements ProcessMetricsCollector {
  readonly #gcStatsByKind = new Map(
    [...GC_KIND_NAMES.values()].map((kind) => [kind, { kind, count: 0, seconds: 0 }]),
  );
  #previousLoopUtilization: EventLoopUtilization | undefined;

  constructor() {
    // This observer does not keep the process alive.
    new PerformanceObserver((list) => {
      for (const entry of list.getEntries()) this.#recordGcPause(entry as unknown as GcEntry);
    }).observe({ entryTypes: ['gc'] });
  }

  #recordGcPause({ detail, duration }: GcEntry): void {
    const kind = GC_KIND_NAMES.get(detail.kind);
    const gcStats = kind === undefined ? undefined : this.#gcStatsByKind.get(kind);
    if (gcStats === undefined) return;

    gcStats.count++;
    gcStats.seconds += duration / 1000;
  }

  async collect(): Promise<ProcessMetrics> {
    const { user, system } = process.cpuUsage();
    const { rss, heapUsed, external } = process.memoryUsage();

    const loopUtilization = performance.eventLoopUtilization();
    const { utilization } =
      this.#previousLoopUtilization === undefined
        ? loopUtilization
        : performance.eventLoopUtilization(loopUtilization, this.#previousLoopUtilization);
    this.#previousLoopUtilization = loopUtilization;

    const [status, io, limits, openFileCount] = await Promise.all([
      readProcFile('status'),
      readProcFile('io'),
      readProcFile('limits'),
      countOpenFiles(),
    ]);

    return {
      cpuSeconds: (user + system) / 1e6,
      startTimeSeconds: performance.timeOrigin / 1000,
      residentBytes: rss,
      virtualBytes: multiplyIfDefined(parseNumberAfter(status, 'VmSize:'), 1024),
      openFiles: openFileCount,
      maxFiles: parseNumberAfter(limits, 'Max open files'),
      threads: parseNumberAfter(status, 'Threads:'),
      diskReadBytes: parseNumberAfter(io, '\nread_bytes:'),
      diskWrittenBytes: parseNumberAfter(io, '\nwrite_bytes:'),
      heapBytes: heapUsed,
      outsideHeapBytes: external,
      garbageCollections: [...this.#gcStatsByKind.values()],
      idleRatio: 1 - utilization,
    };
  }
}

const readProcFile = (name: string): Promise<string> =>
  readFile(`/proc/self/${name}`, 'utf8').catch(() => '');

const countOpenFiles = (): Promise<number | undefined> =>
  readdir(process.platform === 'darwin' ? '/dev/fd' : '/proc/self/fd').then(
    // Subtracts the descriptor with which `readdir` itself lists the folder.
    (names) => names.length - 1,
    () => undefined,
  );

function parseNumberAfter(text: string, name: string): number | undefined {
  const start = text.indexOf(name);
  const digits = start < 0 ? null : /^\s*(\d+)/.exec(text.slice(start + name.length));
  return digits === null ? undefined : Number(digits[1]);
}

const multiplyIfDefined = (value: number | undefined, factor: number): number | undefined =>
  value === undefined ? undefined : value * factor;
