/** Tests the guard of the released manual's names. */
import { expect } from 'chai';
import { compareManuals, extractUpdateSteps } from '../../compat/released/manual-names.ts';

const RELEASED = {
  'docs/reference/command.md': [
    '## blumfeld consume TOPIC',
    '<!-- flags of consume -->',
    '| `--json` | prints JSON |',
    '| `--from OFFSET` | where it starts, with or without `--json` |',
    '<!-- /flags of consume -->',
    '## blumfeld topic list|create',
    '<!-- flag names of topic -->',
    'Flags: `--json`, `--yes`, `--project FILE`.',
    '<!-- /flag names of topic -->',
  ].join('\n'),
  'docs/node.md': [
    '| `dataDir` | a folder |',
    'Set BLUMFELD_KAFKA, read `kafka_server_bytes` and /api/topics, and call `clear()`.',
    '```js\nawait broker.reset();\n```\n',
  ].join('\n'),
  'packaging/published.ts':
    "export { Broker, type Options } from './a.ts';\nexport type {\n  GivenWorld as World,\n} from './b.ts';",
};
const DECLARATIONS = 'declare class Broker { reset(): void; internalCount: number }';

function findLost(edit: (text: string) => string, updateSteps = '') {
  const manual = new Map(Object.entries(RELEASED).map(([path, text]) => [path, edit(text)]));
  const names = compareManuals(new Map(Object.entries(RELEASED)), { manual, declarations: edit(DECLARATIONS), updateSteps });
  return names.filter(({ isLost }) => isLost).map(({ kind, name, command }) => [kind, name, command ?? []].flat().join(' '));
}

describe("The guard of the released manual's names", () => {
  for (const [removedText, lost] of [
    ['| `--json` | prints JSON |\n', ['flag --json consume']],
    ['--from', ['flag --from', 'flag --from consume']],
    [', `--project FILE`', ['flag --project', 'flag --project topic']],
    ['|create', ['action list topic', 'action create topic']],
    ['dataDir', ['option dataDir']],
    ['BLUMFELD_KAFKA', ['variable BLUMFELD_KAFKA']],
    ['/api/topics', ['route /api/topics']],
    ['kafka_server_bytes', ['metric kafka_server_bytes']],
    ['clear()', ['function clear']],
    [', type Options', ['export Options']],
    ['GivenWorld as World,', ['export World']],
    ['reset(): void;', ['method reset']],
  ] as const)
    it(`misses ${lost.join(', ')}, unless an update step names it`, () => {
      const remove = (text: string) => text.replace(removedText, '');
      expect(findLost(remove)).to.deep.equal(lost);
      expect(findLost(remove, lost.map((line) => `\`${line.split(' ')[1]}\``).join())).to.deep.equal([]);
    });

  it('does not take a longer name for the lost one', () => {
    expect(findLost((text) => text.replace('dataDir', 'dataDirs'), '`dataDirectory`')).to.deep.equal(['option dataDir']);
  });

  it('lets the flags of a row change their order', () => {
    expect(findLost((text) => text.replace('`--yes`, `--project FILE`', '`--project FILE`, `--yes`'))).to.deep.equal([]);
  });

  it('lets internal names and descriptions change', () => {
    const rename = (text: string) => text.replace('internalCount', 'count').replace('GivenWorld', 'Own').replace('prints', 'has');
    expect(findLost(rename)).to.deep.equal([]);
  });

  it('takes only the update steps that are newer than the release', () => {
    const section = (version: string) =>
      `\n## ${version}\n\nnews ${version}\n\n### When you update\n\n#### Who\n\nstep ${version}\n`;
    const steps = extractUpdateSteps(`# Changes\n${section('2.0.0')}\n### More\n\nlater\n${section('1.6.0')}`, '1.6.0');
    expect(steps.trim()).to.equal('#### Who\n\nstep 2.0.0');
  });
});
