/** Settings whose effect is a matter of time. */
import { expect } from 'chai';
import { createTopic } from './admin.ts';
import { Client } from './client.ts';
import type { Layout, Settings } from './layouts.ts';
import { produceIdempotently } from './producer.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { SimulatedWorld } from './world.ts';

type Scenario = (world: SimulatedWorld, node: SimulatedNode) => Promise<void>;

async function runWith(layout: Layout, settings: Settings, scenario: Scenario): Promise<void> {
  const world = new SimulatedWorld({ seed: 1, layout, settings, faults: [] });
  // The model knows nothing of a broker's retention.
  world.checkers.length = 0;
  await world.run(async () => {
    await world.until(() => world.isWhole);
    await scenario(world, world.brokers[0] as SimulatedNode);
  });
}

describe('log.initial.task.delay.ms', () => {
  for (const delayMs of [5000, 90_000]) {
    const settings = { 'log.initial.task.delay.ms': `${delayMs}`, 'log.retention.bytes': '0' };

    it(`starts retention after ${delayMs} ms`, () =>
      runWith('single broker', settings, async (world, node) => {
        const client = new Client(world, 'client');
        await produceIdempotently(client, { topic: await createTopic(client, 'orders', 1, {}), index: 0 }, 1);
        await world.until(() => node.broker?.services.partitions.find('orders', 0)?.log.logStartOffset !== 0);
        expect(world.scheduler.nowMs).to.be.within(delayMs, delayMs + 2000);
      }));

    const savedMs = Math.min(delayMs, 60_000);
    for (const file of ['recovery-point-offset-checkpoint', 'log-start-offset-checkpoint'])
      it(`writes ${file} after ${delayMs} ms, or after its interval if that is shorter`, () =>
        runWith('single broker', settings, async (world, node) => {
          await world.until(() => node.files.stat(`/data/${file}`) !== undefined);
          expect(world.scheduler.nowMs).to.be.within(savedMs, savedMs + 2000);
        }));
  }
});

describe('controlled.shutdown.enable', () => {
  for (const isEnabled of [true, false])
    it(`moves the leaderships ${isEnabled ? 'before' : 'after'} a stop if it is ${isEnabled}`, () =>
      runWith('one controller', { 'controlled.shutdown.enable': `${isEnabled}` }, async (world, node) => {
        await createTopic(new Client(world, 'client'), 'orders', 3, {});
        const isLeader = (): boolean => [0, 1, 2].some((index) => world.image?.partition('orders', index)?.leader === node.id);
        await node.stop();
        expect(isLeader()).to.equal(!isEnabled);
        await world.until(() => !isLeader());
      }));
});

describe('metadata.max.idle.interval.ms', () => {
  it('adds at most one batch in 25 ms to the metadata log, as in Apache Kafka', () =>
    runWith('combined nodes', { 'metadata.max.idle.interval.ms': '1' }, async (world) => {
      const readEndOffset = (): number => Math.max(...world.controllers.map(({ promises }) => promises?.endOffset ?? 0));
      const offsetBefore = readEndOffset();
      await world.scheduler.sleep(500);
      expect(readEndOffset() - offsetBefore).to.be.within(15, 21);
    }));
});
