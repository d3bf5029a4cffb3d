/**
 * Tests what happens if a transaction is aborted while one of its partitions has no leader. The coordinator must write the marker
 * as soon as the partition has a leader. Otherwise, the next transaction of the same producer would also commit the aborted
 * record.
 */
import type { BrokerName } from '../brokers.ts';
import type { Checks } from '../checks.ts';
import { Connection } from '../consistency/connection.ts';
import { endOf, fetchCommitted } from '../consistency/reader.ts';
import { ClusterRoute } from '../consistency/route.ts';
import { TransactionalProducer } from '../consistency/transactional-producer.ts';
import { Admin } from './admin.ts';
import { nodesOf } from './shape.ts';
import { until } from '../until.ts';

const COORDINATOR = 1;
const LEADER = 2;
const PARTITION = { topic: 'data', index: 0 };
const PATIENCE_MS = 60_000;
const SETTINGS = ['transaction.state.log.num.partitions=1', 'transaction.state.log.min.isr=1', 'min.insync.replicas=1'];

export async function leaderless(checks: Checks, jars: string, folder: string): Promise<void> {
  checks.check(
    'Blumfeld as the coordinator keeps the marker',
    expected(await committedWith('Blumfeld', jars, `${folder}/blumfeld`), ['committed']),
  );
  // Not tested with brokers of Apache Kafka only, because they lose the marker: see FINDINGS.md in compat/consistency.
  checks.check(
    'Apache Kafka as the coordinator leaves it out',
    expected(await committedWith('Apache Kafka', jars, `${folder}/apache-kafka`), ['aborted', 'committed']),
  );
}

const expected = (found: readonly string[], wanted: readonly string[]): string | undefined =>
  found.join() === wanted.join() ? undefined : `committed records are ${found.join()}, not ${wanted.join()}`;

/** Aborts one transaction and commits another. Returns the records that a `read_committed` consumer then reads. */
async function committedWith(kind: BrokerName, jars: string, folder: string): Promise<readonly string[]> {
  const nodes = await nodesOf(jars, folder, { controllers: 1, brokers: [kind, kind], settings: SETTINGS }).open();
  const admin = new Admin(nodes);
  const connection = new Connection(new ClusterRoute([COORDINATOR, LEADER].map((id) => nodes.addressOf(id))), 'leaderless', 5000);
  try {
    await admin.create('__transaction_state', [[COORDINATOR]], { 'cleanup.policy': 'compact' });
    await admin.create(PARTITION.topic, [[LEADER]]);
    const producer = new TransactionalProducer(connection, 'producer', 'new', PATIENCE_MS, PATIENCE_MS);
    await producer.init();
    await producer.send(PARTITION, [[Buffer.from('aborted')]]);
    await nodes.kill(LEADER);
    await until('a partition without a leader', async () => (await admin.leaders(new Set([PARTITION.topic])))[0] === -1);
    await producer.end(false);
    await nodes.start(LEADER);
    await until('a leader', async () => (await admin.leaders(new Set([PARTITION.topic])))[0] === LEADER);
    await producer.send(PARTITION, [[Buffer.from('committed')]]);
    await producer.end(true);
    return await until('all records to be stable', async () => {
      const end = await endOf(connection, PARTITION, PATIENCE_MS);
      const { texts, lastStableOffset } = await fetchCommitted(connection, PARTITION, 0, {
        maxBytes: 1 << 20,
        untilMs: PATIENCE_MS,
      });
      return lastStableOffset === end && texts.includes('committed') ? texts : undefined;
    });
  } finally {
    connection.cut();
    admin.close();
    await nodes.end();
  }
}
