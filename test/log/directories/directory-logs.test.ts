import { expect } from 'chai';
import { DirectoryLogs } from '../../../src/log/directories/directory-logs.ts';
import { DEFAULT_LOG_CONFIG } from '../../../src/log/log-config.ts';
import type { Log } from '../../../src/log/log.ts';
import type { OpenLogRequest, LogOpener } from '../../../src/log/directories/log-factory.ts';
import { TailCacheMemory } from '../../../src/log/reading/tail-cache.ts';
import { openLog } from '../log-fixture.ts';

interface Fixture {
  readonly logs: DirectoryLogs;
  /** Names of the opened directories. */
  readonly opened: string[];
  readonly tailMemory: TailCacheMemory;
}

function fixture(fails = false): Fixture {
  const opened: string[] = [];
  const open: LogOpener = async (name, { topic, partition }, tailMemory) => {
    opened.push(name);
    if (fails) throw new Error('no disk');
    return (await openLog({}, { topic, partition, directory: `/data/${name}`, tailCacheMemory: tailMemory })).log;
  };
  const tailMemory = new TailCacheMemory();
  return { logs: new DirectoryLogs(open, tailMemory), opened, tailMemory };
}

const opening = (topic: string, partition = 0): OpenLogRequest => ({
  topic,
  partition,
  topicId: null,
  config: DEFAULT_LOG_CONFIG,
  cleanShutdown: false,
});

const named = (logs: Iterable<Log>): string[] => [...logs].map(({ topic, partition }) => `${topic}-${partition}`);

describe('The logs of a log directory', () => {
  it('are opened only once, even if several callers open them at the same time', async () => {
    const { logs, opened } = fixture();
    const first = logs.open(opening('orders'));
    expect(logs.replicaCount, 'one is being made').to.equal(1);
    const [one, other] = await Promise.all([first, logs.open(opening('orders'))]);
    expect(one).to.equal(other);
    expect(await logs.open(opening('orders'))).to.equal(one);
    expect(await logs.getWhenOpen('orders', 0)).to.equal(one);
    expect(opened).to.deep.equal(['orders-0']);
    expect(logs.replicaCount).to.equal(1);
  });

  it('can be opened again after a failure', async () => {
    const { logs, opened } = fixture(true);
    for (let i = 0; i < 2; i++) expect(await logs.open(opening('orders')).catch(String)).to.equal('Error: no disk');
    await logs.waitForPendingOpens();
    expect(opened).to.deep.equal(['orders-0', 'orders-0']);
    expect([logs.get('orders', 0), logs.replicaCount]).to.deep.equal([undefined, 0]);
  });

  it('can be replaced by future logs, of which each partition has at most one', async () => {
    const { logs } = fixture();
    const log = await logs.open(opening('orders'));
    const copy = await logs.openFutureLog(opening('orders'), 'orders-0.x-future');
    expect(await logs.openFutureLog(opening('orders'), 'orders-0.y-future').catch(String)).to.match(
      /Duplicate log directories found/,
    );
    expect([named(logs.listPartitionLogs()), named(logs.listCurrentAndFuturePartitionLogs()), logs.list().length]).to.deep.equal([
      ['orders-0'],
      ['orders-0', 'orders-0'],
      2,
    ]);
    logs.promoteFutureLog(copy);
    expect(logs.get('orders', 0)).to.equal(copy);
    expect(logs.getFutureLog('orders', 0)).to.equal(undefined);
    logs.unregister(log);
    expect(logs.get('orders', 0), 'released is what was replaced').to.equal(copy);
    logs.unregister(copy);
    expect(logs.list()).to.deep.equal([]);
  });

  it('do not include the metadata log among the logs of partitions', async () => {
    const { logs } = fixture();
    await logs.open(opening('__cluster_metadata'));
    await logs.open(opening('orders', 3));
    expect([named(logs.values()), named(logs.listPartitionLogs()), logs.replicaCount]).to.deep.equal([
      ['__cluster_metadata-0', 'orders-3'],
      ['orders-3'],
      1,
    ]);
  });
});
