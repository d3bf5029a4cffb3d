/** Generates the manual's tables of flags from the declarations of the commands. */
import { CLIENT_FLAGS } from '../../src/cli/client/command.ts';
import type { Command } from '../../src/cli/framework/command.ts';
import type { Flag } from '../../src/cli/framework/flags.ts';
import { formatFlagDefault, formatFlagDescription, formatFlagUsage } from '../../src/cli/framework/help.ts';
import { withPart } from './generated-part.ts';

type Commands = ReadonlyMap<string, Command>;
type Row = readonly [flag: string, effect: string, usual?: string | undefined];

const term = ([name, flag]: [string, Flag]): string => `\`${formatFlagUsage(name, flag)}\``;
const rowOf = ([name, flag]: [string, Flag]): Row => [term([name, flag]), formatFlagDescription(flag), formatFlagDefault(flag)];

function table(rows: readonly Row[]): string {
  const titles = rows.some(([, , usual]) => usual !== undefined) ? ['flag', 'effect', 'default'] : ['flag', 'effect'];
  const line = (cells: readonly (string | undefined)[]): string =>
    `|${titles.map((_, at) => ` ${cells[at]?.replaceAll('|', '\\|') ?? ''} |`.replace(/^ +/, ' ')).join('')}`;
  return [line(titles), `|${'---|'.repeat(titles.length)}`, ...rows.map(line)].join('\n');
}

/** Returns the text of docs/reference/command.md with updated tables. A shared flag is described where it first appears. */
export function withCommandFlags(document: string, commands: Commands): string {
  const common = '[as for all commands for any cluster](#flags-of-the-commands-for-any-cluster)';
  const described = new Map<Flag, string>(Object.values(CLIENT_FLAGS).map((flag) => [flag, common]));
  let text = withPart(document, 'common flags', table(Object.entries(CLIENT_FLAGS).map(rowOf)));
  for (const [name, command] of commands) {
    const places = Map.groupBy(Object.entries(command.flags), ([, flag]) => described.get(flag) ?? '');
    const own = places.get('') ?? [];
    const shared = [...places]
      .filter(([place]) => place !== '')
      .map(([place, flags]): Row => [flags.map(term).join(', '), place]);
    text = withPart(text, `flags of ${name}`, table([...own.map(rowOf), ...shared]));
    for (const [, flag] of own) described.set(flag, `as for \`blumfeld ${name}\``);
  }
  return text;
}

/** Updates the tables between marks such as `<!-- prove --json --junit -->`, which name a command and some of its flags. */
export function withSomeFlags(document: string, commands: Commands): string {
  let text = document;
  for (const [, mark = '', name = '', names = ''] of document.matchAll(/<!-- (([a-z-]+)((?: --[a-z-]+)+)) -->/g)) {
    const rows = names
      .split(' --')
      .slice(1)
      .map((one) => {
        const flag = commands.get(name)?.flags[one];
        if (flag === undefined) throw new Error(`blumfeld ${name} has no flag --${one}`);
        return rowOf([one, flag]);
      });
    text = withPart(text, mark, table(rows));
  }
  return text;
}
