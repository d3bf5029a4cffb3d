/** Compares the reading of a container's scripts with bash, where a function stands for the tool. */
import { spawnSync } from 'node:child_process';
import { expect } from 'chai';
import { runCommand } from '../../src/containers/script/runner.ts';
import type { Dialect } from '../../src/containers/script/dialects.ts';
import type { ScriptMachine } from '../../src/containers/script/shell.ts';
import { needs, needsLinux } from '../support/skips.ts';

/** It prints its arguments and its input, and fails if the first argument is a number. */
const TOOL = `tool() { printf '<%s>' "$@"; echo; if [ "$1" = in ]; then cat; fi; case $1 in [1-9]) return $1;; esac; }; export -f tool`;
const VARIABLES = { LIST: ' a  b ', EMPTY: '', PAIR: 'orders:3:1' };

const SCRIPTS = [
  'tool 1; tool a',
  'IFS=: read -r a b c d <<< "$PAIR"; read e f <<<"$LIST"; tool $a $b $c "$d" "$e" "$f" ${MISSING:-"g"}; tool in <<< $PAIR',
  'tool 1 && tool a; tool $?',
  'tool 1 && tool a || tool 2 || tool b && tool 3',
  'tool a &&\n\n  # why\n tool b \\\n c # d\ntool e#f',
  'tool a \\ \ntool b',
  'set -e; tool 1 && tool a; ! tool b; tool 2 || tool 3; tool c',
  'set -e; { tool 1 && tool a; }; tool b; tool d',
  'set -e; f() { tool 1; tool a; }; f || tool b; if f; then f; fi; tool c',
  'set -e; set +e; tool 1; set -o errexit; for t in a 2 b; do tool $t; done',
  'tool 2 | tool in; tool $?; set -euo pipefail; tool 2 | tool in; tool a',
  'set -u; tool "${MISSING:-a}" "$EMPTY"; tool $MISSING; tool b',
  `tool '' "" $EMPTY "$EMPTY" $LIST "$LIST" x$LIST"y" '$LIST' \\$a "\\$a \\" \\n" $ "a$" {} "it's"`,
  'tool ${EMPTY:-a b} ${EMPTY-c} "${MISSING:-${PAIR}/d}" ${PAIR%%:*} ${PAIR%:*} ${PAIR#*:} ${PAIR##*:}',
  'a=$LIST b=$a; export c=$b; d=1; bash -c \'tool "$a" "$c" $1\' name first; e=2 bash -c \'tool x$e\'; tool x$e',
  'T="tool --create"; $T --topic a; $EMPTY; $EMPTY tool b',
  'topics=(a "b c" # d\n e\n); none=(); for t in "${topics[@]}" ${topics[@]} "${none[@]}"; do tool "$t"; done',
  'for t in a \\\n b\ndo\n tool $t\ndone; for i in $(seq 2 3) {1..2}; do tool $i && break; continue; done',
  'n=0; until tool 1; do n=$((n + 1)); if [ $n -ge 3 ]; then echo late >&2; exit 4; fi; sleep 0; done',
  'while ! tool a > /dev/null 2>&1; do tool b; done; while true; do tool c && break; done',
  'if tool 1; then tool a; elif [ -z "$EMPTY" ]; then tool 2; else tool b; fi; tool $?; if false; then :; fi',
  't=x; function f { local t=$1 p=${2:-3}; tool $t $p "$@"; return 5; }; f a; f "b c" 1; tool $t $?',
  'tool 1 || { echo failed; exit 7; }; tool a',
  'a=$(b=1; exit 7); tool $? $b; exit 258',
  "echo -e 'a\\nb\\033[0m\\q' | tool in; echo -n a; echo 'a\\nb' -n; echo; echo --- -e; printf '%s=%s\\n' a b c",
  'for i in 1 2; do echo "{\\"id\\":$i}"; done |\n tool in',
  "printf 'orders\\norders.v2\\nx\\n' | grep orders; echo a.b | grep -qx a || echo no; echo ab | grep -F a.; echo A-b | grep -iw '^a'",
  'tool a 2>&1 >/dev/null; tool b &>/dev/null; echo c >&2 2>/dev/null; tool d 1>/dev/null e',
  'bash -ec "tool 3; tool a" || exec echo b; tool c',
  'tool $(command -v tool)',
  'n=7; tool $((n * 2 + 1)) $(( 1 - $n / 2 - ${n} * m )) $((30 * 24 * 3600 * 1000)) ${m:-$n}x',
  'set -e; a=$(tool 1; tool ")"); tool "$a" $(echo "b $(echo c)"); export b=$(tool 2); c=$(tool 3); tool d',
  '[[ -z $EMPTY ]]; tool x$?; [[ ab == "a*" ]] || [[ ! 1 -lt 2 ]] || [ ! -z a ]; set -e; [[ $LIST != "$LIST" ]]; tool b',
  `IFS=':' read a b <<< $PAIR; tool $a $b; echo "a|b" | grep "x|a"; echo a.b | grep "^a\\.b$"`,
];

