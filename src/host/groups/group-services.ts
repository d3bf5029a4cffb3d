/** The group coordinator's services for share and streams groups. */
import type { ConfigReader } from '../../config/reader.ts';
import type { GroupInput, GroupReply } from '../../machine/group/input.ts';
import type { TopicLookup } from '../../machine/topics.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock } from '../../world/clock.ts';
import type { Random } from '../../world/random.ts';
import type { CoordinatorAnswer } from '../coordinator-answer.ts';
import type { OffsetSources } from './latest-offsets.ts';
import type { SharePersister } from '../share/share-persister.ts';

export interface GroupServices extends OffsetSources {
  readonly clock: Clock;
  readonly random: Random;
  readonly configs: Pick<ConfigReader, 'int' | 'long' | 'string' | 'list' | 'boolean'>;
  readonly topics: TopicLookup;
  shareState(): Promise<SharePersister>;
  submit<K extends GroupReply['kind']>(kind: K, groupId: string, input: GroupInput): Promise<CoordinatorAnswer<GroupReply, K>>;
  /** Sends one input to each state machine that holds some of the groups. `inputFor` gets the ids of these groups. */
  submitEach<K extends GroupReply['kind']>(
    kind: K,
    groupIds: readonly string[],
    inputFor: (groupIds: readonly string[]) => GroupInput,
  ): Promise<{ readonly groupIds: readonly string[]; readonly answer: CoordinatorAnswer<GroupReply, K> }[]>;
}

interface Answered<Described> {
  readonly groupIds: readonly string[];
  readonly answer: { readonly error: ErrorCode; readonly reply?: { readonly groups: readonly Described[] } | undefined };
}

/** Describes groups of one type. `none`: the other response fields of a group that cannot be described. */
export async function describeEach<Described, None extends object>(
  groupIds: readonly string[],
  none: None,
  submitEach: (groupIds: readonly string[]) => Promise<readonly Answered<Described>[]>,
) {
  const refuse = (groupId: string, errorCode: ErrorCode) => ({ ...none, groupId, errorCode });
  const named = groupIds.filter((groupId) => groupId !== '');
  const described = (await submitEach(named)).flatMap(
    ({ groupIds: ids, answer }): readonly (Described | ReturnType<typeof refuse>)[] => {
      return answer.reply?.groups ?? ids.map((groupId) => refuse(groupId, answer.error));
    },
  );
  return groupIds.length > named.length ? [refuse('', ErrorCode.INVALID_GROUP_ID), ...described] : described;
}
