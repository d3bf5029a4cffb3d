/** Topics that a broker creates at startup, in a cluster whose other brokers join later. */
import { expect } from 'chai';
import { createClusterTopics } from '../../../src/broker/cluster-node/cluster-topics.ts';
import { parseTopicSpec } from '../../../src/broker/settings/environment.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';

function clusterOf(clock: VirtualClock) {
  const said: string[] = [];
  const cluster = { brokers: 1, created: [] as string[], said };
  const registered = new Map([[1, { fenced: false }]]);
  const controller = {
    image: { topicsByName: new Map(), brokers: registered },
    submit: async (_operation: string, { topics }: { topics: { name: string; replicationFactor: number }[] }) =>
      topics.map(({ name, replicationFactor }) => {
        const isEarly = replicationFactor > cluster.brokers;
        if (!isEarly) cluster.created.push(name);
        return { name, errorCode: isEarly ? ErrorCode.INVALID_REPLICATION_FACTOR : ErrorCode.NONE, errorMessage: null };
      }),
  };
  const log = { warn: (text: string) => said.push(text), error: (text: string) => said.push(text) };
  const stopController = new AbortController();
  const create = (...texts: string[]) =>
    createClusterTopics(
      { controller, clock, log, stopSignal: stopController.signal } as never,
      texts.map((text) => parseTopicSpec(text, '--topic')),
    );
  return { cluster, create, registered, stopController };
}

describe('Creating topics at startup in a cluster', () => {
  it('waits until enough brokers have joined', async () => {
    const clock = new VirtualClock();
    const { cluster, create } = clusterOf(clock);
    let isReady = false;
    const start = create('one:1:1', 'three:1:3').then(() => (isReady = true));
    await clock.advance(5000);
    expect([cluster.created, isReady]).to.deep.equal([['one'], false]);
    cluster.brokers = 3;
    await clock.advance(200);
    await start;
    expect([cluster.created, cluster.said]).to.deep.equal([['one', 'three'], []]);
    expect(clock.nextAt()).to.equal(undefined);
  });

  it('waits for brokers that start at the same time, so that they lead some of the partitions', async () => {
    const clock = new VirtualClock();
    const { cluster, create, registered } = clusterOf(clock);
    registered.set(2, { fenced: true });
    const start = create('one:1:1');
    await clock.advance(1000);
    expect(cluster.created).to.deep.equal([]);
    registered.set(2, { fenced: false });
    await clock.advance(200);
    await start;
    expect(cluster.created).to.deep.equal(['one']);
  });

  it('does not wait long for a broker that has failed', async () => {
    const clock = new VirtualClock();
    const { cluster, create, registered } = clusterOf(clock);
    registered.set(2, { fenced: true });
    const start = create('one:1:1');
    await clock.advance(3200);
    await start;
    expect(cluster.created).to.deep.equal(['one']);
  });

  it('ends with the broker, without a timer or a further request', async () => {
    const clock = new VirtualClock();
    const { cluster, create, stopController } = clusterOf(clock);
    await Promise.all([create('three:1:3'), clock.advance(10_000)]);
    cluster.brokers = 3;
    stopController.abort();
    expect(clock.nextAt()).to.equal(undefined);
    await clock.advance(200);
    expect([cluster.created, cluster.said.length]).to.deep.equal([[], 1]);
  });

  it('delays startup for at most ten seconds, and then continues in the background', async () => {
    const clock = new VirtualClock();
    const { cluster, create } = clusterOf(clock);
    const start = create('three:1:3');
    await clock.advance(10_000);
    await start;
    expect(cluster.said).to.have.length(1);
    expect(cluster.said[0]).to.include('too few brokers').and.to.include('three');
    cluster.brokers = 3;
    await clock.advance(200);
    expect(cluster.created).to.deep.equal(['three']);
  });
});
