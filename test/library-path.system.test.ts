/** The executables for Linux find libatomic in their own folder. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { readOwnLibatomic } from '../packaging/binary/libatomic.ts';
import { LIBATOMIC, setLibraryPathToOwnFolder } from '../packaging/image/library-path.ts';
import { needs } from './support/skips.ts';

describe('Node.js with its own folder as the library path', () => {
  it("loads the libatomic beside it, and otherwise the system's", function () {
    const runtime = readFileSync(process.execPath);
    needs(this, 'a Node.js that loads libatomic', runtime.includes(`\0${LIBATOMIC}\0`));
    const folder = realpathSync(mkdtempSync(join(tmpdir(), 'blumfeld-library-path-')));
    try {
      const node = join(folder, 'node');
      setLibraryPathToOwnFolder(runtime);
      writeFileSync(node, runtime, { mode: 0o755 });
      const listLibraries = (): string[] =>
        execFileSync(node, ['-p', 'process.report.getReport().sharedObjects.join()'], { encoding: 'utf8' }).trim().split(',');

      expect(listLibraries()).not.to.include(join(folder, LIBATOMIC));
      writeFileSync(join(folder, LIBATOMIC), readOwnLibatomic(node).content);
      expect(listLibraries()).to.include(join(folder, LIBATOMIC));
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
});
