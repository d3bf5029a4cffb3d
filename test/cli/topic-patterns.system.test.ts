/** `blumfeld topic` with patterns, and `topic alter`. */
import { expect } from 'chai';
import { runClient, runClientWith } from '../support/client-command.ts';
import { useCommandBroker } from '../support/command-broker.ts';

describe('blumfeld topic', function () {
  this.timeout(60_000);
  const topics = { 'test-a': 1, 'test-b': 2, contest: 1, _own: 1, _schemas: 1 };
  const { getBroker, run, runQuietly } = useCommandBroker({ topics }, { isFreshForEachTest: true });

  async function listTopics(...args: string[]): Promise<string[]> {
    const { values } = await runClient(getBroker().bootstrapServers, ['topic', 'list', '--json', ...args]);
    return (values as { topic: string; partitions: number }[]).map(({ topic, partitions }) => `${topic}:${partitions}`);
  }

  it('lists the topics of patterns, and says if one matches nothing', async () => {
    expect(await listTopics('test-*', '*-a', '*own')).to.deep.equal(['test-a:1', 'test-b:2']);
    expect(await listTopics('*own', '--internal')).to.deep.equal(['_own:1']);
    expect((await run('topic list test-.*')).stderr).to.match(
      /No topic matches test-\.\*; a pattern is not a regular expression/,
    );
  });

  it('deletes by a pattern only with --yes if there is no terminal', async () => {
    const { stderr } = await run('topic delete test-*', 'y\n', 1);
    expect(stderr).to.include('\n  test-a\n  test-b\n').and.include('add --yes');

    expect(await runQuietly('topic delete test-* test-a --yes')).to.match(/^(?:Deleted topic test-[ab]\n){2}$/);
    expect(await listTopics()).to.deep.equal(['_own:1', '_schemas:1', 'contest:1']);
  });

  it('asks on a terminal', async () => {
    const NODE_OPTIONS = '--import=data:text/javascript,process.stdin.isTTY=process.stderr.isTTY=true';
    const variables = { KAFKA_BOOTSTRAP_SERVERS: getBroker().bootstrapServers, NODE_OPTIONS };

    const declined = await runClientWith(variables, ['topic', 'delete', '*-a'], '\n');
    expect([declined.code, declined.stdout.toString()]).to.deep.equal([1, '']);
    expect(declined.stderr).to.include('  test-a\nDelete 1 topic with all records? (y/n)');

    const accepted = await runClientWith(variables, ['topic', 'delete', '*-a'], 'Yes\n');
    expect([accepted.code, accepted.stdout.toString()]).to.deep.equal([0, 'Deleted topic test-a\n']);
  });

  it('deletes nothing if a pattern has no match, and never the schemas by a pattern', async () => {
    expect((await run('topic delete test-* _s* --yes', '', 4)).stderr).to.include('leaves out _schemas');
    await run('topic delete con* _* absent-* --yes --if-exists');
    expect(await listTopics()).to.deep.equal(['_schemas:1', 'test-a:1', 'test-b:2']);
  });

  it('reports the deleted topics if another one fails', async () => {
    const { stdout } = await run('topic delete absent contest', '', 4);
    expect(stdout).to.equal('Deleted topic contest\n');
  });

  it('adds partitions with a warning about keys, and changes nothing if a count is too low', async () => {
    expect((await run('topic alter contest:5 test-b:1', '', 1)).stderr).to.include('has 2 partitions, and Kafka cannot remove');
    expect((await run('topic alter test-*:6', '', 2)).stderr).to.include("blumfeld topic list 'test-*' shows");

    const { stdout, stderr } = await run('topic alter test-a:3 test-b --partitions 2');
    expect(stdout).to.equal('Topic test-a now has 3 partitions, instead of 1\nTopic test-b already has 2 partitions\n');
    expect(stderr).to.match(/^blumfeld: Keys of topic test-a may now go to other partitions.*\n$/);
    expect(await listTopics('*')).to.deep.equal(['contest:1', 'test-a:3', 'test-b:2']);
  });
});
