/**
 * The state of one node in the metadata quorum, and the steps that a single voter needs: it stores its election state, leads, and
 * advances the high watermark. `step.ts` adds everything that involves other nodes. SPEC.md has the rules.
 */
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { Address, ElectionState, LocalInput, QuorumEffect, QuorumLog, QuorumOptions, Role } from './contract.ts';
import type { Endpoint, EpochEnd, FetchRequest, Leader, QuorumRequest, ReplicaKey, Voter } from './messages.ts';

/** What the leader knows about a replica that has fetched in its epoch. */
export interface Progress extends ReplicaKey {
  endOffset: number;
  /** Monotonic time of the last request that showed that the replica follows. */
  contactMs: number;
  /** The offset in its last Fetch, or -1 - the position in its last FetchSnapshot. */
  asked: number;
  lastFetchMs: number;
  lastCaughtUpMs: number;
  leaderEndOffsetAtFetch: number;
}

export interface ParkedFetch {
  readonly requestId: number;
  readonly request: FetchRequest;
  readonly highWatermark: number;
  readonly untilMs: number;
}

export interface Leadership {
  /** The offset of the LeaderChange record. */
  readonly startOffset: number;
  readonly sinceMs: number;
  replicas: Progress[];
  parked: ParkedFetch[];
  /** What static voters have reported with UpdateRaftVoter. */
  readonly reported: Map<number, Voter>;
}

/** The requests of one kind to one address. At most one of them is in flight. */
export interface Lane {
  readonly kind: QuorumRequest['kind'];
  readonly to: Address;
  inFlight: { readonly requestId: number; readonly request: QuorumRequest; readonly sentMs: number } | undefined;
  readyAtMs: number;
  retries: number;
}

/** The host reads `role`, `epoch`, `highWatermark`, `wakeAtMs`, `founderId` and `isStalled`, and changes nothing. */
export interface Quorum {
  readonly options: QuorumOptions;
  readonly log: QuorumLog;
  role: Role;
  epoch: number;
  /** All records before this offset are committed, and synced on this node. It starts at the snapshot and never decreases. */
  highWatermark: number;
  /** Monotonic time of the next `wake`; Infinity if none is needed. */
  wakeAtMs: number;

  leaderId: number;
  leaderEndpoints: readonly Endpoint[];
  votedFor: ReplicaKey | undefined;
  /** The voter that may hold the log of an earlier release, which this node may lack. -1 once that is ruled out. */
  founderId: number;
  /** Until this time, a voter that has started with an empty log helps to elect no leader with records. */
  abstainsUntilMs: number;
  /** Until when this voter waits for the consent of each other voter, before it founds a cluster. */
  readonly awaitedUntilMs: Map<number, number>;
  leadership: Leadership | undefined;

  effects: QuorumEffect[];
  /** Messages that wait for the election state to be stored. */
  held: QuorumEffect[];
  /** `urgent`: messages wait for the change. */
  unstored: 'nothing' | 'lazy' | 'urgent';
  storing: 'nothing' | 'lazy' | 'urgent';
  storingSinceMs: number;
  /** Since when the log has waited for the disk at this synced offset. */
  syncing: { readonly sinceMs: number; readonly syncedOffset: number } | undefined;
  /** A sync has taken so long that the other voters should go on without this node. */
  isStalled: boolean;

  nowMs: number;
  /** When the role times out. */
  deadlineMs: number;
  isStopping: boolean;
  lanes: Lane[];
  lastRequestId: number;
  /** The voters that have answered the requests of this role, and whether they agreed. */
  readonly answers: Map<number, boolean>;
  /** The voters that a resigned leader asks to take over, the best one first. */
  successors: readonly ReplicaKey[];
  /** Elections that this node has started since it last knew a leader. */
  rounds: number;
  /** `untried`: this node has only been told about the leader. */
  contact: 'untried' | 'alive' | 'lost';
  contactMs: number;
  /** The address at which the leader of this epoch has answered. */
  leaderAddress: Address | undefined;
  /** The last epoch whose leader has shown that it takes part in elections. */
  electedEpoch: number;
  /** The follower's write in progress: the end of the log before it, and the high watermark after it. */
  writing: { readonly logEnd: EpochEnd; readonly highWatermark: number } | undefined;
  download: { readonly snapshot: EpochEnd; readonly position: number } | undefined;
}

