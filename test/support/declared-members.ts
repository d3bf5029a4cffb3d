/** Writes the parts of docs/ and clients/ that follow from the options of `Broker.start` and from the effects of faults. */
import { readFileSync } from 'node:fs';
import { ARGUMENTLESS_EFFECTS } from '../../src/lab/faults/fault.ts';
import { withPart } from './generated-part.ts';

/** The comment of each member of an interface, on one line. */
function commentsOf(path: string, name: string): ReadonlyMap<string, string> {
  const [, body] = new RegExp(`^export interface ${name} \\{\\n([^]*?)^\\}`, 'm').exec(readFileSync(path, 'utf8')) ?? [];
  if (body === undefined) throw new Error(`${path} has no interface ${name}`);
  const members = [...body.matchAll(/^ {2}(?:\/\*\*([^]*?)\*\/\n {2})?(?:readonly )?(\w+)/gm)];
  return new Map(
    members.map(([, comment, member = '']) => {
      if (comment === undefined) throw new Error(`${name}.${member} in ${path} needs a comment, which the manual shows`);
      return [member, comment.replaceAll(/\n +\*?/g, '').trim()];
    }),
  );
}

export function withOptions(document: string): string {
  const rows = [...commentsOf('src/library/broker-options.ts', 'BrokerOptions')].map(
    ([name, about]) => `| \`${name}\` | ${about} |`,
  );
  return withPart(document, 'options', ['| option | value |', '|---|---|', ...rows].join('\n'));
}

/** Replaces the lines between those that begin with `after` and `before`. A mark of its own would end a table in Markdown. */
const withEffects =
  (after: string, before: string, textOf: (kind: string, about: string) => string) =>
  (text: string): string => {
    const comments = commentsOf('src/lab/faults/fault.ts', 'FaultPoint');
    const start = text.indexOf(`\n${after}`);
    const from = text.indexOf('\n', start + 1) + 1;
    const to = text.indexOf(`\n${before}`, start) + 1;
    if (start < 0 || to === 0) throw new Error(`the file has no line ${after} before ${before}`);
    return (
      text.slice(0, from) + ARGUMENTLESS_EFFECTS.map((kind) => textOf(kind, comments.get(kind) ?? '')).join('') + text.slice(to)
    );
  };

const firstSentenceOf = (about: string): string => about.replace(/\. .*/, '.');

/** The files that list the effects without an argument. */
export const WITH_EFFECTS: Readonly<Record<string, (text: string) => string>> = {
  'docs/reference/testing.md': withEffects(
    '| `delay(ms)` |',
    '| `once()`',
    (kind, about) => `| \`${kind}()\` | ${about.charAt(0).toLowerCase()}${about.slice(1, -1)} |\n`,
  ),
  'clients/python/src/blumfeld/faults.py': withEffects(
    '    # `npm run docs` writes',
    '\n    def _with(',
    (kind, about) =>
      `\n    def ${kind.replaceAll(/[A-Z]/g, '_$&').toLowerCase()}(self) -> FaultFrequency:\n` +
      `        """${firstSentenceOf(about)}"""\n        return self._with(effect="${kind}")\n`,
  ),
  'clients/java/src/main/java/io/blumfeld/FaultPoint.java': withEffects(
    '    // `npm run docs` writes',
    '\n    private FaultFrequency with(',
    (kind, about) =>
      `\n    /** ${firstSentenceOf(about).replaceAll(/`(\w+)\(\)`/g, '{@code $1}')} */\n` +
      `    public FaultFrequency ${kind}() {\n        return with("${kind}", null, null);\n    }\n`,
  ),
};
