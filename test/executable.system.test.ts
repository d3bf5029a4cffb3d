/**
 * Tests the cache folder of the executable: its location, the first startup of several processes at once, and the repair of
 * damaged files.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import { cacheFolders, type Program, unpack } from '../packaging/binary/unpack.ts';
import { urlOfModule } from './support/locations.ts';
import { needs } from './support/skips.ts';

const files: Readonly<Record<string, string>> = { 'a/main.js': 'one', 'a/main.cache': 'compiled', 'b/addon.node': 'native' };
const program: Program = {
  name: '1.0.0-build',
  paths: Object.keys(files),
  contentOf: (path) => Buffer.from(files[path] ?? ''),
};

/** Returns all files of a folder with their content. A comparison with it also detects extra files. */
const contentOf = (folder: string): object =>
  Object.fromEntries(
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((path) => statSync(join(folder, path)).isFile())
      .map((path) => [path, readFileSync(join(folder, path), 'utf8')]),
  );

describe('the unpacked files of an executable', () => {
  const uid = process.getuid?.();
  let folder = '';
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'blumfeld-unpack-'))));
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('are stored in the platform’s cache folder, or in a temporary folder', () => {
    const machine = { env: {}, home: '/mine', temporary: '/t', uid: 7, platform: 'linux' } as const;
    expect(cacheFolders(machine)).to.deep.equal(['/mine/.cache/blumfeld', '/t/blumfeld-7', '/dev/shm/blumfeld-7']);
    expect(cacheFolders({ ...machine, env: { XDG_CACHE_HOME: '/c' } })[0]).to.equal('/c/blumfeld');
    expect(cacheFolders({ ...machine, env: { XDG_CACHE_HOME: 'here' } })[0]).to.equal('/mine/.cache/blumfeld');
    expect(cacheFolders({ ...machine, home: '' })[0]).to.equal('/t/blumfeld-7');
    expect(cacheFolders({ ...machine, platform: 'darwin' })[0]).to.equal('/mine/Library/Caches/blumfeld');
  });

  it('are written once, and again if they are damaged', () => {
    const target = unpack(program, [folder], uid);
    expect(contentOf(target)).to.deep.equal(files);
    writeFileSync(join(target, 'a/main.cache'), 'compiled by a start');
    truncateSync(join(target, 'a/main.js'));
    rmSync(join(target, 'b'), { recursive: true });
    expect(unpack(program, [folder], uid)).to.equal(target);
    expect(contentOf(target)).to.deep.equal({ ...files, 'a/main.cache': 'compiled by a start' });
  });

  it('have a separate folder for each build', () => {
    const before = unpack({ ...program, name: '0.9.0-build' }, [folder], uid);
    expect(unpack(program, [folder], uid)).not.to.equal(before);
    expect(contentOf(before)).to.deep.equal(files);
  });

  it('are not used if other users can write to their folder', function () {
    needs(this, 'user ids', uid !== undefined);
    const open = join(folder, 'open');
    const own = join(folder, 'own');
    mkdirSync(open);
    chmodSync(open, 0o777);
    expect(unpack(program, [open, own], uid)).to.equal(join(own, program.name));
    expect(readdirSync(open)).to.deep.equal([]);
    expect(() => unpack(program, [open], uid)).to.throw(/set XDG_CACHE_HOME .*\n.*open is not a directory that only this user/);
  });

  it('are stored in the next folder if the first one is not writable', () => {
    const file = join(folder, 'file');
    writeFileSync(file, '');
    expect(unpack(program, [join(file, 'below'), join(folder, 'next')], uid)).to.equal(join(folder, 'next', program.name));
  });

  it('appear atomically, even if several processes start for the first time', async () => {
    const bytes = 30_000_000;
    const script = `
      import { unpack } from ${JSON.stringify(urlOfModule('packaging/binary/unpack.ts'))};
      const program = { name: 'build', paths: ['a', 'b'], contentOf: () => Buffer.alloc(${bytes}, 'content') };
      unpack(program, [process.argv[1]], process.getuid?.());`;
    const starts = [1, 2, 3].map(() => spawn(process.execPath, ['--input-type=module', '-e', script, folder]));
    const codes = Promise.all(starts.map((start) => once(start, 'exit')));
    const sizes = new Set<number>();
    while (starts.some(({ exitCode }) => exitCode === null)) {
      const found = statSync(join(folder, 'build/a'), { throwIfNoEntry: false });
      if (found !== undefined) sizes.add(found.size);
      await setImmediate();
    }
    expect([...sizes]).to.deep.equal([bytes]);
    expect((await codes).map(([code]) => code as unknown)).to.deep.equal([0, 0, 0]);
    expect(readdirSync(join(folder, 'build'))).to.have.members(['a', 'b']);
  });
});
