/** Inputs and replies of the group machine that only streams groups (KIP-1071) have. */
import type { StreamsGroupTopologyValueTopicInfo } from '../../wire/generated/records/streams-group-topology.ts';
import type { Request, Response } from '../../wire/message-types.ts';
import type { GroupClient } from './group-client.ts';

/** A topic that the group creates. If `replicationFactor` is 0, the broker's default applies. */
export type InternalTopic = StreamsGroupTopologyValueTopicInfo;

export type StreamsInput =
  | {
      readonly kind: 'heartbeat';
      readonly request: Request<'streamsGroupHeartbeat'>;
      readonly client: GroupClient;
    }
  | { readonly kind: 'describe'; readonly groupIds: readonly string[] };

/**
 * The kinds have `streams` in their names, because the replies of all types of groups form one
 * union.
 */
export type StreamsReply =
  | {
      readonly kind: 'streamsHeartbeat';
      readonly response: Response<'streamsGroupHeartbeat'>;
      /** Internal topics of the application that do not exist yet. */
      readonly topicsToCreate: readonly InternalTopic[];
    }
  | {
      readonly kind: 'describeStreams';
      readonly groups: Response<'streamsGroupDescribe'>['groups'];
    };
