/** Commands in messages: a shell passes on exactly the words that they consist of. */
import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import { formatShellCommand } from '../../src/basics/shell-command.ts';

describe('commands to copy', () => {
  it('preserve names with any characters', () => {
    const words = ['billing', 'it\'s $(date) `id` \\ "a"; b', '', 'User:CN=ann,O=shop', '*'];
    const printed = execFileSync('sh', ['-c', formatShellCommand('printf', '%s\\n', ...words)]).toString();
    expect(printed).to.equal(words.map((word) => `${word}\n`).join(''));
    expect(formatShellCommand('kafka-acls', '--group', 'billing')).to.equal('kafka-acls --group billing');
  });
});
