/** A shell may stay in a folder that was deleted, as by `git switch`. */
import { spawnSync } from 'node:child_process';
import { expect } from 'chai';
import { MAIN } from '../support/child-broker.ts';
import { useProjectFolder } from '../support/project-folder.ts';
import { needsLinux } from '../support/skips.ts';

describe('in a deleted working folder', function () {
  this.timeout(30_000);
  const { at } = useProjectFolder();

  for (const command of ['status', 'stop', 'start --port 0 --no-control', 'start -d --port 0 --no-control'])
    it(`${command} names the cause`, function () {
      needsLinux(this, 'a working folder that can be deleted');
      const script = `mkdir gone && cd gone && rmdir ../gone && exec "$NODE" "$MAIN" ${command}`;
      const env = { PATH: process.env['PATH'], TMPDIR: at(''), NODE: process.execPath, MAIN };
      const { status, stderr } = spawnSync('sh', ['-c', script], { cwd: at(''), env, encoding: 'utf8', timeout: 25_000 });

      expect(stderr).to.match(/^blumfeld: the working folder was deleted; use cd .*\n$/);
      expect(status).to.be.above(0);
    });
});
