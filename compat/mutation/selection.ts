/** Selects the sources and lines to mutate, and the tests that have to notice it. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { randomOf } from '../../test/support/property.ts';

/** The prefixes of the core's sources, each with those of its tests. */
const TESTS_BY_SOURCE: Record<string, readonly string[]> = {
  'src/log/': ['test/log/'],
  'src/partition/': ['test/partition/'],
  'src/machine/': ['test/machine/'],
  'src/wire/': ['test/wire/'],
  'src/api/produce.ts': ['test/api/produce', 'test/api/large-batches', 'test/api/repeated-batches'],
  'src/api/fetch.ts': ['test/api/fetch'],
};
export const CORE = Object.keys(TESTS_BY_SOURCE);

const git = (...args: string[]): string => execFileSync('git', args, { encoding: 'utf8', maxBuffer: 2 ** 28 }).trim();

function listFiles(prefixes: readonly string[]): string[] {
  const files = git('ls-files', '--cached', '--others', '--exclude-standard').split('\n');
  return files.filter((file) => prefixes.some((prefix) => file.startsWith(prefix)) && existsSync(file)).sort();
}

export function listSources(prefixes: readonly string[]): string[] {
  return listFiles(prefixes).filter((file) => /^src\/(?!console\/).*(?<!\.as|\.d)\.ts$/.test(file));
}

export function findTestPrefixes(source: string): readonly string[] {
  const entry = Object.entries(TESTS_BY_SOURCE).find(([prefix]) => source.startsWith(prefix));
  return entry?.[1] ?? [`test/${source.split('/')[1]}/`];
}

/** Returns the compiled files. Simulations are left out, because they are no part of `make test`. */
export function listTests(prefixes: readonly string[]): string[] {
  return listFiles(prefixes)
    .filter((file) => file.endsWith('.test.ts') && !file.endsWith('/simulation.test.ts'))
    .map((file) => `build/${file.replace(/ts$/, 'js')}`);
}

/** Returns a function that tells whether a line differs from the common ancestor with `base`. */
export function readChangedLines(file: string, base: string): (line: number) => boolean {
  if (git('ls-files', file) === '') return () => true;

  const hunks = git('diff', '--unified=0', '--merge-base', base, '--', file).matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm);
  const ranges = [...hunks].map(([, start, count = 1]) => ({ start: Number(start), end: Number(start) + Number(count) }));
  return (line) => ranges.some(({ start, end }) => line >= start && line < end);
}

/** Keeps the order of the items. */
export function drawSample<T>(items: readonly T[], count: number, seed: number): T[] {
  const random = randomOf(seed);
  const sample: T[] = [];

  for (const [index, item] of items.entries()) {
    if (random() * (items.length - index) < count - sample.length) sample.push(item);
  }
  return sample;
}
