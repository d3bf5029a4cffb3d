/** A single broker learns something about its directories while it stops. A logged error fails the world. */
import { expect } from 'chai';
import { StorageFailure } from '../../src/world/files.ts';
import { Client } from './client.ts';
import { SimulatedWorld } from './world.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const SECOND_DIRECTORY = '/second';
const SYNC_MS = 5000;

const createWorld = () =>
  new SimulatedWorld({ seed: SEED, layout: 'single broker', faults: [], moreLogDirectories: [SECOND_DIRECTORY] });

describe('A broker whose metadata log is closing', () => {
  it('logs no error for a late cordon, and applies the cordon at its next start', async () => {
    const world = createWorld();

    await world.run(async () => {
      await world.until(() => world.isWhole);
      const node = world.brokers[0] ?? expect.fail('the world has no broker');
      const client = new Client(world, 'admin');

      let isSyncing = false;
      node.diskDelayMs = (operation, path) => {
        if (isSyncing || operation !== 'sync' || !path.includes('__cluster_metadata')) return 0;
        isSyncing = true;
        return SYNC_MS;
      };
      const configs = [{ name: 'cordoned.log.dirs', configOperation: 0, value: SECOND_DIRECTORY }];
      const resources = [{ resourceType: 4, resourceName: `${node.id}`, configs }];
      void client.askNode(node, 'incrementalAlterConfigs', 1, { resources, validateOnly: false });
      await world.until(() => isSyncing);
      expect(await node.stop()).to.equal(true);

      node.start();
      await world.until(() => world.isWhole);
      const response = await new Client(world, 'reader').askNode(node, 'describeLogDirs', 5, { topics: null });
      expect(response?.results.filter(({ isCordoned }) => isCordoned).map(({ logDir }) => logDir)).to.deep.equal([
        SECOND_DIRECTORY,
      ]);
    });
  });

  it('logs no second error for a directory that fails', async () => {
    const world = createWorld();
    world.expectedErrors.push(/^data directory \/second is offline/);

    await world.run(async () => {
      await world.until(() => world.isWhole);
      const node = world.brokers[0] ?? expect.fail('the world has no broker');
      const broker = node.broker ?? expect.fail('the broker is not running');

      node.beforeOperation = (operation, path) => {
        if (broker.services.controller.isClosed && path.startsWith(SECOND_DIRECTORY))
          throw new StorageFailure(operation, path, 'EIO');
      };
      node.state = 'stopping';

      expect(await broker.stop().catch((error: unknown) => error)).to.be.instanceOf(StorageFailure);
    });
  });
});
