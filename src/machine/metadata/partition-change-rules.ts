/**
 * How a change of replicas, ISR or brokers affects one partition: its leader, its ISR, its eligible
 * leader replicas (KIP-966), and the end of a reassignment. The rules and their order are those of
 * Kafka's PartitionChangeBuilder.
 */
import { NO_LEADER_CHANGE, type PartitionImage } from './topic-image.ts';
import { NO_LEADER } from '../../wire/special-values.ts';

/**
 * How a leader is chosen. `online`: keeps the leader if it is eligible, or elects a replica from
 * the ISR or else the ELR. `preferred`: does the same, but tries the first replica first.
 * `unclean`: if no replica is eligible, elects any live one, which can lose records.
 */
export type ElectionMode = 'online' | 'preferred' | 'unclean';

/** The intended state of the partition, before a leader is elected. */
export interface TargetPartitionState {
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly removingReplicas: readonly number[];
  readonly addingReplicas: readonly number[];
  /** True after an unclean election, until the leader has recovered (KIP-704). */
  readonly recovering: boolean;
}

export interface PartitionChangeRules {
  readonly election: ElectionMode;
  /** Whether eligible leader replicas are enabled. */
  readonly isElrEnabled: boolean;
  /** min.insync.replicas, but at most the number of replicas. */
  readonly minInsyncReplicas: number;
  /**
   * A broker that stopped uncleanly, so its replica may lack records that it had acknowledged;
   * NO_LEADER if there is none.
   */
  readonly uncleanShutdownBrokerId: number;
  /** Before metadata.version 3.6, the leader epoch rises whenever the ISR shrinks (KAFKA-15021). */
  readonly bumpsEpochOnIsrShrink: boolean;
  readonly isAcceptableLeader: (broker: number) => boolean;
}

/** The fields of a PartitionChangeRecord that change. */
export interface PartitionChange {
  replicas?: readonly number[];
  removingReplicas?: readonly number[];
  addingReplicas?: readonly number[];
  isr?: readonly number[];
  leader: number;
  leaderRecoveryState?: number;
  eligibleLeaderReplicas?: readonly number[];
  lastKnownElr?: readonly number[];
}

const RECOVERING = 1;

export function computePartitionChange(
  oldPartition: PartitionImage,
  requestedTarget: TargetPartitionState,
  rules: PartitionChangeRules,
): PartitionChange {
  const target = maybeCompleteReassignment(requestedTarget);
  let { isr } = target;
  let elr = computeElr(oldPartition, isr, rules);
  const change: PartitionChange = { leader: NO_LEADER_CHANGE };

  const { leader, isUnclean } = electLeader(oldPartition, target, elr, rules);
  if (leader !== oldPartition.leader) {
    if (elr.includes(leader)) {
      // An ELR member has all committed records, so this election is clean. It starts a new ISR.
      isr = [leader];
      elr = elr.filter((broker) => broker !== leader);
    }

    change.leader = leader;
    if (isUnclean) {
      // After an unclean election, the ISR is only the new leader. Other replicas may have records
      // that it lacks, so they must truncate and catch up before they are in sync.
      change.isr = [leader];
      if (!oldPartition.recovering) change.leaderRecoveryState = RECOVERING;
    }
  }

  // When replicas are removed, the leader epoch must rise, so that brokers that use the old list of
  // replicas notice the change. Setting `leader` in the record raises the epoch, even if the leader
  // stays the same.
  const needsEpochBump =
    change.leader === NO_LEADER_CHANGE &&
    oldPartition.replicas.some((broker) => !target.replicas.includes(broker));
  if (needsEpochBump) change.leader = oldPartition.leader;

  // At this point, `change.isr` is set only after an unclean election. That clears the ELR: the
  // logs of its members may differ from the new leader's, so electing one would no longer be clean.
  const wasElectedUncleanly = change.isr !== undefined;
  if (wasElectedUncleanly || !rules.isElrEnabled) elr = [];
  if (!areBrokerListsEqual(elr, oldPartition.elr)) change.eligibleLeaderReplicas = elr;

  // If the ELR feature is disabled, do not record an empty ISR. Its last member stays, because
  // nothing else would tell which replica has all committed records.
  const canRecordIsr = isr.length > 0 || rules.isElrEnabled;
  if (!wasElectedUncleanly && canRecordIsr && !areBrokerListsEqual(isr, oldPartition.isr)) {
    change.isr = isr;
  }

  const { isr: newIsr } = change;
  const isIsrShrinking =
    newIsr !== undefined && oldPartition.isr.some((broker) => !newIsr.includes(broker));
  if (rules.bumpsEpochOnIsrShrink && isIsrShrinking && change.leader === NO_LEADER_CHANGE) {
    change.leader = oldPartition.leader;
  }
  updateLastKnownLeader(oldPartition, change, rules);

  if (!areBrokerListsEqual(target.replicas, oldPartition.replicas)) {
    change.replicas = target.replicas;
  }
  if (!areBrokerListsEqual(target.removingReplicas, oldPartition.removingReplicas)) {
    change.removingReplicas = target.removingReplicas;
  }
  if (!areBrokerListsEqual(target.addingReplicas, oldPartition.addingReplicas)) {
    change.addingReplicas = target.addingReplicas;
  }
  if (target.recovering !== oldPartition.recovering) {
    change.leaderRecoveryState = target.recovering ? RECOVERING : 0;
  }

  return change;
}

