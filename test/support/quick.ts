/**
 * Selects the tests of `make quick`, and prints their paths if it runs as a program. The rule depends on what a file uses, so it
 * covers new rooms and new helpers without a list.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { listFolder } from '../../packaging/folders.ts';

/** Modules that start brokers or processes, open sockets, or generate random input. */
const SLOW_MODULE = /^(?:node:(?:child_process|net|tls|https?)|fast-check|src\/library\/(?:broker|cluster)\.ts)$/;
/** A test that sets its own time limit or seed does a lot of work. */
const SLOW_TEST = /\.timeout\(|withinCpuTime|SEED/;

/** Leaves out the imports of types. */
function importsOf(path: string): string[] {
  const found = readFileSync(path, 'utf8').matchAll(/(?:^import (?!type )[^;'"]*|\bimport\()['"]([^'"]+)['"]/gm);
  return [...found].map(([, name = '']) => (name.startsWith('.') ? join(dirname(path), name) : name));
}

const known = new Map<string, boolean>();

/** Follows the helpers of tests, but not the product, which loads much that it does not use. */
function isSlow(module: string): boolean {
  const isHelper = /^(?:test|compat)\//.test(module);
  const answer = known.get(module) ?? (isHelper ? importsOf(module).some(isSlow) : SLOW_MODULE.test(module));
  known.set(module, answer);
  return answer;
}

export function quickTests(): string[] {
  return listFolder('test', { recursive: true })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => join('test', name))
    .filter((path) => !isSlow(path) && !SLOW_TEST.test(readFileSync(path, 'utf8')))
    .sort();
}

if (import.meta.main) console.log(quickTests().join('\n'));
