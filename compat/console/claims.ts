/** Decides whether an explanation claims a problem. */
import type { Explanation } from '../../src/inspect/explain/cause.ts';

/** Something healthy gets a single sentence, which must not be an accusation itself. */
export const claimsProblem = ({ text, causes, doubt }: Explanation): boolean =>
  doubt !== undefined || text !== `${causes[0]?.cause}.` || /no progress|does not get past|stuck|stalled/.test(text);

/** That a topic is empty is only a fact, unless a guess comes with it. */
export const claimsTopicProblem = (topic: string, explanation: Explanation): boolean =>
  claimsProblem(explanation) &&
  explanation.causes.some(({ cause, possibilities }) => cause !== `${topic} is empty` || possibilities !== undefined);

/**
 * A consumer that assigns its partitions itself has no group until it commits, just like one that does not run. So the answer
 * may say that the group is unknown, but it must name the healthy reason, and guess no other.
 */
export const allowsManualAssignment = ({ text }: Explanation): boolean =>
  text.includes('assign()') && !/A guess|no progress/.test(text);
