/** Tests the layers and the archive of the container image. `compat/containers` runs the image itself. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect } from 'chai';
import { unpackTar } from 'modern-tar';
import { archiveOf, type ContainerConfig } from '../packaging/image/archive.ts';
import { digestOf, layerOf } from '../packaging/image/layer.ts';
import { buildOn, dockerfileOf } from '../packaging/image/public-base.ts';
import { needsLinux } from './support/skips.ts';

const CONFIG: ContainerConfig = {
  User: '1000:0',
  Env: ['A=1'],
  Cmd: ['/run'],
  WorkingDir: '/data',
  ExposedPorts: { '9092/tcp': {} },
  Healthcheck: { Test: ['CMD', 'health'], Interval: 5e9, Timeout: 3e9, StartInterval: 2e8, StartPeriod: 1e10 },
  Labels: { title: 'a "name"' },
};

async function filesOf(archive: Uint8Array): Promise<ReadonlyMap<string, Uint8Array>> {
  const entries = await unpackTar(archive);
  return new Map(entries.map(({ header, data }) => [header.name, data ?? new Uint8Array()]));
}

describe('the image', () => {
  it('has the same layers for any owner and permissions of the files on the build machine', async () => {
    const entries = [
      { path: 'usr/bin/one', content: 'text', mode: 0o755 },
      { path: 'usr/bin/link', to: 'one' },
      { path: 'data', mode: 0o775 },
    ];
    const one = await layerOf(entries);
    const other = await layerOf(entries);
    expect(one.blob.equals(other.blob)).to.equal(true);
    const archive = gunzipSync(one.blob);
    expect(one.diffId).to.equal(digestOf(archive));
    const headers = (await unpackTar(archive)).map(({ header }) => header);
    expect(headers.map(({ name, type, mode, uid, gid, linkname }) => [name, type, mode, uid, gid, linkname ?? ''])).to.deep.equal(
      [
        ['usr/bin/one', 'file', 0o755, 0, 0, ''],
        ['usr/bin/link', 'symlink', 0o777, 0, 0, 'one'],
        ['data/', 'directory', 0o775, 1000, 0, ''],
      ],
    );
  });

  it('has one tag for both architectures, and contains a manifest for each of them', async () => {
    const layers = await Promise.all(['amd64', 'arm64'].map((name) => layerOf([{ path: name, content: name, mode: 0o644 }])));
    const images = (['amd64', 'arm64'] as const).map((architecture, i) => ({ architecture, layers: layers.slice(i, i + 1) }));
    const files = await filesOf(await archiveOf('blumfeld:latest', images, CONFIG, 'arm64'));
    const read = (path: string) => JSON.parse(Buffer.from(files.get(path) ?? []).toString()) as Record<string, unknown>;
    for (const [path, content] of files)
      if (path.startsWith('blobs/')) expect(path).to.equal(`blobs/${digestOf(content).replace(':', '/')}`);
    const [{ digest }] = read('index.json')['manifests'] as [{ digest: string }];
    const { manifests } = read(`blobs/${digest.replace(':', '/')}`) as { manifests: { platform: object }[] };
    expect(manifests.map(({ platform }) => platform)).to.deep.equal([
      { os: 'linux', architecture: 'amd64' },
      { os: 'linux', architecture: 'arm64' },
    ]);
    const [single] = read('manifest.json') as unknown as [{ Config: string; RepoTags: string[]; Layers: string[] }];
    expect(single.RepoTags).to.deep.equal(['blumfeld:latest']);
    expect(read(single.Config)).to.deep.include({ architecture: 'arm64', config: CONFIG });
    expect(read(single.Config)['history']).to.have.lengthOf(single.Layers.length);
    expect(single.Layers.map((path) => path.split('/').at(-1))).to.deep.equal([digestOf(layers[1]?.blob ?? '').slice(7)]);
  });

  it('can be built by `docker build` on another base image', () => {
    expect(dockerfileOf('own-base', ['0.tar.gz'], CONFIG).split('\n')).to.deep.equal([
      'FROM debian:stable-slim AS gcc',
      'RUN apt-get update && apt-get install -y libatomic1 && ' +
        'cp /usr/lib/*-linux-gnu/libatomic.so.1 /usr/share/doc/libatomic1/copyright /usr/share/common-licenses/GPL-3 /opt',
      'FROM own-base',
      'USER root',
      'COPY --from=gcc /opt/libatomic.so.1 /usr/local/bin/',
      'COPY --from=gcc /opt/copyright /opt/GPL-3 /usr/share/doc/libatomic/',
      'ADD 0.tar.gz /',
      'ENV A=1',
      'LABEL title="a \\"name\\""',
      'EXPOSE 9092/tcp',
      'HEALTHCHECK --interval=5s --timeout=3s --start-period=10s CMD ["health"]',
      'WORKDIR /data',
      'USER 1000:0',
      'CMD ["/run"]',
      '',
    ]);
  });

  it('gets all of its names if it is built on another base image', () => {
    const folder = mkdtempSync(join(tmpdir(), 'blumfeld-image-'));
    const path = process.env['PATH'];
    try {
      writeFileSync(join(folder, 'docker'), '#!/bin/sh\necho "$@" > "$0.arguments"\n', { mode: 0o755 });
      process.env['PATH'] = folder;
      expect(buildOn('base', ['one:latest', 'one:8.4.0'], [], CONFIG, folder)).to.equal(true);
      expect(readFileSync(join(folder, 'docker.arguments'), 'utf8')).to.equal(
        `build --tag one:latest --tag one:8.4.0 ${folder}\n`,
      );
    } finally {
      process.env['PATH'] = path;
      rmSync(folder, { recursive: true });
    }
  });
});

describe("the image with a variable of Confluent's schema registry", () => {
  let root: string;

  beforeEach(function () {
    root = mkdtempSync(join(tmpdir(), 'blumfeld-image-'));
    needsLinux(this, 'the script needs Bash 4');
    mkdirSync(join(root, 'var/lib/kafka'), { recursive: true });
    writeFileSync(join(root, 'blumfeld'), '#!/bin/sh\necho "$1"\n', { mode: 0o755 });
  });
  afterEach(() => rmSync(root, { recursive: true }));

  /** Runs the image's script with its folders below `root`. */
  function findCommand(variables: Readonly<Record<string, string>>): string {
    const script = readFileSync('packaging/image/files/etc/kafka/docker/launch', 'utf8').replaceAll(
      / (?=\/(?:mnt|bitnami|opt|var)\/)/g,
      ` ${root}`,
    );
    const env = {
      ...variables,
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'kafka:9092',
      PATH: `${root}:${process.env['PATH']}`,
    };
    return execFileSync('bash', ['--norc', '-c', script], { env, encoding: 'utf8' }).trim();
  }

  it('starts a registry if no variable describes a node', () => {
    expect(findCommand({ KAFKA_HEAP_OPTS: '-Xmx1g', KAFKA_CFG_NODE_ID: '' })).to.equal('schema-registry');
  });

  it("starts a broker with the variables of Apache's or Bitnami's image", () => {
    for (const name of ['KAFKA_NODE_ID', 'KAFKA_CFG_NODE_ID', 'KAFKA_CFG_LISTENERS', 'KAFKA_CFG_ZOOKEEPER_CONNECT'])
      expect(findCommand({ [name]: '1' }), name).to.equal('start');
  });

  it('starts a broker with a mounted server.properties', () => {
    mkdirSync(join(root, 'bitnami/kafka/config'), { recursive: true });
    writeFileSync(join(root, 'bitnami/kafka/config/server.properties'), 'node.id=1');
    expect(findCommand({})).to.equal('start');
  });
});

describe("the image's command", () => {
  it('opens a separate registry to other containers, unless its variable names an address', function () {
    needsLinux(this, 'the script is for the image');
    const folder = mkdtempSync(join(tmpdir(), 'blumfeld-image-'));
    const printArguments = (variables: object): string =>
      execFileSync('/bin/sh', ['packaging/image/files/usr/bin/blumfeld', 'schema-registry', '--port', '1'], {
        env: { ...variables, PATH: folder },
        encoding: 'utf8',
      }).trim();

    try {
      writeFileSync(join(folder, 'node'), '#!/bin/sh\nshift\necho "$@"\n', { mode: 0o755 });
      expect(printArguments({})).to.equal('schema-registry --host 0.0.0.0 --port 1');
      expect(printArguments({ SCHEMA_REGISTRY_LISTENERS: 'http://localhost:8081' })).to.equal('schema-registry --port 1');
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
