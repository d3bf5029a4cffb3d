/** The programs that read a pipe, in their plain forms. Each returns undefined for another form. */

type Filter = (
  args: readonly string[],
  input: string,
) => { readonly output: string; readonly exitCode?: number } | undefined;

const splitLines = (text: string): string[] =>
  text.match(/.*\n|.+/g)?.map((line) => line.replace(/\n$/, '')) ?? [];
const toOutput = (lines: readonly string[]) => ({
  output: lines.map((line) => `${line}\n`).join(''),
});

/** Undefined for syntax that may mean something else in JavaScript. */
function translatePattern(pattern: string, options: string): string | undefined {
  if (options.includes('F')) return pattern.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&');
  if (/\[[:.=\]]|\[[^\]]*\\|\\[^$()*+.?[\]^{|}sw]|\(\?|[*+]\?|^\*|\n/.test(pattern)) {
    return undefined;
  }
  if (options.includes('E')) return pattern;

  // In a basic expression, a backslash turns these operators on.
  return pattern.replaceAll(/\\?[()+?{|}]/g, (operator) => operator[1] ?? `\\${operator}`);
}

const grep: Filter = (args, input) => {
  const options = args
    .filter((arg) => arg.startsWith('-'))
    .map((arg) => arg.slice(1))
    .join('');
  const [pattern, file] = args.filter((arg) => !arg.startsWith('-'));
  if (!/^[cqivwxEF]*$/.test(options) || pattern === undefined || file !== undefined) {
    return undefined;
  }

  let source = translatePattern(pattern, options);
  if (source === undefined) return undefined;
  if (options.includes('w')) source = `(?<!\\w)(?:${source})(?!\\w)`;
  if (options.includes('x')) source = `^(?:${source})$`;

  const expression = new RegExp(source, options.includes('i') ? 'i' : '');
  const lines = splitLines(input).filter((line) => expression.test(line) !== options.includes('v'));
  const shownLines = options.includes('c') ? [`${lines.length}`] : lines;
  return {
    ...toOutput(options.includes('q') ? [] : shownLines),
    exitCode: Number(lines.length === 0),
  };
};

const cut: Filter = (args, input) => {
  const [, separator, position] = /^-d ?(.) -f ?([1-9]\d*)$/.exec(args.join(' ')) ?? [];
  if (separator === undefined) return undefined;

  const selectField = (line: string): string =>
    line.includes(separator) ? (line.split(separator)[Number(position) - 1] ?? '') : line;
  return toOutput(splitLines(input).map(selectField));
};

const head: Filter = (args, input) => {
  const count = /^-(?:n ?)?(\d+)$/.exec(args.join(' '))?.[1];
  return count === undefined
    ? undefined
    : { output: input.split(/(?<=\n)/, Number(count)).join('') };
};

/** Scripts indent a tool's output with it. */
const sed: Filter = (args, input) => {
  const prefix = /^s\/\^\/([^/\\&]*)\/$/.exec(args.join('\0'))?.[1];
  return prefix === undefined
    ? undefined
    : { output: input.replaceAll(/.*\n|.+/g, (line) => prefix + line) };
};

const tr: Filter = (args, input) => {
  const [former = '', replacement = '', other] = args.map((arg) => arg.replace(/^\\n$/, '\n'));
  if (other !== undefined || replacement.length !== 1) return undefined;
  if (former === '-d') return { output: input.replaceAll(replacement, '') };
  return former.length === 1 ? { output: input.replaceAll(former, replacement) } : undefined;
};

const wc: Filter = (args, input) =>
  args.join(' ') === '-l' ? toOutput([`${input.split('\n').length - 1}`]) : undefined;

export const FILTER_BY_NAME = new Map(Object.entries({ cut, grep, head, sed, tr, wc }));
