/** Metrics of this process, from Node.js and /proc. */
import { readdir, readFile } from 'node:fs/promises';
import { constants, type EventLoopUtilization, performance, PerformanceObserver } from 'node:perf_hooks';
import type { Examiner, Vitals } from './vitals.ts';

const KINDS: ReadonlyMap<number, string> = new Map([
  [constants.NODE_PERFORMANCE_GC_MINOR, 'minor'],
  [constants.NODE_PERFORMANCE_GC_MAJOR, 'major'],
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL, 'incremental'],
  [constants.NODE_PERFORMANCE_GC_WEAKCB, 'weak callbacks'],
]);

/** This type is missing in Node's type definitions. */
interface Collection {
  readonly detail: { readonly kind: number };
  readonly duration: number;
}

export class NodeExaminer implements Examiner {
  readonly #collections = new Map([...KINDS.values()].map((kind) => [kind, { kind, count: 0, seconds: 0 }]));
  #loop: EventLoopUtilization | undefined;

  constructor() {
    // This observer does not keep the process alive.
    new PerformanceObserver((list) => {
      for (const entry of list.getEntries()) this.#collected(entry as unknown as Collection);
    }).observe({ entryTypes: ['gc'] });
  }

  #collected({ detail, duration }: Collection): void {
    const kind = KINDS.get(detail.kind);
    const pauses = kind === undefined ? undefined : this.#collections.get(kind);
    if (pauses === undefined) return;
    pauses.count++;
    pauses.seconds += duration / 1000;
  }

  async vitals(): Promise<Vitals> {
    const { user, system } = process.cpuUsage();
    const { rss, heapUsed, external } = process.memoryUsage();
    const loop = performance.eventLoopUtilization();
    const { utilization } = this.#loop === undefined ? loop : performance.eventLoopUtilization(loop, this.#loop);
    this.#loop = loop;
    const [status, io, limits, files] = await Promise.all([read('status'), read('io'), read('limits'), openFiles()]);
    return {
      cpuSeconds: (user + system) / 1e6,
      startTimeSeconds: performance.timeOrigin / 1000,
      residentBytes: rss,
      virtualBytes: scaled(numberAfter(status, 'VmSize:'), 1024),
      openFiles: files,
      maxFiles: numberAfter(limits, 'Max open files'),
      threads: numberAfter(status, 'Threads:'),
      diskReadBytes: numberAfter(io, '\nread_bytes:'),
      diskWrittenBytes: numberAfter(io, '\nwrite_bytes:'),
      heapBytes: heapUsed,
      outsideHeapBytes: external,
      collections: [...this.#collections.values()],
      idleRatio: 1 - utilization,
    };
  }
}

const read = (name: string): Promise<string> => readFile(`/proc/self/${name}`, 'utf8').catch(() => '');

const openFiles = (): Promise<number | undefined> =>
  readdir(process.platform === 'darwin' ? '/dev/fd' : '/proc/self/fd').then(
    // One of the descriptors belongs to the folder that is being listed.
    (names) => names.length - 1,
    () => undefined,
  );

function numberAfter(text: string, name: string): number | undefined {
  const start = text.indexOf(name);
  const digits = start < 0 ? null : /^\s*(\d+)/.exec(text.slice(start + name.length));
  return digits === null ? undefined : Number(digits[1]);
}

const scaled = (value: number | undefined, by: number): number | undefined => (value === undefined ? undefined : value * by);
