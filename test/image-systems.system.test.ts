/** Runs the real apt against mirrors in a folder. */
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { COMMON_LICENSES, PACKAGES, PROGRAMS } from '../packaging/image/debian.ts';
import { downloadAvailableSystems, downloadBothSystems, type System } from '../packaging/image/systems.ts';
import { needs } from './support/skips.ts';

const sha256 = (content: string | Buffer): string => createHash('sha256').update(content).digest('hex');

/** Each program of a mock contains the name of its mirror and its architecture. */
const originsOf = (systems: readonly System[]): string[] =>
  systems.flatMap(({ files }) =>
    files.flatMap((file) => (file.path === 'usr/bin/bash' && 'content' in file ? [Buffer.from(file.content).toString()] : [])),
  );

describe("the image's system files (needs apt)", () => {
  const { PATH, APT_CONFIG } = process.env;
  let folder: string;
  let lines: string[];
  const say = (line: string): void => void lines.push(line);

  function write(name: string, content: string): string {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content, { mode: 0o755 });
    return path;
  }

  /** Returns the mirror's line for apt. As Ubuntu's, it announces both architectures, whichever it has. */
  function createMirror(name: string, available: readonly string[], programs = PROGRAMS): string {
    const indexes = ['amd64', 'arm64'].map((architecture) => {
      const root = `${name}/${architecture}`;
      const fields = `Version: 1\nArchitecture: ${architecture}\n`;
      write(`${root}/DEBIAN/control`, `Package: mock\n${fields}`);
      write(`${root}/usr/share/doc/mock/copyright`, '');
      for (const program of programs) write(`${root}/usr/bin/${program}`, `${name} ${architecture}`);
      execFileSync('dpkg-deb', ['--nocheck', '-Znone', '--build', root, `${root}.deb`], { cwd: folder, stdio: 'pipe' });

      const archive = readFileSync(join(folder, `${root}.deb`));
      const file = `Filename: ${architecture}.deb\nSize: ${archive.length}\nSHA256: ${sha256(archive)}\n`;
      const index = [...PACKAGES, COMMON_LICENSES].map((one) => `Package: ${one}\n${fields}${file}\n`).join('');
      const path = `main/binary-${architecture}/Packages`;
      if (available.includes(architecture)) write(`${name}/dists/mock/${path}`, index);
      return ` ${sha256(index)} ${index.length} ${path}\n`;
    });

    const head = `Suite: mock\nDate: Mon, 01 Jan 2024 00:00:00 UTC\nArchitectures: amd64 arm64\nComponents: main`;
    write(`${name}/dists/mock/Release`, `${head}\nSHA256:\n${indexes.join('')}`);
    return `deb [trusted=yes] copy:${folder}/${name} mock main`;
  }

  const useMirror = (line: string): void => void write('etc/sources.list.d/machine.list', line);

  function downloadWithDebian(available: readonly string[]): System[] {
    const script = `mkdir -p "$root/etc/apt/sources.list.d" && echo '${createMirror('debian', available)}' > "$root/etc/apt/sources.list"`;
    write('bin/mmdebstrap', `#!/bin/sh\nfor root; do :; done\n${script}\n`);
    return downloadBothSystems(folder, say, write('keyring.gpg', ''));
  }

  before(function () {
    needs(this, 'apt-get', spawnSync('apt-get', ['--version']).status === 0);
  });

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-mirrors-'));
    lines = [];
    for (const name of ['apt.conf.d', 'preferences.d']) mkdirSync(join(folder, 'etc', name), { recursive: true });
    process.env['APT_CONFIG'] = write('apt.conf', `Dir::Etc "${folder}/etc";\nAcquire::Retries "0";\n`);
    process.env['PATH'] = `${folder}/bin:${PATH}`;
  });

  afterEach(() => {
    Object.assign(process.env, { PATH, APT_CONFIG });
    if (APT_CONFIG === undefined) delete process.env['APT_CONFIG'];
    rmSync(folder, { recursive: true });
  });

  it("come from the machine's mirror if it has both architectures", () => {
    useMirror(createMirror('machine', ['amd64', 'arm64']));
    expect(originsOf(downloadAvailableSystems('amd64', folder, say))).to.deep.equal(['machine amd64', 'machine arm64']);
    expect(originsOf(downloadWithDebian([]))).to.deep.equal(['machine amd64', 'machine arm64']);
    expect(lines).to.deep.equal([]);
  });

  for (const own of ['amd64', 'arm64'] as const) {
    it(`are only for ${own} with Ubuntu's mirror for it, and the build says so`, () => {
      useMirror(createMirror('ubuntu', [own]));
      expect(originsOf(downloadAvailableSystems(own, folder, say))).to.deep.equal([`ubuntu ${own}`]);
      expect(lines.join()).to.contain(`The image is only for ${own}, because apt`);
    });
  }

  it("never lack the machine's own architecture", () => {
    useMirror(createMirror('ubuntu', ['arm64']));
    expect(() => downloadAvailableSystems('amd64', folder, say)).to.throw('packages for amd64');
  });

  it('never lack a program', () => {
    useMirror(
      createMirror(
        'ubuntu',
        ['amd64'],
        PROGRAMS.filter((name) => name !== 'env'),
      ),
    );
    expect(() => downloadAvailableSystems('amd64', folder, say)).to.throw(/lack env; .*BASE=/);
  });

  describe("of a release, with Ubuntu's mirror for amd64", () => {
    beforeEach(() => useMirror(createMirror('ubuntu', ['amd64'])));

    it('all come from Debian', () => {
      expect(originsOf(downloadWithDebian(['amd64', 'arm64']))).to.deep.equal(['debian amd64', 'debian arm64']);
      expect(lines.join()).to.contain('Using the mirror of Debian');
    });

    it('never lack an architecture', () => {
      expect(() => downloadWithDebian(['amd64'])).to.throw('packages for arm64');
      expect(() => downloadBothSystems(folder, say, join(folder, 'missing.gpg'))).to.throw('install the packages mmdebstrap');
    });
  });
});
