/** Tests the end of a test run: open handles and child processes must not keep it alive. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect } from 'chai';
import { urlOfModule } from './support/locations.ts';

const END_OF_RUN = urlOfModule('test/support/end-of-run.ts');
const OWN_CHILDREN = urlOfModule('test/support/own-children.ts');

async function ended(
  program: string,
): Promise<{ readonly code: number | null; readonly stdout: string; readonly stderr: string }> {
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program]);
  const said = { stdout: '', stderr: '' };
  child.stdout.on('data', (chunk: Buffer) => void (said.stdout += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => void (said.stderr += chunk.toString()));
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, ...said };
}

describe('a test run', () => {
  const giveUp = `import { endWithin } from '${END_OF_RUN}'; endWithin(50);`;

  it('fails and names the open handles if there are any', async () => {
    const { code, stderr } = await ended(`${giveUp} setInterval(() => undefined, 1000);`);
    expect(code).to.equal(1);
    expect(stderr).to.match(/^Still there 50 ms after the last test: .*Timeout/);
  });

  it('fails although Mocha sets the exit code of its passed tests', async () => {
    const likeMocha = `process.on('exit', () => void (process.exitCode = 0));`;
    expect((await ended(`${giveUp} ${likeMocha} setInterval(() => undefined, 1000);`)).code).to.equal(1);
  });

  it('succeeds if no handle is open', async () => {
    expect(await ended(giveUp)).to.deep.equal({ code: 0, stdout: '', stderr: '' });
  });

  it('reports the open handles of a test file before the next file runs in the same process', async () => {
    const looks = `
      import { createServer } from 'node:net';
      import { nothingIsLeft } from '${END_OF_RUN}';
      const own = process.getActiveResourcesInfo();
      const open = createServer();
      await new Promise((resolve) => open.listen(0, '127.0.0.1', resolve));`;
    const left = await ended(
      `${looks} await nothingIsLeft(own, 50).catch(({ message }) => process.stdout.write(message)); open.close();`,
    );
    expect(left.stdout).to.match(/^Still there 50 ms after the last test: TCPServerWrap\. /);
    const soonGone = await ended(`${looks} setTimeout(() => open.close(), 50).unref(); await nothingIsLeft(own, 20_000);`);
    expect(soonGone).to.deep.equal({ code: 0, stdout: '', stderr: '' });
  });

  it('terminates its child processes', async () => {
    // Both processes write to the same output, which therefore closes only when both have exited.
    const { code } = await ended(`
      import { spawn } from 'node:child_process';
      import { endsWithThis } from '${OWN_CHILDREN}';
      const forever = ['--eval', 'setInterval(() => undefined, 1000)'];
      endsWithThis(spawn(process.execPath, forever, { stdio: ['ignore', 'inherit', 'inherit'] })).once('spawn', () => process.exit(7));
    `);
    expect(code).to.equal(7);
  });
});
