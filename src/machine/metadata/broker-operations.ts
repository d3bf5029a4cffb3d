/** Registration, fencing and unfencing of brokers (KIP-631). */
import { directoryOf, isDirectoryOnline } from '../../wire/directory-id.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { type FeatureRange, type ListenerEndpoint, toFeatureRangeList } from './broker-image.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import { NO_BROKER_STATE_CHANGE, buildPartitionChangeRecords } from './partition-change.ts';
import { isElrEnabled, getMetadataRecordVersions } from './record-versions.ts';
import type { PartitionImage } from './topic-image.ts';
import { NO_LEADER } from '../../wire/special-values.ts';

export interface BrokerRegistration {
  readonly brokerId: number;
  /** Identifies the broker's process. It is new on every start. */
  readonly incarnationId: string;
  readonly endpoints: readonly ListenerEndpoint[];
  readonly features: ReadonlyMap<string, FeatureRange>;
  readonly rack: string | null;
  readonly logDirs: readonly string[];
  /**
   * The broker epoch that the last clean shutdown stored in .kafka_cleanshutdown; -1 if the file
   * was missing.
   */
  readonly previousBrokerEpoch: number;
}

/** Values of `fenced` in a BrokerRegistrationChangeRecord. */
const FENCE = 1;
const UNFENCE = -1;

/**
 * Stands for the epoch of a broker that was never registered. It equals no `previousBrokerEpoch`,
 * not even -1, so a first registration is treated like one after an unclean shutdown.
 */
const UNREGISTERED_EPOCH = -2;

/**
 * Registers a new process of a broker, which starts fenced. The broker first leaves its ISRs. After
 * an unclean shutdown, which `previousBrokerEpoch` reveals, it also leaves the eligible leader
 * replicas (ELR). The new broker epoch is the offset of the operation's first record, which may
 * precede the registration record. If the same process registers again, it updates its registration
 * and keeps its epoch and fenced state.
 */
export function registerBroker(
  request: BrokerRegistration,
  context: ControllerContext,
): ControllerResult<{ readonly brokerEpoch: number }> {
  const { brokerId } = request;
  const existingBroker = context.image.brokers.get(brokerId);
  const version = getMetadataRecordVersions(context.image).registerBrokerRecord;
  const sameIncarnationBroker =
    existingBroker?.incarnationId === request.incarnationId ? existingBroker : undefined;
  const registeredEpoch = existingBroker?.epoch ?? UNREGISTERED_EPOCH;
  const wasCleanShutdown = registeredEpoch === request.previousBrokerEpoch;
  const brokerEpoch = sameIncarnationBroker?.epoch ?? context.nextOffset;

  const value = {
    brokerId,
    brokerEpoch,
    incarnationId: request.incarnationId,
    endPoints: request.endpoints,
    features: toFeatureRangeList(request.features),
    rack: request.rack,
    fenced: sameIncarnationBroker?.fenced ?? true,
    ...(sameIncarnationBroker?.inControlledShutdown === true ? { inControlledShutdown: true } : {}),
    ...(version >= 3 ? { logDirs: request.logDirs } : {}),
  };

  const shutdownRecords =
    sameIncarnationBroker === undefined
      ? buildShutdownRecords(request, wasCleanShutdown, context)
      : [];
  return {
    records: [...shutdownRecords, { kind: 'RegisterBrokerRecord', value, version }],
    reply: { brokerEpoch },
  };
}

