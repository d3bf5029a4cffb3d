import { spawnSync } from 'node:child_process';
import { expect } from 'chai';
import fs, { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StorageFailure } from '../../../src/world/files.ts';
import { NodeFiles } from '../../../src/world/node/node-files.ts';
import { urlOfModule } from '../../support/locations.ts';

describe('NodeFiles', () => {
  const files = new NodeFiles();
  let directory: string;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'blumfeld-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  function failureOf(run: () => unknown): StorageFailure {
    try {
      run();
    } catch (error) {
      if (error instanceof StorageFailure) return error;
      throw error;
    }
    throw new Error('nothing failed');
  }

  it('syncs the metadata log and quorum-state before the waiting syncs of other logs', async () => {
    const metadata = `${directory}/__cluster_metadata-0`;
    files.makeDirectory(metadata);
    const log = files.open(`${metadata}/0.log`, 'create');
    const other = files.open(`${directory}/0.log`, 'create');
    // The syncs of the other files begin, but do not end.
    const { fdatasync } = fs;
    const hanging: (() => void)[] = [];
    const hang = (_descriptor: number, then: (error: null) => void): void => void hanging.push(() => then(null));
    const use = (sync: unknown): void => {
      Object.assign(fs, { fdatasync: sync });
      syncBuiltinESMExports();
    };
    use(hang);
    const others = Array.from({ length: 20 }, (_, i) => [other.sync(), files.replaceFile(`${directory}/${i}`, '')]).flat();
    use(fdatasync);
    try {
      await Promise.all([log.sync(), files.replaceFile(`${metadata}/quorum-state`, '{}')]);
      expect(hanging.length).to.be.above(16);
    } finally {
      for (const end of hanging) end();
      await Promise.all(others);
      log.close();
      other.close();
    }
  });

  it('writes many chunks at a position, and reads them synchronously and asynchronously', async () => {
    const file = files.open(`${directory}/f`, 'create');
    const chunks = Array.from({ length: 3000 }, (_, i) => Buffer.from(String(i % 10)));
    file.write([Buffer.from('head')], 0);
    file.write(chunks, 4);
    const whole = `head${Buffer.concat(chunks).toString()}`;
    expect(file.size()).to.equal(whole.length);
    const now = Buffer.alloc(whole.length);
    expect(file.read(now, 0)).to.equal(whole.length);
    expect(now.toString()).to.equal(whole);
    const later = Buffer.alloc(10);
    expect(await file.readLater(later, whole.length - 4)).to.equal(4);
    expect(file.read(later, whole.length + 100)).to.equal(0);
    await file.sync();
    file.truncate(2);
    expect(file.size()).to.equal(2);
    file.close();
    expect(files.readFile(`${directory}/f`).toString()).to.equal('he');
  });

  it('opens a file without truncating it, and creates a file only in mode `create`', () => {
    files.writeFile(`${directory}/f`, 'abc');
    for (const mode of ['write', 'create'] as const) files.open(`${directory}/f`, mode).close();
    expect(files.readFile(`${directory}/f`).toString()).to.equal('abc');
    for (const mode of ['read', 'write'] as const) {
      const failure = failureOf(() => files.open(`${directory}/none`, mode));
      expect([failure.code, failure.path]).to.deep.equal(['ENOENT', `${directory}/none`]);
    }
    files.open(`${directory}/none`, 'create').close();
    expect(files.readFile(`${directory}/none`).toString()).to.equal('');
  });

  it('replaces a file atomically, and leaves no temporary file', async () => {
    await files.replaceFile(`${directory}/f`, 'one');
    await files.replaceFile(`${directory}/f`, 'two');
    expect(files.readFile(`${directory}/f`).toString()).to.equal('two');
    expect(files.list(directory)).to.deep.equal([{ name: 'f', directory: false }]);
  });

  it('lists, stats, renames and removes files and directories', async () => {
    files.makeDirectory(`${directory}/a/b`);
    files.makeDirectory(`${directory}/a/b`);
    files.writeFile(`${directory}/a/f`, 'x');
    expect(files.list(`${directory}/a`)).to.have.deep.members([
      { name: 'b', directory: true },
      { name: 'f', directory: false },
    ]);
    expect(files.stat(`${directory}/a/f`)).to.deep.include({ size: 1, directory: false });
    expect(files.stat(`${directory}/a/g`)).to.equal(undefined);
    files.rename(`${directory}/a/f`, `${directory}/a/g`);
    await files.syncDirectory(`${directory}/a`);
    files.remove(`${directory}/a/g`);
    files.remove(`${directory}/a/g`);
    await files.removeLater(`${directory}/a`);
    await files.removeLater(`${directory}/a`);
    expect(files.list(directory)).to.deep.equal([]);
    expect(failureOf(() => files.rename(`${directory}/x`, `${directory}/y`)).code).to.equal('ENOENT');
    expect(failureOf(() => files.list(`${directory}/x`)).code).to.equal('ENOENT');
  });

  it('reports immediately that a directory cannot be created', () => {
    files.writeFile(`${directory}/f`, 'x');
    symlinkSync(`${directory}/nowhere`, `${directory}/link`);
    const codes = [`${directory}/f`, `${directory}/f/a`, `${directory}/link`].map(
      (path) => failureOf(() => files.makeDirectory(path)).code,
    );
    expect(codes.slice(0, 2)).to.deep.equal(['EEXIST', 'ENOTDIR']);
    expect(codes[2]).to.match(/^it is a link to .*nowhere, which does not exist; create that folder, or remove the link$/);
    // This runs in a child process, because an endless loop in this process would never end the test.
    const module = urlOfModule('src/world/node/node-files.ts');
    const script = `import(${JSON.stringify(module)}).then(({ NodeFiles }) => new NodeFiles().makeDirectory('/proc/x/y'))`;
    const { signal, stderr } = spawnSync(process.execPath, ['-e', script], { timeout: 50_000, killSignal: 'SIGKILL' });
    expect(signal).to.equal(null);
    expect(stderr.toString()).to.match(/make directory of \/proc\/x\/y failed: E/);
  });

  it('removes large files asynchronously', async () => {
    for (const path of [`${directory}/a/b/f`, `${directory}/a`]) {
      files.makeDirectory(`${directory}/a/b`);
      files.writeFile(`${directory}/a/b/f`, 'x');
      const removed = files.removeLater(path);
      expect(files.stat(path)).not.to.equal(undefined);
      await removed;
      expect(files.stat(path)).to.equal(undefined);
    }
  });

  it('reports the result of a shared directory sync to every caller', async () => {
    files.makeDirectory(`${directory}/a`);
    const asked = [1, 2, 3].map(() => files.syncDirectory(`${directory}/a`));
    rmSync(`${directory}/a`, { recursive: true });
    const ends = await Promise.allSettled([...asked, files.syncDirectory(`${directory}/a`)]);
    expect(ends.map(({ status }) => status)).to.deep.equal(['fulfilled', 'rejected', 'rejected', 'rejected']);
    files.makeDirectory(`${directory}/a`);
    await files.syncDirectory(`${directory}/a`);
  });

  it('reports the disk space', () => {
    const { totalBytes, usableBytes } = files.space(directory);
    expect(usableBytes).to.be.greaterThan(0).and.at.most(totalBytes);
  });
});
