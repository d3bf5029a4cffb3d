/** What one broker knows about the positions of consumers, as plain JSON. */
import type { GroupMemberDescription } from '../../admin/group-kinds.ts';
import type { BrokerServices, FetchedPartition } from '../../api/context.ts';
import {
  latestAssignmentByConnection,
  latestFetchByConnection,
} from '../../api/shared/consumer-notes.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import type { RunningBroker } from '../broker-access.ts';
import { describeLocalGroups } from '../snapshots/cluster-groups.ts';

export interface ClientPartitions {
  readonly clientId: string;
  readonly timeMs: number;
  readonly partitionNames: readonly string[];
}

export interface ConsumerActivity {
  /** One for each member of the groups that the broker coordinates, except share groups. */
  readonly assignments: readonly (ClientPartitions & { readonly groupId: string })[];
  /** The latest fetch of each open connection. */
  readonly fetches: readonly ClientPartitions[];
  /** The partitions in which the requested share group has a start offset. */
  readonly sharePartitionNames: readonly string[];
}

export const listAssignedPartitionNames = ({ assignment }: GroupMemberDescription): string[] =>
  assignment.flatMap(({ topic, partitions }) =>
    partitions.map((index) => formatPartitionName(topic, index)),
  );

export async function readConsumerActivity(
  broker: RunningBroker,
  shareGroupId: string | undefined,
): Promise<ConsumerActivity> {
  if (shareGroupId === undefined) {
    return {
      assignments: await listAssignments(broker),
      fetches: listFetches(broker),
      sharePartitionNames: [],
    };
  }

  const sharePartitions = await broker.services.sharePartitions();
  return {
    assignments: [],
    fetches: [],
    sharePartitionNames: sharePartitions.listLoadedNames(shareGroupId),
  };
}

async function listAssignments(broker: RunningBroker): Promise<ConsumerActivity['assignments']> {
  const groups = (await describeLocalGroups(broker)).filter(({ type }) => type !== 'share');
  const notes = [...broker.listConnections()].flatMap(
    (connection) => latestAssignmentByConnection.get(connection) ?? [],
  );
  const timeMsByMemberId = new Map(notes.map(({ memberId, timeMs }) => [memberId, timeMs]));

  return groups.flatMap(({ groupId, members }) =>
    members.map((member) => ({
      groupId,
      clientId: member.clientId,
      timeMs: timeMsByMemberId.get(member.memberId) ?? 0,
      partitionNames: listAssignedPartitionNames(member),
    })),
  );
}

function listFetches(broker: RunningBroker): readonly ClientPartitions[] {
  return [...broker.listConnections()].flatMap((connection) => {
    const fetch = latestFetchByConnection.get(connection);
    if (fetch === undefined || connection.isClosedByClient) return [];

    const partitionNames = fetch.partitions
      .filter((partition) => isOffsetInRange(partition, broker.services))
      .map(({ topic = '', index }) => formatPartitionName(topic, index));
    return { clientId: connection.clientId, timeMs: fetch.timeMs, partitionNames };
  });
}

/**
 * Whether the fetch offset lies within the log. An offset outside it does not count as a position,
 * because the consumer gives it up and applies auto.offset.reset.
 */
function isOffsetInRange(
  { topic = '', index, fetchOffset }: FetchedPartition,
  { partitions }: BrokerServices,
): boolean {
  const replica = partitions.find(topic, index);
  if (replica?.unavailabilityError !== ErrorCode.NONE) return false;
  return fetchOffset >= replica.log.logStartOffset && fetchOffset <= replica.log.logEndOffset;
}
