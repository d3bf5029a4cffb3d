/** What `clear`, `reset` and `restore` have removed does not reach a later test that kills brokers. */
import { expect } from 'chai';
import { Cluster } from '../../src/library/cluster.ts';

const TOPICS = { single: { partitions: 1, replicas: 1 }, replicated: { partitions: 1, replicas: 2 } };
const TOPIC_NAMES = Object.keys(TOPICS);

describe('the brokers of a cluster, after a kill', function () {
  this.timeout(60_000);
  let cluster: Cluster;
  beforeEach(async () => {
    cluster = await Cluster.start({ brokers: 2, topics: TOPICS, clock: 'virtual', logLevel: 'error' });
  });
  afterEach(() => cluster.stop());

  const produce = (value: string) => Promise.all(TOPIC_NAMES.map((topic) => cluster.produce(topic, value)));
  const findReplica = (broker: Cluster['brokers'][number], topic: string) => broker.services.partitions.find(topic, 0);

  /** The brokers return one by one, so that none learns a log start offset from the other. */
  async function expectOneRecordInEachReplica(): Promise<void> {
    await produce('next test');
    await Promise.all(cluster.brokers.map((broker) => broker.kill()));

    const recordCounts: number[] = [];
    for (const broker of cluster.brokers) {
      await broker.restart();
      const logs = TOPIC_NAMES.flatMap((topic) => findReplica(broker, topic)?.log ?? []);
      recordCounts.push(...logs.map((log) => log.logEndOffset - log.logStartOffset));
      await broker.kill();
    }
    expect(recordCounts).to.deep.equal([1, 1, 1]);
  }

  for (const cleanup of ['clear', 'reset'] as const)
    it(`lack what ${cleanup} has removed`, async () => {
      await produce('earlier test');
      await cluster[cleanup]();
      await expectOneRecordInEachReplica();
    });

  it('lack what restore has removed, and what was cleared before the snapshot', async () => {
    await produce('cleared');
    await cluster.clear();
    await cluster.snapshot('set-up');
    await produce('earlier test');
    await cluster.restore('set-up');
    await expectOneRecordInEachReplica();
  });

  it('refuse a restore that cannot reach any replica of a partition', async () => {
    await cluster.snapshot('empty');
    await produce('earlier test');
    const owner = cluster.brokers.find((broker) => findReplica(broker, 'single') !== undefined);
    await owner?.kill();

    expect(await cluster.restore('empty').catch(String)).to.match(/has a replica of single-0 and is not running/);
  });

  it('lack what restore has removed from the other replica while they were down', async () => {
    await cluster.snapshot('empty');
    await produce('earlier test');
    const other = cluster.brokers.find((broker) => findReplica(broker, 'single') === undefined);
    await other?.kill();
    await cluster.restore('empty');
    await other?.restart();

    await cluster.waitFor(async () => {
      await cluster.time.advance(100);
      return cluster.brokers.every((broker) => findReplica(broker, 'replicated')?.log.logEndOffset === 0);
    });
    expect(await cluster.messages('replicated')).to.deep.equal([]);
  });
});
