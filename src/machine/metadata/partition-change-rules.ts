/**
 * How a change of replicas, ISR or brokers affects one partition: its leader, its ISR, its eligible leader replicas (KIP-966),
 * and the end of a reassignment. The rules and their order are those of Kafka's PartitionChangeBuilder.
 */
import { NO_LEADER_CHANGE, type PartitionImage } from './topic-image.ts';
import { NO_LEADER } from '../../wire/special-values.ts';

/**
 * `online`: keeps an eligible leader, or elects one from the ISR. `preferred`: elects the first replica if it is eligible.
 * `unclean`: elects any live replica if none is eligible, which can lose records.
 */
export type Election = 'online' | 'preferred' | 'unclean';

/** The intended state of the partition, before a leader is elected. */
export interface PartitionTarget {
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly removingReplicas: readonly number[];
  readonly addingReplicas: readonly number[];
  readonly recovering: boolean;
}

export interface ChangeRules {
  readonly election: Election;
  /** Whether eligible leader replicas are enabled. */
  readonly elr: boolean;
  /** min.insync.replicas, but at most the number of replicas. */
  readonly minInsyncReplicas: number;
  /** A broker that stopped uncleanly, so its replica may lack records that it had acknowledged; NO_LEADER if there is none. */
  readonly uncleanlyStopped: number;
  /** Before metadata.version 3.6, the leader epoch rises whenever the ISR shrinks (KAFKA-15021). */
  readonly raisesEpochOnShrink: boolean;
  readonly mayLead: (broker: number) => boolean;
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

export function changeOf(old: PartitionImage, wanted: PartitionTarget, rules: ChangeRules): PartitionChange {
  const target = reassigned(wanted);
  let { isr } = target;
  let elr = eligibleLeaders(old, isr, rules);
  const change: PartitionChange = { leader: NO_LEADER_CHANGE };

  const { leader, unclean } = elect(old, target, elr, rules);
  if (leader !== old.leader) {
    if (elr.includes(leader)) {
      isr = [leader];
      elr = elr.filter((broker) => broker !== leader);
    }
    change.leader = leader;
    if (unclean) {
      change.isr = [leader];
      if (!old.recovering) change.leaderRecoveryState = RECOVERING;
    }
  }
  // When replicas are removed, the leader epoch must rise, so that brokers that use the old list of replicas notice the change.
  if (change.leader === NO_LEADER_CHANGE && old.replicas.some((broker) => !target.replicas.includes(broker))) {
    change.leader = old.leader;
  }
  if (change.isr !== undefined || !rules.elr) elr = [];
  if (!sameBrokers(elr, old.elr)) change.eligibleLeaderReplicas = elr;
  if (change.isr === undefined && (isr.length > 0 || rules.elr) && !sameBrokers(isr, old.isr)) change.isr = isr;
  const { isr: changed } = change;
  const shrinks = changed !== undefined && old.isr.some((broker) => !changed.includes(broker));
  if (rules.raisesEpochOnShrink && shrinks && change.leader === NO_LEADER_CHANGE) change.leader = old.leader;
  rememberLastLeader(old, change, rules);

  if (!sameBrokers(target.replicas, old.replicas)) change.replicas = target.replicas;
  if (!sameBrokers(target.removingReplicas, old.removingReplicas)) change.removingReplicas = target.removingReplicas;
  if (!sameBrokers(target.addingReplicas, old.addingReplicas)) change.addingReplicas = target.addingReplicas;
  if (target.recovering !== old.recovering) change.leaderRecoveryState = target.recovering ? RECOVERING : 0;
  return change;
}

export function isNothing(change: PartitionChange): boolean {
  return change.leader === NO_LEADER_CHANGE && Object.keys(change).length === 1;
}

/**
 * Completes the reassignment if the added replicas are in sync: the result no longer contains the replicas to remove. Otherwise
 * returns `target`. Source: PartitionReassignmentReplicas in Apache Kafka 4.4.
 */
function reassigned(target: PartitionTarget): PartitionTarget {
  const { removingReplicas, addingReplicas } = target;
  if (removingReplicas.length === 0 && addingReplicas.length === 0) return target;
  const stays = (broker: number): boolean => !removingReplicas.includes(broker);
  const replicas = target.replicas.filter(stays);
  const isr = target.isr.filter(stays);

  // With fewer replicas the ISR may shrink, so all remaining ones have to be in sync.
  const awaited = addingReplicas.length < removingReplicas.length ? replicas : addingReplicas.filter(stays);
  if (isr.length === 0 || !awaited.every((broker) => isr.includes(broker))) return target;
  return { ...target, replicas, isr, removingReplicas: [], addingReplicas: [] };
}

/** If the ISR is smaller than min.insync.replicas, a broker that leaves the ISR stays eligible, unless it stopped uncleanly. */
function eligibleLeaders(old: PartitionImage, isr: readonly number[], rules: ChangeRules): readonly number[] {
  if (!rules.elr) return old.elr;
  if (isr.length >= rules.minInsyncReplicas) return [];
  const candidates = new Set([...old.elr, ...old.isr]);
  const eligible = [...candidates].filter((broker) => !isr.includes(broker) && broker !== rules.uncleanlyStopped);
  // Sorted by id, as in Apache Kafka.
  return eligible.sort((a, b) => a - b);
}

function elect(
  old: PartitionImage,
  { replicas, isr }: PartitionTarget,
  elr: readonly number[],
  { election, elr: remembers, mayLead }: ChangeRules,
): { readonly leader: number; readonly unclean: boolean } {
  const isEligible = (broker: number): boolean =>
    (isr.includes(broker) || (isr.length === 0 && elr.includes(broker))) && mayLead(broker);
  const [preferred] = replicas;
  if (election === 'preferred' && preferred !== undefined && isEligible(preferred)) return { leader: preferred, unclean: false };
  if (isEligible(old.leader)) return { leader: old.leader, unclean: false };
  const clean = replicas.find(isEligible);
  if (clean !== undefined) return { leader: clean, unclean: false };
  const last = old.lastKnownElr.length === 1 ? old.lastKnownElr[0] : undefined;
  if (remembers && isr.length === 0 && elr.length === 0 && last !== undefined && mayLead(last)) {
    return { leader: last, unclean: true };
  }
  const living = election === 'unclean' ? replicas.find(mayLead) : undefined;
  return living === undefined ? { leader: NO_LEADER, unclean: false } : { leader: living, unclean: true };
}

function rememberLastLeader(old: PartitionImage, change: PartitionChange, rules: ChangeRules): void {
  if (!rules.elr) return;
  if (change.leader === NO_LEADER && old.lastKnownElr.length === 0) change.lastKnownElr = [old.leader];
  else if (change.leader >= 0 && old.lastKnownElr.length > 0) change.lastKnownElr = [];
}

function sameBrokers(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((broker, i) => broker === b[i]);
}
