/** `blumfeld completion`: prints a script that completes commands and flags in a shell. */
import type { Syntax } from './arguments.ts';
import { listedFlags } from './help.ts';
import { acceptedFlags, STORAGE_FLAGS, TOOL_FLAGS } from './kafka-tools/tool-flags.ts';

const SHELLS = ['bash', 'zsh'];

interface Completion {
  readonly command: string;
  readonly choices: readonly (readonly string[])[];
  readonly flags: readonly string[];
}

/** Returns the exit code. */
export function completion(args: readonly string[], commands: ReadonlyMap<string, Syntax>): number {
  const [shell = ''] = args;
  if (args.length !== 1 || !SHELLS.includes(shell)) {
    const isHelp = shell === '--help' || shell === '-h';
    (isHelp ? process.stdout : process.stderr).write('Write blumfeld completion bash or blumfeld completion zsh\n');
    return isHelp ? 0 : 1;
  }
  process.stdout.write((shell === 'bash' ? bash : zsh)(completions(commands)));
  return 0;
}

function completions(declared: ReadonlyMap<string, Syntax>): Completion[] {
  const tools = Object.entries({ ...TOOL_FLAGS, 'kafka-storage': STORAGE_FLAGS }).map(([command, { commands, options }]) => ({
    command,
    choices: commands === undefined ? [] : [Object.keys(commands)],
    flags: acceptedFlags({ ...options, help: 'flag' }).map((name) => `--${name}`),
  }));
  const commands = [...declared].map(([command, { choices = [], flags }]) => ({
    command,
    choices,
    flags: [...listedFlags(flags).map(([name]) => `--${name}`), '--help'],
  }));
  return [...commands, ...tools];
}

/**
 * Branches of a shell `case` over `POSITION:COMMAND:WORD`. The command itself is at position 1. Only a word that begins with a
 * dash is a flag, so that the shell completes values as files.
 */
function cases(all: readonly Completion[], assign: (words: readonly string[]) => string): string {
  const lines = [
    `1:*) ${assign([...all.map(({ command }) => command), 'completion', '--help', '--licenses', '--version'])} ;;`,
    `2:completion:*) ${assign(SHELLS)} ;;`,
    ...all.flatMap(({ command, choices }) => choices.map((words, at) => `${at + 2}:${command}:*) ${assign(words)} ;;`)),
    ...all.map(({ command, flags }) => `*:${command}:-*) ${assign(flags)} ;;`),
  ];
  return lines.map((line) => `    ${line}\n`).join('');
}

/** The advice uses `eval`, because `source <(...)` reads nothing in the Bash 3.2 of macOS. */
const bash = (all: readonly Completion[]): string => `# In ~/.bashrc: eval "$(blumfeld completion bash)"
_blumfeld() {
  local words=
  case "$COMP_CWORD:\${COMP_WORDS[1]}:\${COMP_WORDS[COMP_CWORD]}" in
${cases(all, (words) => `words='${words.join(' ')}'`)}  esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _blumfeld blumfeld
`;

const zsh = (all: readonly Completion[]): string => `#compdef blumfeld
# In ~/.zshrc, after compinit: source <(blumfeld completion zsh)
_blumfeld() {
  local -a list
  case "$((CURRENT - 1)):\${words[2]}:\${words[CURRENT]}" in
${cases(all, (words) => `list=(${words.join(' ')})`)}  esac
  compadd -a list || _files
}
compdef _blumfeld blumfeld
`;
