/** Tests that the Compose files with three combined nodes survive the loss of any one node. */
import { strictEqual } from 'node:assert/strict';
import { type KillableBrokers, Ledger } from '../quorum/ledger.ts';
import { docker, withCompose } from './docker.ts';

/** The published port for each node id. */
const APACHE = { 1: 29_092, 2: 39_092, 3: 49_092 };
const PORTS: Readonly<Record<string, Readonly<Record<number, number>>>> = {
  'compose/apache-combined.yaml': APACHE,
  'compose/apache-dynamic.yaml': APACHE,
  'others/bitnami-cluster.yaml': { 0: 27_100, 1: 27_101, 2: 27_102 },
};

async function survives(ports: Readonly<Record<number, number>>): Promise<void> {
  const addressOf = (id: number) => ({ host: '127.0.0.1', port: ports[id] ?? 0 });
  const containers: KillableBrokers = {
    brokerIds: Object.keys(ports).map(Number),
    addressOf,
    reach: ({ nodeId }) => addressOf(nodeId),
    async kill(id) {
      await docker('kill', `kafka-${id}`);
    },
    async start(id) {
      await docker('start', `kafka-${id}`);
    },
  };
  const ledger = new Ledger(containers);
  try {
    await ledger.open();
    await ledger.loseEachNode();
    strictEqual(await ledger.losses(), undefined);
    console.log(`  ${ledger.summary} remain`);
  } finally {
    ledger.close();
  }
}

export const threeNodes = (image: string): readonly (readonly [name: string, test: () => Promise<void>])[] =>
  Object.entries(PORTS).map(([file, ports]) => [
    `Compose, each of three nodes is killed, ${file}`,
    () =>
      withCompose(image, file, async (compose) => {
        await compose('up', '--detach');
        await survives(ports);
      }),
  ]);
