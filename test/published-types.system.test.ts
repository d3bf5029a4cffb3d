/** The bundling of the package's types. `package.system.test.ts` compiles programs against the result. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { bundleTypes } from '../packaging/types.ts';

/** Returns the bundle of a class with this member, or the message of the failed build. */
async function bundled(member: string): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-types-'));
  try {
    const imports = "import type { Log, Broker as Namesake } from './log.ts';\n";
    const broker = `export declare class Broker {\n${member}\n    stop(): void;\n}\n`;
    writeFileSync(join(folder, 'published.d.ts'), `${imports}${broker}`);
    writeFileSync(join(folder, 'log.d.ts'), 'export declare class Log {\n}\nexport interface Broker {\n}\n');
    writeFileSync(join(folder, 'deprecated.d.ts'), '');
    await bundleTypes(folder, folder);
    return readFileSync(join(folder, 'library.d.ts'), 'utf8');
  } catch (error) {
    return String(error);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

describe('the published types', () => {
  it('fail the build if they refer to a type that is not published', async () => {
    expect(await bundled('    get log(): Log;')).to.include('Broker refers to Log');
  });

  it('fail the build even if that type has the name of a published one', async () => {
    expect(await bundled('    other: Namesake;')).to.match(/Broker\S* refers to Broker/);
  });

  it('leave out internal members and their types', async () => {
    const text = await bundled('    /** @internal For the cluster. */\n    open(o: {\n        log: Log;\n    }): void;');
    expect(text).to.include('stop(): void');
    expect(text).not.to.match(/Log|open|cluster/);
  });

  it('have fewer than 3,000 lines', () => {
    expect(readFileSync('build/bin/types/library.d.ts', 'utf8').split('\n')).to.have.lengthOf.below(3000);
  });
});
