/** Explains problems in any Kafka cluster, only with Kafka's protocol. */
import type { Kafka } from '../../client/kafka.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { Refusal } from '../../wire/refusal.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { type Cause, buildExplanation, type Explanation } from './cause.ts';
import { DiagnosisContext, type ResetHistory } from './diagnosis-context.ts';
import { runDiagnosis, validateExplainQuestion, type Question } from './question.ts';

export async function explainViaKafkaProtocol(
  question: Question,
  kafka: Kafka,
  resetHistory?: ResetHistory,
  commandConfigFile?: string,
): Promise<Explanation> {
  validateExplainQuestion(question);
  const unreachableCauses = await explainUnreachableBrokers(kafka);
  if (unreachableCauses.length > 0) return buildExplanation(unreachableCauses);

  const context = new DiagnosisContext(kafka, undefined, resetHistory, commandConfigFile);
  context.completedChecks.add('the advertised addresses of this listener, from this machine');
  try {
    return await runDiagnosis(question, context);
  } catch (error) {
    const authorizationCause = explainAuthorizationFailure(error);
    if (authorizationCause === undefined) throw error;
    return buildExplanation([authorizationCause]);
  }
}

const AUTHORIZATION_ERROR_CODES: ReadonlySet<number | undefined> = new Set([
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
]);

/**
 * Reports a denied request of the diagnosis as the cause. An application often calls `explain` with
 * its own login, so its clients lack the same right.
 */
function explainAuthorizationFailure(error: unknown): Cause | undefined {
  if (!(error instanceof Refusal) || !AUTHORIZATION_ERROR_CODES.has(error.error?.errorCode)) {
    return undefined;
  }

  return {
    basis: 'seen',
    cause: `The user of this connection has no right to see the ${error.error?.subject}`,
    evidence: 'The broker refuses to describe it, and a client with the same login cannot use it',
    remedy:
      'Add the ACLs with kafka-acls --add --consumer or --producer, or explain it with the login of an administrator',
  };
}

/**
 * Finds brokers whose advertised address does not respond. Clients get these addresses from their
 * bootstrap server.
 */
export async function explainUnreachableBrokers(kafka: Kafka): Promise<readonly Cause[]> {
  const request = { topics: [], allowAutoTopicCreation: false };
  const { brokers } = await kafka.sendToAnyBroker('metadata', request);

  const causes = brokers.map(async ({ nodeId, host, port }): Promise<readonly Cause[]> => {
    try {
      await kafka.sendToBroker(nodeId, 'metadata', request);
      return [];
    } catch (error) {
      return [
        {
          basis: 'seen',
          cause: `Clients cannot reach the advertised address ${formatHostAndPort({ host, port })}`,
          evidence: `The bootstrap server responds, and advertises that address for broker ${nodeId}. ${getErrorMessage(error)}`,
          remedy:
            'Start the broker if it has stopped. Otherwise, set its advertised.listeners to an address that clients can reach',
        },
      ];
    }
  });
  return (await Promise.all(causes)).flat();
}
