/** Queries of a whole cluster: coordinators and partition leaders return explanations. */
import {
  explainErrors,
  type Explanation,
  isCoordinatedByOtherBroker,
  type Question,
  mergeExplanations,
} from '../../lab/explain.ts';
import type { Laboratory } from '../../lab/laboratory.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { ClusterBroker } from './cluster-broker.ts';

export async function laboratoriesOf(brokers: readonly ClusterBroker[]): Promise<readonly [Laboratory, ...Laboratory[]]> {
  const [first, ...others] = await Promise.all(brokers.flatMap(({ laboratory }) => laboratory ?? []));
  if (first === undefined) throw new Refusal('conflict', 'no broker of the cluster runs; call restart() of one');
  return [first, ...others];
}

/** Returns the coordinator of a group or transaction, or all leaders of a topic. */
async function knowing(brokers: readonly ClusterBroker[], question: Question): Promise<readonly [Laboratory, ...Laboratory[]]> {
  const [first, ...others] = (await laboratoriesOf(brokers)).filter(
    ({ services }) => !isCoordinatedByOtherBroker(question, services),
  );
  if (first === undefined) throw new Refusal('conflict', 'the broker that coordinates it does not run; call its restart()');
  return [first, ...others];
}

export const coordinatorOf = async (brokers: readonly ClusterBroker[], group: string): Promise<Laboratory> =>
  (await knowing(brokers, { group }))[0];

export async function explainCluster(brokers: readonly ClusterBroker[], question: Question): Promise<Explanation> {
  const all = await knowing(brokers, question);
  const asked = question.topic === undefined ? all.slice(0, 1) : all;
  const others = (await laboratoriesOf(brokers)).filter((one) => !asked.includes(one));
  const answers = await Promise.all(asked.map((one) => one.explain(question)));
  return mergeExplanations([...(await Promise.all(others.map(({ running }) => explainErrors(question, running)))), ...answers]);
}
