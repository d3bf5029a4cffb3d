/**
 * `make image`: builds the image for amd64 and arm64 as an archive, and loads it into the engine that `docker` uses. The system
 * files come from Debian packages. With BASE=IMAGE, or if the machine has no apt, the system files come from another image.
 * With `--archive`, it only writes the archive for a release, which must have both architectures. With `--no-load`, it only writes
 * the archive that it would load.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { archiveOf, type ContainerConfig, type ImageOf } from './archive.ts';
import { type Architecture, keptLayer, type Layer, layerOf, USER } from './layer.ts';
import { setLibraryPathToOwnFolder } from './library-path.ts';
import { programFiles } from './program.ts';
import { buildOn, USUAL_BASE } from './public-base.ts';
import { NODE_RELEASE, nodeExecutable, nodeLicense, withoutSymbols } from './runtime.ts';
import { NAME, NAME_WITH_VERSION } from './names.ts';
import { downloadAvailableSystems, downloadBothSystems, type System } from './systems.ts';

const FOLDER = resolve('build/image');
const PLATFORMS: Readonly<Record<Architecture, string>> = { amd64: 'linux-x64', arm64: 'linux-arm64' };
const own: Architecture = process.arch === 'arm64' ? 'arm64' : 'amd64';

const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };

const SECOND = 1_000_000_000;
const CONFIG: ContainerConfig = {
  User: `${USER.uid}:${USER.gid}`,
  Env: ['PATH=/usr/local/bin:/usr/bin:/opt/kafka/bin', 'LANG=C.UTF-8'],
  Cmd: ['/etc/kafka/docker/run'],
  WorkingDir: '/var/lib/kafka',
  ExposedPorts: { '9092/tcp': {}, '8081/tcp': {} },
  Healthcheck: {
    Test: ['CMD', 'blumfeld-health'],
    Interval: 5 * SECOND,
    Timeout: 5 * SECOND,
    StartInterval: SECOND / 5,
    StartPeriod: 10 * SECOND,
  },
  Labels: { 'org.opencontainers.image.title': 'blumfeld', 'org.opencontainers.image.version': version },
};

/** The layers with Node.js and the program. */
async function ownLayers(architecture: Architecture): Promise<readonly Layer[]> {
  const folder = join(FOLDER, architecture);
  mkdirSync(folder, { recursive: true });
  const node = nodeExecutable(PLATFORMS[architecture], FOLDER);
  const runsHere = process.platform === 'linux' && architecture === own;
  const license = nodeLicense(FOLDER);
  return [
    await keptLayer(join(folder, `node-${NODE_RELEASE}.tar.gz`), () => {
      const runtime = withoutSymbols(node);
      // On another base image, libatomic is beside it.
      setLibraryPathToOwnFolder(runtime);
      return [
        { path: 'usr/local/bin/node', content: runtime, mode: 0o755 },
        { path: 'usr/share/doc/node/copyright', content: readFileSync(license), mode: 0o644 },
      ];
    }),
    await layerOf(programFiles(architecture, folder, runsHere ? node : undefined, { release: NODE_RELEASE, license })),
  ];
}

const say = (line: string): void => void process.stdout.write(`${line}\n`);

async function archive(systems: readonly System[]): Promise<string> {
  const images: ImageOf[] = [];
  for (const { architecture, files } of systems)
    images.push({ architecture, layers: [await layerOf(files), ...(await ownLayers(architecture))] });

  const path = join(FOLDER, 'blumfeld.tar');
  writeFileSync(path, await archiveOf(NAME, images, CONFIG, own));
  for (const { architecture, layers } of images) {
    const bytes = layers.reduce((sum, { blob }) => sum + blob.length, 0);
    say(`${architecture}: ${(bytes / 1e6).toFixed(1)} MB compressed`);
  }
  return path;
}

const hasApt = spawnSync('apt-get', ['--version']).status === 0;
const base = process.env['BASE'] || (hasApt ? undefined : USUAL_BASE);
if (process.argv[2] === '--archive') await archive(downloadBothSystems(FOLDER, say));
else if (process.argv[2] === '--no-load') await archive(downloadAvailableSystems(own, FOLDER, say));
else if (base === undefined) load(await archive(downloadAvailableSystems(own, FOLDER, say)));
else if (!buildOn(base, [NAME, NAME_WITH_VERSION], await ownLayers(own), CONFIG, join(FOLDER, 'context'))) process.exitCode = 1;

function load(archive: string): void {
  const { status } = spawnSync('docker', ['load', '--input', archive], { stdio: 'inherit' });
  if (status === 0) {
    spawnSync('docker', ['tag', NAME, NAME_WITH_VERSION], { stdio: 'inherit' });
    return;
  }
  process.stderr.write(`docker load failed; start a container engine, then: docker load --input ${archive}\n`);
  process.exitCode = 1;
}
