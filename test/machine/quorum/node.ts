/** One node of a quorum. A test plays the other nodes, the disk and the clock. The port of each node is its id. */
import type { ElectionState, QuorumEffect, QuorumInput, QuorumOptions } from '../../../src/machine/quorum/contract.ts';
import type {
  FetchRequest,
  Leader,
  QuorumRequest,
  QuorumResponse,
  Voter,
  VoteRequest,
} from '../../../src/machine/quorum/messages.ts';
import { createQuorumState, type Quorum } from '../../../src/machine/quorum/quorum.ts';
import { stepQuorum } from '../../../src/machine/quorum/step.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { SimulatedLog } from './simulated-log.ts';
import { staticVoters, voterOf } from './simulated-voter.ts';

export const OPTIONS: QuorumOptions = {
  self: voterOf(1),
  isController: true,
  listenerName: 'CONTROLLER',
  staticVoters: staticVoters([1, 2, 3]),
  bootstrapServers: [],
  timeouts: { electionTimeoutMs: 1000, electionBackoffMaxMs: 1000, fetchTimeoutMs: 2000, retryBackoffMs: 20 },
  randomIntBelow: () => 0,
};
export const STORED: ElectionState = { epoch: 3, leaderId: -1, votedFor: undefined, voterIds: [1, 2, 3] };
export const WALL_CLOCK_MS = 1_000_000;

type Effect<Kind> = Extract<QuorumEffect, { kind: Kind }>;

/** Node 1, by default in epoch 3 with a log of the epochs 1, 1, 3, 3. By default, its disk is done at once. */
export class Node {
  readonly log: SimulatedLog;
  readonly q: Quorum;
  readonly effects: QuorumEffect[] = [];
  nowMs = 0;
  syncsLog = true;
  storesState = true;
  #lastRequestId = 0;

  constructor(options: Partial<QuorumOptions> = {}, stored = STORED, log = logOf([1, 1, 3, 3])) {
    this.log = log;
    this.q = createQuorumState({ ...OPTIONS, ...options }, log, stored);
    this.step({ kind: 'start' });
  }

  get now() {
    return { timeMs: WALL_CLOCK_MS + this.nowMs, monotonicMs: this.nowMs };
  }

  step(input: QuorumInput): void {
    const effects = stepQuorum(this.q, input, this.now);
    this.effects.push(...effects);
    for (const effect of effects)
      if (effect.kind === 'lead' || effect.kind === 'appendVoters') this.log.append(this.q.epoch, this.#control(effect));
    if (this.syncsLog) this.log.syncedOffset = this.log.endOffset;
    if (this.storesState && effects.some(({ kind }) => kind === 'store')) this.step({ kind: 'stored' });
  }

  #control({ voters }: Effect<'lead' | 'appendVoters'>) {
    return voters && { voters };
  }

  all<Kind extends QuorumEffect['kind']>(kind: Kind): Effect<Kind>[] {
    return this.effects.filter((effect): effect is Effect<Kind> => effect.kind === kind);
  }

  ask(request: QuorumRequest): QuorumResponse | undefined {
    this.step({ kind: 'request', requestId: ++this.#lastRequestId, request });
    return this.lastReply;
  }

  get lastReply(): QuorumResponse | undefined {
    return this.all('reply').find(({ requestId }) => requestId === this.#lastRequestId)?.response;
  }

  sentId(kind: QuorumRequest['kind'], to: number): number {
    return this.all('send').findLast((sent) => sent.request.kind === kind && sent.destination.port === to)?.requestId ?? -1;
  }

  answer(kind: QuorumRequest['kind'], from: number, more: Partial<QuorumResponse>): void {
    const response = { errorCode: ErrorCode.NONE, leader: { id: this.q.leaderId, epoch: this.q.epoch, endpoints: [] }, ...more };
    this.step({ kind: 'response', requestId: this.sentId(kind, from), response });
  }

  fail(kind: QuorumRequest['kind'], from: number, lacksPreVote = false): this {
    this.step({ kind: 'failure', requestId: this.sentId(kind, from), isPreVoteUnsupported: lacksPreVote });
    return this;
  }

  wakeAt(nowMs: number): this {
    this.nowMs = nowMs;
    this.step({ kind: 'wake' });
    return this;
  }

  /** The nodes to which requests of this kind are sent during the action. */
  receivers(kind: QuorumRequest['kind'], action: () => void): number[] {
    const { length } = this.all('send');
    action();
    const sends = this.all('send').slice(length);
    return sends.filter(({ request }) => request.kind === kind).map(({ destination }) => destination.port);
  }

  lastSent(kind: QuorumRequest['kind']): QuorumRequest | undefined {
    return this.all('send').findLast(({ request }) => request.kind === kind)?.request;
  }

  grantFrom(id: number): this {
    this.answer('vote', id, { isGranted: true });
    return this;
  }

  resign(isStopping = false): this {
    this.step({ kind: 'resign', isStopping });
    return this;
  }

  /** Wins epoch 4, whose first record has offset 4. */
  elect(): this {
    return this.grantFrom(2).grantFrom(2);
  }

  follow(id: number, epoch: number): this {
    this.ask({ kind: 'beginQuorumEpoch', leader: leaderOf(id, epoch), voter: voterOf(1) });
    return this;
  }
}

export function logOf(epochs: readonly number[], log = new SimulatedLog()): SimulatedLog {
  for (const epoch of epochs) log.append(epoch);
  log.syncedOffset = log.endOffset;
  return log;
}

export const vote = (more: Partial<VoteRequest> = {}): VoteRequest => ({
  kind: 'vote',
  epoch: 4,
  candidate: voterOf(2),
  voter: voterOf(1),
  logEnd: { epoch: 3, endOffset: 4 },
  isPreVote: false,
  ...more,
});

export const fetch = (epoch: number, endOffset: number, more: Partial<FetchRequest> = {}): FetchRequest => ({
  kind: 'fetch',
  epoch: 4,
  replica: voterOf(2),
  logEnd: { epoch, endOffset },
  highWatermark: Infinity,
  maxWaitMs: 500,
  ...more,
});

export const preVote = (more: Partial<VoteRequest> = {}): VoteRequest => vote({ epoch: 3, isPreVote: true, ...more });

export const leaderOf = (id: number, epoch: number): Leader => ({ id, epoch, endpoints: [] });

export const EMPTY_LOG = { epoch: 0, endOffset: 0 };

export const among = (ids: readonly number[]): Node => new Node({ staticVoters: staticVoters(ids) });

export const emptyNode = (ids = [1, 2, 3]): Node => new Node({ staticVoters: staticVoters(ids) }, STORED, logOf([]));

export const withLoggedVoters = (voters: readonly Voter[]): Node =>
  new Node({}, STORED, logOf([1, 1, 3, 3], new SimulatedLog(voters)));
