/** Judges whether the rounds of a run have tried the quorum's voters as leaders. */
import type { BrokerName } from '../brokers.ts';

export interface RoundLeaders {
  /** The quorum's epoch when the clients of the round began. */
  readonly firstEpoch: number;
  /** The id of the leader for each epoch in the metadata log, which also has the epochs of earlier rounds. */
  readonly leaders: ReadonlyMap<number, number>;
}

export interface Verdict {
  readonly name: string;
  /** Undefined if the check has passed. */
  readonly fault: string | undefined;
}

/**
 * Each kind of voter must have led, and one voter must have replaced another. Both count only within a round, because the restart
 * between two rounds elects a leader while no client runs. `kinds` has the software of each voter.
 */
export function judgeLeaders(rounds: readonly RoundLeaders[], kinds: ReadonlyMap<number, BrokerName>): Verdict[] {
  if (kinds.size === 1) return [];

  const idsByRound = rounds.map(({ firstEpoch, leaders }) =>
    [...leaders].filter(([epoch]) => epoch >= firstEpoch).map(([, id]) => id),
  );
  const ids = idsByRound.flat();
  const ofKinds = [...new Set(kinds.values())].map((kind) => {
    const epochs = ids.filter((id) => kinds.get(id) === kind).length;
    return {
      name: `${kind} has led the quorum in ${epochs} of ${ids.length} epochs with clients`,
      fault: epochs > 0 ? undefined : 'it has never led during a round',
    };
  });

  const replaced = idsByRound.filter((some) => new Set(some).size > 1).length;
  const name = `a voter has replaced the quorum's leader in ${replaced} of ${rounds.length} rounds`;
  return [...ofKinds, { name, fault: replaced > 0 ? undefined : 'no fault has replaced the leader' }];
}
