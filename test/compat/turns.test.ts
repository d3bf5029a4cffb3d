/** Tests that each folder of compat/ has a turn in CI, or a reason in the README why it has none. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { expect } from 'chai';

/** The command fails if a turn names a suite that its folder does not have. */
function foldersInTurns(): readonly string[] {
  const lines = execFileSync('compat/run', ['list'], { encoding: 'utf8' }).trim().split('\n');
  return [...new Set(lines.filter((line) => !line.startsWith('fixed ')).map((line) => line.split(' ')[1] ?? ''))];
}

function foldersWithReasons(): readonly string[] {
  const table = /^\| in no turn \|.*\n(?:\|.*\n)+/m.exec(readFileSync('compat/README.md', 'utf8'))?.[0] ?? '';
  const cells = [...table.matchAll(/^\| (`[^|]+) \| \S/gm)].map(([, cell = '']) => cell);
  return cells.flatMap((cell) => cell.replaceAll('`', '').split(', '));
}

describe('the turns of CI', () => {
  it('contain each folder of compat/, unless the README gives a reason', () => {
    const folders = readdirSync('compat', { withFileTypes: true }).filter((entry) => entry.isDirectory());
    expect([...foldersInTurns(), ...foldersWithReasons()]).to.have.members(folders.map(({ name }) => name));
  });
});
