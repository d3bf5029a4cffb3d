/** Runs `.github/nightly-folders` with a fake `gh`, which knows a run of one commit. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';

const FAKE = `#!/bin/sh
case "$*" in
  *'--commit tested --status completed'*) echo runs/1 ;;
  *'--commit refused '*) exit 1 ;;
esac
`;

describe('the nightly workflow', function () {
  this.timeout(60_000);
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-nightly-'));
    writeFileSync(join(folder, 'gh'), FAKE, { mode: 0o755 });
  });
  after(() => rmSync(folder, { recursive: true }));

  function listFolders(event: string, commit: string): unknown {
    const env = { PATH: `${folder}:/usr/bin:/bin`, GITHUB_EVENT_NAME: event, GITHUB_SHA: commit };
    const { stdout, status } = spawnSync('.github/nightly-folders', { env, encoding: 'utf8' });
    return status === 0 ? JSON.parse(stdout) : 'failed';
  }

  it('runs the folders only in the first night after a commit', () => {
    expect(listFolders('schedule', 'new')).to.include.members(['java', 'older-clients']);
    expect(listFolders('schedule', 'tested')).to.deep.equal([]);
  });

  it('runs them for the same commit when it is started by hand', () => {
    expect(listFolders('workflow_dispatch', 'tested')).to.include.members(['java', 'older-clients']);
  });

  it('fails if GitHub does not list the earlier runs', () => {
    expect(listFolders('schedule', 'refused')).to.equal('failed');
  });
});
