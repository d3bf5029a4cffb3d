/** Checks the invariants of src/machine/quorum/SPEC.md from outside: it sees only messages, logs and high watermarks. */
import type { QuorumRequest, QuorumResponse } from '../../../src/machine/quorum/messages.ts';
import { demand } from '../../sim/violation.ts';
import type { Entry, SimulatedLog } from './simulated-log.ts';

export class QuorumAuditor {
  readonly committed: Entry[] = [];
  /** For each committed record, the epoch of the node that first took it as committed. */
  readonly #commitEpochs: number[] = [];
  readonly leaders = new Map<number, number>();
  readonly #votes = new Map<string, number>();
  readonly #toldEpochs = new Map<SimulatedLog, number>();

  started(id: number, log: SimulatedLog, epoch: number): void {
    const told = this.#toldEpochs.get(log) ?? 0;
    demand(epoch >= told, () => `Q2: node ${id} starts in epoch ${epoch}, but has sent a message in epoch ${told}`);
  }

  sent(id: number, log: SimulatedLog, request: QuorumRequest): void {
    this.#toldEpochs.set(log, 'leader' in request ? request.leader.epoch : request.epoch);
    if (request.kind === 'vote' && !request.isPreVote) this.#voted(id, request.epoch, id);
  }

  replied(id: number, log: SimulatedLog, request: QuorumRequest, response: QuorumResponse): void {
    this.#toldEpochs.set(log, response.leader.epoch);
    if (request.kind === 'vote' && !request.isPreVote && response.isGranted) this.#voted(id, request.epoch, request.candidate.id);
  }

  #voted(id: number, epoch: number, candidateId: number): void {
    const key = `${id} ${epoch}`;
    const earlier = this.#votes.get(key) ?? candidateId;
    demand(earlier === candidateId, () => `Q2: node ${id} votes for ${earlier} and ${candidateId} in epoch ${epoch}`);
    this.#votes.set(key, candidateId);
  }

  /** Called with the leader's first message or commit. Until then, a crash may undo the election of an only voter. */
  leads(id: number, epoch: number): void {
    const earlier = this.leaders.get(epoch) ?? id;
    demand(earlier === id, () => `Q1: nodes ${earlier} and ${id} both lead epoch ${epoch}`);
    this.leaders.set(epoch, id);
  }

  elected(id: number, epoch: number, log: SimulatedLog): void {
    // A candidate may get its last vote after a later leader has committed more.
    const offset = this.#commitEpochs.findLastIndex((commitEpoch) => commitEpoch < epoch);
    const hasAll = offset < 0 || log.entries[offset] === this.committed[offset];
    demand(hasAll, () => `Q4: node ${id} leads epoch ${epoch} without the committed record at offset ${offset}`);
  }

  appends(id: number, log: SimulatedLog, first: Entry | undefined): void {
    demand(first?.previous === log.last, () => `Q3: node ${id} continues another log at offset ${log.entries.length}`);
  }

  /** The log is about to be cut back to, or replaced by, `kept`, because the leader of `epoch` says so. */
  discards(id: number, epoch: number, log: SimulatedLog, kept: readonly Entry[]): void {
    const lost = log.entries.find((entry) => entry === this.committed[entry.offset] && entry !== kept[entry.offset]);
    // A deposed leader that has not yet learnt it may still make a follower drop what a later leader has committed elsewhere.
    const isLost = lost !== undefined && (this.#commitEpochs[lost.offset] ?? 0) <= epoch;
    demand(!isLost, () => `Q5: node ${id} discards the committed record at offset ${lost?.offset}`);
  }

  commits(id: number, epoch: number, log: SimulatedLog, highWatermark: number): void {
    demand(highWatermark <= log.syncedOffset, () => `Q6: node ${id} commits ${highWatermark} records, and has synced fewer`);
    const common = Math.min(highWatermark, this.committed.length) - 1;
    const agrees = common < 0 || log.entries[common] === this.committed[common];
    demand(agrees, () => `Q5: node ${id} commits another record at offset ${common}`);
    for (const entry of log.entries.slice(this.committed.length, highWatermark)) {
      this.committed.push(entry);
      this.#commitEpochs.push(epoch);
    }
  }
}
