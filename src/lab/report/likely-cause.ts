/** Explains the groups and topics of a failed test until it has a cause. Works with any Kafka cluster. */
import { groupSummaries } from '../../admin/groups.ts';
import { messageOf } from '../../basics/thrown.ts';
import type { Kafka } from '../../client/kafka.ts';
import { topicsOf } from '../../client/metadata.ts';
import type { Cause, Explanation } from '../../inspect/explain/cause.ts';
import type { Question } from '../../inspect/explain/question.ts';
import type { Clock } from '../../world/clock.ts';
import { within } from '../../world/pause.ts';
import { RANKS, type ReportParts } from './text.ts';

export interface Explainer {
  readonly kafka: Kafka;
  /** Real time. */
  readonly clock: Clock;
  explain(question: Question): Promise<Explanation>;
  /** Whether another part of the report has this sentence. */
  isReported(cause: string): boolean;
  /** Whether a request of the test has named the topic. */
  isUsed(topic: string): boolean;
}

export const DEFAULT_EXPLAIN_MS = 2000;
/** The time for the last explanation, which may wait for a broker that does not respond. */
const GRACE_MS = 15_000;
const MOST_TOPICS = 20;

/** Never rejects. */
export function likelyCause(explainer: Explainer, explainMs = DEFAULT_EXPLAIN_MS): Promise<Partial<ReportParts>> {
  if (explainMs <= 0) return Promise.resolve({});
  const search = bestCause(explainer, explainMs).then((causes) => ({ causes }), gapOf);
  return within(explainer.clock, explainMs + GRACE_MS, search, gapOf('the explanation takes too long'));
}

export const gapOf = (error: unknown): Partial<ReportParts> => ({ gaps: [messageOf(error)] });

async function bestCause(explainer: Explainer, explainMs: number): Promise<ReportParts['causes']> {
  const { clock } = explainer;
  const rounds = await questionsOf(explainer);
  const endMs = clock.monotonic() + explainMs;
  let best: ReportParts['causes'] = [];
  for (const [round, questions] of rounds.entries()) {
    for (const question of questions) {
      if (clock.monotonic() > endMs) return best;
      const { group, topic } = question;
      const explanation = await explainer.explain(question);
      const [first] = explanation.causes;
      // Guesses about a topic fit many topics that work.
      if (first === undefined || (first.basis === 'guess' && topic !== undefined)) continue;
      if (explainer.isReported(first.cause)) return [];
      const rank = rankOf(first, explanation, topic === undefined || explainer.isUsed(topic)) + round;
      const subject = topic === undefined ? `Group ${group}` : `Topic ${topic}`;
      if (best.every((one) => rank < one.rank)) best = [{ rank, text: `${subject}: ${sentencesOf(first)}` }];
      // A further group would take seconds.
      if (rank < RANKS.symptom || topic === undefined) return best;
    }
    if (best.some(({ rank }) => rank < RANKS.unused)) break;
  }
  return best;
}

function rankOf({ basis, cause }: Cause, { doubt, text }: Explanation, isUsed: boolean): number {
  const isHealthy = text === `${cause}.`;
  if (basis !== 'seen' || (doubt === undefined && !isHealthy)) return RANKS[basis];
  return isUsed ? RANKS.symptom : RANKS.unused;
}

/** Groups without members come last, because most tests have closed their consumers when they fail. */
async function questionsOf(explainer: Explainer): Promise<readonly (readonly Question[])[]> {
  const { kafka } = explainer;
  const { groups } = await groupSummaries(kafka);
  const topics = (await topicsOf(kafka))
    .filter(({ isInternal }) => !isInternal)
    .sort((a, b) => Number(explainer.isUsed(b.name)) - Number(explainer.isUsed(a.name)));
  return [
    groups.filter(({ members }) => members > 0).map(({ groupId }) => ({ group: groupId })),
    topics.slice(0, MOST_TOPICS).map(({ name }) => ({ topic: name })),
    groups.filter(({ members, lag }) => members === 0 && (lag ?? 0) > 0).map(({ groupId }) => ({ group: groupId })),
  ];
}

function sentencesOf({ basis, cause, evidence, possibilities = [], remedy }: Cause): string {
  const first = basis === 'guess' ? `A guess: ${cause}` : cause;
  return `${[first, evidence, ...possibilities.map((one) => `Possibly: ${one}`), remedy].join('. ')}.`;
}
