/**
 * Builds the explanation for a group, a transactional id or a topic: from the errors that clients
 * received, from what Kafka's protocol shows, and with at most one guess.
 */
import { Refusal } from '../../wire/refusal.ts';
import {
  type CandidateCause,
  type Cause,
  buildExplanation,
  buildSummary,
  type Explanation,
} from './cause.ts';
import { diagnoseGroup } from './group.ts';
import type { DiagnosisFindings, DiagnosisContext } from './diagnosis-context.ts';
import { diagnoseTopic } from './topic.ts';
import { diagnoseTransaction } from './transaction.ts';

/** The subject to explain. Exactly one property must be set. */
export interface Question {
  readonly group?: string | undefined;
  readonly transactionalId?: string | undefined;
  readonly topic?: string | undefined;
}

/**
 * The errors that a Blumfeld broker remembers having sent to clients. Other Kafka clusters do not
 * provide this.
 */
interface ClientErrorHistory {
  /**
   * The errors that clients received, the most important first. An error has the basis `guess` if
   * its client may be unrelated to the question, or if it may no longer occur.
   */
  listClientErrors(): Promise<readonly CandidateCause[]>;
  /**
   * Replaces causes for which the broker knows a better one, such as a test's reset of the broker.
   * It is called before the most likely causes are selected.
   */
  reviseCauses(causes: readonly Cause[]): Promise<readonly Cause[]>;
}

export function validateExplainQuestion({ group, transactionalId, topic }: Question): void {
  const subjects = [group, transactionalId, topic].filter((subject) => typeof subject === 'string');
  if (subjects.length === 1) return;

  throw new Refusal(
    'invalid',
    "explain takes one of { group: 'billing' }, { transactionalId: 'payments' } and { topic: 'orders' }",
  );
}

const CLIENT_BLIND_SPOT =
  'what happens inside the clients: their settings, their exceptions, and records that they never send';

const BROKER_BLIND_SPOTS = [
  "the errors that clients received, such as refused logins, joins, commits and records: see the clients' logs",
  'which clients are connected, and which offsets they fetch',
];

/**
 * A member receives these errors after it has dropped out of its group, and then joins again. They
 * are only effects, so they are not reported as causes.
 */
const EVICTED_MEMBER_ERRORS: ReadonlySet<string | undefined> = new Set([
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'FENCED_MEMBER_EPOCH',
]);

/**
 * These errors count as the same one, because which of them a fenced producer gets depends on the
 * request and its version.
 */
const FENCING_ERRORS: ReadonlySet<string | undefined> = new Set([
  'PRODUCER_FENCED',
  'INVALID_PRODUCER_EPOCH',
  'INVALID_TXN_STATE',
]);

/**
 * If one of `causes` says why clients get `reportedError`, returns that cause with the evidence of
 * both, instead of the error's general advice.
 */
function withReason(reportedError: CandidateCause, causes: readonly Cause[]): Cause {
  if (reportedError.isInjected === true) return reportedError;

  const isSameError = ({ error }: Cause): boolean =>
    error === reportedError.error ||
    (FENCING_ERRORS.has(error) && FENCING_ERRORS.has(reportedError.error));
  const reason = reportedError.error === undefined ? undefined : causes.find(isSameError);
  return reason === undefined
    ? reportedError
    : { ...reason, basis: 'told', evidence: `${reason.evidence}. ${reportedError.evidence}` };
}

const isGuess = ({ basis }: Cause): boolean => basis === 'guess';

export async function runDiagnosis(
  question: Question,
  context: DiagnosisContext,
  errorHistory?: ClientErrorHistory,
): Promise<Explanation> {
  const {
    summary,
    causes,
    symptom,
    guesses = [],
    isClientMissing = false,
    findingIfHealthy,
  } = await collectFindings(question, context);

  const observedCauses = [...causes, ...guesses.filter((cause) => !isGuess(cause))];
  const errors = (await errorHistory?.listClientErrors()) ?? [];
  const reportedErrors = errors
    .filter((cause) => !isGuess(cause) && !EVICTED_MEMBER_ERRORS.has(cause.error))
    .map((cause) => withReason(cause, [...causes, ...guesses]));
  const certainCauses = [...reportedErrors, ...observedCauses];

  // A symptom counts as explained only by an error that a client received, or by a guess that
  // turned out certain, such as an undecodable record. The other `causes` may be unrelated to it.
  const isUnexplained =
    symptom === undefined
      ? certainCauses.length === 0
      : reportedErrors.length === 0 && observedCauses.length === causes.length;
  const [guess] = [...(isClientMissing ? errors : []), ...guesses].filter(isGuess);
  const candidateCauses = [...certainCauses];
  if (isUnexplained && guess !== undefined) candidateCauses.push(guess);
  if (isUnexplained && symptom !== undefined) candidateCauses.push(symptom);

  const skippedChecks = [
    ...(errorHistory === undefined ? BROKER_BLIND_SPOTS : []),
    ...context.skippedChecks,
  ];
  const caveats = skippedChecks.length > 0 ? { unseen: skippedChecks } : {};

  const revisedCauses = (await errorHistory?.reviseCauses(candidateCauses)) ?? candidateCauses;
  if (revisedCauses.length === 0 && findingIfHealthy !== undefined) {
    return buildExplanation(
      [findingIfHealthy],
      caveats,
      summary ?? buildSummary(findingIfHealthy.cause),
    );
  }
  if (certainCauses.length > 0 || revisedCauses.some((cause) => !candidateCauses.includes(cause))) {
    return buildExplanation(revisedCauses, caveats, summary);
  }

  const completedChecks = [
    ...(errorHistory === undefined ? [] : ['the errors that this broker sent to clients']),
    ...context.completedChecks,
  ];
  const subjectName = question.group ?? question.transactionalId ?? question.topic;
  const reason =
    guess === undefined ? 'I cannot see the reason behind this.' : 'I cannot confirm this guess.';
  const uncertaintyNote =
    symptom === undefined ? `I cannot see why a client of ${subjectName} would fail.` : reason;

  return buildExplanation(
    revisedCauses,
    {
      doubt: uncertaintyNote,
      checked: completedChecks,
      unseen: [...skippedChecks, CLIENT_BLIND_SPOT],
    },
    summary,
  );
}

function collectFindings(
  { group = '', transactionalId, topic }: Question,
  context: DiagnosisContext,
): Promise<DiagnosisFindings> {
  if (transactionalId !== undefined) return diagnoseTransaction(transactionalId, context);
  return topic === undefined ? diagnoseGroup(group, context) : diagnoseTopic(topic, context);
}
