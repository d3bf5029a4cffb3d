/** Compares docs/ with the options of the command and of the library. */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { allCommands } from '../src/cli/commands.ts';
import { LOGGERS } from '../src/config/logger-names.ts';

/** Returns the anchors that GitHub generates for the headings of a page. */
function anchorsOf(path: string): string[] {
  const text = readFileSync(path, 'utf8').replaceAll(/^```[\s\S]*?^```/gm, '');
  const heading = (line: string): string =>
    line
      .toLowerCase()
      .replaceAll(/[^\w\s-]/g, '')
      .trim()
      .replaceAll(' ', '-');
  return [...text.matchAll(/^#+ (.*)$/gm)].map(([, line = '']) => heading(line));
}

describe('docs/', () => {
  it('contains only links to existing headings', () => {
    const pages = [
      'README.md',
      'CONTRIBUTING.md',
      'CHANGELOG.md',
      ...readdirSync('docs', { recursive: true, encoding: 'utf8' }).map((name) => `docs/${name}`),
    ];
    const broken = pages
      .filter((page) => page.endsWith('.md'))
      .flatMap((page) =>
        [...readFileSync(page, 'utf8').matchAll(/\]\((?!https?:)([^)#\s]*)#([^)\s]+)\)/g)]
          .filter(([, path = '', anchor = '']) => !anchorsOf(path === '' ? page : join(dirname(page), path)).includes(anchor))
          .map(([link]) => `${page}: ${link}`),
      );
    expect(broken).to.deep.equal([]);
  });

  it('has a section for each command in command.md, and mentions only flags that exist', async () => {
    const commands = await allCommands();
    const document = readFileSync('docs/reference/command.md', 'utf8');
    const headings = document.match(/(?<=^## blumfeld )[a-z][a-z-]+/gm);
    expect(headings).to.deep.equal([...commands.keys(), 'kafka-topics', 'completion']);
    const known = ['help', 'version', 'licenses', ...[...commands.values()].flatMap(({ flags }) => Object.keys(flags))];
    expect(known).to.include.members([...new Set(document.match(/(?<=[ `]--)[a-z][a-z-]+/g))]);
  });

  it('lists exactly the broker’s loggers in settings.md', () => {
    const rows = readFileSync('docs/reference/settings.md', 'utf8').match(/^\| `(?:root|kafka|org)[^|]*\|/gm) ?? [];
    const named = rows.flatMap((row) => [...row.matchAll(/`([^`]+)`/g)].map(([, name]) => name));
    expect(named).to.have.members(LOGGERS);
  });
});
