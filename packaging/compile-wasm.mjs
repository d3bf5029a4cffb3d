/** Compiles the compressors in AssemblyScript to build/. This file is JavaScript, because it runs before the compiler. */
/// <reference types="node" />
import { setFlagsFromString } from 'node:v8';

// The compiler is itself WebAssembly. Loading and optimizing it takes longer than its work, so it is loaded once and not optimized.
setFlagsFromString('--no-wasm-tier-up --no-wasm-dynamic-tiering');
const { main } = await import('assemblyscript/asc');

for (const name of ['lz4-block', 'zstd-block']) {
  const args = [`src/wire/compression/${name}.as.ts`, '--outFile', `build/${name}.wasm`];
  const { error } = await main(args, { stdout: process.stdout, stderr: process.stderr });
  if (error) process.exitCode = 1;
}
