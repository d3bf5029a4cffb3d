/** Generates the manual's lists of flags from the declarations of the commands. */
import { CLIENT_FLAGS } from '../../src/cli/client/command.ts';
import type { Command } from '../../src/cli/framework/command.ts';
import type { Flag } from '../../src/cli/framework/flags.ts';
import { formatFlagDefault, formatFlagDescription, formatFlagUsage } from '../../src/cli/framework/help.ts';
import { withPart } from './generated-part.ts';

type NamedFlag = readonly [name: string, flag: Flag];

const formatNames = (flags: readonly NamedFlag[]): string => flags.map(([name]) => `\`--${name}\``).join(', ');

function formatTable(flags: readonly NamedFlag[]): string {
  const rows = flags.map(([name, flag]) => {
    const usual = formatFlagDefault(flag);
    const cells = [`\`${formatFlagUsage(name, flag)}\``, `${formatFlagDescription(flag)}${usual ? `. Default: ${usual}` : ''}`];
    return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  });
  return ['| flag | effect |', '|---|---|', ...rows].join('\n');
}

/**
 * Returns the pages of the reference, by their file names, with updated flags. The mark `flags of COMMAND` gets a table, and
 * `flag names of COMMAND` only the names. A shared flag is described in the first table that has it.
 */
export function withCommandFlags(
  pages: ReadonlyMap<string, string>,
  commands: ReadonlyMap<string, Command>,
): ReadonlyMap<string, string> {
  const updated = new Map(pages);
  const findPage = (mark: string): string | undefined => [...pages].find(([, text]) => text.includes(`<!-- ${mark} -->`))?.[0];

  function write(mark: string, content: string): string {
    const page = findPage(mark);
    if (page === undefined) throw new Error(`no page of the reference has <!-- ${mark} -->`);
    updated.set(page, withPart(updated.get(page) ?? '', mark, content));
    return page;
  }

  const commonPage = write('common flags', formatTable(Object.entries(CLIENT_FLAGS)));
  const placeByFlag = new Map<Flag, string>(Object.values(CLIENT_FLAGS).map((flag) => [flag, `[any cluster](${commonPage})`]));

  for (const [name, command] of commands) {
    const flags = Object.entries(command.flags);
    if (findPage(`flags of ${name}`) === undefined) {
      write(`flag names of ${name}`, `Flags: ${formatNames(flags)}.`);
      continue;
    }

    const ownFlags = flags.filter(([, flag]) => !placeByFlag.has(flag));
    const flagsByPlace = Map.groupBy(flags, ([, flag]) => placeByFlag.get(flag));
    const sentences = [...flagsByPlace].flatMap(([place, shared]) => (place ? [`As for ${place}: ${formatNames(shared)}.`] : []));
    const page = write(`flags of ${name}`, `${formatTable(ownFlags)}\n\n${sentences.join('\n')}`.trimEnd());
    for (const [, flag] of ownFlags) placeByFlag.set(flag, `[\`${name}\`](${page})`);
  }
  return updated;
}
