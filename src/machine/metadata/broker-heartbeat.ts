/**
 * The controller's decision on BrokerHeartbeat: a broker asks to be unfenced, to be fenced or to shut down, and reports which of
 * its log directories have failed or are cordoned (KIP-631, KIP-841, KIP-858, KIP-1066). Source: BrokerHeartbeatManager and
 * ReplicationControlManager in Apache Kafka.
 */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { BrokerImage } from './broker-image.ts';
import { fenceBroker, unfenceBroker } from './broker-operations.ts';
import type { BrokerSessions } from './broker-sessions.ts';
import type { Decision, Surroundings } from './decision.ts';
import { cordonDirectories, directoriesOffline } from './directory-operations.ts';
import { NO_EVENT, partitionChanges } from './partition-change.ts';

type State = 'fenced' | 'unfenced' | 'shuttingDown' | 'shutDownNow';

const IN_CONTROLLED_SHUTDOWN = 1;

export function brokerHeartbeat(
  request: Request<'brokerHeartbeat'>,
  around: Surroundings,
): Decision<Response<'brokerHeartbeat'>> {
  const { brokerId } = request;
  const { sessions } = around;
  const broker = around.image.brokers.get(brokerId);
  if (broker?.epoch !== Number(request.brokerEpoch)) {
    return { records: [], reply: { throttleTimeMs: 0, errorCode: ErrorCode.STALE_BROKER_EPOCH, shouldShutDown: false } };
  }
  const offset = Number(request.currentMetadataOffset);
  const isCaughtUp = offset >= Math.max(broker.epoch, sessions.registeredOffset(brokerId));
  const current = currentState(broker, sessions);
  const next = nextState(current, request, isCaughtUp, around);
  const records = [...(next === current ? [] : recordsFor(next, broker, around))];
  if (next === 'shuttingDown') sessions.beginShutdown(brokerId, around.nextOffset + records.length - 1);
  else if (next !== 'unfenced') sessions.endShutdown(brokerId);
  sessions.touch(brokerId, offset, around.monotonicMs);
  const directoryIds = request.offlineLogDirs;
  if (directoryIds.length > 0) records.push(...directoriesOffline({ brokerId, directoryIds }, around).records);
  if (request.cordonedLogDirs !== null) {
    records.push(...cordonDirectories({ brokerId, directoryIds: request.cordonedLogDirs }, around).records);
  }
  const isFenced = next === 'fenced' || next === 'shutDownNow';
  const reply = { throttleTimeMs: 0, errorCode: ErrorCode.NONE, isCaughtUp, isFenced, shouldShutDown: next === 'shutDownNow' };
  return { records, reply };
}

function currentState({ id, fenced }: BrokerImage, sessions: BrokerSessions): State {
  if (sessions.shutdownOffset(id) >= 0) return 'shuttingDown';
  return fenced ? 'fenced' : 'unfenced';
}

function nextState(
  current: State,
  { brokerId, wantFence, wantShutDown }: Request<'brokerHeartbeat'>,
  isCaughtUp: boolean,
  { image, sessions }: Surroundings,
): State {
  if (current === 'fenced') {
    if (wantShutDown) return 'shutDownNow';
    return !wantFence && isCaughtUp ? 'unfenced' : 'fenced';
  }
  const leads = (): boolean => {
    for (const { partitions } of image.topicsByName.values()) {
      for (const { leader } of partitions.values()) if (leader === brokerId) return true;
    }
    return false;
  };
  if (current === 'unfenced') {
    if (wantFence) return wantShutDown ? 'shutDownNow' : 'fenced';
    if (!wantShutDown) return 'unfenced';
    return leads() ? 'shuttingDown' : 'shutDownNow';
  }
  // The broker may stop once all other active brokers have read who the new leaders are.
  const isReplaced = !leads() && sessions.shutdownOffset(brokerId) <= sessions.lowestActiveOffset(image);
  return isReplaced ? 'shutDownNow' : 'shuttingDown';
}

function recordsFor(next: State, { id: brokerId, epoch, inControlledShutdown }: BrokerImage, around: Surroundings) {
  switch (next) {
    case 'unfenced':
      return unfenceBroker({ brokerId }, around).records;
    case 'fenced':
    case 'shutDownNow':
      return fenceBroker({ brokerId }, around).records;
    case 'shuttingDown': {
      const change: MetadataRecordDraft = {
        kind: 'BrokerRegistrationChangeRecord',
        value: { brokerId, brokerEpoch: epoch, inControlledShutdown: IN_CONTROLLED_SHUTDOWN },
        version: 1,
      };
      const elections = partitionChanges(around, { ...NO_EVENT, leaving: brokerId }, ({ isr }) => isr.includes(brokerId));
      return [...(inControlledShutdown ? [] : [change]), ...elections];
    }
  }
}

/**
 * Fences the broker that has been silent for longest, if its session has expired. Fences only one broker per call, so that the
 * decision on the next broker includes the new leaders. `intervalMs`: how often the controller makes this call.
 */
export function fenceStaleBroker(
  { intervalMs }: { readonly intervalMs: number },
  around: Surroundings,
): Decision<{ readonly fenced: number | undefined }> {
  around.sessions.excuseStall(around.monotonicMs, intervalMs);
  const oldest = around.sessions.oldest(around.image);
  if (oldest === undefined || oldest.expiresAtMs >= around.monotonicMs) return { records: [], reply: { fenced: undefined } };
  const { brokerId } = oldest;
  around.sessions.endShutdown(brokerId);
  return { records: fenceBroker({ brokerId }, around).records, reply: { fenced: brokerId } };
}
