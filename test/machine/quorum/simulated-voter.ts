/** A host of the quorum machine with a simulated disk, clock and process. Its port is its id. */
import type { ElectionState, QuorumEffect, QuorumInput, QuorumOptions } from '../../../src/machine/quorum/contract.ts';
import type { QuorumResponse, Voter } from '../../../src/machine/quorum/messages.ts';
import { createQuorumState, type Quorum } from '../../../src/machine/quorum/quorum.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { demand, Violation } from '../../sim/violation.ts';
import { type Entry, SimulatedLog } from './simulated-log.ts';
import type { Call, SimulatedQuorum } from './simulated-quorum.ts';

export const voterOf = (id: number, directoryId = `directory-${id}`): Voter => ({
  id,
  directoryId,
  endpoints: [{ name: 'CONTROLLER', host: 'node', port: id }],
  minVersion: 0,
  maxVersion: 1,
});

export const staticVoters = (ids: readonly number[]): Voter[] => ids.map((id) => voterOf(id, ZERO_UUID));

export interface VoterSettings extends Pick<QuorumOptions, 'self' | 'isController' | 'staticVoters' | 'bootstrapServers'> {
  /** A controller of an earlier release serves only committed records and snapshots, and closes the connection otherwise. */
  readonly isOld?: boolean;
}

/** Entries in one part of a snapshot. An entry counts as one byte. */
const SNAPSHOT_PART = 16;

export class SimulatedVoter {
  readonly #world: SimulatedQuorum;
  readonly id: number;
  settings: VoterSettings;
  log: SimulatedLog;
  stored: ElectionState | undefined;
  /** Undefined while the node is down. */
  quorum: Quorum | undefined;
  /** How fast the node's clock runs. It applies from the next start. */
  clockRate = 1;
  /** Whether the node's machine refuses connections while it is down, or leaves them unanswered. */
  refuses = true;
  #rate = 1;
  #pausedUntilMs = 0;
  #wakeAtMs = Infinity;
  #checkedOffset = 0;
  #isSyncing = false;
  #diskFreeAtMs = 0;
  #hangs: 'disk' | 'log' | undefined;
  #hanging: (() => void)[] = [];
  /** Writes in progress. A crash completes the first few of them. */
  #unfinished: (() => void)[] = [];
  #download: Entry[] = [];
  #lastRequestId = 0;
  readonly #calls = new Map<number, Call>();

