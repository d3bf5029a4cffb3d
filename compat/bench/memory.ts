/**
 * Keeps free memory available while a load runs.
 *
 * A virtual machine may return free memory to its host within seconds. If a broker then writes to files, every new page causes a
 * page fault on the host. For large batches, this costs as much as everything else that the broker does, and affects the two
 * brokers at random. Therefore, another process reserves memory in advance, and releases it as the load needs it.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { freemem } from 'node:os';
import type { Installed } from './clients.ts';

/** Runs `load`, which writes for about `seconds`. The reserved memory is at most a quarter of the free memory. */
export async function withMemoryAtHand<T>(
  installed: Pick<Installed, 'franzGo'>,
  seconds: number,
  load: () => Promise<T>,
  mostMb: number,
): Promise<T> {
  const size = Math.min(Math.ceil(mostMb), Math.floor(freemem() / 2 ** 22));
  const args = ['', 'memory', `-size=${size}`, `-seconds=${seconds}`];
  const holder = spawn(installed.franzGo, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(holder, 'close');
  try {
    await Promise.race([once(holder.stdout, 'data'), ended]);
    holder.stdin.write('begin\n');
    return await load();
  } finally {
    holder.kill();
    await ended;
  }
}
