/**
 * Tests a combined broker and controller of Apache Kafka, together with two Blumfeld brokers. All three have replicas, and each
 * leads some partitions.
 */
import type { Checks } from '../checks.ts';
import { Admin } from './admin.ts';
import { nodesOf } from './shape.ts';
import { until } from '../until.ts';

export async function combined(checks: Checks, jars: string, folder: string): Promise<void> {
  const nodes = await nodesOf(jars, folder, { controllers: 1, isCombined: true, brokers: ['Blumfeld', 'Blumfeld'] }).prepare();
  const [both = 0] = nodes.controllerIds;
  const admin = new Admin(nodes);
  const topics = new Set(['of-all']);
  const leaders = async (): Promise<string> => [...(await admin.leaders(topics))].join();
  try {
    await nodes.startAll();
    await until('three brokers', async () => (await admin.brokers()).length === 3);
    const assignment = [
      [both, 1, 2],
      [1, 2, both],
      [2, both, 1],
    ];
    await admin.create('of-all', assignment);
    await admin.allInSync();
    const first = await leaders();
    checks.check('each node leads what it is to lead', first === `${both},1,2` ? undefined : first);
    await nodes.stop(1);
    await until('another leader', async () => (await leaders()) === `${both},2,2`);
    await nodes.start(1);
    await admin.allInSync();
    await admin.preferLeaders();
    await until('the first leaders', async () => (await leaders()) === first);
    checks.check('others lead while a broker is away, and it leads again', undefined);
    await nodes.stopAll();
  } finally {
    admin.close();
    await nodes.end();
  }
}
