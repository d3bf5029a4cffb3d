/** Situations of Blumfeld's own client that random faults would not reach. `SEED=n` gives them another course. */
import { expect } from 'chai';
import { prepareTopic, settled } from './client-simulation.ts';
import { ReadPosition } from './client-readers.ts';
import { ClientProcess, ClientWorld, TOPIC } from './client-world.ts';
import { Writers } from './client-writers.ts';

const FOR_GOOD_MS = 3_600_000;

/** Writes while the first broker is cut off from the cluster. Clients ask it first, and it has outdated metadata. */
async function writeBesideIsolatedBroker(afterwards?: (world: ClientWorld) => Promise<void>): Promise<ClientWorld> {
  const world = new ClientWorld({ seed: Number(process.env['SEED'] ?? 1), layout: 'one controller', faults: [] });
  const { scheduler, brokers, nodes } = world;
  return world.run(async () => {
    await prepareTopic(world, brokers.length);
    const endMs = scheduler.nowMs + 4000;
    const writing = new Writers(world, false).run('writer', false, () => scheduler.nowMs > endMs);
    await scheduler.sleep(1000);

    const isolated = brokers[0] ?? expect.fail('the cluster has no brokers');
    for (const other of nodes.filter((node) => node !== isolated)) {
      world.cut(isolated, other, FOR_GOOD_MS);
      world.cut(other, isolated, FOR_GOOD_MS);
    }
    await settled(world, 'the writer has not ended', writing);
    await afterwards?.(world);
  });
}

describe('a simulated writer', () => {
  it('finds the new leaders while the first broker is cut off from the cluster, and has outdated metadata', async () => {
    const world = await writeBesideIsolatedBroker();
    expect(world.events.get('record stored')).to.be.greaterThan(0);
  });
});

describe('the check of a simulated reader', () => {
  it('allows a reset beyond a deposed leader only directly after a seek', () =>
    writeBesideIsolatedBroker(async (world) => {
      const replicas = world.replicas(world.brokers.slice(0, 1)).map(({ partition }) => partition);
      const deposed = replicas.find(({ topic, isLeader }) => topic === TOPIC && isLeader) ?? expect.fail('it leads nothing');
      const log = world.logOf(deposed.index);
      const isAhead = (): boolean => log.endOffset > deposed.log.writtenOffset;
      await settled(world, 'the new leader is not ahead', new Writers(world, false).run('later-writer', false, isAhead));

      const position = new ReadPosition(new ClientProcess(world, 'reader'), deposed.index);
      const moveTo = (offset: number) => () =>
        position.advance({ records: [], nextPosition: { offset, leaderEpoch: -1 } }, false);

      position.seek(log.endOffset);
      expect(moveTo(0)).to.not.throw();

      position.seek(log.endOffset);
      expect(moveTo(log.endOffset)).to.not.throw();
      expect(moveTo(0)).to.throw(`goes back from ${log.endOffset} to 0`);
    }));
});
