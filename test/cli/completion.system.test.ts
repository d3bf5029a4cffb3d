/** `blumfeld completion` in bash. */
import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import { COMMAND_LOADERS } from '../../src/cli/commands.ts';

const MAIN = 'build/bin/main.cjs';
const ADVICE = 'eval "$(blumfeld completion bash)"';

/** Returns the completions of bash for a line. */
function offered(...words: string[]): string[] {
  const script = `blumfeld() { "${process.execPath}" ${MAIN} "$@"; }
${ADVICE}
COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _blumfeld; echo "\${COMPREPLY[*]}"`;
  return execFileSync('bash', ['-c', script, 'bash', 'blumfeld', ...words], { encoding: 'utf8' })
    .trim()
    .split(' ');
}

describe('blumfeld completion', () => {
  it('completes commands, subcommands and flags', () => {
    expect(offered('')).to.include.members(['start', 'completion', ...COMMAND_LOADERS.keys()]);
    expect(offered('topic', 'd')).to.deep.equal(['describe', 'delete']);
    expect(offered('config', 'set', '')).to.deep.equal(['topic', 'broker', 'group']);
    expect(offered('consume', 'orders', '--fo')).to.deep.equal(['--follow', '--format']);
    expect(offered('prove', '--ch')).to.deep.equal(['--check']);
  });

  it('leaves files and other values to the shell', () => {
    expect(offered('dump', '')).to.deep.equal(['']);
    expect(offered('start', '--data-dir', '')).to.deep.equal(['']);
  });

  it('advises the line with which these tests load it', () => {
    expect(execFileSync(process.execPath, [MAIN, 'completion', 'bash'], { encoding: 'utf8' })).to.include(ADVICE);
  });

  it('answers --help', () => {
    expect(execFileSync(process.execPath, [MAIN, 'completion', '--help'], { encoding: 'utf8' })).to.include('completion zsh');
  });

  it('completes kafka-storage', () => {
    expect(offered('kafka-st')).to.deep.equal(['kafka-storage']);
    expect(offered('kafka-storage', 'f')).to.deep.equal(['format', 'feature-dependencies']);
    expect(offered('kafka-storage', 'format', '--c')).to.deep.equal(['--cluster-id', '--config']);
  });

  it('prints a script for zsh, and names the supported shells if another shell is requested', () => {
    expect(() => execFileSync(process.execPath, [MAIN, 'completion', 'fish'], { stdio: 'pipe' })).to.throw('completion zsh');
    expect(execFileSync(process.execPath, [MAIN, 'completion', 'zsh'], { encoding: 'utf8' })).to.match(/^#compdef blumfeld\n/);
  });
});
