/** The table of the tools' flags. */
import { expect } from 'chai';
import { KAFKA_TOOL_NAMES } from '../../../src/cli/client-commands.ts';
import { parseCsvLine, formatCsvLine } from '../../../src/cli/kafka-tools/reset-plan.ts';
import { TOOL_FLAGS } from '../../../src/cli/kafka-tools/tool-flags.ts';
import { ToolOptions } from '../../../src/cli/kafka-tools/tool-options.ts';

describe('the flags of the Kafka tools', () => {
  it('are defined for each tool', () => {
    expect(Object.keys(TOOL_FLAGS).toSorted()).to.deep.equal([...KAFKA_TOOL_NAMES].toSorted());
  });

  const parsed = (name: string, line: string) => new ToolOptions(line.split(' '), TOOL_FLAGS[name]?.options ?? {});

  it('name an alternative if they are not supported', () => {
    for (const [name, line, instead] of [
      ['kafka-configs', '--bootstrap-controller a:1', 'use --bootstrap-server'],
      ['kafka-cluster', 'cluster-id -C a:1', '--bootstrap-controller is not supported here; use --bootstrap-server'],
      ['kafka-topics', '--alter --delete-config x', 'use kafka-configs --alter --topic NAME --delete-config'],
      ['kafka-producer-perf-test', '--transactional-id x', '--transactional-id is not supported here'],
      ['kafka-acls', '--a', 'a is not a recognized option'],
    ] as const)
      expect(() => parsed(name, line), line).to.throw(instead);
  });

  it('can have short names and several values', () => {
    const cluster = parsed('kafka-cluster', 'unregister -b a:1 -i 7');
    expect([cluster.positionals, cluster.value('bootstrap-server'), cluster.getInt('id')]).to.deep.equal([
      ['unregister'],
      'a:1',
      7,
    ]);
    const test = parsed('kafka-producer-perf-test', '--producer-props acks=1 linger.ms=5 --topic p');
    expect([...test.getKeyValuePairs('producer-props')]).to.deep.equal([
      ['acks', '1'],
      ['linger.ms', '5'],
    ]);
    expect(test.value('topic')).to.equal('p');
  });

  it('keep the order of --entity-name and --entity-default', () => {
    const options = parsed('kafka-configs', '--entity-type users --entity-default --entity-type clients --entity-name app');
    expect(options.getValuesInOrder('entity-name', 'entity-default')).to.deep.equal(['', 'app']);
  });

  it('include --from-file, which reads the lines that --export writes', () => {
    for (const cells of [
      ['group', 'topic', '0', '17'],
      ['a "quoted" group', 'with,comma', '1', '2'],
    ])
      expect(parseCsvLine(formatCsvLine(cells).trimEnd())).to.deep.equal(cells);
  });
});
