/**
 * Explains why consumers get no records, groups keep rebalancing, or transactions stay open, as
 * this broker sees it.
 */
import type { Kafka } from '../client/kafka.ts';
import { createYieldingClient } from './own-broker.ts';
import type { BrokerServices } from '../api/context.ts';
import { Refusal } from '../wire/refusal.ts';
import { OFFSETS_TOPIC, TRANSACTION_TOPIC } from '../wire/topic-name.ts';
import { EVIDENCE_LEVELS, buildExplanation, type Explanation } from '../inspect/explain/cause.ts';
import { sumClearedOffsets, getLastClearTimeMs } from './clearing/lagging-consumers.ts';
import { findThrottlingCauses, findClientErrorCauses } from './explain/clients.ts';
import { explainConsumersStartedAtEnd } from './explain/late-readers.ts';
import { sampleGroupMemberActivity } from './explain/members.ts';
import { addHarmCause, type BrokerExplanation, withObservedHarm } from './explain/harms.ts';
import {
  runDiagnosis,
  validateExplainQuestion,
  type Question,
} from '../inspect/explain/question.ts';
import { DiagnosisContext, type BrokerDiagnostics } from '../inspect/explain/diagnosis-context.ts';
import { explainEvictions } from './explain/evictions.ts';
import {
  explainTopicDeletedByReset,
  findPreResetMemberClientIds,
  attributeCausesToBrokerReset,
} from './explain/reset.ts';
import { getLastReset } from './snapshots/last-reset.ts';
import type { RunningBroker } from './broker-access.ts';
import type { RecordedRequest } from './requests/recorded-request.ts';
import { NO_LEADER } from '../wire/special-values.ts';

export type { Explanation } from '../inspect/explain/cause.ts';
export type { Question } from '../inspect/explain/question.ts';

type SleepFunction = (ms: number) => Promise<void>;

/**
 * Answers `question` with its likely causes, including harm that the broker has observed in
 * clients, such as skipped records. `requests`: the recorded requests of clients.
 */
export async function explain(
  question: Question,
  runningBroker: RunningBroker,
  sleep: SleepFunction,
  requests: readonly RecordedRequest[],
): Promise<BrokerExplanation> {
  const explanation = await diagnoseWithoutHarm(question, runningBroker, sleep, requests);
  return withObservedHarm(explanation, question, runningBroker);
}

/**
 * Like `explain`, but without the harm that was observed in clients, such as lost writes or skipped
 * records. A failure report uses this function, because it lists the harm itself, as it was when
 * the test failed.
 */
export async function diagnoseWithoutHarm(
  question: Question,
  runningBroker: RunningBroker,
  sleep: SleepFunction,
  requests: readonly RecordedRequest[],
): Promise<Explanation> {
  validateExplainQuestion(question);

  const { services } = runningBroker;
  const coordinatorId = findCoordinatorId(question, services);
  if (coordinatorId !== services.nodeId && coordinatorId !== NO_LEADER) {
    throw new Refusal(
      'conflict',
      `broker ${coordinatorId} coordinates ${question.group ?? question.transactionalId}; send the request to it`,
    );
  }

  const kafka = createYieldingClient(runningBroker);
  return runDiagnosis(
    question,
    new DiagnosisContext(kafka, createBrokerDiagnostics(runningBroker, kafka, sleep, requests)),
    {
      listClientErrors: () => findClientErrorCauses(question, runningBroker, kafka),
      reviseCauses: (causes) => attributeCausesToBrokerReset(question, causes, runningBroker),
    },
  );
}

/**
 * The explanation from a broker that is not the coordinator. It has only the errors that this
 * broker has sent to clients, and the harm that it has observed in them.
 */
export async function explainErrorsSentToClients(
  question: Question,
  runningBroker: RunningBroker,
): Promise<Explanation> {
  const kafka = createYieldingClient(runningBroker);
  const causes = await findClientErrorCauses(question, runningBroker, kafka);
  const errorCauses = causes.filter(({ basis }) => basis === 'told');
  return withObservedHarm(buildExplanation(errorCauses), question, runningBroker);
}

