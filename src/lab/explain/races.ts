/** Adds the races of `--worst-case` to an explanation. */
import { type Cause, buildExplanation, type Explanation } from '../../inspect/explain/cause.ts';
import type { Question } from '../../inspect/explain/question.ts';
import type { RunningBroker } from '../broker-access.ts';
import type { Race } from '../worst-case/races.ts';

/** For this long, a race counts as a cause. */
const MAX_RACE_AGE_MS = 5 * 60_000;

/** A likely race comes first. A possible one is a guess, if no cause is certain. */
export function withRaceConditionCauses(
  explanation: Explanation,
  question: Question,
  { worstCase, services }: RunningBroker,
): Explanation {
  const sinceMs = services.clock.now() - MAX_RACE_AGE_MS;
  // In a race, a client has run into one of the delays that `--worst-case` injects.
  const races = (worstCase?.races.list() ?? []).filter(
    (race) => race.timeMs >= sinceMs && matchesQuestion(race, question),
  );

  const {
    causes,
    doubt: uncertaintyNote,
    checked: completedChecks,
    unseen: skippedChecks,
  } = explanation;
  const certainCauses = causes.filter(({ basis }) => basis !== 'guess');

  // `suspicion` rates how likely the race is to have made a test fail.
  const likelyRace = races.find(({ outcome }) => outcome.suspicion === 'likely');
  if (likelyRace !== undefined) {
    // 'told': a client received an error. 'seen': only the cluster shows the problem.
    const basis =
      likelyRace.error === undefined || likelyRace.isResponseSuppressed ? 'seen' : 'told';
    return buildExplanation(
      [toRaceCause(likelyRace, basis), ...certainCauses],
      {},
      explanation.summary,
    );
  }

  const possibleRace = races.find(({ outcome }) => outcome.suspicion === 'possible');
  if (possibleRace === undefined || uncertaintyNote === undefined) return explanation;

  // The other guesses about a topic fit many topics that work.
  const otherCauses = question.topic === undefined ? causes : certainCauses;
  return buildExplanation(
    [...otherCauses, toRaceCause(possibleRace, 'guess')],
    { doubt: uncertaintyNote, checked: completedChecks, unseen: skippedChecks },
    explanation.summary,
  );
}

function matchesQuestion(race: Race, { group, topic, transactionalId }: Question): boolean {
  if (group !== undefined) return race.groupId === group;
  return topic === undefined ? race.transactionalId === transactionalId : race.topic === topic;
}

function toRaceCause({ cause, outcome, remedy, error, delay }: Race, basis: Cause['basis']): Cause {
  return {
    basis,
    cause,
    evidence: `${outcome.evidence}. This is the delay "${delay}" of the worst case`,
    remedy,
    ...(error && { error }),
  };
}
