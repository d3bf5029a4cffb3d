/**
 * Adds harm that the brokers have observed in clients, such as lost writes or skipped records, to
 * the causes that `explain` returns.
 */
import {
  type Cause,
  buildExplanation,
  type Explanation,
  hasNoCauseBeyondSummary,
} from '../../inspect/explain/cause.ts';
import type { Question } from '../../inspect/explain/question.ts';
import type { RunningBroker } from '../broker-access.ts';
import { findHarmObserver } from '../harm/harm-observer.ts';
import { type Harm, isCausedByTiming } from '../harm/harm.ts';
import { coversAllBrokers, judgeHarms } from '../harm/judge.ts';
import type { HarmObservations } from '../harm/observations.ts';
import { formatOrigin } from '../harm/text.ts';

/** A harm counts as a cause only if it occurred within this time before the question. */
const MAX_HARM_AGE_MS = 5 * 60_000;

/** The explanation of one broker. In a cluster, harm is added when all of them are merged. */
export interface BrokerExplanation extends Explanation {
  readonly observations?: (HarmObservations & { readonly question: Question }) | undefined;
}

export function withObservedHarm(
  explanation: Explanation,
  question: Question,
  runningBroker: RunningBroker,
): BrokerExplanation {
  const sinceMs = runningBroker.services.clock.now() - MAX_HARM_AGE_MS;
  const observations = findHarmObserver(runningBroker)?.collectTest(sinceMs);
  if (observations === undefined) return explanation;

  return coversAllBrokers([observations])
    ? addHarmCause(explanation, question, [observations])
    : { ...explanation, observations: { ...observations, question } };
}

/**
 * Adds the most important harm that concerns the question to an explanation. A certain harm is put
 * before the other causes. A possible harm is appended as a guess, and only if the explanation has
 * a `doubt`, that is, no certain reason.
 */
export function addHarmCause(
  explanation: Explanation,
  question: Question,
  observations: readonly HarmObservations[],
): Explanation {
  const { causes, summary, doubt, checked, unseen } = explanation;
  const [harm] = judgeHarms(
    observations,
    (candidate) =>
      matchesQuestion(candidate, question) && addsToExplanation(candidate, explanation),
  ).harms;
  if (harm === undefined) return explanation;

  const certainCauses = causes.filter(({ basis }) => basis !== 'guess');
  if (harm.isCertain) {
    // Drops the causes that the harm explains: those with the same error, and all of them if the
    // explanation has a `doubt`, because then they are only symptoms.
    const otherCauses = certainCauses.filter(
      ({ error }) => doubt === undefined && (error === undefined || error !== harm.error),
    );
    return buildExplanation(
      [toCause(harm, harm.error === undefined ? 'seen' : 'told'), ...otherCauses],
      {},
      summary,
    );
  }
  if (doubt === undefined) return explanation;

  // For a topic, drops the other guesses, because they also fit many topics that work.
  const otherCauses = question.topic === undefined ? causes : certainCauses;
  return buildExplanation(
    [...otherCauses, toCause(harm, 'guess')],
    { doubt, checked, unseen },
    summary,
  );
}

/**
 * Whether a harm is worth adding: if a delay of `--worst-case` caused it, or if it is a certain
 * harm from skipped records or timing and the explanation has no certain reason. For other errors,
 * and for the group's current members, the explanation already knows more.
 */
function addsToExplanation(harm: Harm, explanation: Explanation): boolean {
  if (harm.kind === 'never-started' && hasNoCauseBeyondSummary(explanation)) return false;
  if (harm.delays.length > 0) return true;

  const isConsumerHarm = harm.kind === 'skipped-records' || isCausedByTiming(harm);
  return harm.isCertain && isConsumerHarm && explanation.doubt !== undefined;
}

function matchesQuestion(harm: Harm, { group, topic, transactionalId = '' }: Question): boolean {
  if (group !== undefined) return harm.groups.includes(group);
  return topic === undefined
    ? harm.transactionalIds.includes(transactionalId)
    : harm.topics.includes(topic);
}

function toCause(harm: Harm, basis: Cause['basis']): Cause {
  const { cause, remedy, error } = harm;
  const evidence = [harm.evidence, formatOrigin(harm)].filter((text) => text !== '').join('. ');
  return { basis, cause, evidence, remedy, ...(error && { error }) };
}
