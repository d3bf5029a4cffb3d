/**
 * The state of one node in the metadata quorum, and the steps that a single voter needs: it stores
 * its election state, leads, and advances the high watermark. `step.ts` adds everything that
 * involves other nodes. SPEC.md has the rules.
 */
import { ZERO_UUID } from '../../wire/uuid.ts';
import type {
  Address,
  ElectionState,
  LocalQuorumInput,
  QuorumEffect,
  QuorumLog,
  QuorumOptions,
  QuorumRole,
} from './contract.ts';
import type {
  Endpoint,
  EndOffsetAndEpoch,
  FetchRequest,
  Leader,
  QuorumRequest,
  ReplicaKey,
  Voter,
} from './messages.ts';

/** What the leader knows about a replica that has fetched in its epoch. */
export interface ReplicaProgress extends ReplicaKey {
  endOffset: number;
  /**
   * Monotonic time of the replica's last Fetch or FetchSnapshot. A request that only repeats the
   * previous one, although the leader has more data, does not count.
   */
  lastContactMs: number;
  /**
   * The offset in the replica's last Fetch. After a FetchSnapshot it is `-1 - position`, which is
   * negative and so equals no offset. The leader compares it with the next request to see whether
   * the replica makes progress.
   */
  lastRequestedOffset: number;
  lastFetchMs: number;
  lastCaughtUpMs: number;
  leaderEndOffsetAtFetch: number;
}

export interface DelayedQuorumFetch {
  readonly requestId: number;
  readonly request: FetchRequest;
  readonly highWatermark: number;
  readonly deadlineMs: number;
}

export interface LeaderState {
  /** The offset of the LeaderChange record. */
  readonly startOffset: number;
  readonly startedAtMs: number;
  replicas: ReplicaProgress[];
  delayedFetches: DelayedQuorumFetch[];
  /**
   * The directory ids, endpoints and versions that the voters of a static quorum have reported with
   * UpdateRaftVoter. They are needed to raise kraft.version to 1.
   */
  readonly reportedVotersById: Map<number, Voter>;
}

/** The requests of one kind to one address. At most one of them is in flight. */
export interface RequestChannel {
  readonly kind: QuorumRequest['kind'];
  readonly destination: Address;
  inFlight:
    | { readonly requestId: number; readonly request: QuorumRequest; readonly sentAtMs: number }
    | undefined;
  nextSendAllowedAtMs: number;
  retries: number;
}

/**
 * The state of the quorum machine. Its host, the code that runs the machine, reads fields such as
 * `role`, `epoch`, `highWatermark` and `wakeAtMs`, and changes none.
 */
export interface Quorum {
  readonly options: QuorumOptions;
  readonly log: QuorumLog;
  role: QuorumRole;
  epoch: number;
  /**
   * All records before this offset are committed, and synced on this node. It starts at the
   * snapshot and never decreases.
   */
  highWatermark: number;
  /** Monotonic time of the next `wake`; Infinity if none is needed. */
  wakeAtMs: number;

  leaderId: number;
  leaderEndpoints: readonly Endpoint[];
  votedFor: ReplicaKey | undefined;
  /**
   * The voter that led without an election in an earlier Blumfeld version, and so may have
   * committed records that this node lacks (see `founder.ts`). -1 once that is ruled out.
   */
  legacyLeaderId: number;
  /**
   * Until this time, a voter that has started with an empty log helps to elect no leader with
   * records.
   */
  abstainsUntilMs: number;
  /**
   * By voter id: until when this node, whose log is empty, waits for that voter's pre-vote before
   * it bootstraps a new cluster.
   */
  readonly objectionDeadlineMsByVoterId: Map<number, number>;
  leadership: LeaderState | undefined;

  effects: QuorumEffect[];
  /** Messages that wait for the election state to be stored. */
  messagesAwaitingStateSync: QuorumEffect[];
  pendingStateWrite: 'nothing' | 'background' | 'blocksMessages';
  quorumStateWriteInFlight: 'nothing' | 'background' | 'blocksMessages';
  stateWriteStartedAtMs: number;
  /**
   * Set while the log has unsynced records: since when `syncedOffset` has not advanced. Used to
   * detect a stalled disk.
   */
  pendingSync: { readonly startedAtMs: number; readonly syncedOffset: number } | undefined;
  /**
   * The oldest read of the log that waits for the disk, and since when it has been the oldest. Used
   * to detect a stalled disk.
   */
  pendingRead: { readonly startedAtMs: number; readonly read: number } | undefined;
  /** A sync or a read has taken so long that the other voters should go on without this node. */
  isDiskStalled: boolean;

