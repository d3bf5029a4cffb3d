/**
 * Compares the public interfaces with those of earlier releases, which `test/fixtures/surface` lists line by line. New lines are
 * allowed. `npm run surface` adds them at a release, and never removes a line.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { commandSurface } from './support/surface/commands.ts';
import { documentedDefaults } from './support/surface/defaults.ts';
import { httpSurface } from './support/surface/http.ts';
import { javaSurface } from './support/surface/java.ts';
import { librarySurface } from './support/surface/library.ts';
import { pythonSurface } from './support/surface/python.ts';

const KINDS = [
  ['commands', 'commands and flags', commandSurface],
  ['library', 'exported names and options', librarySurface],
  ['http', 'HTTP operations and fields', httpSurface],
  ['defaults', 'defaults', documentedDefaults],
  ['java', 'members of the library for Java', javaSurface],
  ['python', 'members of the library for Python', pythonSurface],
] as const;

describe('The public surface', function () {
  this.timeout(120_000);

  for (const [name, title, surface] of KINDS)
    it(`keeps the released ${title}`, async () => {
      const file = `test/fixtures/surface/${name}.txt`;
      const released: string[] = readFileSync(file, 'utf8').match(/.+/g) ?? [];
      const current = new Set(await surface());
      const gone = released.filter((line) => !current.has(line));
      expect(gone, `Users rely on these lines of ${file}; restore them in the code`).to.deep.equal([]);
      if (process.env['ADD_SURFACE'] === '1') writeFileSync(file, `${[...current].sort().join('\n')}\n`);
      else expect(released, file).not.to.have.lengthOf(0);
    });
});
