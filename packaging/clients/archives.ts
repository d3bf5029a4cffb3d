/** Compresses the executables for the packages of other languages, which unpack them at the first start. */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { nodeForThisMachine } from '../binary/executable.ts';
import type { PackagedExecutable } from './packaged-executable.ts';

/** The folder that caches the archives between builds, because compression takes minutes. */
const KEPT = resolve('build/binary');
const PAGE_BYTES = 65_536;

/** These commands compress their input. The decompressors in Java and Python accept these windows by default. */
const COMMANDS = {
  zst: () => [
    nodeForThisMachine(),
    '-e',
    `const { constants: { ZSTD_c_compressionLevel, ZSTD_c_windowLog }, zstdCompressSync } = require('node:zlib');
const params = { [ZSTD_c_compressionLevel]: 22, [ZSTD_c_windowLog]: 27 };
process.stdout.write(zstdCompressSync(require('node:fs').readFileSync(0), { params }));`,
  ],
  xz: (cpu: string) => [
    'python3',
    '-c',
    `import lzma, sys
jumps = [{"id": lzma.FILTER_X86}] if sys.argv[1] == "x64" else []
filters = [*jumps, {"id": lzma.FILTER_LZMA2, "preset": 9}]
sys.stdout.buffer.write(lzma.compress(sys.stdin.buffer.read(), filters=filters))`,
    cpu,
  ],
} satisfies Record<string, (cpu: string) => readonly string[]>;

type Compression = keyof typeof COMMANDS;

export interface Executable {
  readonly platform: string;
  readonly cpu: string;
  readonly path: string;
  /** The path of the Node.js that it contains. */
  readonly runtime: string;
  readonly notices: Uint8Array;
  readonly libatomic: Uint8Array | undefined;
}

export async function packagedExecutable(executable: Executable, version: string): Promise<PackagedExecutable> {
  const { platform, cpu, path, runtime, notices, libatomic } = executable;
  const content = readFileSync(path);
  const pieces = piecesOf(content, readFileSync(runtime));
  const [zst, xz] = await Promise.all([archiveOf(pieces, 'zst', cpu), archiveOf(pieces, 'xz', cpu)]);
  return { platform, zst, xz, notices, libatomic, facts: factsOf(content, version) };
}

export const factsOf = (content: Buffer, version: string): string =>
  `version=${version}\nsha256=${sha256(content)}\nsize=${content.length}\n`;

/** For a package that stays on this machine, the time of the build matters more than the size. */
export const quickZst = (content: Buffer): Promise<Buffer> =>
  compressed(content, [nodeForThisMachine(), '-e', 'process.stdout.write(zlib.zstdCompressSync(fs.readFileSync(0)))']);

export const quickXz = (content: Buffer, python: string): Promise<Buffer> =>
  compressed(content, [
    python,
    '-c',
    'import lzma, sys; sys.stdout.buffer.write(lzma.compress(sys.stdin.buffer.read(), preset=0))',
  ]);

/**
 * Splits the executable into pieces that equal plain Node.js and pieces that differ. The equal
 * pieces stay the same in the next build, which reuses their cached archives.
 */
function piecesOf(content: Buffer, runtime: Buffer): Buffer[] {
  const isCommon = (page: number): boolean => {
    const start = page * PAGE_BYTES;
    const end = (page + 1) * PAGE_BYTES;
    return content.subarray(start, end).equals(runtime.subarray(start, end));
  };
  const starts = Array.from({ length: Math.ceil(content.length / PAGE_BYTES) }, (_unused, page) => page).filter(
    (page) => page === 0 || isCommon(page) !== isCommon(page - 1),
  );
  return starts.map((page, i) => content.subarray(page * PAGE_BYTES, (starts[i + 1] ?? Infinity) * PAGE_BYTES));
}

/**
 * Compresses each piece separately and joins the results, because zstd and xz both allow several
 * archives in one file.
 */
async function archiveOf(pieces: readonly Buffer[], compression: Compression, cpu: string): Promise<Buffer> {
  const archives: Buffer[] = [];
  for (const piece of pieces) {
    const path = join(KEPT, `${sha256(piece)}.${compression}`);
    if (!existsSync(path)) {
      writeFileSync(`${path}.part`, await compressed(piece, COMMANDS[compression](cpu)));
      renameSync(`${path}.part`, path);
    }
    archives.push(readFileSync(path));
  }
  return Buffer.concat(archives);
}

async function compressed(piece: Buffer, [program = '', ...args]: readonly string[]): Promise<Buffer> {
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'exit');
  child.stdin.end(piece);
  const archive = await buffer(child.stdout);
  const [code] = (await ended) as [number | null];
  if (code !== 0) throw new Error(`${program} could not compress a part of an executable`);
  return archive;
}

function sha256(content: Buffer): string {
  return createHash('sha256').update(content).digest('hex');
}
