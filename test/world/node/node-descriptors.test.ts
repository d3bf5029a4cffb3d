import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { OpenFile } from '../../../src/world/files.ts';
import { type NodeFile, NodeFiles } from '../../../src/world/node/node-files.ts';
import { urlOfModule } from '../../support/locations.ts';
import { asOnWindows } from '../../support/windows-disk.ts';
import { needs } from '../../support/skips.ts';

function textOf(file: OpenFile): string {
  const bytes = Buffer.alloc(10);
  return bytes.toString('utf8', 0, file.read(bytes, 0));
}

describe('a file that has given up its descriptor', function () {
  this.timeout(60_000);
  const files = new NodeFiles();
  let folder: string;
  let file: NodeFile;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-suspended-'));
    mkdirSync(`${folder}/a`);
    writeFileSync(`${folder}/a/file`, 'first');
    file = files.open(`${folder}/a/file`, 'write') as NodeFile;
    expect(file.suspend()).to.equal(true);
  });

  afterEach(() => {
    file.close();
    rmSync(folder, { recursive: true });
  });

  const changes: Readonly<Record<string, () => void | Promise<void>>> = {
    'it is renamed': () => files.rename(`${folder}/a/file`, `${folder}/a/other`),
    'its directory is renamed': () => files.rename(`${folder}/a`, `${folder}/b`),
    'it is replaced': () => files.replaceFile(`${folder}/a/file`, 'second'),
    'it is removed': () => files.remove(`${folder}/a/file`),
    'its directory is removed': () => files.removeLater(`${folder}/a`),
  };
  for (const [what, change] of Object.entries(changes))
    it(`is still the same file after ${what}`, async () => {
      await change();
      file.suspend();
      expect(textOf(file)).to.equal('first');
    });

  it('lets Windows rename its directory when a running read has ended', async () => {
    const restore = asOnWindows({ operation: 'sync', code: 'EPERM' });
    try {
      const read = file.readLater(Buffer.alloc(5), 0);
      const busy = files.busy(`${folder}/a`);
      expect(busy).not.to.equal(undefined);
      await Promise.all([read, busy]);
      expect(files.busy(`${folder}/a`)).to.equal(undefined);
      files.rename(`${folder}/a`, `${folder}/b`);
      expect(textOf(file)).to.equal('first');
    } finally {
      restore();
    }
  });

  it('is read even if other code has taken all descriptors', function () {
    needs(this, 'ulimit', process.platform !== 'win32');
    const program = `
      import { openSync } from 'node:fs';
      import { NodeFiles } from '${urlOfModule('src/world/node/node-files.ts')}';
      const files = new NodeFiles();
      const path = process.argv[1];
      const open = () => Array.from({ length: 100 }, () => files.open(path, 'read'));
      const first = open();
      try { for (;;) openSync(path); } catch {}
      const sizes = await Promise.all([...first, ...open()].map((file) => file.readLater(Buffer.alloc(9), 0)));
      process.exit(sizes.filter((size) => size !== 5).length + files.readFile(path).length - 5);`;
    const node = [process.execPath, '--input-type=module', '-e', program, `${folder}/a/file`];
    expect(execFileSync('sh', ['-c', 'ulimit -n 256 && exec "$@"', 'sh', ...node], { encoding: 'utf8' })).to.equal('');
  });
});
