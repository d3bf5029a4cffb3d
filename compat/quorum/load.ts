/**
 * Runs transactional clients (see compat/consistency) while the cluster changes. Then checks the history of the clients, and
 * compares all replicas.
 */
import { NodeFiles } from '../../src/world/node/node-files.ts';
import type { Checks } from '../checks.ts';
import { anomaliesOf, type Anomaly } from '../consistency/checker.ts';
import { Connection } from '../consistency/connection.ts';
import { type Assignment, compareReplicas } from '../consistency/replicas.ts';
import { checkAnomalies, summary } from '../consistency/report.ts';
import { runRound } from '../consistency/round.ts';
import { ClusterRoute } from '../consistency/route.ts';
import type { Partition } from '../consistency/transactional-producer.ts';
import { Admin } from './admin.ts';
import type { Nodes } from '../nodes.ts';

export interface Act {
  readonly title: string;
  /** Changes the cluster. `events` contains the partitions to which the clients write. */
  readonly run: (events: readonly Partition[]) => Promise<void>;
}

const REPLICAS = 3;
const ROUND_SECONDS = 10;
const HEAL_MS = 60_000;

/**
 * Applies the changes one after another while clients run. Starts new rounds of clients as often as necessary. After each change,
 * waits until all replicas are in the ISR. Finally stops all nodes.
 */
export async function underLoad(checks: Checks, nodes: Nodes, seed: number, acts: readonly Act[]): Promise<void> {
  const left = [...acts];
  const found: Anomaly[] = [];
  const admin = new Admin(nodes);
  const addresses = nodes.brokerIds.map((id) => nodes.addressOf(id));
  for (let round = 1; left.length > 0; round++) {
    const begun = Date.now();
    const one = await runRound({
      // Responses may not list all aborted transactions, because some brokers run or have run Apache Kafka.
      connect: (clientId, patienceMs) => new Connection(new ClusterRoute(addresses, true), clientId, 2 * patienceMs),
      round,
      seed: seed + round,
      seconds: ROUND_SECONDS,
      replicas: REPLICAS,
      transactionTimeoutMs: 10_000,
      surveyMs: HEAL_MS,
      harm: async ({ events, isOver }) => {
        const done = new Map<string, number>();
        while (!isOver()) {
          const act = left.shift();
          if (act === undefined) break;
          await act.run(events);
          await admin.allInSync();
          done.set(act.title, 1);
          console.log(`  ${act.title}: ${((Date.now() - begun) / 1000).toFixed(1)} s after the clients began`);
        }
        return done;
      },
    });
    console.log(`round ${round}: ${summary(one, (Date.now() - begun) / 1000)}`);
    found.push(...anomaliesOf(one.history));
  }
  const assigned = await admin.assignment();
  admin.close();
  await nodes.stopAll();
  checkAnomalies(checks, found);
  checkReplicas(checks, nodes, assigned);
}

/** Compares the files of all replicas. All nodes must be stopped. */
function checkReplicas(checks: Checks, nodes: Nodes, assigned: Assignment): void {
  const dataDirs = new Map(nodes.brokerIds.map((id) => [id, nodes.directoryOf(id).dataDirs]));
  const isCompacted = (topic: string): boolean => topic.startsWith('__');
  const { equal, partitions, differences } = compareReplicas(new NodeFiles(), dataDirs, assigned, isCompacted);
  const ours = differences.filter((one) => !isStrayOfApacheKafka(one, nodes));
  checks.check(`the replicas of ${partitions} partitions have the same ${equal} batches and keys`, ours.join('\n') || undefined);
}

/**
 * Returns true for the remains of a partition that Apache Kafka creates again. It does so if it was killed before the first
 * record was written, because it had not stored the topic id yet.
 */
function isStrayOfApacheKafka(difference: string, nodes: Nodes): boolean {
  const id = /^node (\d+) has set \S+ aside$/.exec(difference)?.[1];
  return id !== undefined && nodes.kindOf(Number(id)) === 'Apache Kafka';
}