export function isNoOpChange(change: PartitionChange): boolean {
  return change.leader === NO_LEADER_CHANGE && Object.keys(change).length === 1;
}

/**
 * Completes the reassignment if the added replicas are in sync: the result no longer contains the
 * replicas to remove. Otherwise returns `target`. Source: PartitionReassignmentReplicas in Apache
 * Kafka 4.4.
 */
function maybeCompleteReassignment(target: TargetPartitionState): TargetPartitionState {
  const { removingReplicas, addingReplicas } = target;
  if (removingReplicas.length === 0 && addingReplicas.length === 0) return target;

  const isRetained = (broker: number): boolean => !removingReplicas.includes(broker);
  const replicas = target.replicas.filter(isRetained);
  const isr = target.isr.filter(isRetained);

  // If the reassignment reduces the number of replicas, the ISR may shrink, so all remaining
  // replicas have to be in sync. Otherwise only the added ones have to be.
  const requiredInSyncReplicas =
    addingReplicas.length < removingReplicas.length ? replicas : addingReplicas.filter(isRetained);
  if (isr.length === 0 || !requiredInSyncReplicas.every((broker) => isr.includes(broker))) {
    return target;
  }

  return { ...target, replicas, isr, removingReplicas: [], addingReplicas: [] };
}

/**
 * Computes the eligible leader replicas (ELR). If the ISR is smaller than min.insync.replicas, a
 * broker that leaves the ISR stays eligible, unless it stopped uncleanly. The high watermark cannot
 * advance then, so the broker keeps having all committed records.
 */
function computeElr(
  oldPartition: PartitionImage,
  isr: readonly number[],
  rules: PartitionChangeRules,
): readonly number[] {
  if (!rules.isElrEnabled) return oldPartition.elr;
  if (isr.length >= rules.minInsyncReplicas) return [];

  const candidates = new Set([...oldPartition.elr, ...oldPartition.isr]);
  const eligibleReplicas = [...candidates].filter(
    (broker) => !isr.includes(broker) && broker !== rules.uncleanShutdownBrokerId,
  );
  // Sorted by id, as in Apache Kafka.
  return eligibleReplicas.sort((a, b) => a - b);
}

function electLeader(
  oldPartition: PartitionImage,
  { replicas, isr }: TargetPartitionState,
  elr: readonly number[],
  { election, isElrEnabled, isAcceptableLeader }: PartitionChangeRules,
): { readonly leader: number; readonly isUnclean: boolean } {
  // Only members of the ISR and the ELR are known to have all committed records.
  const isEligible = (broker: number): boolean =>
    (isr.includes(broker) || (isr.length === 0 && elr.includes(broker))) &&
    isAcceptableLeader(broker);

  const [preferredReplica] = replicas;
  if (election === 'preferred' && preferredReplica !== undefined && isEligible(preferredReplica)) {
    return { leader: preferredReplica, isUnclean: false };
  }

  if (isEligible(oldPartition.leader)) return { leader: oldPartition.leader, isUnclean: false };
  const cleanLeader = replicas.find(isEligible);
  if (cleanLeader !== undefined) return { leader: cleanLeader, isUnclean: false };

  // With the ISR and the ELR empty, the last leader is the best guess. It may have lost records
  // that were not flushed, so its election counts as unclean.
  const lastKnownLeader =
    oldPartition.lastKnownElr.length === 1 ? oldPartition.lastKnownElr[0] : undefined;
  const canFallBackToLastLeader =
    isElrEnabled && isr.length === 0 && elr.length === 0 && lastKnownLeader !== undefined;
  if (canFallBackToLastLeader && isAcceptableLeader(lastKnownLeader)) {
    return { leader: lastKnownLeader, isUnclean: true };
  }

  const liveReplica = election === 'unclean' ? replicas.find(isAcceptableLeader) : undefined;
  return liveReplica === undefined
    ? { leader: NO_LEADER, isUnclean: false }
    : { leader: liveReplica, isUnclean: true };
}

function updateLastKnownLeader(
  oldPartition: PartitionImage,
  change: PartitionChange,
  rules: PartitionChangeRules,
): void {
  if (!rules.isElrEnabled) return;
  if (change.leader === NO_LEADER && oldPartition.lastKnownElr.length === 0) {
    change.lastKnownElr = [oldPartition.leader];
  } else if (change.leader >= 0 && oldPartition.lastKnownElr.length > 0) {
    change.lastKnownElr = [];
  }
}

function areBrokerListsEqual(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((broker, i) => broker === b[i]);
}
