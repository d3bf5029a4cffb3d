/**
 * node:zlib, loaded on first use. Brokers start without it, and only gzip, zstd and old message
 * sets need it.
 */
import { createRequire } from 'node:module';
import type * as Zlib from 'node:zlib';

let cachedZlib: typeof Zlib | undefined;

export function loadNodeZlib(): typeof Zlib {
  cachedZlib ??= createRequire(import.meta.url)('node:zlib') as typeof Zlib;
  return cachedZlib;
}
