/** What follows from the declaration of a command: its values and its help. */
import { expect } from 'chai';
import { parseArguments } from '../../src/cli/framework/arguments.ts';
import { loadAllCommands } from '../../src/cli/commands.ts';
import { repeatableFlag, valueFlag, booleanFlag, createIntegerParser } from '../../src/cli/framework/flags.ts';
import { formatCommandHelp } from '../../src/cli/framework/help.ts';
import { formatMainHelp } from '../../src/cli/framework/main-help.ts';

const PAINT = {
  positionalChoices: [['wall', 'door']],
  usage: 'ROOM',
  description: 'paints a `ROOM`',
  flags: {
    dry: booleanFlag('waits until [the paint](paint.md) is dry', { onlyForSubcommand: 'door' }),
    colour: valueFlag('NAME', 'the colour', { defaultDescription: 'as before' }),
    coats: valueFlag('N', 'number of coats', { parse: createIntegerParser(1, 3), default: '2' }),
    'leave-out-window': repeatableFlag('NUMBER', 'window to leave out', { parse: createIntegerParser() }),
  },
};

describe('the declaration of a command', () => {
  const parsed = (...args: string[]) => parseArguments('paint', PAINT, args);

  it('gives each flag a value of its type', () => {
    const values: { dry: boolean; colour: string | undefined; coats: number } = parsed().values;
    expect(values).to.deep.equal({ dry: false, colour: undefined, coats: 2, 'leave-out-window': [] });
    const all = parsed(...'--colour red door --colour= --dry --leave-out-window 4 hall --leave-out-window=1'.split(' '));
    expect(all.values).to.deep.equal({ dry: true, colour: '', coats: 2, 'leave-out-window': [4, 1] });
    expect(all.positionals).to.deep.equal(['door', 'hall']);
  });

  it('refuses an invalid value when the command reads it', () => {
    const { values } = parsed('--coats', '4', '--dry');
    expect(values.dry).to.equal(true);
    expect(() => values.coats).to.throw(/^--coats 4 is not valid; use 1 to 3$/);
  });

  it('suggests the nearest flag', () => {
    expect(() => parsed('--color', 'red')).to.throw(
      /^Unknown option '--color'; did you mean --colour\? See blumfeld paint --help$/,
    );
  });

  it('is printed as help, without Markdown', () => {
    expect(formatCommandHelp('paint', PAINT).split('\n')).to.deep.equal([
      '  blumfeld paint wall|door ROOM paints a ROOM',
      '      --dry                     door: waits until the paint is dry',
      '      --colour NAME             the colour (default: as before)',
      '      --coats N                 number of coats (default: 2)',
      '      --leave-out-window NUMBER window to leave out; may be repeated',
      '',
    ]);
  });

  it('has its common flags first in the help', () => {
    const help = formatCommandHelp('paint', { ...PAINT, commonFlags: ['coats', 'colour'] });
    expect(help.match(/--[a-z]+|\w+(?= options:)/g)).to.deep.equal(['Common', '--coats', '--colour', 'More', '--dry', '--leave']);
  });

  it('calls only flags common that exist', async () => {
    for (const [name, { flags, commonFlags = [] }] of await loadAllCommands()) {
      expect(Object.keys(flags), name).to.include.members([...commonFlags]);
    }
  });

  it('has a line in the main help, which fits one screen', async () => {
    const help = formatMainHelp();
    const names = [...(await loadAllCommands()).keys(), 'kafka-topics'];
    expect(help.match(/(?<=^ {2}blumfeld )\S+(?= {2})/gm)).to.have.members(names);
    expect(help.split('\n')).to.have.length.at.most(36);
    expect(help).not.to.match(/^(?!The manual).{81}/m);
  });

  it('is in the main help after those of the first day, unless it is one of them', () => {
    const names = formatMainHelp().match(/(?<=^ {2}blumfeld )\S+/gm);
    expect(names?.slice(0, 7)).to.deep.equal(['init', 'start', 'status', 'stop', 'run', 'produce', 'consume']);
  });

  it('has an example of check in the main help that compares the rights', () => {
    expect(formatMainHelp()).to.match(/blumfeld check --like \S+ --principal \S+ -- /);
  });

  it('assigns flags only to subcommands that exist', async () => {
    const unknown = [...(await loadAllCommands())].flatMap(([name, { flags, positionalChoices }]) =>
      Object.values(flags)
        .flatMap(({ onlyForSubcommand }) => onlyForSubcommand?.split('|') ?? [])
        .filter((subcommand) => positionalChoices?.[0]?.includes(subcommand) !== true)
        .map((subcommand) => `${name} ${subcommand}`),
    );
    expect(unknown).to.deep.equal([]);
  });

  it('leads to help with at most 130 characters a line', async () => {
    const commands = await loadAllCommands();
    const texts = [...commands].map(([name, command]) => formatCommandHelp(name, command));
    expect(texts.flatMap((text) => text.match(/^.{131,}$/gm) ?? [])).to.deep.equal([]);
  });
});
