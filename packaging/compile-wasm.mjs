/** Compiles the files in AssemblyScript to build/. This file is JavaScript, because it runs before the compiler. */
/// <reference types="node" />
import { setFlagsFromString } from 'node:v8';

// The compiler is itself WebAssembly. Loading and optimizing it takes longer than its work, so it is not optimized.
setFlagsFromString('--no-wasm-tier-up --no-wasm-dynamic-tiering');
const { main } = await import('assemblyscript/asc');

for (const args of [
  ['src/wire/compression/lz4-block.as.ts', '--outFile', 'build/lz4-block.wasm'],
  ['packaging/checksum.as.ts', '--outFile', 'build/checksum.wasm', '--enable', 'simd', '--initialMemory', '1', '--maximumMemory', '1'],
]) {
  const { error } = await main(args, { stdout: process.stdout, stderr: process.stderr });
  if (error) process.exitCode = 1;
}
