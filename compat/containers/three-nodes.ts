/** Tests that the Compose files with three combined nodes survive the loss of any one node. */
import { deepStrictEqual, strictEqual } from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Admin } from '../quorum/admin.ts';
import { type KillableBrokers, Ledger } from '../quorum/ledger.ts';
import { type Check, docker, run, withCompose } from './docker.ts';

/** The published port for each node id. */
const APACHE = { 1: 29_092, 2: 30_092, 3: 31_092 };
const PORTS: Readonly<Record<string, Readonly<Record<number, number>>>> = {
  'compose/apache-combined.yaml': APACHE,
  'compose/apache-dynamic.yaml': APACHE,
  'others/bitnami-cluster.yaml': { 0: 27_100, 1: 27_101, 2: 27_102 },
};

function containersOf(ports: Readonly<Record<number, number>>): KillableBrokers {
  const addressOf = (id: number) => ({ host: '127.0.0.1', port: ports[id] ?? 0 });
  return {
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
}

async function survives(containers: KillableBrokers): Promise<void> {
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

/** test/broker/cluster-node/stored-voters.system.test.ts describes these directories. */
async function startOnApacheData(containers: KillableBrokers): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-volumes-'));
  try {
    await run('tar', ['xzf', 'test/fixtures/voters-apache-kafka.tar.gz', '-C', folder, '--strip-components=1']);
    // Docker gives copied files to root.
    await run('chmod', ['-R', 'a+rwX', folder]);
    for (const id of containers.brokerIds) await docker('cp', `${folder}/node-${id}/.`, `kafka-${id}:/tmp/kraft-combined-logs`);
  } finally {
    rmSync(folder, { recursive: true });
  }
  for (const id of containers.brokerIds) await containers.start(id);
}

async function hasApacheData(containers: KillableBrokers): Promise<void> {
  const admin = new Admin(containers);
  try {
    deepStrictEqual(await admin.read({ topic: 'late', index: 0 }), ['last word']);
    for (const index of [0, 1, 2])
      deepStrictEqual(await admin.read({ topic: 'orders', index }), [`order ${index}`, `order ${index + 3}`]);
  } finally {
    admin.close();
  }
}

export const threeNodes = (image: string): readonly Check[] => [
  ...Object.entries(PORTS).map(
    ([file, ports]): Check => [
      `Compose, each of three nodes is killed, ${file}`,
      () =>
        withCompose(image, file, async (compose) => {
          await compose('up', '--detach');
          await survives(containersOf(ports));
        }),
    ],
  ),
  [
    'Compose, each of three nodes is killed, on directories of Apache Kafka',
    () =>
      withCompose(image, 'compose/apache-combined.yaml', async (compose) => {
        await compose('up', '--no-start');
        for (const step of [startOnApacheData, survives, hasApacheData]) await step(containersOf(APACHE));
      }),
  ],
];
