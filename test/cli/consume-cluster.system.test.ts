/** `blumfeld consume` and `copy` while brokers of a cluster stop. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { runClient, startClient } from '../support/client-command.ts';
import { SmallCluster } from '../support/small-cluster.ts';

const TOPIC = 'orders';
/** Long enough for a busy machine. */
const SESSION = { 'broker.session.timeout.ms': '30000', 'replica.lag.time.max.ms': '30000' };

describe('reading from a cluster whose broker stops', function () {
  this.timeout(90_000);
  let cluster: SmallCluster;

  beforeEach(async () => {
    cluster = await SmallCluster.start(3, SESSION);
  });

  afterEach(() => cluster.stop());

  const brokerOf = (nodeId: number): Broker => cluster.brokers.get(nodeId) as Broker;

  /** `replicas`: those of each partition, the leader first. */
  async function create(replicas: readonly number[][]): Promise<void> {
    const assignments = replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
    const topics = [{ name: TOPIC, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
    await cluster.ask(1, 'createTopics', { topics, timeoutMs: 30_000, validateOnly: false }, 7);
    await cluster.until(() =>
      [...cluster.brokers.values()].every(({ services }) => services.image.partition(TOPIC, 0) !== undefined),
    );
  }

  async function write(leader: number, index: number, values: readonly string[]): Promise<void> {
    const drafts = values.map((value) => ({ key: null, value: Buffer.from(value), timestamp: Date.now() }));
    const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: drafts });
    const topicData = [{ name: TOPIC, partitionData: [{ index, records }] }];
    const { responses } = await cluster.ask(
      leader,
      'produce',
      { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData },
      9,
    );
    expect(responses[0]?.partitionResponses[0]?.errorCode).to.equal(0);
  }

  it('consume --follow continues while a partition has no leader', async () => {
    await create([[1], [2]]);
    await write(2, 1, ['before']);
    const { process: child, done } = startClient(brokerOf(1).bootstrapServers, ['consume', TOPIC, '--follow', '--max', '3']);
    const printed = (stream: typeof child.stdout): Promise<unknown> =>
      Promise.race([new Promise((resolve) => void stream?.once('data', resolve)), done]);
    await printed(child.stdout);
    const warned = printed(child.stderr);
    await brokerOf(2).stop();
    await warned;
    await write(1, 0, ['during', 'the outage']);
    const { code, stdout, stderr } = await done;
    expect([code, stdout.toString()]).to.deep.equal([0, 'before\nduring\nthe outage\n']);
    expect(stderr).to.match(/^blumfeld: .*\(still trying\)\n$/);
  });

  for (const [command, api] of [
    ['consume', 'ListOffsets'],
    ['consume', 'Fetch'],
    ['copy', 'Fetch'],
  ] as const) {
    it(`${command} reads every record once if a leader shuts down during ${api}`, async () => {
      await create([
        [2, 3, 1],
        [3, 1, 2],
      ]);
      await write(2, 0, ['a', 'b']);
      await write(3, 1, ['c']);
      await using target = await Broker.start({ port: 0 });
      const fault = brokerOf(2).faults.on(api, { clientId: 'blumfeld' }).silence().everyTime();
      const asked = new Promise((resolve) => void fault.onHit(resolve));
      const source = brokerOf(1).bootstrapServers;
      const copy = ['copy', '--from', source, '--topic', TOPIC, '--since', 'beginning'];
      const running = command === 'copy' ? runClient(target.bootstrapServers, copy) : runClient(source, ['consume', TOPIC]);
      await Promise.race([asked, running]);
      expect(fault.hits).to.have.length.above(0);
      await brokerOf(2).stop();
      const done = await running;
      expect(done.code, done.stderr).to.equal(0);
      const { stdout } = command === 'copy' ? await runClient(target.bootstrapServers, ['consume', TOPIC]) : done;
      expect(stdout.toString().trim().split('\n').sort()).to.deep.equal(['a', 'b', 'c']);
    });
  }
});
