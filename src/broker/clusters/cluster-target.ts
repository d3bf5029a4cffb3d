/** What a cluster in this process supplies to the test functions. */
import type { Restorable } from '../../lab/snapshots/restorable.ts';
import { type OwnTarget, type Target, warn } from '../test-kafka.ts';
import type { ClusterBroker } from './cluster-broker.ts';

interface Whole extends Restorable, Pick<Target, 'source' | 'stop'> {
  readonly parts: Pick<Target, 'faults' | 'time'> & { readonly brokers: readonly ClusterBroker[] };
}

const queries = () => import('./cluster-queries.ts');

export function targetOf(cluster: Whole): Target {
  const { brokers, faults, time } = cluster.parts;
  let stopped: Promise<void> | undefined;
  const laboratories = () => brokers.flatMap(({ laboratory }) => laboratory ?? []);
  const settle = async (topic?: string): Promise<void> => {
    const [first, ...others] = await Promise.all(laboratories());
    warn(await first?.settle(topic, others));
  };
  const own: OwnTarget = {
    requests: async (filter) =>
      (await Promise.all(brokers.map((one) => one.requests(filter)))).flat().sort((a, b) => a.timeMs - b.timeMs),
    coordinatorOf: async (groupId) => (await queries()).coordinatorOf(brokers, groupId),
    snapshotStore: () => cluster.snapshotStore,
  };
  return {
    faults,
    time,
    settle,
    own: () => own,
    brokers: () => brokers.flatMap(({ timed }) => timed ?? []),
    source: async () => (await queries()).laboratoriesOf(brokers).then(() => cluster.source()),
    explain: (question) => settle(question.topic).then(async () => (await queries()).explainCluster(brokers, question)),
    report: async (options) => (await import('../../lab/report.ts')).buildBrokersReport(laboratories(), options, faults.list()),
    reset: () => cluster.reset(),
    clear: () => settle().then(() => cluster.clear()),
    stop: () => (stopped ??= cluster.stop()),
  };
}
