/** A command that meets a full disk says so, fails, and leaves nothing that hinders the next attempt. */
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { expect } from 'chai';
import { MAIN } from '../support/child-broker.ts';
import { useProjectFolder } from '../support/project-folder.ts';
import { needs } from '../support/skips.ts';

const LOCAL = '--host 127.0.0.1 --port 0 --no-control';

describe('on a full disk', function () {
  this.timeout(90_000);
  const { at, run } = useProjectFolder();

  beforeEach(function () {
    const canMount =
      process.platform === 'linux' && spawnSync('unshare', ['-rm', 'mount', '-t', 'tmpfs', 'x', at('')]).status === 0;
    needs(this, 'a mount namespace', canMount);
    fs.mkdirSync(at('disk'));
  });

  /** Runs a script on a disk of its own. There, `fill N` leaves room for N small files, and `free` ends that. */
  function runScript(script: string): string {
    const prelude = `mount -t tmpfs -o size=2m x disk && cd disk || exit
      blumfeld() { "$NODE" "$MAIN" "$@"; echo "exit code $?" >&2; }
      fill() { cat /dev/zero > filler 2> /dev/null; truncate -s -$(($1 * $(getconf PAGESIZE))) filler; }
      free() { rm filler; }`;
    const env = { PATH: process.env['PATH'], TMPDIR: at(''), NODE: process.execPath, MAIN };
    return spawnSync('unshare', ['-rm', 'sh', '-c', `${prelude}\n${script}`], { cwd: at(''), env, encoding: 'utf8' }).stderr;
  }

  it('init leaves no empty file', async () => {
    const { stdout } = await run('start -d');
    const init = `blumfeld init --bootstrap-server ${/ready on (\S+?:\d+)/.exec(stdout)?.[1]}`;
    expect(runScript(`fill 0; ${init}; free; ${init}`)).to.match(/ENOSPC.*\nexit code 1\nexit code 0\n$/);
  });

  for (const [freeFileCount, message] of [
    [0, '.gitignore failed: ENOSPC (the disk is full; free some space)'],
    [2, 'blumfeld.log, as on a full disk'],
    [4, 'tls-ca.pem.tmp failed: ENOSPC'],
  ] as const)
    it(`start --detach names the cause, and works later: ${message}`, () => {
      const start = `blumfeld start -d ${LOCAL} --tls auto`;
      const stderr = runScript(`fill ${freeFileCount}; ${start}; free; ${start}; blumfeld stop --delete; ls -A >&2`);
      expect(stderr)
        .to.include(message)
        .and.match(/\nexit code 1\nexit code 0\nexit code 0\n$/);
    });

  it('export-quorum leaves no half of its folders', async () => {
    await run('start');
    const command = 'blumfeld export-quorum data --controllers 100@localhost:9093 --to quorum';
    expect(runScript(`cp -r ../data .; fill 1; ${command}; free; ${command}`)).to.match(/ENOSPC.*\nexit code 1\nexit code 0\n$/);
  });

  it('a command whose result is its output fails', async () => {
    await run('start');
    const { stdout } = await run('start -d --data-dir running --topic a');
    const explain = `explain topic a --bootstrap-server ${/ready on (\S+?:\d+)/.exec(stdout)?.[1]}`;
    const commands = [explain, '--version', 'verify ../data', 'dump ../data/__cluster_metadata-0/00000000000000000000.log'];
    expect(runScript(`fill 0; ${commands.map((command) => `blumfeld ${command} > output`).join('; ')}`)).to.match(
      /^(?:blumfeld: Standard output cannot be written: ENOSPC.*\nexit code 1\n){4}$/,
    );
  });
});
