/** A leader moves a partition whose last marker is not replicated. `SEED=n` gives it another course. */
import { expect } from 'chai';
import { batch, marker } from '../log/log-fixture.ts';
import { createTopic } from './admin.ts';
import { Client } from './client.ts';
import { finish } from './operator.ts';
import { SimulatedWorld } from './world.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const TOPIC = 'orders';
const PRODUCER_ID = 7;
const SETTINGS = { 'transaction.partition.verification.enable': 'false' };

describe('A move to another log directory, while a marker is not replicated', () => {
  // A producer snapshot has no completed transactions, so a restart releases their records, as in Apache Kafka.
  for (const [when, isRestarted, lastStableOffset] of [
    ['without a restart', false, 0],
    ['after a restart', true, 1],
  ] as const) {
    it(`keeps the last stable offset ${when}`, async () => {
      const world = new SimulatedWorld({
        seed: SEED,
        layout: 'one controller',
        faults: [],
        settings: SETTINGS,
        moreLogDirectories: ['/second'],
      });

      await world.run(async () => {
        await world.until(() => world.isWhole);
        const client = new Client(world, 'admin');
        const topic = await createTopic(client, TOPIC, 1, {});
        // The model knows only the records of clients.
        world.model.topics.delete(TOPIC);

        const { node: leader } = await client.leaderOf({ topic, index: 0 });
        const findPartition = () => leader.broker?.services.partitions.find(TOPIC, 0);
        const getPartition = () => findPartition() ?? expect.fail('the leader lacks the partition');
        const untilLeading = () => world.until(() => findPartition()?.isLeader === true);

        await untilLeading();
        const records = batch({ producerId: PRODUCER_ID, producerEpoch: 0, baseSequence: 0, transactional: true });
        expect(getPartition().append(records, { origin: 'client', requiredAcks: 1 })).to.include({ ok: true });
        await world.until(() => getPartition().highWatermark === 1);

        for (const node of world.brokers) if (node !== leader) await node.stop();
        const commit = marker(PRODUCER_ID, 0, 'commit');
        expect(getPartition().append(commit, { origin: 'coordinator', requiredAcks: 1 })).to.include({ ok: true });
        if (isRestarted) {
          await leader.stop();
          leader.start();
          await untilLeading();
        }

        const { log } = getPartition();
        expect([log.lastStableOffset, log.highWatermark, log.logEndOffset]).to.deep.equal([lastStableOffset, 1, 2]);

        const path = leader.logDirectories.find((one) => !log.directory.startsWith(one)) ?? expect.fail('no other directory');
        await client.askNode(leader, 'alterReplicaLogDirs', 2, { dirs: [{ path, topics: [{ name: TOPIC, partitions: [0] }] }] });
        await world.until(() => getPartition().log !== log);

        expect(getPartition().log.lastStableOffset).to.equal(lastStableOffset);
        await finish(world);
      });
    });
  }
});