function buildShutdownRecords(
  { brokerId, logDirs }: BrokerRegistration,
  wasCleanShutdown: boolean,
  context: ControllerContext,
): MetadataRecordDraft[] {
  const hasElr = isElrEnabled(context.image);

  const mayLackRecords = (partition: PartitionImage): boolean => {
    if (!hasElr) return false;
    if (!wasCleanShutdown) return true;
    // Even after a clean shutdown, a replica lacks records if the broker comes back without its log
    // directory.
    return (
      partition.replicas.length > 1 && !isDirectoryOnline(directoryOf(partition, brokerId), logDirs)
    );
  };

  const isInSync = (partition: PartitionImage): boolean => partition.isr.includes(brokerId);
  const isEligible = (partition: PartitionImage): boolean =>
    isInSync(partition) || partition.elr.includes(brokerId);

  // A replica that may lack records must leave the ELR, too. If it were elected, the other replicas
  // would truncate committed records to match it.
  return [
    ...buildPartitionChangeRecords(
      context,
      { ...NO_BROKER_STATE_CHANGE, leavingBrokerId: brokerId },
      (partition) => isInSync(partition) && !mayLackRecords(partition),
    ),
    ...buildPartitionChangeRecords(
      context,
      { ...NO_BROKER_STATE_CHANGE, uncleanShutdownBrokerId: brokerId },
      (partition) => isEligible(partition) && mayLackRecords(partition),
    ),
  ];
}

/**
 * Unfences a registered broker, and elects it as leader of every leaderless partition for which it
 * is eligible.
 */
export function unfenceBroker(
  request: { readonly brokerId: number },
  context: ControllerContext,
): ControllerResult<null> {
  const { brokerId } = request;
  const broker = context.image.brokers.get(brokerId);
  if (broker === undefined) throw new Error(`broker ${brokerId} is not registered`);

  const change: MetadataRecordDraft = {
    kind: 'BrokerRegistrationChangeRecord',
    value: { brokerId, brokerEpoch: broker.epoch, fenced: UNFENCE },
  };
  const elections = buildPartitionChangeRecords(
    context,
    { ...NO_BROKER_STATE_CHANGE, joiningBrokerId: brokerId },
    ({ leader }) => leader === NO_LEADER,
  );

  return { records: [change, ...elections], reply: null };
}

/**
 * Fences a broker, and removes it from leadership and ISRs. Does nothing for a broker that is
 * fenced or not registered.
 */
export function fenceBroker(
  request: { readonly brokerId: number },
  context: ControllerContext,
): ControllerResult<null> {
  const { brokerId } = request;
  const broker = context.image.brokers.get(brokerId);
  if (broker === undefined || broker.fenced) return { records: [], reply: null };

  const elections = buildPartitionChangeRecords(
    context,
    { ...NO_BROKER_STATE_CHANGE, leavingBrokerId: brokerId },
    ({ isr }) => isr.includes(brokerId),
  );
  const change: MetadataRecordDraft = {
    kind: 'BrokerRegistrationChangeRecord',
    value: { brokerId, brokerEpoch: broker.epoch, fenced: FENCE },
  };

  // The elections come first, so that no prefix of the log shows a fenced broker as a leader.
  return { records: [...elections, change], reply: null };
}

/**
 * Removes a broker's registration, after removing it from leadership and ISRs. A running broker
 * registers again on its next start.
 */
export function unregisterBroker(
  { brokerId }: { readonly brokerId: number },
  context: ControllerContext,
): ControllerResult<ApiError> {
  const broker = context.image.brokers.get(brokerId);
  if (broker === undefined) {
    const message = `Broker ID ${brokerId} is not currently registered`;
    return { records: [], reply: { error: ErrorCode.BROKER_ID_NOT_REGISTERED, message } };
  }

  const elections = buildPartitionChangeRecords(
    context,
    { ...NO_BROKER_STATE_CHANGE, leavingBrokerId: brokerId },
    ({ isr }) => isr.includes(brokerId),
  );
  const removal: MetadataRecordDraft = {
    kind: 'UnregisterBrokerRecord',
    value: { brokerId, brokerEpoch: broker.epoch },
  };

  return { records: [...elections, removal], reply: { error: ErrorCode.NONE, message: null } };
}

/**
 * Whether `brokerEpoch` is that of the broker's latest registration. This is a controller
 * operation, because the committed image, which request handlers read, may still lack that
 * registration.
 */
export function isCurrentBroker(
  { brokerId, brokerEpoch }: { readonly brokerId: number; readonly brokerEpoch: number },
  context: ControllerContext,
): ControllerResult<boolean> {
  return { records: [], reply: context.image.brokers.get(brokerId)?.epoch === brokerEpoch };
}