  nowMs: number;
  /**
   * When the current role times out, so that the node looks for a leader or starts a new election.
   */
  deadlineMs: number;
  isStopping: boolean;
  requestChannels: RequestChannel[];
  lastRequestId: number;
  /**
   * The voters whose answers count in the current role, and whether they agreed: to a vote or
   * pre-vote, to EndQuorumEpoch or, for a follower, to UpdateRaftVoter. Cleared when the role
   * changes.
   */
  readonly hasAgreedByVoterId: Map<number, boolean>;
  /** The voters that a resigned leader asks to take over, the best one first. */
  successors: readonly ReplicaKey[];
  /** Elections that this node has started since it last knew a leader. */
  electionAttempts: number;
  /**
   * This node's contact with the leader. `notYetContacted`: another node has only named the leader.
   * `alive`: the leader has answered or announced itself. `lost`: it has failed to answer, or has
   * resigned.
   */
  leaderContact: 'notYetContacted' | 'alive' | 'lost';
  lastContactMs: number;
  /** The address at which the leader of this epoch has answered. */
  leaderAddress: Address | undefined;
  /**
   * The last epoch whose leader has proved that it was elected, by sending BeginQuorumEpoch or
   * answering a Vote request; -1 if none has. A controller of an earlier Blumfeld version led
   * without an election and does neither. Used to clear `legacyLeaderId` if a snapshot has replaced
   * the LeaderChange record.
   */
  lastEpochWithElectedLeader: number;
  /**
   * The follower's write in progress: the end of the log before it, and the high watermark after
   * it.
   */
  pendingWrite: { readonly logEnd: EndOffsetAndEpoch; readonly highWatermark: number } | undefined;
  snapshotDownload: { readonly snapshot: EndOffsetAndEpoch; readonly position: number } | undefined;
}

/** `storedState` is undefined if there is no `quorum-state`. */
export function createQuorumState(
  options: QuorumOptions,
  log: QuorumLog,
  storedState: ElectionState | undefined,
): Quorum {
  const currentState =
    storedState !== undefined && storedState.epoch >= log.lastEpoch ? storedState : undefined;

  return {
    options,
    log,
    role: 'unattached',
    epoch: currentState?.epoch ?? log.lastEpoch,
    highWatermark: log.snapshot?.endOffset ?? 0,
    wakeAtMs: Infinity,
    leaderId: currentState?.leaderId ?? -1,
    leaderEndpoints: [],
    votedFor: currentState?.votedFor,
    legacyLeaderId: findLegacyLeaderId(options, log, storedState?.voterIds ?? []),
    abstainsUntilMs: -Infinity,
    objectionDeadlineMsByVoterId: new Map(),
    leadership: undefined,
    effects: [],
    messagesAwaitingStateSync: [],
    // If the log has a higher epoch than `quorum-state`, store that epoch before any message
    // leaves, because the log's records may not be synced yet.
    pendingStateWrite: log.lastEpoch > (storedState?.epoch ?? 0) ? 'blocksMessages' : 'nothing',
    quorumStateWriteInFlight: 'nothing',
    stateWriteStartedAtMs: 0,
    pendingSync: undefined,
    pendingRead: undefined,
    isDiskStalled: false,
    nowMs: 0,
    deadlineMs: Infinity,
    isStopping: false,
    requestChannels: [],
    lastRequestId: 0,
    hasAgreedByVoterId: new Map(),
    successors: [],
    electionAttempts: 0,
    leaderContact: 'notYetContacted',
    lastContactMs: 0,
    leaderAddress: undefined,
    lastEpochWithElectedLeader: -1,
    pendingWrite: undefined,
    snapshotDownload: undefined,
  };
}