function createBrokerDiagnostics(
  runningBroker: RunningBroker,
  kafka: Kafka,
  sleep: SleepFunction,
  requests: readonly RecordedRequest[],
): BrokerDiagnostics {
  const { clock, groups } = runningBroker.services;
  const reset = getLastReset(runningBroker);

  return {
    async observeMembers(group, minDurationMs) {
      const throttleCausesBefore = findThrottlingCauses(group, runningBroker);
      if (throttleCausesBefore.length > 0) {
        return {
          causes: throttleCausesBefore,
          positions: new Map(),
          unfetchedPartitions: new Set(),
        };
      }

      const observation = await sampleGroupMemberActivity(
        group,
        runningBroker,
        kafka,
        sleep,
        minDurationMs,
      );
      const throttleCausesAfter = findThrottlingCauses(group, runningBroker);
      // Reports throttling instead of the observed causes, because a throttled member sends nothing
      // and so looks dead.
      return throttleCausesAfter.length > 0
        ? { ...observation, causes: throttleCausesAfter }
        : observation;
    },
    explainSkippedRecords: (topic) => {
      const formerClientIds = findPreResetMemberClientIds(runningBroker);
      return explainConsumersStartedAtEnd(
        topic,
        requests.filter(({ clientId }) => !formerClientIds.has(clientId)),
        kafka,
      );
    },
    getClearedOffsetSum: (topic) => sumClearedOffsets(runningBroker, topic),
    imitatedBrokerCount: runningBroker.services.settings.imitatedBrokers?.count,
    existedBeforeReset: (topic) => reset?.formerTopics.has(topic) === true,
    explainDeletedTopic: (topic) => explainTopicDeletedByReset(topic, runningBroker),
    explainEvictions: (groupId) =>
      explainEvictions(
        groups.evicted.filter(
          (eviction) =>
            eviction.groupId === groupId && reset?.evictionsBeforeReset.has(eviction) !== true,
        ),
        clock.now(),
      ),
    sinceMs: Math.max(reset?.timeMs ?? 0, getLastClearTimeMs(runningBroker)),
  };
}

/**
 * Returns the id of the broker that coordinates the group or transactional id in question. For a
 * topic, returns this broker's id, because every broker can explain topics.
 */
function findCoordinatorId(
  { group, transactionalId }: Question,
  { image, groups, transactions, nodeId }: BrokerServices,
): number {
  if (group !== undefined) {
    return image.partition(OFFSETS_TOPIC, groups.topic.partitionOf(group))?.leader ?? nodeId;
  }
  if (transactionalId === undefined) return nodeId;

  const partition = transactions.topic.partitionOf(transactionalId);
  return image.partition(TRANSACTION_TOPIC, partition)?.leader ?? nodeId;
}

export const isCoordinatedByOtherBroker = (question: Question, services: BrokerServices): boolean =>
  ![services.nodeId, NO_LEADER].includes(findCoordinatorId(question, services));

/**
 * Merges the explanations of several brokers. If one broker is certain of a cause, the guesses and
 * doubts of the others are left out.
 */
export function mergeExplanations(explanations: readonly BrokerExplanation[]): Explanation {
  const explanation = mergeCauses(explanations);
  const observations = explanations.flatMap(
    (brokerExplanation) => brokerExplanation.observations ?? [],
  );
  const question = observations[0]?.question;
  return question === undefined ? explanation : addHarmCause(explanation, question, observations);
}

function mergeCauses(explanations: readonly Explanation[]): Explanation {
  const certainExplanations = explanations.filter(
    ({ checked: completedChecks, causes }) =>
      completedChecks === undefined && causes.some(({ basis }) => basis !== 'guess'),
  );
  const summary = explanations.find((explanation) => explanation.summary !== undefined)?.summary;

  const bestExplanations = certainExplanations.length > 0 ? certainExplanations : explanations;
  const causes = bestExplanations.flatMap((explanation) => explanation.causes);
  const confirmedCauses = causes
    .filter(({ basis }) => basis !== 'guess')
    .toSorted((a, b) => EVIDENCE_LEVELS.indexOf(a.basis) - EVIDENCE_LEVELS.indexOf(b.basis));
  if (certainExplanations.length > 0) return buildExplanation(confirmedCauses, {}, summary);

  const {
    doubt: uncertaintyNote,
    checked: completedChecks,
    unseen: skippedChecks,
  } = explanations.find((explanation) => explanation.checked !== undefined) ?? {};
  return buildExplanation(
    causes,
    { doubt: uncertaintyNote, checked: completedChecks, unseen: skippedChecks },
    summary,
  );
}
