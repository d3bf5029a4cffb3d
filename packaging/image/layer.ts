/** Writes a layer of an image as a compressed tar archive. The same files always give the same bytes. */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { gunzipSync, gzip } from 'node:zlib';
import { packTar } from 'modern-tar';

export type Architecture = 'amd64' | 'arm64';

export interface FileInImage {
  /** The path without a leading slash. */
  readonly path: string;
  readonly content: Uint8Array | string;
  readonly mode: number;
  /** Whether the broker's user can write to the file. */
  readonly isWritable?: boolean;
}

export interface LinkInImage {
  readonly path: string;
  readonly to: string;
}

/** A directory that the broker's user, who is not root, can write to. */
export interface DirectoryInImage {
  readonly path: string;
  readonly mode: number;
}

export type Entry = FileInImage | LinkInImage | DirectoryInImage;

export interface Layer {
  readonly blob: Buffer;
  /** SHA-256 of the archive before compression. */
  readonly diffId: string;
}

/** The user of the broker, and the group of its writable files. Some container platforms change the user, but keep the group. */
export const USER = { uid: 1000, gid: 0 } as const;

const AGES_AGO = new Date(0);

export async function layerOf(entries: readonly Entry[]): Promise<Layer> {
  const archive = await packTar([...new Map(entries.map((entry) => [entry.path, entry])).values()].map(packed));
  return { blob: await promisify(gzip)(archive, { level: 9 }), diffId: digestOf(archive) };
}

/** Reads the layer from the cache at `path`, or creates it. The path must identify the contents. */
export async function keptLayer(path: string, entries: () => readonly Entry[]): Promise<Layer> {
  if (existsSync(path)) {
    const blob = readFileSync(path);
    return { blob, diffId: digestOf(gunzipSync(blob)) };
  }
  const layer = await layerOf(entries());
  writeFileSync(`${path}.tmp`, layer.blob);
  renameSync(`${path}.tmp`, path);
  return layer;
}

export const digestOf = (bytes: Uint8Array | string): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

function packed(entry: Entry): Parameters<typeof packTar>[0][number] {
  const common = { name: entry.path, mtime: AGES_AGO, uid: 0, gid: 0 };
  if ('to' in entry) return { header: { ...common, type: 'symlink', linkname: entry.to, size: 0, mode: 0o777 } };
  if (!('content' in entry))
    return { header: { ...common, ...USER, name: `${entry.path}/`, type: 'directory', size: 0, mode: entry.mode } };
  const body = Buffer.from(entry.content);
  const owner = entry.isWritable === true ? USER : {};
  const mode = entry.isWritable === true ? entry.mode | 0o020 : entry.mode;
  return { header: { ...common, ...owner, size: body.length, mode }, body };
}
