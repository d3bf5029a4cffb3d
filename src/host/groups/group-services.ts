/** The group coordinator's services for share and streams groups. */
import type { ConfigReader } from '../../config/reader.ts';
import type { GroupInput, GroupReply } from '../../machine/group/input.ts';
import type { TopicLookup } from '../../machine/topics.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock } from '../../world/clock.ts';
import type { Random } from '../../world/random.ts';
import type { CoordinatorResult } from '../coordinator-result.ts';
import type { LatestOffsetDependencies } from './latest-offsets.ts';
import type { SharePersister } from '../share/share-persister.ts';

export interface GroupServices extends LatestOffsetDependencies {
  readonly clock: Clock;
  readonly random: Random;
  readonly configs: Pick<ConfigReader, 'int' | 'long' | 'string' | 'list' | 'boolean'>;
  readonly topics: TopicLookup;
  /** Loads the client of the share coordinators. */
  shareState(): Promise<SharePersister>;
  submit<K extends GroupReply['kind']>(
    kind: K,
    groupId: string,
    input: GroupInput,
  ): Promise<CoordinatorResult<GroupReply, K>>;
  /**
   * Sends one input to each state machine that holds some of the groups. `buildInput` gets the ids
   * of these groups.
   */
  submitPerPartition<K extends GroupReply['kind']>(
    kind: K,
    groupIds: readonly string[],
    buildInput: (groupIds: readonly string[]) => GroupInput,
  ): Promise<
    { readonly groupIds: readonly string[]; readonly result: CoordinatorResult<GroupReply, K> }[]
  >;
}

interface PartitionDescribeResult<Description> {
  readonly groupIds: readonly string[];
  readonly result: {
    readonly error: ErrorCode;
    readonly reply?: { readonly groups: readonly Description[] } | undefined;
  };
}

/**
 * Describes groups of one type. `emptyDescription`: the other response fields of a group that
 * cannot be described.
 */
export async function describeGroupsOfType<Description, Defaults extends object>(
  groupIds: readonly string[],
  emptyDescription: Defaults,
  submitPerPartition: (
    groupIds: readonly string[],
  ) => Promise<readonly PartitionDescribeResult<Description>[]>,
) {
  const buildErrorDescription = (groupId: string, errorCode: ErrorCode) => ({
    ...emptyDescription,
    groupId,
    errorCode,
  });
  type ErrorDescription = ReturnType<typeof buildErrorDescription>;

  const validGroupIds = groupIds.filter((groupId) => groupId !== '');
  const partitionResults = await submitPerPartition(validGroupIds);
  const descriptions = partitionResults.flatMap<Description | ErrorDescription>(
    ({ groupIds: ids, result }) =>
      result.reply?.groups ?? ids.map((groupId) => buildErrorDescription(groupId, result.error)),
  );

  return groupIds.length > validGroupIds.length
    ? [buildErrorDescription('', ErrorCode.INVALID_GROUP_ID), ...descriptions]
    : descriptions;
}
