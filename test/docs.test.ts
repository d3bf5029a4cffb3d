/** Checks the links of the manual's pages, and compares them with the command and the library. */
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { listFolder } from '../packaging/folders.ts';
import { loadAllCommands } from '../src/cli/commands.ts';
import { listSupportedOptions, TOOL_FLAGS } from '../src/cli/kafka-tools/tool-flags.ts';
import { LOGGERS } from '../src/config/logger-names.ts';
import { BROKER_CONFIGS } from '../src/wire/generated/configs.ts';
import { readReferencePages } from './support/examples.ts';
import { brokenLinks, filesIn, linksOfCode, linksOfPage, withoutCodeBlocks } from './support/links.ts';

const INDEX = 'docs/README.md';

const codeFiles = ['src', 'clients', 'packaging'].flatMap(filesIn).filter((path) => /\.(?:tsx?|mjs|java|py)$/.test(path));

const isPage = (path: string): boolean => path.endsWith('.md');

describe('docs/', () => {
  it('has only links to existing files and headings, as have all other pages', () => {
    const folders = ['docs', 'clients', 'compat', 'packaging', 'protocol', 'src', 'test'];
    const links = [...listFolder('.'), ...folders.flatMap(filesIn)].filter(isPage).flatMap(linksOfPage);
    expect(links).to.deep.include({ from: 'README.md', path: INDEX, anchor: 'guides' });
    expect(brokenLinks(links)).to.deep.equal([]);
  });

  it('has the pages and headings that messages and comments name', () => {
    const links = codeFiles.flatMap(linksOfCode);
    expect(links).to.deep.include({
      from: 'src/library/broker-options.ts',
      path: 'docs/reference/testing.md',
      anchor: 'requests',
    });
    expect(brokenLinks(links)).to.deep.equal([]);
  });

  it('quotes only messages that exist in the headings of troubleshooting.md', () => {
    const messages = readFileSync('docs/troubleshooting.md', 'utf8').match(/(?<=^### `).*(?=`$)/gm) ?? [];
    expect(messages).to.include('Port ... is in use by another process');
    const texts = codeFiles.map((path) => readFileSync(path, 'utf8'));
    const exists = (message: string): boolean =>
      texts.some((text) => message.split('...').every((part) => text.includes(part.trim())));
    expect(messages.filter((message) => !exists(message))).to.deep.equal([]);
  });

  it('lists every page in its index', () => {
    const listed = linksOfPage(INDEX).map(({ path }) => path);
    expect([INDEX, ...listed]).to.include.members(filesIn('docs').filter(isPage));
  });

  it('describes each command on a page of at most 2,000 words, which mentions only flags that exist', async () => {
    const commands = await loadAllCommands();
    const headingPattern = /(?<=^##? blumfeld )[a-z][a-z-]+/gm;
    const pages = [...readReferencePages()].filter(([, text]) => text.match(headingPattern) !== null);
    expect(pages.flatMap(([, text]) => text.match(headingPattern))).to.have.members(['completion', ...commands.keys()]);
    expect(pages.filter(([, text]) => text.trim().split(/\s+/).length > 2000).map(([name]) => name)).to.deep.equal([]);

    const toolFlags = Object.values(TOOL_FLAGS).flatMap(({ options }) => listSupportedOptions(options));
    const commandFlags = [...commands.values()].flatMap(({ flags }) => Object.keys(flags));
    const prose = pages.map(([, text]) => withoutCodeBlocks(text)).join('\n');
    expect(['help', 'version', 'licenses', ...toolFlags, ...commandFlags]).to.include.members([
      ...new Set(prose.match(/(?<=[ `]--)[a-z][a-z-]+/g)),
    ]);
  });

  it('lists and counts the defaults that differ from Apache Kafka’s in defaults.md', () => {
    const differing = BROKER_CONFIGS.filter(({ development }) => development !== undefined);
    const rows = [...readFileSync('docs/reference/defaults.md', 'utf8').matchAll(/^\| `(.+)` \| (\d+) \| (\d+) \|$/gm)];
    const expanded = (name: string): string[] =>
      name.includes('*') ? ['consumer', 'share', 'streams'].map((type) => name.replace('*', type)) : [name];
    const listed = rows.flatMap(([, names = '', ofKafka, here]) =>
      names
        .split('`, `')
        .flatMap(expanded)
        .map((name) => [name, ofKafka, here]),
    );
    expect(listed).to.have.deep.members(differing.map((config) => [config.name, config.default, config.development]));
    for (const page of ['README.md', 'docs/reference/defaults.md'])
      expect(/(\d+) defaults/.exec(readFileSync(page, 'utf8'))?.[1], page).to.equal(String(differing.length));
  });

  it('lists exactly the broker’s loggers in settings.md', () => {
    const rows = readFileSync('docs/reference/settings.md', 'utf8').match(/^\| `(?:root|kafka|org)\b[^|]*\|/gm) ?? [];
    const named = rows.flatMap((row) => [...row.matchAll(/`([^`]+)`/g)].map(([, name]) => name));
    expect(named).to.have.members(LOGGERS);
  });
});
