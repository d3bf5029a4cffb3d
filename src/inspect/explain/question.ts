/** Answers a question: with the errors that clients received, with what Kafka's protocol shows, and with at most one guess. */
import { Refusal } from '../../wire/refusal.ts';
import { type Cause, explained, type Explanation } from './cause.ts';
import { findingsOfGroup } from './group.ts';
import type { Findings, Inquiry } from './inquiry.ts';
import { findingsOfTopic } from './topic.ts';
import { findingsOfTransaction } from './transaction.ts';

/** The subject to explain. Exactly one property must be set. */
export interface Question {
  readonly group?: string | undefined;
  readonly transactionalId?: string | undefined;
  readonly topic?: string | undefined;
}

/** What a Blumfeld broker remembers. */
interface Memory {
  /** The errors that clients received, the most important first. Those of unknown clients are guesses. */
  told(): Promise<readonly Cause[]>;
  /** Corrects the causes that were found, before the most likely ones are selected. */
  revised(causes: readonly Cause[]): Promise<readonly Cause[]>;
}

export function checkQuestion({ group, transactionalId, topic }: Question): void {
  if ([group, transactionalId, topic].filter((one) => typeof one === 'string').length === 1) return;
  throw new Refusal(
    'invalid',
    "explain takes one of { group: 'billing' }, { transactionalId: 'payments' } and { topic: 'orders' }",
  );
}

const IN_CLIENTS = 'what happens inside the clients: their settings, their exceptions, and records that they never send';
const IN_BROKERS = [
  "the errors that clients received, such as refused logins, joins, commits and records: see the clients' logs",
  'which clients are connected, and which offsets they fetch',
];

/** A member receives these errors after it has dropped out, and joins again. They are no reason for anything. */
const AFTER_DROPOUT: ReadonlySet<string | undefined> = new Set([
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'FENCED_MEMBER_EPOCH',
]);

/** Which of these errors a fenced producer gets depends on the request and its version. */
const FENCING: ReadonlySet<string | undefined> = new Set(['PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH', 'INVALID_TXN_STATE']);

/** If one of the causes says why clients get this error, it replaces the general advice. */
function withReason(told: Cause, causes: readonly Cause[]): Cause {
  const isSame = ({ error }: Cause): boolean => error === told.error || (FENCING.has(error) && FENCING.has(told.error));
  const reason = told.error === undefined ? undefined : causes.find(isSame);
  return reason === undefined ? told : { ...reason, basis: 'told', evidence: `${reason.evidence}. ${told.evidence}` };
}

const isGuess = ({ basis }: Cause): boolean => basis === 'guess';

export async function answerTo(question: Question, inquiry: Inquiry, memory?: Memory): Promise<Explanation> {
  const { opening, causes, symptom, guesses = [], isAbsent = false, state } = await findingsOf(question, inquiry);
  const seen = [...causes, ...guesses.filter((one) => !isGuess(one))];
  const errors = (await memory?.told()) ?? [];
  const told = errors
    .filter((one) => !isGuess(one) && !AFTER_DROPOUT.has(one.error))
    .map((one) => withReason(one, [...causes, ...guesses]));
  const certain = [...told, ...seen];
  // An error or a record that cannot be decoded explains the symptom. Other faults may exist beside it.
  const isOpen = symptom === undefined ? certain.length === 0 : told.length === 0 && seen.length === causes.length;
  const [guess] = [...(isAbsent ? errors : []), ...guesses].filter(isGuess);
  const found = [...certain, ...(isOpen ? [guess ?? [], symptom ?? []].flat() : [])];
  const unseen = [...(memory === undefined ? IN_BROKERS : []), ...inquiry.unseen];
  const limits = unseen.length > 0 ? { unseen } : {};
  const revised = (await memory?.revised(found)) ?? found;
  if (revised.length === 0 && state !== undefined) return explained([state], limits, state.cause);
  if (certain.length > 0 || revised.some((one) => !found.includes(one))) return explained(revised, limits, opening);
  const checked = [...(memory === undefined ? [] : ['the errors that this broker sent to clients']), ...inquiry.checked];
  const name = question.group ?? question.transactionalId ?? question.topic;
  const reason = guess === undefined ? 'I cannot see the reason behind this.' : 'I cannot confirm this guess.';
  const doubt = symptom === undefined ? `I cannot see why a client of ${name} would fail.` : reason;
  return explained(revised, { doubt, checked, unseen: [...unseen, IN_CLIENTS] }, opening);
}

function findingsOf({ group = '', transactionalId, topic }: Question, inquiry: Inquiry): Promise<Findings> {
  if (transactionalId !== undefined) return findingsOfTransaction(transactionalId, inquiry);
  return topic === undefined ? findingsOfGroup(group, inquiry) : findingsOfTopic(topic, inquiry);
}
