/**
 * The files of a container: those that the tests have copied into its temporary folder, and those
 * that they have mounted. Mounted files are only read.
 */
import { basename, dirname, join, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { packTar, unpackTar } from 'modern-tar';
import type { Environment } from '../basics/environment.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import { readSettingsFile } from '../broker/settings/properties-file.ts';
import { formatProperties } from '../broker/settings/properties.ts';
import type { FileStat } from '../world/files.ts';
import { NodeFiles } from '../world/node/node-files.ts';
import { createUnsupportedError, EngineError } from './failures.ts';
import { type ContainerConfig, MIB } from './messages.ts';

export const MAX_ARCHIVE_BYTES = 64 * MIB;
const MAX_ARCHIVE_ENTRIES = 10_000;
const GZIP_MAGIC = Buffer.from([0x1f, 0x8b]);

interface Mount {
  /** A path of this machine, or the name of a volume. */
  readonly source: string;
  readonly target: string;
}

const isWithin = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`);

/** `stat` and `readFile` take paths of the container, so that the image's code can use them. */
export class ContainerFiles extends NodeFiles {
  readonly #root: string;
  readonly #mounts: readonly Mount[];

  constructor(root: string, { HostConfig }: ContainerConfig) {
    super();
    this.#root = root;

    const binds = (HostConfig?.Binds ?? []).map((bind) => bind.split(':'));
    const mounts = (HostConfig?.Mounts ?? []).map(({ Source, Target }) => [Source, Target]);
    this.#mounts = [...binds, ...mounts]
      .flatMap(([source, target]) =>
        source && target ? { source, target: resolve('/', target) } : [],
      )
      .sort((a, b) => b.target.length - a.target.length);
  }

  override stat(path: string): FileStat | undefined {
    return super.stat(this.toHostPath(path));
  }

  override readFile(path: string): Buffer {
    return super.readFile(this.toHostPath(path));
  }

  isFile(path: string): boolean {
    return this.stat(path)?.directory === false;
  }

  findMount(path: string): Mount | undefined {
    return this.#mounts.find(({ target }) => isWithin(resolve('/', path), target));
  }

  toHostPath(path: string): string {
    const copyPath = this.#toCopyPath(path);
    const mount = this.findMount(path);
    if (!mount?.source.startsWith('/') || super.stat(copyPath) !== undefined) return copyPath;
    return join(mount.source, resolve('/', path).slice(mount.target.length));
  }

  /** Translates the variables that name key stores or a JAAS file. */
  translateVariables(variables: Environment): Environment {
    const translate = (name: string, value: string): string =>
      name.endsWith('STORE_LOCATION')
        ? this.toHostPath(value)
        : value.replace(/(?<=login\.config=)\S+/, (path) => this.toHostPath(path));

    return Object.fromEntries(
      Object.entries(variables).map(([name, value = '']) => [name, translate(name, value)]),
    );
  }

  /** Returns the host path of a copy in which key stores have their host paths, too. */
  translatePropertiesFile(path: string): string {
    if (!this.isFile(path)) return this.toHostPath(path);

    const { values } = readSettingsFile(this, path);
    this.store(`${path}.host`, formatProperties(this.translateSettings(values)));
    return this.toHostPath(`${path}.host`);
  }

  translateSettings(settings: ReadonlyMap<string, string>): Map<string, string> {
    return new Map(
      [...settings].map(([name, value]) => [
        name,
        name.endsWith('store.location') ? this.toHostPath(value.trim()) : value,
      ]),
    );
  }

  store(path: string, content: Buffer | string): void {
    const copyPath = this.#toCopyPath(path);
    this.makeDirectory(dirname(copyPath));
    this.writeFile(copyPath, content);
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

  /** As in a container, `..` ends at the root. */
  #toCopyPath(path: string): string {
    return join(this.#root, resolve('/', path));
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
