/** The system's error is given, because root may open every file. compat/containers has a real volume of another user. */
import { chownSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { createStorageFailure } from '../../../src/world/node/node-failures.ts';
import { needsLinux } from '../../support/skips.ts';

describe('The message of EACCES', () => {
  let folder: string;
  beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'blumfeld-owner-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  const messageFor = (path: string): string => createStorageFailure('open', path, { code: 'EACCES' }).message;

  it('names both users and the line for Compose, if the path or its nearest parent belongs to another user', function () {
    needsLinux(this, 'the test uses its user ids');
    const user = process.geteuid?.();
    const { owned, owner } = user === 0 ? { owned: folder, owner: 1001 } : { owned: '/usr', owner: 0 };
    if (user === 0) chownSync(folder, owner, 0);
    for (const path of [owned, `${owned}/orders-0/new.log`])
      expect(messageFor(path))
        .to.contain(`${owned} belongs to user ${owner}, but this process runs as user ${user}`)
        .and.contain(`user: "${owner}:0"`);
  });

  it('names no user if the process owns the path', () => {
    expect(messageFor(folder)).to.equal(`open of ${folder} failed: EACCES`);
  });
});
