/**
 * Writes a multi-architecture image in the format of `docker save`: an OCI layout, with an additional manifest for older engines,
 * which support only one architecture.
 */
import { packTar } from 'modern-tar';
import { type Architecture, digestOf, type Layer } from './layer.ts';

export interface ImageOf {
  readonly architecture: Architecture;
  readonly layers: readonly Layer[];
}

/** The configuration of the image, with the names of Docker's API. */
export interface ContainerConfig {
  readonly User: string;
  readonly Env: readonly string[];
  readonly Cmd: readonly string[];
  readonly WorkingDir: string;
  readonly ExposedPorts: Readonly<Record<string, object>>;
  /** Times are in nanoseconds. */
  readonly Healthcheck: {
    readonly Test: readonly string[];
    readonly Interval: number;
    readonly Timeout: number;
    readonly StartInterval: number;
    readonly StartPeriod: number;
  };
  readonly Labels: Readonly<Record<string, string>>;
}

interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

/** Docker's media types, because the OCI's media types do not support health checks. */
const TYPES = {
  index: 'application/vnd.docker.distribution.manifest.list.v2+json',
  manifest: 'application/vnd.docker.distribution.manifest.v2+json',
  config: 'application/vnd.docker.container.image.v1+json',
  layer: 'application/vnd.docker.image.rootfs.diff.tar.gzip',
} as const;

const AGES_AGO = new Date(0).toISOString();

/** `own` is the architecture that engines load if they support only one. */
export async function archiveOf(
  name: string,
  images: readonly ImageOf[],
  config: ContainerConfig,
  own: Architecture,
): Promise<Uint8Array> {
  const blobs = new Map<string, Uint8Array>();
  const stored = (mediaType: string, content: Uint8Array | object): Descriptor => {
    const bytes = content instanceof Uint8Array ? content : Buffer.from(JSON.stringify(content));
    const digest = digestOf(bytes);
    blobs.set(digest, bytes);
    return { mediaType, digest, size: bytes.length };
  };
  const pathOf = ({ digest }: Descriptor): string => `blobs/${digest.replace(':', '/')}`;
  const described = images.map(({ architecture, layers }) => {
    const platform = { os: 'linux', architecture };
    const rootfs = { type: 'layers', diff_ids: layers.map(({ diffId }) => diffId) };
    // Podman requires a history entry for each layer of a base image.
    const history = layers.map(() => ({ created: AGES_AGO, created_by: 'make image' }));
    const settings = stored(TYPES.config, { ...platform, created: AGES_AGO, config, rootfs, history });
    const files = layers.map(({ blob }) => stored(TYPES.layer, blob));
    const manifest = { schemaVersion: 2, mediaType: TYPES.manifest, config: settings, layers: files };
    return { platform, settings, files, manifest: stored(manifest.mediaType, manifest) };
  });
  const index = stored(TYPES.index, {
    schemaVersion: 2,
    mediaType: TYPES.index,
    manifests: described.map(({ platform, manifest }) => ({ ...manifest, platform })),
  });
  const annotations = {
    'io.containerd.image.name': `docker.io/library/${name}`,
    'org.opencontainers.image.ref.name': name.split(':').at(-1),
  };
  const ownImage = described.find(({ platform }) => platform.architecture === own);
  const files: Record<string, Uint8Array | object> = {
    'oci-layout': { imageLayoutVersion: '1.0.0' },
    'index.json': {
      schemaVersion: 2,
      mediaType: 'application/vnd.oci.image.index.v1+json',
      manifests: [{ ...index, annotations }],
    },
    ...(ownImage && {
      'manifest.json': [{ Config: pathOf(ownImage.settings), RepoTags: [name], Layers: ownImage.files.map(pathOf) }],
    }),
    ...Object.fromEntries([...blobs].map(([digest, bytes]) => [`blobs/${digest.replace(':', '/')}`, bytes])),
  };
  return packTar(
    Object.entries(files).map(([path, content]) => {
      const body = content instanceof Uint8Array ? content : Buffer.from(JSON.stringify(content));
      return { header: { name: path, size: body.length, mode: 0o644, mtime: new Date(0) }, body };
    }),
  );
}
