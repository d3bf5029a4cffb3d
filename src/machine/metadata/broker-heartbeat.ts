/**
 * The controller's decision on BrokerHeartbeat: a broker asks to be unfenced, to be fenced or to
 * shut down, and reports which of its log directories have failed or are cordoned (KIP-631,
 * KIP-841, KIP-858, KIP-1066). Source: BrokerHeartbeatManager and ReplicationControlManager in
 * Apache Kafka.
 */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { BrokerImage } from './broker-image.ts';
import { fenceBroker, unfenceBroker } from './broker-operations.ts';
import type { BrokerSessions } from './broker-sessions.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import { cordonDirectories, handleDirectoriesOffline } from './directory-operations.ts';
import { NO_BROKER_STATE_CHANGE, buildPartitionChangeRecords } from './partition-change.ts';

type BrokerControlState = 'fenced' | 'unfenced' | 'shuttingDown' | 'shutDownNow';

const IN_CONTROLLED_SHUTDOWN = 1;

export function handleBrokerHeartbeat(
  request: Request<'brokerHeartbeat'>,
  context: ControllerContext,
): ControllerResult<Response<'brokerHeartbeat'>> {
  const { brokerId } = request;
  const { sessions } = context;
  const broker = context.image.brokers.get(brokerId);
  if (broker?.epoch !== Number(request.brokerEpoch)) {
    return {
      records: [],
      reply: { throttleTimeMs: 0, errorCode: ErrorCode.STALE_BROKER_EPOCH, shouldShutDown: false },
    };
  }

  // A broker stays fenced until it has read its own registration. Before that, it would act on the
  // metadata of its previous process.
  const offset = Number(request.currentMetadataOffset);
  const isCaughtUp =
    offset >= Math.max(broker.epoch, sessions.getRegistrationRecordOffset(brokerId));
  const currentState = getCurrentState(broker, sessions);
  const nextState = computeNextState(currentState, request, isCaughtUp, context);
  const records =
    nextState === currentState ? [] : [...buildTransitionRecords(nextState, broker, context)];

  if (nextState === 'shuttingDown') {
    sessions.beginShutdown(brokerId, context.nextOffset + records.length - 1);
  } else if (nextState !== 'unfenced') {
    sessions.endShutdown(brokerId);
  }
  sessions.touch(brokerId, offset, context.monotonicMs);

  const directoryIds = request.offlineLogDirs;
  if (directoryIds.length > 0) {
    records.push(...handleDirectoriesOffline({ brokerId, directoryIds }, context).records);
  }
  if (request.cordonedLogDirs !== null) {
    records.push(
      ...cordonDirectories({ brokerId, directoryIds: request.cordonedLogDirs }, context).records,
    );
  }

  const isFenced = nextState === 'fenced' || nextState === 'shutDownNow';
  const reply = {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    isCaughtUp,
    isFenced,
    shouldShutDown: nextState === 'shutDownNow',
  };
  return { records, reply };
}

function getCurrentState(
  { id, fenced }: BrokerImage,
  sessions: BrokerSessions,
): BrokerControlState {
  if (sessions.getShutdownOffset(id) >= 0) return 'shuttingDown';
  return fenced ? 'fenced' : 'unfenced';
}

function computeNextState(
  currentState: BrokerControlState,
  { brokerId, wantFence, wantShutDown }: Request<'brokerHeartbeat'>,
  isCaughtUp: boolean,
  { image, sessions }: ControllerContext,
): BrokerControlState {
  if (currentState === 'fenced') {
    if (wantShutDown) return 'shutDownNow';
    return !wantFence && isCaughtUp ? 'unfenced' : 'fenced';
  }

  const hasLeaderships = (): boolean => {
    for (const { partitions } of image.topicsByName.values()) {
      for (const { leader } of partitions.values()) {
        if (leader === brokerId) return true;
      }
    }
    return false;
  };

  if (currentState === 'unfenced') {
    if (wantFence) return wantShutDown ? 'shutDownNow' : 'fenced';
    if (!wantShutDown) return 'unfenced';
    return hasLeaderships() ? 'shuttingDown' : 'shutDownNow';
  }

  // The broker may stop once it leads no partition, and all other active brokers have read the
  // records that name the new leaders.
  const isLeadershipHandedOver =
    !hasLeaderships() &&
    sessions.getShutdownOffset(brokerId) <= sessions.getLowestActiveOffset(image);
  return isLeadershipHandedOver ? 'shutDownNow' : 'shuttingDown';
}

function buildTransitionRecords(
  nextState: BrokerControlState,
  { id: brokerId, epoch, inControlledShutdown }: BrokerImage,
  context: ControllerContext,
) {
  switch (nextState) {
    case 'unfenced':
      return unfenceBroker({ brokerId }, context).records;
    case 'fenced':
    case 'shutDownNow':
      return fenceBroker({ brokerId }, context).records;
    case 'shuttingDown': {
      const change: MetadataRecordDraft = {
        kind: 'BrokerRegistrationChangeRecord',
        value: { brokerId, brokerEpoch: epoch, inControlledShutdown: IN_CONTROLLED_SHUTDOWN },
        version: 1,
      };
      const elections = buildPartitionChangeRecords(
        context,
        { ...NO_BROKER_STATE_CHANGE, leavingBrokerId: brokerId },
        ({ isr }) => isr.includes(brokerId),
      );
      return [...(inControlledShutdown ? [] : [change]), ...elections];
    }
  }
}

/**
 * Fences the broker that has been silent for longest, if its session has expired. Fences only one
 * broker per call, so that the decision on the next broker includes the new leaders. `intervalMs`:
 * how often the controller makes this call.
 */
export function fenceStaleBroker(
  { intervalMs }: { readonly intervalMs: number },
  context: ControllerContext,
): ControllerResult<{ readonly fencedBrokerId: number | undefined }> {
  // Extend the sessions first, or a stall of the controller itself would fence healthy brokers.
  context.sessions.extendSessionsAfterStall(context.monotonicMs, intervalMs);
  const oldestSession = context.sessions.findOldestSession(context.image);
  if (oldestSession === undefined || oldestSession.expiresAtMs >= context.monotonicMs) {
    return { records: [], reply: { fencedBrokerId: undefined } };
  }

  const { brokerId } = oldestSession;
  context.sessions.endShutdown(brokerId);
  return {
    records: fenceBroker({ brokerId }, context).records,
    reply: { fencedBrokerId: brokerId },
  };
}
