/** The topology of a group or of a joining member, combined with the topics that exist now. */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { Request } from '../../../wire/message-types.ts';
import { type GroupRequestError, isGroupRequestError } from '../refusal.ts';
import { computeMetadataHash } from '../seen-topics.ts';
import { createEmptySubscriptions } from '../subscriptions.ts';
import type { GroupStepContext } from '../step-context.ts';
import { type ConfiguredTopology, configureTopology } from './configured-topology.ts';
import type { StreamsGroupLiveState } from './live-streams.ts';
import { buildTopologyRecord } from './records.ts';
import type { StreamsGroup } from './streams-group.ts';
import type { TaskIds } from './tasks.ts';
import {
  type Topology,
  normalizeTopologyValue,
  collectRequiredTopics,
  fromTopologyValue,
  isSameTopology,
} from './topology.ts';

type HeartbeatRequest = Request<'streamsGroupHeartbeat'>;

export interface CurrentTopology {
  readonly epoch: number;
  readonly configuredTopology: ConfiguredTopology;
  readonly metadataHash: bigint;
  /**
   * Whether the hash of the topology's topics differs from the one that the group has stored, for
   * example because a topic was created, deleted or extended.
   */
  readonly hasChanged: boolean;
}

export function refreshTopology(
  context: GroupStepContext,
  group: StreamsGroup,
  liveState: StreamsGroupLiveState,
  request: HeartbeatRequest,
): CurrentTopology | GroupRequestError {
  const topology = resolveTopology(context, group, request);
  if (isGroupRequestError(topology)) return topology;

  const { epoch } = topology;
  const cachedTopology = group.topology === undefined ? undefined : liveState.configuredTopology;
  const isFresh =
    liveState.metadataRefreshEpoch !== undefined && group.epoch >= liveState.metadataRefreshEpoch;
  if (cachedTopology !== undefined && isFresh) {
    return {
      epoch,
      configuredTopology: cachedTopology,
      metadataHash: group.metadataHash,
      hasChanged: false,
    };
  }

  const metadataHash = computeMetadataHash(
    context,
    createEmptySubscriptions(),
    collectRequiredTopics(topology),
  );
  const hasChanged = metadataHash !== group.metadataHash;
  const configuredTopology =
    cachedTopology !== undefined && !hasChanged
      ? cachedTopology
      : configureTopology(topology, context.topics);
  if (isGroupRequestError(configuredTopology)) return configuredTopology;

  // A topology that is not ready has no endpoints, so the members need them again after a change.
  if (cachedTopology !== undefined && isReady(cachedTopology) !== isReady(configuredTopology)) {
    liveState.endpointEpoch++;
  }

  liveState.configuredTopology = configuredTopology;
  return { epoch, configuredTopology, metadataHash, hasChanged };
}

const isReady = ({ notReadyStatus }: ConfiguredTopology): boolean => notReadyStatus === undefined;

/**
 * Returns the group's topology, after checking the one in the request. The first member sets the
 * topology. Members that join later must have the same topology or an older one.
 */
function resolveTopology(
  context: GroupStepContext,
  group: StreamsGroup,
  { topology: requestTopology }: HeartbeatRequest,
): Topology | GroupRequestError {
  const { groupId, topology } = group;
  if (requestTopology === null) {
    return topology ?? { error: ErrorCode.UNKNOWN_SERVER_ERROR, message: null };
  }

  const ids = new Set(requestTopology.subtopologies.map(({ subtopologyId }) => subtopologyId));
  if (ids.size < requestTopology.subtopologies.length || requestTopology.epoch < 0) {
    return { error: ErrorCode.UNKNOWN_SERVER_ERROR, message: null };
  }

  const topologyValue = normalizeTopologyValue(requestTopology);
  const requestedTopology = fromTopologyValue(topologyValue);
  if (topology === undefined) {
    context.records.push(buildTopologyRecord(groupId, topologyValue));
    return requestedTopology;
  }

  if (topology.epoch > requestedTopology.epoch || isSameTopology(topology, requestedTopology)) {
    return topology;
  }

  if (topology.epoch === requestedTopology.epoch) {
    const message =
      `The topology sent by the member differs from the group's topology with the same epoch ${topology.epoch}. ` +
      'Make sure all members of the group run the same topology.';
    return { error: ErrorCode.STREAMS_INVALID_TOPOLOGY_EPOCH, message };
  }
  return { error: ErrorCode.INVALID_REQUEST, message: 'Topology updates are not supported yet.' };
}

/** The error if the member reports tasks that the topology does not have. */
export function validateReportedTasks(
  { subtopologies, notReadyStatus }: ConfiguredTopology,
  { activeTasks, standbyTasks, warmupTasks }: HeartbeatRequest,
): GroupRequestError | undefined {
  if (subtopologies === undefined || notReadyStatus !== undefined) return undefined;

  const reportedTasks: TaskIds[] = [activeTasks, standbyTasks, warmupTasks].flatMap(
    (tasks) => tasks ?? [],
  );
  for (const { subtopologyId, partitions } of reportedTasks) {
    const taskCount = subtopologies.get(subtopologyId)?.taskCount;
    if (taskCount === undefined) {
      return {
        error: ErrorCode.INVALID_REQUEST,
        message: `Subtopology ${subtopologyId} does not exist in the topology.`,
      };
    }

    const invalidTaskNumber = partitions.find(
      (taskNumber) => taskNumber < 0 || taskNumber >= taskCount,
    );
    if (invalidTaskNumber === undefined) continue;

    const message = `Task ${invalidTaskNumber} for subtopology ${subtopologyId} is invalid. Number of tasks for this subtopology: ${taskCount}`;
    return { error: ErrorCode.INVALID_REQUEST, message };
  }

  return undefined;
}