  constructor(world: SimulatedQuorum, settings: VoterSettings, initialVoters?: readonly Voter[]) {
    this.#world = world;
    this.id = settings.self.id;
    this.settings = settings;
    this.log = new SimulatedLog(initialVoters);
    world.receivers.set(this.id, (call) => this.#receive(call));
  }

  get isLeader(): boolean {
    return this.quorum?.role === 'leader';
  }

  get isPaused(): boolean {
    return this.#pausedUntilMs > this.#world.nowMs;
  }

  start(): void {
    if (this.quorum !== undefined) return;
    const { timeouts, random, auditor } = this.#world;
    const options = {
      ...this.settings,
      listenerName: 'CONTROLLER',
      timeouts,
      randomIntBelow: (bound: number) => random.below(bound),
    };
    this.quorum = createQuorumState(options, this.log, this.stored);
    if (options.isController) auditor.started(this.id, this.log, this.quorum.epoch);
    this.#rate = this.clockRate;
    this.#pausedUntilMs = 0;
    this.#wakeAtMs = Infinity;
    this.#checkedOffset = 0;
    this.#isSyncing = false;
    this.#hangs = undefined;
    this.#hanging = [];
    this.#step({ kind: 'start' });
    this.#sync();
  }

  /** After `kill`, the records that were not synced are still there, and still not synced. */
  crash(how: 'kill' | 'power'): void {
    if (this.quorum === undefined) return;
    const { log } = this;
    const { random } = this.#world;
    this.#world.trace?.(`${this.id} crashes: ${how}`);
    this.quorum = undefined;
    for (const finish of this.#unfinished.slice(0, random.between(0, this.#unfinished.length))) finish();
    this.#unfinished = [];
    log.isReplacing = false;
    this.refuses = how === 'kill';
    if (how === 'power') log.truncate(random.between(log.syncedOffset, log.endOffset));
    else for (const call of this.#calls.values()) this.#world.respond(call);
    this.#calls.clear();
  }

  pause(ms: number): void {
    this.#world.trace?.(`${this.id} pauses for ${ms} ms`);
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, this.#world.nowMs + ms);
  }

  /** No write ends during this time, or until `endHang`. With `log`, `quorum-state` is still stored. */
  hang(ms: number, what: 'disk' | 'log' = 'disk'): void {
    this.#world.trace?.(`the ${what} of ${this.id} hangs for ${ms} ms`);
    this.#hangs = what;
    this.#world.after(ms, () => this.endHang());
  }

  endHang(): void {
    this.soon(() => {
      this.#hangs = undefined;
      for (const end of this.#hanging.splice(0)) if (this.quorum !== undefined) end();
    });
  }

  /** Runs `run` as the node's process would: later if it is paused, and never if it has crashed. */
  soon(run: (quorum: Quorum) => void, process = this.quorum): void {
    if (process === undefined || process !== this.quorum) return;
    const pausedMs = this.#pausedUntilMs - this.#world.nowMs;
    if (pausedMs > 0) this.#world.after(pausedMs, () => this.soon(run, process));
    else run(process);
  }

  resign(isStopping: boolean): void {
    this.soon(() => this.#step({ kind: 'resign', isStopping }));
  }

  /** Appends a record if the node is the leader. */
  append(voters?: readonly Voter[]): void {
    if (this.quorum?.role !== 'leader' || this.isPaused) return;
    this.log.append(this.quorum.epoch, voters && { voters });
    this.#sync();
    this.#step({ kind: 'logChanged' });
  }

  takeSnapshot(deletesLog: boolean): void {
    this.soon(({ highWatermark, pendingWrite }) => {
      if (pendingWrite === undefined) this.log.takeSnapshot(highWatermark, deletesLog);
    });
  }

  #later(ms: number, run: () => void): void {
    const process = this.quorum;
    if (process !== undefined) this.#world.after(ms, () => this.soon(run, process));
  }

  /** The disk completes writes in their order. */
  #write(finish: () => void, input: QuorumInput): void {
    const world = this.#world;
    this.#unfinished.push(finish);
    this.#diskFreeAtMs = Math.max(this.#diskFreeAtMs, world.nowMs + world.syncMs());
    const end = (): void => {
      this.#unfinished.splice(this.#unfinished.indexOf(finish), 1);
      finish();
      this.#step(input);
      if (input.kind === 'logChanged') this.#sync();
    };
    this.#later(this.#diskFreeAtMs - world.nowMs, () => {
      if (this.#hangs === 'disk' || (this.#hangs === 'log' && input.kind !== 'stored')) this.#hanging.push(end);
      else end();
    });
  }

  #sync(): void {
    const { log } = this;
    const { endOffset } = log;
    if (this.quorum === undefined || this.#isSyncing || log.syncedOffset >= endOffset || this.quorum.pendingWrite !== undefined)
      return;
    this.#isSyncing = true;
    const finish = (): void => {
      this.#isSyncing = false;
      log.syncedOffset = Math.max(log.syncedOffset, Math.min(endOffset, log.entries.length));
    };
    this.#write(finish, { kind: 'logChanged' });
  }

  #receive(call: Call): void {
    const { isController, isOld } = this.settings;
    const isServed = isController && (isOld !== true || call.request.kind.startsWith('fetch'));
    if (this.quorum === undefined || !isServed) {
      if (this.quorum !== undefined || this.refuses) this.#world.respond(call);
      return;
    }
    this.soon(() => {
      const requestId = ++this.#lastRequestId;
      this.#calls.set(requestId, call);
      this.#step({ kind: 'request', requestId, request: call.request });
    });
  }

  #step(input: QuorumInput, entries: readonly Entry[] = []): void {
    const world = this.#world;
    const { quorum } = this;
    if (quorum === undefined) return;
    const nowMs = Math.floor(world.nowMs * this.#rate);
    const effects = world.step(quorum, input, { timeMs: nowMs, monotonicMs: nowMs });
    world.trace?.(`${this.id} ${text(input)} => ${quorum.role} ${quorum.epoch} ${quorum.highWatermark} ${text(effects)}`);
    for (const effect of effects) this.#perform(quorum, effect, entries);
    if (quorum.highWatermark !== this.#checkedOffset) {
      demand(quorum.highWatermark > this.#checkedOffset, () => `Q6: the high watermark of node ${this.id} decreases`);
      if (this.isLeader) world.auditor.leads(this.id, quorum.epoch);
      world.auditor.commits(this.id, quorum.epoch, this.log, quorum.highWatermark);
      this.#checkedOffset = quorum.highWatermark;
    }
    demand(quorum.wakeAtMs > nowMs, () => `node ${this.id} asks to be woken at ${quorum.wakeAtMs}, and it is ${nowMs}`);
    this.#armTimer(quorum);
    const { crashesOneIn } = world.conditions;
    if (crashesOneIn > 0 && effects.some(isAboutElection) && world.random.oneIn(crashesOneIn)) this.#crashBriefly();
  }

  #crashBriefly(): void {
    const world = this.#world;
    this.#later(world.random.between(0, 2), () => {
      if (world.conditions.crashesOneIn === 0) return;
      this.crash('power');
      world.after(world.random.between(0, 5), () => this.start());
    });
  }

  #killSoon(): void {
    const world = this.#world;
    const { random, conditions } = world;
    if (!conditions.killsNewLeaders || random.oneIn(8)) return;
    const roundTripMs = conditions.maxLatencyMs + conditions.maxSyncMs;
    this.#later(random.below(random.pick([1, 2, 4]) * roundTripMs), () => {
      if (!conditions.killsNewLeaders) return;
      for (let records = random.below(4); records > 0; records--) this.append();
      this.crash('kill');
      world.after(random.below(80), () => this.start());
    });
  }

  #armTimer(quorum: Quorum): void {
    const atMs = quorum.wakeAtMs;
    if (atMs >= this.#wakeAtMs) return;
    this.#wakeAtMs = atMs;
    this.#later(Math.max(1, Math.ceil(atMs / this.#rate) - this.#world.nowMs), () => {
      if (this.#wakeAtMs !== atMs) return;
      this.#wakeAtMs = Infinity;
      if (quorum.wakeAtMs <= this.#world.nowMs * this.#rate) this.#step({ kind: 'wake' });
      else this.#armTimer(quorum);
    });
  }

  #perform(quorum: Quorum, effect: QuorumEffect, entries: readonly Entry[]): void {
    const { id, log } = this;
    const { auditor } = this.#world;
    switch (effect.kind) {
      case 'store':
        return this.#write(() => (this.stored = effect.state), { kind: 'stored' });
      case 'lead':
        auditor.elected(id, effect.epoch, log);
        this.#killSoon();
        log.append(effect.epoch, { voterIds: effect.voterIds, ...(effect.voters && { voters: effect.voters }) });
        return this.#sync();
      case 'appendVoters':
        log.append(quorum.epoch, { voters: effect.voters });
        return this.#sync();
      case 'send':
        return this.#send(quorum, effect);
      case 'reply':
        return this.#reply(quorum, effect.requestId, effect.response);
      case 'append':
        auditor.appends(id, log, entries[0]);
        log.entries.push(...entries);
        return this.#write(() => (log.syncedOffset = log.entries.length), { kind: 'written' });
      case 'truncate':
        auditor.discards(id, quorum.epoch, log, log.entries.slice(0, effect.offset));
        return this.#write(() => log.truncate(effect.offset), { kind: 'written' });
      case 'writeSnapshot': {
        const download = [...this.#download.slice(0, effect.position), ...entries];
        this.#download = download;
        if (!effect.isLast) return this.#write(() => undefined, { kind: 'written' });
        demand(download.length === effect.snapshot.endOffset, () => `node ${id} has mixed the parts of snapshots`);
        auditor.discards(id, quorum.epoch, log, download);
        log.isReplacing = true;
        return this.#write(() => log.replaceBy(download), { kind: 'written' });
      }
      case 'fail':
        throw new Violation(`node ${id} stops: ${effect.message}`);
    }
  }

  #send(quorum: Quorum, { requestId, destination, request }: Extract<QuorumEffect, { kind: 'send' }>): void {
    const world = this.#world;
    if (this.settings.isController) world.auditor.sent(this.id, this.log, request);
    if (request.kind === 'beginQuorumEpoch') world.auditor.leads(this.id, request.leader.epoch);
    let isSettled = false;
    const settle: Call['settle'] = (response, entries) => {
      if (isSettled) return;
      isSettled = true;
      const input: QuorumInput = response ? { kind: 'response', requestId, response } : { kind: 'failure', requestId };
      this.soon(() => this.#step(input, entries), quorum);
    };
    world.call({ from: this.id, to: destination.port, request, settle });
  }

  #reply(quorum: Quorum, requestId: number, response: QuorumResponse): void {
    const world = this.#world;
    const call = this.#calls.get(requestId);
    demand(call !== undefined, () => `node ${this.id} replies twice to request ${requestId}`);
    this.#calls.delete(requestId);
    const { request } = call;
    const { entries, snapshot } = this.log;
    world.auditor.replied(this.id, this.log, request, response);
    if (response.leader.id === this.id) world.auditor.leads(this.id, response.leader.epoch);
    if (request.kind === 'fetch' && response.hasRecords === true) {
      const from = request.logEnd.endOffset;
      const readable = this.settings.isOld === true ? quorum.highWatermark : entries.length;
      const upTo = Math.min(readable, from + world.conditions.maxRecordsPerFetch);
      const records = quorum.epoch === request.epoch && from >= this.log.startOffset ? entries.slice(from, upTo) : [];
      return world.respond(call, { ...response, hasRecords: records.length > 0 }, records);
    }
    if (request.kind !== 'fetchSnapshot' || response.errorCode !== ErrorCode.NONE) return world.respond(call, response);
    const { position } = request;
    const snapshotBytes = request.snapshot.endOffset;
    if (snapshot?.endOffset !== snapshotBytes)
      return world.respond(call, { ...response, errorCode: ErrorCode.SNAPSHOT_NOT_FOUND });
    const part = entries.slice(position, Math.min(snapshotBytes, position + SNAPSHOT_PART));
    world.respond(call, { ...response, snapshotChunk: { position, sizeBytes: part.length, snapshotBytes } }, part);
  }
}

const isAboutElection = (effect: QuorumEffect): boolean =>
  effect.kind === 'store' || (effect.kind === 'reply' && effect.response.isGranted === true);

const LEFT_OUT = new Set(['endpoints', 'host', 'directoryId', 'minVersion']);

const text = (value: unknown): string =>
  JSON.stringify(value, (key, field: unknown) => (LEFT_OUT.has(key) ? undefined : field)).replaceAll('"', '');
