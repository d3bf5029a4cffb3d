/**
 * The files of a container: those that the tests have copied into its temporary folder, and those
 * that they have mounted. Mounted files are only read, except those of a named volume.
 */
import { basename, dirname, join, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { packTar, unpackTar } from 'modern-tar';
import { getErrorMessage } from '../basics/thrown.ts';
import { findMount, type Mount, ViewedFiles } from '../world/node/node-file-view.ts';
import { createUnsupportedError, EngineError } from './failures.ts';
import { type ContainerConfig, MIB } from './messages.ts';

export const MAX_ARCHIVE_BYTES = 64 * MIB;
const MAX_ARCHIVE_ENTRIES = 10_000;
const VOLUME_NAME_PATTERN = /^[a-z\d][\w.-]*$/i;
const GZIP_MAGIC = Buffer.from([0x1f, 0x8b]);

interface ContainerMount extends Mount {
  /** Set for a named volume, whose source is a folder of the run. */
  readonly volumeName?: string;
}

function listGivenMounts({ HostConfig }: ContainerConfig): Mount[] {
  const binds = (HostConfig?.Binds ?? []).map((bind) => bind.split(':'));
  const mounts = (HostConfig?.Mounts ?? []).map(({ Source, Target }) => [Source, Target]);
  return [...binds, ...mounts].flatMap(([source, target]) =>
    source && target ? { source, target: resolve('/', target) } : [],
  );
}

function listMounts(config: ContainerConfig, volumesFolder: string): ContainerMount[] {
  return listGivenMounts(config).map(({ source, target }) => {
    if (source.startsWith('/')) return { source, target };
    if (!VOLUME_NAME_PATTERN.test(source)) {
      throw new EngineError(400, `${source} is neither an absolute path nor the name of a volume`);
    }
    return { source: join(volumesFolder, source), target, volumeName: source };
  });
}

export const listVolumeNames = (config: ContainerConfig): string[] =>
  listGivenMounts(config)
    .map(({ source }) => source)
    .filter((source) => VOLUME_NAME_PATTERN.test(source));

export class ContainerFiles extends ViewedFiles {
  readonly #mounts: readonly ContainerMount[];

  constructor(root: string, volumesFolder: string, config: ContainerConfig) {
    const mounts = listMounts(config, volumesFolder);
    super({ root, mounts });
    this.#mounts = mounts;
  }

  isFile(path: string): boolean {
    return this.stat(path)?.directory === false;
  }

  /** Whether the path leads to a folder of the tests' own, to which nothing may be written. */
  isInBindMount(path: string): boolean {
    const mount = findMount(this.#mounts, resolve('/', path));
    return mount !== undefined && mount.volumeName === undefined;
  }

  /** Where a write to this path goes: into a volume, or else into the container's own folder. */
  toWritablePath(path: string): string {
    // As in a container, `..` ends at the root.
    const absolutePath = resolve('/', path);
    const mount = findMount(this.#mounts, absolutePath);
    return mount?.volumeName === undefined
      ? join(this.view.root, absolutePath)
      : join(mount.source, absolutePath.slice(mount.target.length));
  }

  store(path: string, content: Buffer | string): void {
    const writablePath = this.toWritablePath(path);
    this.makeDirectory(dirname(writablePath));
    this.writeFile(writablePath, content);
  }

  async extractArchive(archive: Buffer, folder: string): Promise<void> {
    const entries = await unpackArchive(archive);

    // A link could lead out of the container's folder.
    const link = entries.find(
      ({ header }) => header.type !== 'file' && header.type !== 'directory',
    );
    if (link !== undefined) {
      throw createUnsupportedError(`copy ${link.header.name}, which is not a plain file`);
    }

    for (const { header, data = [] } of entries) {
      if (header.type === 'file') this.store(join(folder, header.name), Buffer.from(data));
    }
  }

  packFile(path: string): Promise<Uint8Array> {
    const body = this.readFile(path);
    return packTar([{ header: { name: basename(path), size: body.length }, body }]);
  }
}

async function unpackArchive(archive: Buffer): ReturnType<typeof unpackTar> {
  try {
    const isCompressed = GZIP_MAGIC.equals(archive.subarray(0, GZIP_MAGIC.length));
    const tar = isCompressed
      ? gunzipSync(archive, { maxOutputLength: MAX_ARCHIVE_BYTES })
      : archive;

    // Some clients leave out the blocks that end an archive, and engines accept that.
    const entries = await unpackTar(Buffer.concat([tar, Buffer.alloc(1024)]), { strict: true });
    if (entries.length > MAX_ARCHIVE_ENTRIES) throw new Error(`it has ${entries.length} entries`);
    return entries;
  } catch (error) {
    const limits = `${MAX_ARCHIVE_BYTES / MIB} MiB and ${MAX_ARCHIVE_ENTRIES} entries`;
    throw new EngineError(
      400,
      `the archive cannot be read (${getErrorMessage(error)}); send a tar file of at most ${limits}`,
    );
  }
}
