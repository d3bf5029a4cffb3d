/** Queries of a whole cluster: partition leaders return messages, coordinators return explanations. */
import { explainErrors, type Explanation, isKnownElsewhere, type Question, together } from '../../lab/explain.ts';
import type { Laboratory } from '../../lab/laboratory.ts';
import { merged, type Message, type MessagesOptions } from '../../lab/messages.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { Condition, Met, WaitOptions } from '../../lab/waiting/condition.ts';
import type { ClusterBroker } from './cluster-broker.ts';

export async function laboratoriesOf(brokers: readonly ClusterBroker[]): Promise<readonly [Laboratory, ...Laboratory[]]> {
  const [first, ...others] = await Promise.all(brokers.flatMap(({ laboratory }) => laboratory ?? []));
  if (first === undefined) throw new Refusal('conflict', 'no broker of the cluster runs; call restart() of one');
  return [first, ...others];
}

export async function messagesOfCluster(
  brokers: readonly ClusterBroker[],
  topic: string,
  options: MessagesOptions = {},
): Promise<readonly Message[]> {
  const all = await laboratoriesOf(brokers);
  const { partition, limit, from } = options;
  const leader = all.find(({ services }) => partition !== undefined && services.partitions.find(topic, partition)?.isLeader);
  if (leader !== undefined) return leader.messages(topic, options);
  const lists = await Promise.all(all.map((one) => one.messages(topic, options)));
  const found = merged(lists, ({ timestamp }) => timestamp);
  if (limit === undefined) return found;
  return from === undefined ? found.slice(Math.max(0, found.length - limit)) : found.slice(0, limit);
}

export async function waitForCluster<C extends Condition>(
  brokers: readonly ClusterBroker[],
  condition: C,
  options?: WaitOptions,
): Promise<Met<C>> {
  const [first, ...others] = await laboratoriesOf(brokers);
  return first.waitFor(condition, options, others);
}

/** Returns the coordinator of a group or transaction, or all leaders of a topic. */
async function knowing(brokers: readonly ClusterBroker[], question: Question): Promise<readonly [Laboratory, ...Laboratory[]]> {
  const [first, ...others] = (await laboratoriesOf(brokers)).filter(({ services }) => !isKnownElsewhere(question, services));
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
  return together([...(await Promise.all(others.map(({ running }) => explainErrors(question, running)))), ...answers]);
}
