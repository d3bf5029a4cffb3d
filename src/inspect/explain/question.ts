/** Answers a question: first with the errors that clients received, then with what Kafka's protocol shows, then with guesses. */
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

/** A member receives these errors after it has dropped out, for whatever reason. */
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

const isCertain = ({ basis, possibilities }: Cause): boolean => basis !== 'guess' && possibilities === undefined;

export async function answerTo(question: Question, inquiry: Inquiry, memory?: Memory): Promise<Explanation> {
  const { causes, otherwise = [], explainsDropouts = false } = await findingsOf(question, inquiry);
  const told = ((await memory?.told()) ?? []).filter(({ error }) => !(explainsDropouts && AFTER_DROPOUT.has(error)));
  const found = [...told.filter(({ basis }) => basis !== 'guess').map((one) => withReason(one, causes)), ...causes];
  const rest = [...told.filter(({ basis }) => basis === 'guess'), ...otherwise];
  const all = found.some(({ basis }) => basis !== 'guess') ? found : [...found, ...rest];
  const ranked = (await memory?.revised(all)) ?? all;
  const unseen = [...(memory === undefined ? IN_BROKERS : []), ...inquiry.unseen];
  const [first] = ranked;
  if (first !== undefined && isCertain(first) && !rest.includes(first))
    return explained(ranked, unseen.length > 0 ? { unseen } : {});
  const checked = [...(memory === undefined ? [] : ['the errors that this broker sent to clients']), ...inquiry.checked];
  return explained(ranked, { ...doubtOf(question, first), checked, unseen: [...unseen, IN_CLIENTS] });
}

function findingsOf({ group = '', transactionalId, topic }: Question, inquiry: Inquiry): Promise<Findings> {
  if (transactionalId !== undefined) return findingsOfTransaction(transactionalId, inquiry);
  return topic === undefined ? findingsOfGroup(group, inquiry) : findingsOfTopic(topic, inquiry);
}

function doubtOf({ group, transactionalId, topic }: Question, first: Cause | undefined): Pick<Explanation, 'doubt'> {
  const name = group ?? transactionalId ?? topic;
  if (first === undefined) return { doubt: `I cannot see why a client of ${name} would fail.` };
  if (first.basis === 'guess') return { doubt: `I cannot see for certain why a client of ${name} would fail, so I guess.` };
  // The list of possibilities already begins with a doubt.
  return first.possibilities === undefined ? { doubt: 'If that is not your problem, I cannot see why it occurs.' } : {};
}