/** What differs between the shells, beside the differences in SCRIPTS. */
const DIALECT_SCRIPTS = [
  'tool {1..3}',
  '[ a == a ]; tool x$?; test a == b; tool x$?',
  'tool a &>/dev/null; tool b',
  'tool "${LIST[@]}"',
  'tool in <<< a',
  'f() { local PAIR; tool "$PAIR"; }; f',
  'set -e; a=$(tool 1; tool b); tool "$a"',
  '[[ $LIST == "$LIST" ]]; tool x$?; [[ -z $EMPTY ]]; tool x$?',
  '[[ -z $EMPTY ]]; tool x$?; [[ "$LIST" == "$LIST" ]]; tool x$?',
  '[[ -n $EMPTY ]]; tool x$?',
  'echo -e "a\\tb"; echo -ne c; echo -E "d\\n"',
];

async function runWithoutShell(script: string, calls: string[][] = [], dialect: Dialect = 'bash') {
  let stdout = '';
  const machine: ScriptMachine = {
    image: 'apache/kafka',
    dialectOfSh: dialect,
    hasProgram: (name) => name === 'tool',
    runProgram: async ([, ...args], _variables, streams) => {
      calls.push(args);
      streams.stdout(`${args.map((arg) => `<${arg}>`).join('')}\n${args[0] === 'in' ? String(streams.stdin) : ''}`);
      return /^[1-9]$/.test(args[0] ?? '') ? Number(args[0]) : 0;
    },
    isInit: false,
    findImagePath: (name) => name,
    locateProgram: (name) => name,
    statFile: () => undefined,
    changeMode: () => false,
    readFile: () => undefined,
    writeFile: () => Promise.reject(new Error('no script here writes a file')),
    sleep: async () => undefined,
  };

  const streams = { stdout: (text: Buffer | string) => void (stdout += text.toString()), stderr: () => undefined };
  const status = await runCommand(['sh', '-c', script], VARIABLES, machine, streams);
  return { status, stdout };
}

