/** Runs git in a repository that a test has made, also for a user who has not configured git. */
import { execFileSync, spawnSync } from 'node:child_process';
import type { Context } from 'mocha';
import { needs } from './skips.ts';

const IDENTITY = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgSign=false'];

export function needsGit(context: Context): void {
  needs(context, 'Git', spawnSync('git', ['--version']).status === 0);
}

export function gitIn(folder: string): (...args: string[]) => Buffer {
  return (...args) => execFileSync('git', [...IDENTITY, ...args], { cwd: folder, stdio: 'pipe' });
}
