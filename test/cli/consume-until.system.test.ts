import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { expect } from 'chai';
import { startClient } from '../support/client-command.ts';
import { useCommandBroker } from '../support/command-broker.ts';
import { client } from '../support/kafkajs.ts';

describe('blumfeld consume --until', function () {
  this.timeout(60_000);
  const { getBroker, run, runQuietly } = useCommandBroker(
    { topics: { letters: 2, marked: 1, growing: 1, timed: 3 } },
    { isFreshForEachTest: true },
  );
  const startMs = Date.now() - 60_000;

  beforeEach(async () => {
    for (const [index, value] of ['a', 'b', 'c'].entries())
      await getBroker().produce('letters', value, { partition: 0, timestamp: startMs + index });
  });

  for (const [position, expected] of Object.entries({ 2: 'a\nb\n', 3: 'a\nb\nc\n', '-2': 'a\n', beginning: '', '1h': '' }))
    it(`stops before ${position}, beside an empty partition`, async () => {
      expect(await runQuietly(`consume letters --until ${position}`)).to.equal(expected);
    });

  it('reads between two times', async () => {
    expect(await runQuietly(`consume letters --from @${startMs + 1} --until @${startMs + 2}`)).to.equal('b\n');
  });

  it('reports an end that it cannot apply', async () => {
    for (const position of ['4', '2999-01-01T00:00Z']) {
      const { stdout, stderr } = await run(`consume letters --until ${position}`);
      expect(stdout).to.equal('a\nb\nc\n');
      expect(stderr).to.include('add --follow');
    }
    expect((await run('consume letters --from 2 --until 1')).stderr).to.include('lies before --from');
    expect((await run('consume letters --from 1h --until 2h')).stderr).to.include('lies before --from');
    expect((await run('consume letters --follow --until 15m')).stderr).to.include('not in the future');
    expect((await run('consume letters --group g --until 1', '', 2)).stderr).to.include('leave out --group');
  });

  it('ends at markers, aborted records and open transactions', async () => {
    const producer = client(getBroker().bootstrapServers).producer({ transactionalId: 'marked' });
    await producer.connect();
    try {
      for (const value of ['commit', 'abort', 'open'] as const) {
        const transaction = await producer.transaction();
        await transaction.send({ topic: 'marked', messages: [{ value }] });
        if (value !== 'open') await transaction[value]();
      }
      for (const end of ['2 --follow', '3', '4 --follow', '5'])
        expect((await run(`consume marked --until ${end}`)).stdout, end).to.equal('commit\n');
      expect(await runQuietly('consume marked --until 4 --uncommitted')).to.equal('commit\nabort\n');
    } finally {
      await producer.disconnect();
    }
  });

  it('waits for an offset with --follow', async () => {
    await getBroker().produce('growing', 'a');
    const command = startClient(getBroker().bootstrapServers, ['consume', 'growing', '--follow', '--until', '2']);
    await Promise.race([once(command.process.stdout as Readable, 'data'), command.done]);
    await runQuietly('produce growing b c');
    expect((await command.done).stdout.toString()).to.equal('a\nb\n');
  });

  it('waits for a time with --follow, also if partitions are idle', async () => {
    const endMs = Date.now() + 1500;
    await getBroker().produce('timed', 'early', { partition: 0, timestamp: endMs - 1 });
    await getBroker().produce('timed', 'early', { partition: 1, timestamp: endMs - 1 });
    await getBroker().produce('timed', 'late', { partition: 1, timestamp: endMs });
    expect((await run(`consume timed --follow --until @${endMs}`)).stdout).to.equal('early\nearly\n');
    expect(Date.now()).to.be.at.least(endMs);
  });

  it('ends within a gap of a compacted topic', async () => {
    await runQuietly('topic create gaps --config cleanup.policy=compact --config max.compaction.lag.ms=60000');
    await runQuietly('produce gaps --key-separator : a:0 b:1 b:2 b:3');
    await getBroker().time.advance('1h');
    await getBroker().produce('gaps', '4', { key: 'c' });
    await getBroker().time.advance('1h');
    expect(await runQuietly('consume gaps --until 2 --follow')).to.equal('0\n');
    expect(await runQuietly('consume gaps --from 1 --until 4')).to.equal('3\n');
  });
});
