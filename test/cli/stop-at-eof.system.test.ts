/** `--stop-at-eof` and `--temporary`: brokers of another program end with that program, and leave no files behind. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect } from 'chai';
import { MAIN } from '../support/child-broker.ts';
import { endsWithThis } from '../support/own-children.ts';

const FLAGS = ['--port', '0', '--control', '0', '--temporary', '--stop-at-eof'];

/** Starts its arguments as a command, and keeps a pipe to the command's standard input. */
const PROGRAM = `require('child_process').spawn(process.execPath, process.argv.slice(1), { stdio: ['pipe', 'inherit', 'inherit'] })`;

describe('--stop-at-eof and --temporary', function () {
  this.timeout(60_000);
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-eof-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const start = (...args: string[]): ChildProcess =>
    endsWithThis(spawn(process.execPath, args, { env: { ...process.env, TMPDIR: folder }, stdio: 'pipe' }));

  async function untilReady({ stdout }: ChildProcess): Promise<void> {
    if (stdout === null) throw new Error('no pipe');
    const [line] = (await once(createInterface(stdout), 'line')) as [string];
    expect(line).to.match(/^blumfeld is ready on /);
    expect(readdirSync(folder)).to.have.lengthOf(1);
  }

  for (const command of ['start', 'cluster']) {
    it(`ends 'blumfeld ${command}' with the program that started it, even if that program is killed`, async () => {
      const program = start('-e', PROGRAM, MAIN, command, ...FLAGS);
      await untilReady(program);
      program.kill('SIGKILL');
      // The streams close when every process that has inherited them has ended.
      await once(program, 'close');
      expect(readdirSync(folder)).to.deep.equal([]);
    });

    it(`shuts 'blumfeld ${command}' down cleanly when a signal arrives together with the end of its input`, async () => {
      const child = start(MAIN, command, ...FLAGS);
      await untilReady(child);
      child.stdin?.end();
      child.kill('SIGTERM');
      expect(await once(child, 'close')).to.deep.equal([0, null]);
      expect(readdirSync(folder)).to.deep.equal([]);
    });
  }

  it('ends while its input is still open, when a signal arrives', async () => {
    const child = start(MAIN, 'start', ...FLAGS);
    await untilReady(child);
    child.kill('SIGTERM');
    expect(await once(child, 'close')).to.deep.equal([0, null]);
  });

  it('does not combine --temporary with a data directory', async () => {
    const child = start(MAIN, 'start', '--temporary', '--data-dir', folder);
    const [message] = (await once(child.stderr as NonNullable<typeof child.stderr>, 'data')) as [Buffer];
    expect(message.toString()).to.equal(
      `blumfeld: --temporary deletes the data at the end; leave it out to keep the data in ${folder}\n`,
    );
    expect(await once(child, 'close')).to.deep.equal([1, null]);
  });
});
