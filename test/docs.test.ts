/** Compares docs/ with the options of the command and of the library. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { CLIENT_COMMANDS } from '../src/cli/client-commands.ts';
import { LOGGERS } from '../src/config/logger-names.ts';

const flagsIn = (text: string): string[] => [...new Set(text.match(/--[a-z][a-z-]+/g))].sort();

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
    const pages = ['README.md', 'CONTRIBUTING.md', 'CHANGELOG.md', ...readdirSync('docs').map((name) => `docs/${name}`)];
    const broken = pages
      .filter((page) => page.endsWith('.md'))
      .flatMap((page) =>
        [...readFileSync(page, 'utf8').matchAll(/\]\((?!https?:)([^)#\s]*)#([^)\s]+)\)/g)]
          .filter(([, path = '', anchor = '']) => !anchorsOf(path === '' ? page : join(dirname(page), path)).includes(anchor))
          .map(([link]) => `${page}: ${link}`),
      );
    expect(broken).to.deep.equal([]);
  });

  it('lists exactly the flags and commands of the help text in command.md', () => {
    const helpOf = (...command: string[]): string =>
      execFileSync(process.execPath, ['build/bin/main.cjs', ...command, '--help'], { encoding: 'utf8' });
    const help = helpOf();
    const document = readFileSync('docs/command.md', 'utf8');
    expect(flagsIn(document)).to.deep.equal(
      flagsIn(help + [...CLIENT_COMMANDS, 'export-quorum', 'prove'].map((name) => helpOf(name)).join('')),
    );
    const commandsIn = (text: string, mark: string) =>
      [...text.matchAll(new RegExp(`^${mark}blumfeld ([a-z]+)`, 'gm'))].map(([, name]) => name);
    expect(commandsIn(document, '## ')).to.deep.equal(commandsIn(help, ' {2}'));
  });

  it('lists exactly the broker’s loggers in settings.md', () => {
    const rows = readFileSync('docs/settings.md', 'utf8').match(/^\| `(?:root|kafka|org)[^|]*\|/gm) ?? [];
    const named = rows.flatMap((row) => [...row.matchAll(/`([^`]+)`/g)].map(([, name]) => name));
    expect(named).to.have.members(LOGGERS);
  });

  it('can rely on the help text, which lists every flag of `start`', () => {
    const help = readFileSync('src/cli/help.ts', 'utf8');
    const source = readFileSync('src/cli/start/options.ts', 'utf8');
    const options = /OPTIONS = \{([\s\S]*)\} as const/.exec(source)?.[1] ?? '';
    const flags = [...options.matchAll(/^ {2}'?([a-z-]+)'?: \{/gm)].map(([, name]) => `--${name}`);
    expect(flags).to.include('--port');
    expect(flags.filter((flag) => !help.includes(`${flag} `))).to.deep.equal([]);
  });

  it('lists every option of Broker.start in settings.md', () => {
    const declared =
      /export interface BrokerOptions \{([\s\S]*?)^\}/m.exec(readFileSync('src/broker/options.ts', 'utf8'))?.[1] ?? '';
    const options = [...declared.matchAll(/^ {2}readonly (\w+)\?/gm)].map(([, name]) => `| \`${name}\` |`);
    expect(options).to.include('| `port` |');
    const document = readFileSync('docs/settings.md', 'utf8');
    expect(options.filter((row) => !document.includes(row))).to.deep.equal([]);
  });
});
