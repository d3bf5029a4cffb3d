/**
 * `blumfeld completion`: prints a script that completes commands and flags in a shell. The names come from the help texts, and
 * for Kafka's tools from the table of their flags.
 */
import { ALL_HELP } from './help.ts';
import { acceptedFlags, STORAGE_FLAGS, TOOL_FLAGS } from './kafka-tools/tool-flags.ts';

const SHELLS = ['bash', 'zsh'];

interface Completion {
  readonly command: string;
  readonly subcommands: readonly string[];
  readonly flags: readonly string[];
}

/** Returns the exit code. */
export function completion(args: readonly string[]): number {
  const [shell = ''] = args;
  if (args.length !== 1 || !SHELLS.includes(shell)) {
    process.stderr.write('Write blumfeld completion bash or blumfeld completion zsh\n');
    return 1;
  }
  process.stdout.write(shell === 'bash' ? bash() : zsh());
  return 0;
}

function completions(): Completion[] {
  const tools = Object.entries({ ...TOOL_FLAGS, 'kafka-storage': STORAGE_FLAGS }).map(
    ([command, { commands = {}, options }]) => ({
      command,
      subcommands: Object.keys(commands),
      flags: acceptedFlags({ ...options, help: 'flag' }).map((name) => `--${name}`),
    }),
  );
  const commands = ALL_HELP.map((help) => {
    const [, command = '', choice = ''] = /^ {2}blumfeld ([a-z-]+)(?: ([a-z]+(?:\|[a-z]+)+))?/.exec(help) ?? [];
    return {
      command,
      subcommands: choice.split('|').filter(Boolean),
      flags: [...new Set(help.match(/--[a-z][a-z-]+/g)), '--help'],
    };
  });
  return [...commands, ...tools];
}

/** Branches of a shell `case` over `POSITION:COMMAND`. The command itself is at position 1. */
function cases(assign: (words: readonly string[]) => string): string {
  const all = completions();
  const lines = [
    `1:*) ${assign([...all.map(({ command }) => command), 'completion', '--help', '--licenses', '--version'])} ;;`,
    `2:completion) ${assign(SHELLS)} ;;`,
    ...all
      .filter(({ subcommands }) => subcommands.length > 0)
      .map(({ command, subcommands }) => `2:${command}) ${assign(subcommands)} ;;`),
    `3:config) ${assign(['topic', 'broker', 'group'])} ;;`,
    ...all.map(({ command, flags }) => `*:${command}) ${assign(flags)} ;;`),
  ];
  return lines.map((line) => `    ${line}\n`).join('');
}

const bash = (): string => `# In ~/.bashrc: source <(blumfeld completion bash)
_blumfeld() {
  local words=
  case "$COMP_CWORD:\${COMP_WORDS[1]}" in
${cases((words) => `words='${words.join(' ')}'`)}  esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _blumfeld blumfeld
`;

const zsh = (): string => `#compdef blumfeld
# In ~/.zshrc, after compinit: source <(blumfeld completion zsh)
_blumfeld() {
  local -a list
  case "$((CURRENT - 1)):\${words[2]}" in
${cases((words) => `list=(${words.join(' ')})`)}  esac
  compadd -a list || _files
}
compdef _blumfeld blumfeld
`;
