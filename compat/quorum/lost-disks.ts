/** Stops all brokers of a cluster, removes the volume of one, and starts all again. No acknowledged record may be lost. */
import { rmSync } from 'node:fs';
import { SeededRandom } from '../../test/sim/seeded-random.ts';
import { formatAs } from '../brokers.ts';
import type { Checks } from '../checks.ts';
import { until } from '../until.ts';
import { Admin } from './admin.ts';
import type { Nodes } from '../nodes.ts';
import { nodesOf, type QuorumShape } from './shape.ts';

const RECORDS = 20;
const SETTINGS = ['broker.session.timeout.ms=1500', 'broker.heartbeat.interval.ms=200'];
const ENDS = ['kill', 'stop'] as const;

interface Round {
  readonly topic: string;
  readonly end: (typeof ENDS)[number];
  readonly minInsyncReplicas: number;
  readonly emptyId: number;
}

export async function lostDisks(checks: Checks, jars: string, folder: string, seed: number, shape: QuorumShape): Promise<void> {
  const nodes = await nodesOf(jars, folder, { ...shape, settings: SETTINGS, hasListedVoters: true }).open();
  const admin = new Admin(nodes);
  const random = new SeededRandom(seed);
  try {
    for (let index = 0; index < Number(process.env['ROUNDS'] ?? 8); index++) {
      const round = {
        topic: `round-${index}`,
        end: ENDS[index % 2] ?? 'kill',
        // Two rounds have both ends and both minimums, and four have all combinations.
        minInsyncReplicas: 1 + (Math.ceil(index / 2) % 2),
        emptyId: nodes.brokerIds[random.below(nodes.brokerIds.length)] ?? 0,
      };
      const { waited, losses } = await play(round, nodes, admin, jars);
      const how = `${round.end}, min.insync.replicas=${round.minInsyncReplicas}, node ${round.emptyId} empty`;
      checks.check(`${round.topic} (${how}): ${waited} partitions waited for an election`, losses.join('\n') || undefined);
    }
  } finally {
    admin.close();
    await nodes.end();
  }
}

async function play({ topic, end, minInsyncReplicas, emptyId }: Round, nodes: Nodes, admin: Admin, jars: string) {
  const ids = nodes.brokerIds;
  const allBrokers = () => until('all brokers', async () => (await admin.brokers()).length === ids.length);
  const values = Array.from({ length: RECORDS }, (_unused, index) => `record ${index}`);
  await allBrokers();
  const assignment = ids.map((_id, index) => [...ids.slice(index), ...ids.slice(0, index)]);
  await admin.create(topic, assignment, { 'min.insync.replicas': String(minInsyncReplicas) });
  for (const index of ids.keys()) for (const value of values) await admin.write({ topic, index }, value);
  await admin.allInSync();

  await Promise.all(ids.map((id) => nodes[end](id)));
  const directory = nodes.directoryOf(emptyId);
  for (const path of directory.dataDirs) rmSync(path, { recursive: true });
  await formatAs(nodes.kindOf(emptyId), jars, directory, []);
  await Promise.all(ids.map((id) => nodes.start(id)));
  await allBrokers();
  const waited = await admin.electUnclean();
  await admin.allInSync();

  const losses: string[] = [];
  for (const index of ids.keys()) {
    // A new leader shows its records only when its followers have fetched them.
    await admin.write({ topic, index }, 'last');
    const read = [...new Set(await admin.read({ topic, index }))];
    if (read.join() !== [...values, 'last'].join()) losses.push(`${topic}-${index} has ${read.length - 1} of ${RECORDS} records`);
  }
  await admin.delete([topic]);
  return { waited, losses };
}
