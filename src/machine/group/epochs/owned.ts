/** Partitions or active tasks that a member owns, each with the epoch at which the member got it. */
import { JOIN_GROUP_MEMBER_EPOCH } from '../../../wire/special-values.ts';

/** Epochs by topic id or subtopology id, then by partition index. */
export type Owned = ReadonlyMap<string, ReadonlyMap<number, number>>;

export const NOTHING_OWNED: Owned = new Map();

interface Recorded {
  readonly partitions: readonly number[];
  readonly assignmentEpochs: readonly number[] | null;
}

/** Records of earlier releases contain no epochs for single partitions, so `memberEpoch` is used for them. */
export function ownedOf<T extends Recorded>(recorded: readonly T[], idOf: (one: T) => string, memberEpoch: number): Owned {
  if (recorded.length === 0) return NOTHING_OWNED;
  return new Map(
    recorded.map((one) => {
      const epochs = one.assignmentEpochs?.length === one.partitions.length ? one.assignmentEpochs : undefined;
      return [idOf(one), new Map(one.partitions.map((index, at) => [index, epochs?.[at] ?? memberEpoch]))];
    }),
  );
}

/** When a static member returns, its epochs start again. The partitions that it still owns accept commits from any epoch. */
export function sinceJoining(owned: Owned): Owned {
  return new Map(
    [...owned].map(([id, indexes]) => [id, new Map([...indexes.keys()].map((index) => [index, JOIN_GROUP_MEMBER_EPOCH]))]),
  );
}