function findLegacyLeaderId(
  { self, isController, staticVoters }: QuorumOptions,
  log: QuorumLog,
  storedIds: readonly number[],
): number {
  const loggedIds = log.leaderChangeVoterIds;
  if (!isController || log.voters !== undefined || staticVoters.length < 2) return -1;
  if (storedIds.length > 1 || loggedIds.length > 1) return -1;

  const recordedId = loggedIds[0] ?? storedIds[0];
  const id = recordedId ?? staticVoters[0]?.id ?? -1;
  // This node counts itself as the legacy leader only if it has records, and its log or
  // `quorum-state` shows that it has led alone. A node that is merely listed first, and has lost
  // its `quorum-state`, must still follow other leaders.
  const hasNoLegacyRecords = id === self.id && (recordedId === undefined || log.endOffset === 0);
  return hasNoLegacyRecords ? -1 : id;
}

export const votersOf = ({ log, options }: Quorum): readonly Voter[] =>
  log.voters?.voters ?? options.staticVoters;

/** A voter without a directory id matches every directory of its node. */
export const matchesReplica = (voter: ReplicaKey, replica: ReplicaKey): boolean =>
  voter.id === replica.id &&
  (voter.directoryId === ZERO_UUID || voter.directoryId === replica.directoryId);

export const isVoter = (quorum: Quorum): boolean =>
  quorum.options.isController &&
  votersOf(quorum).some((listedVoter) => matchesReplica(listedVoter, quorum.options.self));

export const isOnlyVoter = (quorum: Quorum): boolean =>
  votersOf(quorum).length === 1 && isVoter(quorum);

/**
 * The leader that this node names in its messages; the id is -1 if it knows none. A former leader
 * does not name itself.
 */
export function getCurrentLeader(quorum: Quorum): Leader {
  const { leaderId: id, epoch } = quorum;
  const announcedEndpoints =
    quorum.role === 'leader' ? quorum.options.self.endpoints : quorum.leaderEndpoints;
  const endpoints =
    announcedEndpoints.length > 0
      ? announcedEndpoints
      : (votersOf(quorum).find((voter) => voter.id === id)?.endpoints ?? []);

  const isKnown =
    quorum.role === 'leader' || (id !== quorum.options.self.id && endpoints.length > 0);
  return isKnown ? { id, epoch, endpoints } : { id: -1, epoch, endpoints: [] };
}

/**
 * Handles one input of a node that is the only voter, without messages or timers. The host may
 * switch to the general `stepQuorum` at any time.
 */
export function stepAsOnlyVoter(quorum: Quorum, input: LocalQuorumInput): readonly QuorumEffect[] {
  if (input.kind === 'start') {
    voteForSelf(quorum);
    becomeLeader(quorum, [quorum.options.self.id]);
  } else if (input.kind === 'stored') {
    quorum.quorumStateWriteInFlight = 'nothing';
  } else {
    advanceHighWatermark(quorum);
  }

  return drainEffects(quorum);
}

export function voteForSelf(quorum: Quorum): void {
  const { id, directoryId } = quorum.options.self;
  enterEpoch(quorum, quorum.epoch + 1);
  quorum.votedFor = { id, directoryId };
}

export function enterEpoch(quorum: Quorum, epoch: number): void {
  quorum.epoch = epoch;
  quorum.leaderId = -1;
  quorum.leaderEndpoints = [];
  quorum.leaderAddress = undefined;
  quorum.votedFor = undefined;
  quorum.pendingStateWrite = 'blocksMessages';
  quorum.requestChannels = [];
  quorum.snapshotDownload = undefined;
}

export function becomeLeader(quorum: Quorum, grantingVoterIds: readonly number[]): void {
  const { self } = quorum.options;
  const loggedVoters = quorum.log.voters;

  quorum.role = 'leader';
  quorum.leaderId = self.id;
  quorum.deadlineMs = Infinity;
  quorum.electionAttempts = 0;
  quorum.leadership = {
    startOffset: quorum.log.endOffset,
    startedAtMs: quorum.nowMs,
    replicas: [],
    delayedFetches: [],
    reportedVotersById: new Map(),
  };

  if (quorum.legacyLeaderId >= 0) quorum.pendingStateWrite = 'blocksMessages';
  else if (quorum.pendingStateWrite === 'nothing') quorum.pendingStateWrite = 'background';
  quorum.legacyLeaderId = -1;

  // Followers never fetch the bootstrap checkpoint (offset -1), so its voters go into the log.
  let voters = loggedVoters?.offset === -1 ? loggedVoters.voters : undefined;
  if (loggedVoters !== undefined && isVoterEntryOutdated(loggedVoters.voters, self)) {
    voters = withUpdatedVoter(loggedVoters.voters, self);
  }

  quorum.effects.push({
    kind: 'lead',
    epoch: quorum.epoch,
    voterIds: votersOf(quorum).map(({ id }) => id),
    grantingVoterIds,
    voters,
  });
}

