/** The executables contain Node.js without data that the broker does not use. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { removeUnusedData } from '../packaging/binary/unused-data.ts';
import { needs } from './support/skips.ts';

const SCRIPT = `[
  ...['de', 'ja', 'ar', undefined].map((language) => (1234.5).toLocaleString(language)),
  new Date(0).toLocaleString('de', { timeZone: 'Europe/Berlin', hour: 'numeric', hourCycle: 'h23' }),
  ['b', 'ä', 'a'].sort(new Intl.Collator('de').compare).join(''),
  [...new Intl.Segmenter('th', { granularity: 'word' }).segment('a b')].length,
  'é'.normalize('NFD').length,
  /^\\p{L}$/u.test('ж'),
  new URL('http://bücher.example').host,
].join()`;

describe('Node.js without unused data', () => {
  it('still runs, and formats all languages alike', function () {
    const runtime = readFileSync(process.execPath);
    // Packages of Linux distributions keep this data in a library.
    needs(this, 'a Node.js that contains the data of ICU', runtime.includes('icudt'));
    const folder = mkdtempSync(join(tmpdir(), 'blumfeld-languages-'));
    try {
      const before = runtime.length;
      removeUnusedData(runtime);
      expect(runtime.length).to.equal(before);
      const path = join(folder, 'node');
      writeFileSync(path, runtime, { mode: 0o755 });
      const text = execFileSync(path, ['-p', SCRIPT], { encoding: 'utf8', env: { LC_ALL: 'de_DE.UTF-8' } });
      expect(text).to.equal('1,234.5,1,234.5,1,234.5,1,234.5,01,aäb,3,2,true,xn--bcher-kva.example\n');
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
});