/** `stored` is undefined if there is no `quorum-state`. */
export function newQuorum(options: QuorumOptions, log: QuorumLog, stored: ElectionState | undefined): Quorum {
  const current = stored !== undefined && stored.epoch >= log.lastEpoch ? stored : undefined;
  return {
    options,
    log,
    role: 'unattached',
    epoch: current?.epoch ?? log.lastEpoch,
    highWatermark: log.snapshot?.endOffset ?? 0,
    wakeAtMs: Infinity,
    leaderId: current?.leaderId ?? -1,
    leaderEndpoints: [],
    votedFor: current?.votedFor,
    founderId: founderOf(options, log, stored?.voterIds ?? []),
    abstainsUntilMs: -Infinity,
    awaitedUntilMs: new Map(),
    leadership: undefined,
    effects: [],
    held: [],
    // The records with this epoch may not be synced yet.
    unstored: log.lastEpoch > (stored?.epoch ?? 0) ? 'urgent' : 'nothing',
    storing: 'nothing',
    storingSinceMs: 0,
    syncing: undefined,
    isStalled: false,
    nowMs: 0,
    deadlineMs: Infinity,
    isStopping: false,
    lanes: [],
    lastRequestId: 0,
    answers: new Map(),
    successors: [],
    rounds: 0,
    contact: 'untried',
    contactMs: 0,
    leaderAddress: undefined,
    electedEpoch: -1,
    writing: undefined,
    download: undefined,
  };
}

function founderOf({ self, isController, staticVoters }: QuorumOptions, log: QuorumLog, storedIds: readonly number[]): number {
  const loggedIds = log.leaderChangeVoterIds;
  if (!isController || log.voters !== undefined || staticVoters.length < 2) return -1;
  if (storedIds.length > 1 || loggedIds.length > 1) return -1;
  const recordedId = loggedIds[0] ?? storedIds[0];
  const id = recordedId ?? staticVoters[0]?.id ?? -1;
  // A node that has led alone has recorded it. A voter that has only lost `quorum-state` must still follow other leaders.
  return id === self.id && (recordedId === undefined || log.endOffset === 0) ? -1 : id;
}

export const votersOf = ({ log, options }: Quorum): readonly Voter[] => log.voters?.voters ?? options.staticVoters;

/** A voter without a directory id matches every directory of its node. */
export const matches = (voter: ReplicaKey, replica: ReplicaKey): boolean =>
  voter.id === replica.id && (voter.directoryId === ZERO_UUID || voter.directoryId === replica.directoryId);

export const isVoter = (q: Quorum): boolean => q.options.isController && votersOf(q).some((one) => matches(one, q.options.self));

export const isOnlyVoter = (q: Quorum): boolean => votersOf(q).length === 1 && isVoter(q);

/** The leader that this node names to others. A former leader does not name itself. */
export function currentLeader(q: Quorum): Leader {
  const { leaderId: id, epoch } = q;
  const told = q.role === 'leader' ? q.options.self.endpoints : q.leaderEndpoints;
  const endpoints = told.length > 0 ? told : (votersOf(q).find((voter) => voter.id === id)?.endpoints ?? []);
  const isKnown = q.role === 'leader' || (id !== q.options.self.id && endpoints.length > 0);
  return isKnown ? { id, epoch, endpoints } : { id: -1, epoch, endpoints: [] };
}

/** The step of a node for which `isOnlyVoter` holds. The host may change to `step` at any time. */
export function stepAlone(q: Quorum, input: LocalInput): readonly QuorumEffect[] {
  if (input.kind === 'start') {
    voteForSelf(q);
    lead(q, [q.options.self.id]);
  } else if (input.kind === 'stored') q.storing = 'nothing';
  else advanceHighWatermark(q);
  return takeEffects(q);
}

export function voteForSelf(q: Quorum): void {
  const { id, directoryId } = q.options.self;
  enterEpoch(q, q.epoch + 1);
  q.votedFor = { id, directoryId };
}

