/** Counts the records that a change of the clock or of a config may delete. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { type ConsoleCommand, startConsole } from '../support/console-command.ts';
import { controlOf } from '../support/control.ts';

const HOUR_MS = 3_600_000;

describe('records that may be deleted', () => {
  let broker: Broker;
  let console: ConsoleCommand;
  const { ask, refused } = controlOf(() => broker);

  before(async () => {
    broker = await Broker.start({ port: 0, control: true, topics: { logs: 1, latest: 1 } });
    await ask('PUT', 'settings?kind=topics&name=latest', { set: { 'cleanup.policy': 'compact' } });
    for (const topic of ['logs', 'latest'])
      for (const hours of [200, 5, 3, 0]) {
        const timestamp = Date.now() - hours * HOUR_MS;
        await ask('POST', `topics/${topic}/messages`, { key: 'a', value: 'x', timestamp });
      }
    console = await startConsole(broker.bootstrapServers);
  });
  after(async () => {
    await console.stop();
    await broker.stop();
  });

  const CASES: Readonly<Record<string, Readonly<Record<string, number>>>> = {
    '': { logs: 1 },
    'after=7d': { logs: 4 },
    'name=logs&setting=retention.ms&value=7200000': { logs: 3 },
    'name=logs&setting=retention.ms&value=-1': {},
    'name=logs&setting=retention.bytes&value=0': { logs: 4 },
    'name=logs&setting=retention.bytes&value=100000': { logs: 1 },
    'name=logs&setting=cleanup.policy&value=compact': { logs: 4 },
    'name=logs&setting=max.message.bytes&value=1000': {},
    'name=latest&setting=cleanup.policy': { latest: 1 },
    'name=latest&setting=retention.ms&value=1': {},
    'kind=brokers&setting=log.retention.ms&value=7200000': { logs: 3 },
  };
  for (const [query, expected] of Object.entries(CASES)) {
    it(`are counted for ${query || 'the current configs'}`, async () => {
      const counted = async (asked: typeof ask): Promise<unknown> => {
        const { topics } = await asked<{ topics: { topic: string; records: number }[] }>('GET', `expiring?${query}`);
        return Object.fromEntries(topics.map(({ topic, records }) => [topic, records]));
      };
      expect(await counted(ask)).to.deep.equal(expected);
      // Only Blumfeld's clock can be advanced.
      if (!query.startsWith('after=')) expect(await counted(console.ask), 'with Kafka’s protocol').to.deep.equal(expected);
    });
  }

  it('are not counted for an invalid value', async () => {
    expect(await refused('GET', 'expiring?name=logs&setting=retention.ms&value=1d')).to.equal(
      '400 retention.ms takes a number, not "1d"',
    );
  });
});