/** Whether the voter set has other endpoints or versions for this voter. */
export function isVoterEntryOutdated(voters: readonly Voter[], voter: Voter): boolean {
  const entry = voters.find((listedVoter) => matchesReplica(listedVoter, voter));
  if (entry === undefined || voter.endpoints.length === 0) return false;

  const isListed = ({ name, host, port }: Endpoint): boolean =>
    entry.endpoints.some(
      (endpoint) => endpoint.name === name && endpoint.host === host && endpoint.port === port,
    );
  const hasSameEndpoints =
    entry.endpoints.length === voter.endpoints.length && voter.endpoints.every(isListed);

  return (
    !hasSameEndpoints ||
    entry.minVersion !== voter.minVersion ||
    entry.maxVersion !== voter.maxVersion
  );
}

export const withUpdatedVoter = (voters: readonly Voter[], voter: Voter): readonly Voter[] =>
  voters.map((listedVoter) => (listedVoter.id === voter.id ? voter : listedVoter));

export const findReplicaProgress = (
  { replicas }: LeaderState,
  voter: ReplicaKey,
): ReplicaProgress | undefined => replicas.find((replica) => matchesReplica(voter, replica));

/** The largest value that a majority of the voters has reached. */
export function computeValueReachedByMajority(
  quorum: Quorum,
  getValue: (voter: Voter) => number,
): number {
  const values = votersOf(quorum).map(getValue);
  values.sort((a, b) => b - a);
  return values[values.length >> 1] ?? -1;
}

export function advanceHighWatermark(quorum: Quorum): void {
  const { leadership, log, options } = quorum;
  if (leadership === undefined || log.syncedOffset <= quorum.highWatermark) return;

  const replicatedOffset = computeValueReachedByMajority(quorum, (voter) =>
    voter.id === options.self.id
      ? log.syncedOffset
      : (findReplicaProgress(leadership, voter)?.endOffset ?? -1),
  );
  const offset = Math.min(replicatedOffset, log.syncedOffset);

  // Advance only past a record of this epoch. Until then, a later leader may still replace records
  // of earlier epochs, even if a majority has them.
  if (offset > leadership.startOffset && offset > quorum.highWatermark) {
    quorum.highWatermark = offset;
  }
}

/**
 * The high watermark that the leader reports to other nodes. It is -1 until a record of this epoch
 * is committed, because an earlier leader may have reported a higher one.
 */
export const getLeaderHighWatermark = (quorum: Quorum): number =>
  quorum.leadership !== undefined && quorum.highWatermark > quorum.leadership.startOffset
    ? quorum.highWatermark
    : -1;

/**
 * Ends a step, and returns its effects. Adds a `store` if the election state has changed and no
 * write is in progress, and releases the messages that no longer wait for one.
 */
export function drainEffects(quorum: Quorum): readonly QuorumEffect[] {
  const { effects } = quorum;
  if (!quorum.options.isController) quorum.pendingStateWrite = 'nothing';

  if (quorum.pendingStateWrite !== 'nothing' && quorum.quorumStateWriteInFlight === 'nothing') {
    const voterIds =
      quorum.legacyLeaderId >= 0 ? [quorum.legacyLeaderId] : votersOf(quorum).map(({ id }) => id);
    effects.push({
      kind: 'store',
      state: {
        epoch: quorum.epoch,
        leaderId: quorum.leaderId,
        votedFor: quorum.votedFor,
        voterIds,
      },
    });

    quorum.quorumStateWriteInFlight = quorum.pendingStateWrite;
    quorum.stateWriteStartedAtMs = quorum.nowMs;
    quorum.pendingStateWrite = 'nothing';
  }

  // If a vote or an epoch were announced before it is stored, this node could contradict it after a
  // crash.
  const mustHoldMessages =
    quorum.pendingStateWrite === 'blocksMessages' ||
    quorum.quorumStateWriteInFlight === 'blocksMessages';
  if (quorum.messagesAwaitingStateSync.length > 0 && !mustHoldMessages) {
    effects.push(...quorum.messagesAwaitingStateSync.splice(0));
  }

  quorum.effects = [];
  return effects;
}
