/** Adds the harm that the brokers have seen to an explanation. */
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

/** For this long, a harm counts as a cause. */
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

/** A certain harm comes first. A possible one is a guess, if no cause is certain. */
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
    // With a doubt, the causes are only symptoms, which the harm explains.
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

  // The other guesses about a topic fit many topics that work.
  const otherCauses = question.topic === undefined ? causes : certainCauses;
  return buildExplanation(
    [...otherCauses, toCause(harm, 'guess')],
    { doubt, checked, unseen },
    summary,
  );
}

/** The diagnosis knows more about errors that no delay has caused, and about today's members. */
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
