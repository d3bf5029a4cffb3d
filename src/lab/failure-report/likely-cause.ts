/**
 * Finds the likely cause of a failed test, by running `explain` on its groups and topics until one
 * gives a cause. Works with any Kafka cluster.
 */
import { listGroupSummaries } from '../../admin/groups.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import {
  type Cause,
  type Explanation,
  hasNoCauseBeyondSummary,
  joinCauseSentences,
} from '../../inspect/explain/cause.ts';
import type { Question } from '../../inspect/explain/question.ts';
import type { Clock } from '../../world/clock.ts';
import { withTimeoutFallback } from '../../world/pause.ts';
import { CAUSE_RANKS, type ReportParts } from './text.ts';

export interface Explainer {
  readonly kafka: Kafka;
  /** The machine's real time, for timeouts. */
  readonly clock: Clock;
  explain(question: Question): Promise<Explanation>;
  /** Whether another part of the report has this cause. */
  isAlreadyInReport(cause: string): boolean;
  /** Whether a request of the test has named the topic. */
  isTopicUsed(topic: string): boolean;
}

export const DEFAULT_EXPLAIN_TIMEOUT_MS = 2000;
/**
 * The time beyond `explainMs` for the last explanation, which may wait for a broker that does not
 * respond.
 */
const GRACE_MS = 15_000;
const MAX_TOPICS = 20;

/**
 * Returns the best cause as a part of the report. Never rejects: an error or a timeout is returned
 * in `gaps`.
 */
export function findLikelyCause(
  explainer: Explainer,
  explainMs = DEFAULT_EXPLAIN_TIMEOUT_MS,
): Promise<Partial<ReportParts>> {
  if (explainMs <= 0) return Promise.resolve({});

  const search = searchBestCause(explainer, explainMs).then(
    (causes) => ({ causes }),
    toIncompleteReportReason,
  );
  return withTimeoutFallback(
    explainer.clock,
    explainMs + GRACE_MS,
    search,
    toIncompleteReportReason('the explanation takes too long'),
  );
}

export const toIncompleteReportReason = (error: unknown): Partial<ReportParts> => ({
  // The reasons why the report may be incomplete.
  gaps: [getErrorMessage(error)],
});

async function searchBestCause(
  explainer: Explainer,
  explainMs: number,
): Promise<ReportParts['causes']> {
  const { clock } = explainer;
  const rounds = await buildQuestionRounds(explainer);
  const deadlineMs = clock.monotonic() + explainMs;

  let bestCauses: ReportParts['causes'] = [];
  for (const [round, questions] of rounds.entries()) {
    for (const question of questions) {
      if (clock.monotonic() > deadlineMs) return bestCauses;

      const { group, topic } = question;
      const explanation = await explainer.explain(question);
      const [firstCause] = explanation.causes;
      // Skips guesses about a topic, because they also fit many topics that work.
      if (firstCause === undefined || (firstCause.basis === 'guess' && topic !== undefined)) {
        continue;
      }
      if (explainer.isAlreadyInReport(firstCause.cause)) return [];

      const isSubjectUsed = topic === undefined || explainer.isTopicUsed(topic);
      const rank = rankCause(firstCause, explanation, isSubjectUsed) + round;
      const subject = topic === undefined ? `Group ${group}` : `Topic ${topic}`;
      if (bestCauses.every((rankedCause) => rank < rankedCause.rank)) {
        bestCauses = [{ rank, text: `${subject}: ${formatCause(firstCause)}` }];
      }

      // Stops at a cause with a certain reason, and after the first group with any cause, because
      // explaining a further group would take seconds.
      if (rank < CAUSE_RANKS.unexplainedSymptom || topic === undefined) return bestCauses;
    }

    // Skips the later rounds unless the best cause is only a symptom in a topic that the test did
    // not use. Lower ranks are better.
    if (bestCauses.some(({ rank }) => rank < CAUSE_RANKS.symptomInUnusedTopic)) break;
  }
  return bestCauses;
}

function rankCause({ basis }: Cause, explanation: Explanation, isTopicUsed: boolean): number {
  const isHealthy = hasNoCauseBeyondSummary(explanation);
  if (basis !== 'seen' || (explanation.doubt === undefined && !isHealthy)) {
    return CAUSE_RANKS[basis];
  }
  return isTopicUsed ? CAUSE_RANKS.unexplainedSymptom : CAUSE_RANKS.symptomInUnusedTopic;
}

/**
 * Returns the questions in rounds: groups with members, topics, and empty groups with lag. Empty
 * groups come last, because most tests have closed their consumers when they fail.
 */
async function buildQuestionRounds(
  explainer: Explainer,
): Promise<readonly (readonly Question[])[]> {
  const { kafka } = explainer;
  const { groups } = await listGroupSummaries(kafka);
  const topics = (await fetchTopics(kafka))
    .filter(({ isInternal }) => !isInternal)
    .sort((a, b) => Number(explainer.isTopicUsed(b.name)) - Number(explainer.isTopicUsed(a.name)));

  const activeGroups = groups.filter(({ members }) => members > 0);
  const emptyGroupsWithLag = groups.filter(({ members, lag }) => members === 0 && (lag ?? 0) > 0);
  return [
    activeGroups.map(({ groupId }) => ({ group: groupId })),
    topics.slice(0, MAX_TOPICS).map(({ name }) => ({ topic: name })),
    emptyGroupsWithLag.map(({ groupId }) => ({ group: groupId })),
  ];
}

function formatCause({ basis, cause, evidence, possibilities = [], remedy }: Cause): string {
  const headline = basis === 'guess' ? `A guess: ${cause}` : cause;
  const possibilityTexts = possibilities.map((possibility) => `Possibly: ${possibility}`);
  return joinCauseSentences([headline, evidence, ...possibilityTexts], remedy);
}
