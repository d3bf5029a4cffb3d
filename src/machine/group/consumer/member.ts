/** A member of a consumer group. */
import type { ConsumerGroupMemberMetadataValueClassicMemberMetadata } from '../../../wire/generated/records/consumer-group-member-metadata.ts';
import { type EpochMember, newEpochMember } from '../epoch-group.ts';
import { NO_OWNED_PARTITIONS, type OwnedPartitionEpochs } from '../epochs/owned.ts';
import type { Subscriber } from '../subscriptions.ts';

/**
 * Adds the fields of consumer groups to `EpochMember`, which has those that members of share and
 * streams groups have too.
 */
export interface ConsumerMember extends EpochMember, Subscriber {
  readonly assignor: string | null;
  readonly assignedPartitions: OwnedPartitionEpochs;
  /** Partitions that the member still has to revoke. No other member gets them before that. */
  readonly partitionsPendingRevocation: OwnedPartitionEpochs;
  // The session timeout and the protocols from the member's JoinGroup request. Null unless the
  // member uses the classic protocol.
  readonly classicProtocolMetadata: ConsumerGroupMemberMetadataValueClassicMemberMetadata | null;
}

const NO_TOPICS: ReadonlySet<string> = new Set();

export function newConsumerMember(memberId: string): ConsumerMember {
  const emptyAssignmentFields = {
    assignedPartitions: NO_OWNED_PARTITIONS,
    partitionsPendingRevocation: NO_OWNED_PARTITIONS,
  };
  return {
    ...newEpochMember(memberId),
    topicNames: NO_TOPICS,
    topicRegex: '',
    assignor: null,
    ...emptyAssignmentFields,
    classicProtocolMetadata: null,
  };
}
