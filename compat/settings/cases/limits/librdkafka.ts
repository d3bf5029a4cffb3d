/** Runs the jobs of librdkafka.py, and counts their events. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { endsWithThis } from '../../../../test/support/own-children.ts';
import type { Nodes } from '../../../nodes.ts';

export interface JobOptions {
  readonly topic: string;
  /** The number of records, or of members. */
  readonly count?: number;
  /** The size of each record, or of the metadata of a commit. */
  readonly bytes?: number;
  /** The number of different keys. Default: the records have none. */
  readonly keys?: number;
  readonly offset?: number;
  /** What a share consumer does with its records. Default: it accepts them. */
  readonly afterwards?: 'release' | 'hold';
  readonly config?: Readonly<Record<string, string | number | boolean>>;
}

export interface Job {
  countOf(event: string): number;
  /** Such as `3 delivered, 1 throttled`. */
  summarize(): string;
  /** Resolves with the summary when the job has ended by itself. */
  finish(): Promise<string>;
  kill(): Promise<void>;
}

/** A job that hangs ends with the events that it has had so far. */
const LONGEST_JOB_MS = 300_000;

let python: string | undefined;

export function startJob(nodes: Nodes, name: 'produce' | 'commit' | 'read' | 'consume' | 'share', options: JobOptions): Job {
  python ??= execFileSync('compat/get', ['python', 'confluent-kafka'], { encoding: 'utf8' }).trim();
  const config = { 'bootstrap.servers': `127.0.0.1:${nodes.portOf(1)}`, ...options.config };
  const args = ['-B', 'compat/settings/cases/limits/librdkafka.py', name, JSON.stringify({ count: 1, ...options, config })];
  const child = endsWithThis(spawn(python, args, { stdio: ['ignore', 'pipe', 'inherit'], timeout: LONGEST_JOB_MS }));
  const closed = once(child, 'close');

  const counts = new Map<string, number>();
  const countOf = (event: string): number => counts.get(event) ?? 0;
  createInterface({ input: child.stdout }).on('line', (event) => counts.set(event, countOf(event) + 1));
  const summarize = (): string =>
    [...counts.keys()]
      .sort()
      .map((event) => `${countOf(event)} ${event}`)
      .join(', ');

  return {
    countOf,
    summarize,
    finish: () => closed.then(summarize),
    async kill() {
      child.kill('SIGKILL');
      await closed;
    },
  };
}

/** Sends each record in a batch of its own, unless `config` says otherwise. The limits of the client are out of the way. */
export function produceBatches(nodes: Nodes, options: JobOptions): Promise<string> {
  const config = { 'batch.num.messages': 1, 'message.max.bytes': 10_000_000, 'enable.idempotence': true, ...options.config };
  return startJob(nodes, 'produce', { ...options, config }).finish();
}
