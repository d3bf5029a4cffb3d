/** The raw results of the benchmarks, and the files in build/bench that keep them. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Benched } from './brokers.ts';

export interface Measured {
  /** The values, by the names of their rows. Each name ends with the unit. */
  readonly figures: Readonly<Record<string, number>>;
  /** The fraction of the machine's CPU time that other processes have used. */
  readonly othersShare?: number;
  /** The rate at which the client alone would use all CPU time of the machine. No broker can be faster with this client. */
  readonly mostRate?: number;
  /** How the load of this broker differs from the load's name. */
  readonly note?: string;
}

/** One run of one load with one broker. */
export interface Sample extends Measured {
  readonly load: string;
  readonly broker: Benched;
  readonly failure?: string;
  /** How long the run took with its preparation. */
  readonly seconds: number;
}

/** All runs of one part of the benchmarks. */
export interface Run {
  readonly begun: string;
  readonly machine: string;
  readonly rounds: number;
  /** True if the first call selected all loads and brokers. Only such a run replaces a file in compat/bench. */
  readonly isWhole: boolean;
  minutes: number;
  /** False during the run, and if it was interrupted or has reached its time limit. */
  isComplete: boolean;
  /** The loads in the order of their rows. */
  readonly loads: string[];
  /** The loads that a later call has measured again. */
  readonly repeated: string[];
  samples: Sample[];
}

export const minuteNow = (): string => `${new Date().toISOString().slice(0, 16).replace('T', ' ')} UTC`;

/** Returns the path of a file in the folder of the raw results. Quick runs have their own folder. */
export function rawPath(name: string): string {
  const folder = process.env['QUICK'] === '1' ? 'build/bench/quick' : 'build/bench';
  mkdirSync(folder, { recursive: true });
  return join(folder, name);
}

export function readRaw<T>(part: string): T | undefined {
  const path = rawPath(`${part}.json`);
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as T) : undefined;
}

export function writeRaw(part: string, content: object): void {
  const path = rawPath(`${part}.json`);
  writeFileSync(`${path}.new`, JSON.stringify(content, undefined, 1));
  renameSync(`${path}.new`, path);
}

export function median(values: readonly number[]): number | undefined {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle];
  if (upper === undefined) return undefined;
  return sorted.length % 2 === 1 ? upper : (upper + (sorted[middle - 1] ?? upper)) / 2;
}
