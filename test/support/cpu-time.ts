/** Limits the work of a test. Unlike elapsed time, CPU time does not grow while other programs use the machine. */
import { expect } from 'chai';

/** Returns a function that runs `work`, and fails if this process has used `limitMs` of CPU time meanwhile. */
export function withinCpuTime(limitMs: number, work: () => unknown): () => Promise<void> {
  return async () => {
    const before = process.cpuUsage();
    await work();
    const { user, system } = process.cpuUsage(before);
    expect((user + system) / 1000, 'milliseconds of CPU time').to.be.below(limitMs);
  };
}
