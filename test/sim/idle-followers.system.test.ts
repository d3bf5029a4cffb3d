/** The waiting fetches of followers while a test skips time. */
import { expect } from 'chai';
import { createTopic } from './admin.ts';
import { Client } from './client.ts';
import { finish } from './operator.ts';
import { produceIdempotently } from './producer.ts';
import { SimulatedWorld } from './world.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const FETCH_WAIT_MS = 5000;

describe('An idle follower', () => {
  it('fetches in skipped time only if its leader has news, and again after the real wait', async () => {
    const settings = {
      'replica.fetch.wait.max.ms': `${FETCH_WAIT_MS}`,
      'replica.lag.time.max.ms': '30000',
      'replica.socket.timeout.ms': '30000',
    };
    const world = new SimulatedWorld({ seed: SEED, layout: 'one controller', settings, faults: [] });
    const listFetchTimes = () =>
      world
        .replicas()
        .flatMap(({ partition }) => Array.from(partition.followers?.values() ?? [], ({ lastFetchMs }) => lastFetchMs));
    const skipWaits = async (): Promise<void> => {
      for (let i = 0; i < 5; i++) {
        for (const { clock } of world.nodes) clock.skip(FETCH_WAIT_MS);
        await world.scheduler.sleep(200, 'test');
      }
    };

    await world.run(async () => {
      await world.until(() => world.isWhole);
      const client = new Client(world, 'client');
      await produceIdempotently(client, { topic: await createTopic(client, 'orders', 1, {}), index: 0 }, 1);
      await skipWaits();
      expect(world.replicas().map(({ partition }) => partition.highWatermark > 0)).to.deep.equal([true, true, true]);

      const fetchTimes = listFetchTimes();
      await skipWaits();
      expect(listFetchTimes()).to.have.length(2).and.to.deep.equal(fetchTimes);

      await world.scheduler.sleep(FETCH_WAIT_MS, 'test');
      expect(Math.min(...listFetchTimes())).to.be.above(Math.max(...fetchTimes));
      await finish(world);
    });
  });
});
