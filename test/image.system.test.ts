/** Tests the layers and the archive of the container image. `compat/containers` runs the image itself. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect } from 'chai';
import { unpackTar } from 'modern-tar';
import { archiveOf, type ContainerConfig } from '../packaging/image/archive.ts';
import { digestOf, layerOf } from '../packaging/image/layer.ts';
import { buildOn, dockerfileOf } from '../packaging/image/public-base.ts';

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
    expect(dockerfileOf('debian:stable-slim', ['0.tar.gz'], CONFIG).split('\n')).to.deep.equal([
      'FROM debian:stable-slim',
      'USER root',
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
