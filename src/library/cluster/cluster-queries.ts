/**
 * Routes questions about a whole cluster, such as `explain`, to the responsible coordinator or
 * to all running brokers.
 */
import {
  explainErrorsSentToClients,
  type Explanation,
  isCoordinatedByOtherBroker,
  type Question,
  mergeExplanations,
} from '../../lab/explain.ts';
import type { Laboratory } from '../../lab/laboratory.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { ClusterBroker } from './cluster-broker.ts';

export async function getRunningLaboratories(
  brokers: readonly ClusterBroker[],
): Promise<readonly [Laboratory, ...Laboratory[]]> {
  const [firstLaboratory, ...otherLaboratories] = await Promise.all(
    brokers.flatMap(({ laboratory }) => laboratory ?? []),
  );
  if (firstLaboratory === undefined) {
    throw new Refusal('conflict', 'no broker of the cluster runs; call restart() of one');
  }
  return [firstLaboratory, ...otherLaboratories];
}

/**
 * Returns the test interfaces (`Laboratory`) of the brokers that can answer: the coordinator of a
 * group or transaction, or all running brokers for a topic.
 */
async function findResponsibleLaboratories(
  brokers: readonly ClusterBroker[],
  question: Question,
): Promise<readonly [Laboratory, ...Laboratory[]]> {
  const runningLaboratories = await getRunningLaboratories(brokers);
  const [firstLaboratory, ...otherLaboratories] = runningLaboratories.filter(
    ({ services }) => !isCoordinatedByOtherBroker(question, services),
  );
  if (firstLaboratory === undefined) {
    throw new Refusal(
      'conflict',
      'the broker that coordinates it does not run; call its restart()',
    );
  }

  return [firstLaboratory, ...otherLaboratories];
}

export const findCoordinatorLaboratory = async (
  brokers: readonly ClusterBroker[],
  group: string,
): Promise<Laboratory> => (await findResponsibleLaboratories(brokers, { group }))[0];

export async function explainCluster(
  brokers: readonly ClusterBroker[],
  question: Question,
): Promise<Explanation> {
  const responsibleLaboratories = await findResponsibleLaboratories(brokers, question);
  const queriedLaboratories =
    question.topic === undefined ? responsibleLaboratories.slice(0, 1) : responsibleLaboratories;
  const runningLaboratories = await getRunningLaboratories(brokers);
  const otherLaboratories = runningLaboratories.filter(
    (laboratory) => !queriedLaboratories.includes(laboratory),
  );

  const explanations = await Promise.all(
    queriedLaboratories.map((laboratory) => laboratory.explain(question)),
  );
  const errorExplanations = await Promise.all(
    otherLaboratories.map(({ running }) => explainErrorsSentToClients(question, running)),
  );
  return mergeExplanations([...errorExplanations, ...explanations]);
}
