/** Registration, fencing and unfencing of brokers (KIP-631). */
import { directoryOf, isDirectoryOnline } from '../../wire/directory-id.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { type FeatureRange, type ListenerEndpoint, featureRanges } from './broker-image.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { Decision, Surroundings } from './decision.ts';
import { NO_EVENT, partitionChanges } from './partition-change.ts';
import { isElrEnabled, recordVersions } from './record-versions.ts';
import type { PartitionImage } from './topic-image.ts';
import { NO_LEADER } from '../../wire/special-values.ts';

export interface BrokerRegistration {
  readonly brokerId: number;
  /** New on every start of the process. */
  readonly incarnationId: string;
  readonly endpoints: readonly ListenerEndpoint[];
  readonly features: ReadonlyMap<string, FeatureRange>;
  readonly rack: string | null;
  readonly logDirs: readonly string[];
  /** From .kafka_cleanshutdown; -1 when the file was missing. */
  readonly previousBrokerEpoch: number;
}

/** Values of `fenced` in a BrokerRegistrationChangeRecord. */
const FENCE = 1;
const UNFENCE = -1;

/**
 * Registers a new incarnation of a broker, which starts fenced. The previous broker epoch shows whether the last shutdown was
 * clean. After an unclean shutdown, the broker first leaves all ISRs and ELRs. The new broker epoch is the next offset of the
 * log, not the offset of the registration record. If the same incarnation registers again, it updates its registration and keeps
 * its epoch and fenced state.
 */
export function registerBroker(request: BrokerRegistration, around: Surroundings): Decision<{ readonly brokerEpoch: number }> {
  const { brokerId } = request;
  const existing = around.image.brokers.get(brokerId);
  const version = recordVersions(around.image).registerBrokerRecord;
  const amended = existing?.incarnationId === request.incarnationId ? existing : undefined;
  const clean = (existing?.epoch ?? -2) === request.previousBrokerEpoch;
  const brokerEpoch = amended?.epoch ?? around.nextOffset;
  const value = {
    brokerId,
    brokerEpoch,
    incarnationId: request.incarnationId,
    endPoints: request.endpoints,
    features: featureRanges(request.features),
    rack: request.rack,
    fenced: amended?.fenced ?? true,
    ...(amended?.inControlledShutdown === true ? { inControlledShutdown: true } : {}),
    ...(version >= 3 ? { logDirs: request.logDirs } : {}),
  };
  return {
    records: [
      ...(amended === undefined ? afterShutdown(request, clean, around) : []),
      { kind: 'RegisterBrokerRecord', value, version },
    ],
    reply: { brokerEpoch },
  };
}

function afterShutdown({ brokerId, logDirs }: BrokerRegistration, clean: boolean, around: Surroundings): MetadataRecordDraft[] {
  const hasElr = isElrEnabled(around.image);
  // A broker with several directories can stop cleanly, and come back without one of them.
  const mayLackRecords = (partition: PartitionImage): boolean =>
    hasElr && (!clean || (partition.replicas.length > 1 && !isDirectoryOnline(directoryOf(partition, brokerId), logDirs)));
  const isInSync = (one: PartitionImage): boolean => one.isr.includes(brokerId);
  const isEligible = (one: PartitionImage): boolean => isInSync(one) || one.elr.includes(brokerId);
  return [
    ...partitionChanges(around, { ...NO_EVENT, leaving: brokerId }, (one) => isInSync(one) && !mayLackRecords(one)),
    ...partitionChanges(around, { ...NO_EVENT, uncleanlyStopped: brokerId }, (one) => isEligible(one) && mayLackRecords(one)),
  ];
}

/** Unfences a registered broker, and elects it as leader of every leaderless partition for which it is eligible. */
export function unfenceBroker(request: { readonly brokerId: number }, around: Surroundings): Decision<null> {
  const { brokerId } = request;
  const broker = around.image.brokers.get(brokerId);
  if (broker === undefined) throw new Error(`broker ${brokerId} is not registered`);
  const change: MetadataRecordDraft = {
    kind: 'BrokerRegistrationChangeRecord',
    value: { brokerId, brokerEpoch: broker.epoch, fenced: UNFENCE },
  };
  const elections = partitionChanges(around, { ...NO_EVENT, joining: brokerId }, ({ leader }) => leader === NO_LEADER);
  return { records: [change, ...elections], reply: null };
}

/** Fences a broker, and removes it from leadership and ISRs. Does nothing for a broker that is fenced or not registered. */
export function fenceBroker(request: { readonly brokerId: number }, around: Surroundings): Decision<null> {
  const { brokerId } = request;
  const broker = around.image.brokers.get(brokerId);
  if (broker === undefined || broker.fenced) return { records: [], reply: null };
  const elections = partitionChanges(around, { ...NO_EVENT, leaving: brokerId }, ({ isr }) => isr.includes(brokerId));
  const change: MetadataRecordDraft = {
    kind: 'BrokerRegistrationChangeRecord',
    value: { brokerId, brokerEpoch: broker.epoch, fenced: FENCE },
  };
  return { records: [...elections, change], reply: null };
}

/**
 * Removes a broker's registration, after removing it from leadership and ISRs. A running broker registers again on its next
 * start.
 */
export function unregisterBroker({ brokerId }: { readonly brokerId: number }, around: Surroundings): Decision<ApiError> {
  const broker = around.image.brokers.get(brokerId);
  if (broker === undefined) {
    const message = `Broker ID ${brokerId} is not currently registered`;
    return { records: [], reply: { error: ErrorCode.BROKER_ID_NOT_REGISTERED, message } };
  }
  const elections = partitionChanges(around, { ...NO_EVENT, leaving: brokerId }, ({ isr }) => isr.includes(brokerId));
  const removal: MetadataRecordDraft = {
    kind: 'UnregisterBrokerRecord',
    value: { brokerId, brokerEpoch: broker.epoch },
  };
  return { records: [...elections, removal], reply: { error: ErrorCode.NONE, message: null } };
}

/** Whether this is the epoch of the broker's latest registration, which the image of the handlers may still lack. */
export function isCurrentBroker(
  { brokerId, brokerEpoch }: { readonly brokerId: number; readonly brokerEpoch: number },
  around: Surroundings,
): Decision<boolean> {
  return { records: [], reply: around.image.brokers.get(brokerId)?.epoch === brokerEpoch };
}