export function enterEpoch(q: Quorum, epoch: number): void {
  q.epoch = epoch;
  q.leaderId = -1;
  q.leaderEndpoints = [];
  q.leaderAddress = undefined;
  q.votedFor = undefined;
  q.unstored = 'urgent';
  q.lanes = [];
  q.download = undefined;
}

export function lead(q: Quorum, grantingIds: readonly number[]): void {
  const { self } = q.options;
  const logged = q.log.voters;
  q.role = 'leader';
  q.leaderId = self.id;
  q.deadlineMs = Infinity;
  q.rounds = 0;
  q.leadership = { startOffset: q.log.endOffset, sinceMs: q.nowMs, replicas: [], parked: [], reported: new Map() };
  if (q.founderId >= 0) q.unstored = 'urgent';
  else if (q.unstored === 'nothing') q.unstored = 'lazy';
  q.founderId = -1;
  let voters = logged?.offset === -1 ? logged.voters : undefined;
  if (logged !== undefined && isOutdated(logged.voters, self)) voters = withVoter(logged.voters, self);
  q.effects.push({ kind: 'lead', epoch: q.epoch, voterIds: votersOf(q).map(({ id }) => id), grantingIds, voters });
}

/** Whether the voter set has other endpoints or versions for this voter. */
export function isOutdated(voters: readonly Voter[], voter: Voter): boolean {
  const entry = voters.find((one) => matches(one, voter));
  if (entry === undefined || voter.endpoints.length === 0) return false;
  const isListed = ({ name, host, port }: Endpoint): boolean =>
    entry.endpoints.some((one) => one.name === name && one.host === host && one.port === port);
  const hasSameEndpoints = entry.endpoints.length === voter.endpoints.length && voter.endpoints.every(isListed);
  return !hasSameEndpoints || entry.minVersion !== voter.minVersion || entry.maxVersion !== voter.maxVersion;
}

export const withVoter = (voters: readonly Voter[], voter: Voter): readonly Voter[] =>
  voters.map((one) => (one.id === voter.id ? voter : one));

export const progressOf = ({ replicas }: Leadership, voter: ReplicaKey): Progress | undefined =>
  replicas.find((replica) => matches(voter, replica));

/** The largest value that a majority of the voters has reached. */
export function reachedByMajority(q: Quorum, valueOf: (voter: Voter) => number): number {
  const values = votersOf(q).map(valueOf);
  return values.sort((a, b) => b - a)[values.length >> 1] ?? -1;
}

export function advanceHighWatermark(q: Quorum): void {
  const { leadership, log, options } = q;
  if (leadership === undefined || log.syncedOffset <= q.highWatermark) return;
  const replicated = reachedByMajority(q, (voter) =>
    voter.id === options.self.id ? log.syncedOffset : (progressOf(leadership, voter)?.endOffset ?? -1),
  );
  const offset = Math.min(replicated, log.syncedOffset);
  // A later leader may still replace records of earlier epochs that a majority has, until a record of this epoch follows them.
  if (offset > leadership.startOffset && offset > q.highWatermark) q.highWatermark = offset;
}

/** The high watermark that the leader tells others: -1 until it is sure that no earlier leader has told a higher one. */
export const leaderHighWatermark = (q: Quorum): number =>
  q.leadership !== undefined && q.highWatermark > q.leadership.startOffset ? q.highWatermark : -1;

/** Ends a step: stores the election state if it has changed, and releases the messages that no longer wait for it. */
export function takeEffects(q: Quorum): readonly QuorumEffect[] {
  const { effects } = q;
  if (!q.options.isController) q.unstored = 'nothing';
  if (q.unstored !== 'nothing' && q.storing === 'nothing') {
    const voterIds = q.founderId >= 0 ? [q.founderId] : votersOf(q).map(({ id }) => id);
    effects.push({ kind: 'store', state: { epoch: q.epoch, leaderId: q.leaderId, votedFor: q.votedFor, voterIds } });
    q.storing = q.unstored;
    q.storingSinceMs = q.nowMs;
    q.unstored = 'nothing';
  }
  if (q.held.length > 0 && q.unstored !== 'urgent' && q.storing !== 'urgent') effects.push(...q.held.splice(0));
  q.effects = [];
  return effects;
}