describe("a container's script", () => {
  for (const script of SCRIPTS) {
    it(`has the output and the exit code of bash: ${JSON.stringify(script)}`, async function () {
      needsLinux(this, 'its bash is the reference');
      const env = { PATH: process.env['PATH'], ...VARIABLES };
      const { status, stdout } = spawnSync('bash', ['-s'], { env, input: `${TOOL}\n${script}`, encoding: 'utf8' });
      expect(await runWithoutShell(script)).to.deep.equal({ status, stdout });
    });
  }

  for (const [dialect, [program, ...args]] of [
    ['dash', ['dash']],
    ['ash', ['busybox', 'ash']],
  ] as const) {
    it(`has the output and the exit code of ${dialect}, or is refused for that shell`, async function () {
      needsLinux(this, 'its shells are the reference');
      const env = { PATH: process.env['PATH'], ...VARIABLES };
      const runInShell = (input: string) => spawnSync(program, [...args, '-s'], { env, input, encoding: 'utf8' });
      needs(this, program, runInShell('true').status === 0);

      let comparedCount = 0;
      // These shells can neither pass `tool` on to a child, nor find it as a program.
      for (const script of [...SCRIPTS, ...DIALECT_SCRIPTS].filter((each) => !/bash -|command -v/.test(each))) {
        const result = await runWithoutShell(script, [], dialect).catch(String);
        if (typeof result === 'string') {
          expect(result, script).to.match(/line \d+ of the command, .* lacks .*; run the script with bash$/);
          continue;
        }

        const { status, stdout } = runInShell(`${TOOL.replace('; export -f tool', '')}\n${script}`);
        expect(result, script).to.deep.equal({ status, stdout });
        comparedCount++;
      }
      expect(comparedCount).to.be.above(25);
    });
  }

  for (const [script, cause] of Object.entries({
    'rm -r a || true': '"rm"',
    'P=rm; $P a || true': '"rm"',
    'tool a\nb=$(rm -r a)': 'line 2 of the command, `b=$(rm -r a)`',
    'login --password secret': '`login --pass…`',
    'tool a\r\ntool b': 'CRLF',
    'tool $((1 / 0))': 'calculate',
    'tool --create\n --topic a': 'at the start of a line',
    'tool `a`': '`',
    'tool $RANDOM': '$RANDOM',
    'tool {a,b}': '{…,…}',
    'tool a & tool b': '&',
    'tool in <<EOF\na\nEOF': '<<',
    'tool a > list': '> list',
    'for f in *.json; do tool $f; done': '*',
    'while true; do echo a; done | tool in': 'before a pipe',
    'f() { f; }; f': 'call each other',
    'for t in a; do tool $t': 'incomplete',
    'tool a &&': 'incomplete',
    'tool "a': 'not closed',
  })) {
    it(`is refused with its cause: ${JSON.stringify(script)}`, async () => {
      expect(await runWithoutShell(script).catch(String))
        .to.include(cause)
        .and.not.include('secret');
    });
  }

  for (const [script, cause] of Object.entries({
    'case a in a) tool b;; esac': '"case"',
    '((n++))': '"(("',
    'for ((i=0; i<3; i++)); do tool $i; done': '"for" without "in"',
    '(tool a)': '"("',
    'tool $((n++))': '$((n…',
    'tool $(((1 + 2) * 3))': '$(((1…',
    'tool ${#list[@]}': '${#list…',
    'tool ${a:-$#}': '$#',
    'echo a | while read -r t; do tool $t; done': '"read"',
    'IFS=: read -ra p <<< $PAIR': 'IFS',
    'IFS=,; tool $LIST': 'IFS',
    '[[ a == a* ]]': 'pattern',
    '[[ a == $PAIR ]]': 'pattern',
    '[[ a =~ a ]]': 'pattern',
    '[[ a && b ]]': '"&&"',
    '[[ -f a ]]': '"test"',
    '[ ! -f a ]': '"["',
    'echo a | grep -E "$PAIR"': '"grep"',
    'echo a | grep "$PAIR.*"': '"grep"',
    'a=$(echo a | cut -d: -f1)': '"cut"',
    'f() { shift; }': '"shift"',
    'for t in $(<topics.txt); do tool $t; done': '$(<…)',
    'tool $((SECONDS + 1))': '$SECONDS',
    'tool $(( $RANDOM / 2 ))': '$RANDOM',
    'tool ${HOME:-/root}': '$HOME',
  })) {
    it(`is refused before its first command: ${JSON.stringify(script)}`, async () => {
      const calls: string[][] = [];
      expect(await runWithoutShell(`tool first; ${script}`, calls).catch(String)).to.include(cause);
      expect(calls).to.deep.equal([]);
    });
  }
});
