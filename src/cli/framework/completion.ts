/** `blumfeld completion`: prints a script that completes commands and flags in a shell. */
import type { CommandSyntax } from './arguments.ts';
import { listSupportedOptions, STORAGE_FLAGS, TOOL_FLAGS } from '../kafka-tools/tool-flags.ts';

const SHELLS = ['bash', 'zsh'];

interface Completion {
  readonly command: string;
  readonly positionalChoices: readonly (readonly string[])[];
  readonly flags: readonly string[];
}

/** Returns the exit code. */
export function printCompletionScript(
  args: readonly string[],
  commands: ReadonlyMap<string, CommandSyntax>,
): number {
  const [shell = ''] = args;
  if (args.length !== 1 || !SHELLS.includes(shell)) {
    const isHelp = shell === '--help' || shell === '-h';
    const stream = isHelp ? process.stdout : process.stderr;
    stream.write('Write blumfeld completion bash or blumfeld completion zsh\n');
    return isHelp ? 0 : 1;
  }

  const buildScript = shell === 'bash' ? buildBashScript : buildZshScript;
  process.stdout.write(buildScript(buildCompletions(commands)));
  return 0;
}

function buildCompletions(syntaxByCommand: ReadonlyMap<string, CommandSyntax>): Completion[] {
  const tools = Object.entries({ ...TOOL_FLAGS, 'kafka-storage': STORAGE_FLAGS }).map(
    ([command, { commands, options }]) => ({
      command,
      positionalChoices: commands === undefined ? [] : [Object.keys(commands)],
      flags: listSupportedOptions({ ...options, help: 'flag' }).map((name) => `--${name}`),
    }),
  );

  const commands = [...syntaxByCommand].map(([command, { positionalChoices = [], flags }]) => ({
    command,
    positionalChoices,
    flags: [...Object.keys(flags).map((name) => `--${name}`), '--help'],
  }));
  return [...commands, ...tools];
}

/**
 * Formats the branches of a shell `case` over `POSITION:COMMAND:WORD`. The command itself is at
 * position 1. Flags are offered only for a word that begins with a dash, so that the shell
 * completes values as files.
 */
function formatCaseBranches(
  commandCompletions: readonly Completion[],
  formatAssignment: (words: readonly string[]) => string,
): string {
  const commandNames = commandCompletions.map(({ command }) => command);
  const firstWords = [...commandNames, 'completion', '--help', '--licenses', '--version'];

  const lines = [
    `1:*) ${formatAssignment(firstWords)} ;;`,
    `2:completion:*) ${formatAssignment(SHELLS)} ;;`,
    ...commandCompletions.flatMap(({ command, positionalChoices }) =>
      positionalChoices.map(
        (words, index) => `${index + 2}:${command}:*) ${formatAssignment(words)} ;;`,
      ),
    ),
    ...commandCompletions.map(
      ({ command, flags }) => `*:${command}:-*) ${formatAssignment(flags)} ;;`,
    ),
  ];
  return lines.map((line) => `    ${line}\n`).join('');
}

/**
 * The script's first line recommends `eval`, because `source <(...)` reads nothing in the Bash 3.2
 * of macOS.
 */
const buildBashScript = (
  commandCompletions: readonly Completion[],
): string => `# In ~/.bashrc: eval "$(blumfeld completion bash)"
_blumfeld() {
  local words=
  case "$COMP_CWORD:\${COMP_WORDS[1]}:\${COMP_WORDS[COMP_CWORD]}" in
${formatCaseBranches(commandCompletions, (words) => `words='${words.join(' ')}'`)}  esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _blumfeld blumfeld
`;

const buildZshScript = (commandCompletions: readonly Completion[]): string => `#compdef blumfeld
# In ~/.zshrc, after compinit: source <(blumfeld completion zsh)
_blumfeld() {
  local -a list
  case "$((CURRENT - 1)):\${words[2]}:\${words[CURRENT]}" in
${formatCaseBranches(commandCompletions, (words) => `list=(${words.join(' ')})`)}  esac
  compadd -a list || _files
}
compdef _blumfeld blumfeld
`;
