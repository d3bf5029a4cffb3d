/**
 * The expected outcome of transactions.
 *
 * Every record and committed offset contains the number of its transaction, so that logs, fetch responses and committed offsets
 * can be related to the transaction. A transaction must end the same way in all partitions. It is committed only if its producer
 * requested the commit, and is never aborted after the broker has acknowledged the commit. `read_committed` consumers receive
 * none of its records before it ends. A transactional id can be used only by the producer that last called InitProducerId with
 * it.
 */
import type { PartitionModel } from './partition-model.ts';
import type { Ending } from './transaction-log.ts';
import { demand, Violation } from './violation.ts';
import type { Environment } from './environment.ts';

export interface Identity {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** A transaction as its producer sees it. */
export interface Attempt {
  readonly number: number;
  readonly id: TransactionalId;
  readonly identity: Identity;
  readonly timeoutMs: number;
  /** The number that `willAsk` returned when the producer called InitProducerId. */
  readonly asked: number;
  readonly beganAtMs: number;
  readonly clockSets: number;
  readonly places: Map<string, Place>;
  /** The acknowledged offsets, by group and partition. */
  readonly offsets: Map<string, number>;
  /** The number of offset commits that were not rejected. */
  commits: number;
  /** True once the producer has sent EndTxn. */
  isEnding: boolean;
  acknowledged: Ending | undefined;
  /** The outcome that was observed first, and where. */
  seen: { readonly ending: Ending; readonly where: string } | undefined;
}

interface Place {
  readonly model: PartitionModel;
  readonly values: string[];
  firstOffset: number;
}

export interface TransactionalId {
  readonly name: string;
  readonly group: string;
  /** `asked` is the number of InitProducerId requests so far, and `waiting` the number of pending ones. */
  asked: number;
  waiting: number;
  /** Until this time, the broker may still process an InitProducerId request that got no response. */
  lateRequestsUntilMs: number;
  /** The number of records so far. */
  records: number;
  /** The last producer id and epoch that the broker returned. */
  newest: Identity | undefined;
}

export class TransactionModel {
  readonly ids = new Map<string, TransactionalId>();
  readonly attempts: Attempt[] = [];
  private readonly world: Environment;
  /** A request can take effect this late. In a cluster, it may wait for a suspended broker or for a new coordinator. */
  private readonly lateRequestMs: number;
  private readonly openPlaces = new Map<string, Set<Attempt>>();
  private readonly given = new Set<string>();
  private readonly endsWithoutBump = new Set<string>();
  private readonly owners = new Map<number, TransactionalId>();
  private nextOffset = 1;
  private readonly offsetAttempts = new Map<number, Attempt>();
  private readonly committedFloors = new Map<string, number>();
  private readonly seenFloors = new Map<string, number>();

  constructor(world: Environment) {
    this.world = world;
    this.lateRequestMs = world.isSingle ? 5000 : 30_000;
  }

  private times() {
    const { nowMs, busyMs } = this.world.scheduler;
    return { nowMs, busyMs, clockSets: this.world.events.get('clock set') ?? 0 };
  }

  idOf(name: string): TransactionalId {
    const id = this.ids.get(name) ?? {
      name,
      group: `group of ${name}`,
      asked: 0,
      waiting: 0,
      lateRequestsUntilMs: 0,
      records: 0,
      newest: undefined,
    };
    this.ids.set(name, id);
    return id;
  }

  /**
   * Called before InitProducerId. The returned number equals `id.asked` until another producer calls InitProducerId. Returns NaN
   * if other requests are pending, because the broker may process them later than this one.
   */
  willAsk(id: TransactionalId): number {
    id.asked++;
    return id.waiting++ === 0 ? id.asked : Number.NaN;
  }

  answered(id: TransactionalId, isAnswer: boolean): void {
    id.waiting--;
    if (!isAnswer) id.lateRequestsUntilMs = this.times().busyMs + this.lateRequestMs;
  }

  /**
   * Called with the producer id and epoch from InitProducerId or EndTxn. `newestBefore` is the newest identity at the time of the
   * request.
   */
  identified(id: TransactionalId, identity: Identity, newestBefore: Identity | undefined): void {
    const { producerId, producerEpoch } = identity;
    const key = `${producerId} ${producerEpoch}`;
    demand(
      !this.given.has(key),
      () => `${id.name} received producer id ${producerId} with epoch ${producerEpoch}, which was assigned before`,
    );
    this.given.add(key);
    const owner = this.owners.get(producerId) ?? id;
    demand(owner === id, () => `${id.name} received producer id ${producerId}, which belongs to ${owner.name}`);
    this.owners.set(producerId, id);
    demand(
      isLater(identity, newestBefore),
      () => `${id.name} received epoch ${producerEpoch} after ${newestBefore?.producerEpoch}`,
    );
    if (isLater(identity, id.newest)) id.newest = identity;
  }

  begin(id: TransactionalId, identity: Identity, timeoutMs: number, asked: number): Attempt {
    const { nowMs, clockSets } = this.times();
    const attempt: Attempt = {
      number: this.attempts.length,
      id,
      identity,
      timeoutMs,
      asked,
      beganAtMs: nowMs,
      clockSets,
      places: new Map(),
      offsets: new Map(),
      commits: 0,
      isEnding: false,
      acknowledged: undefined,
      seen: undefined,
    };
    this.attempts.push(attempt);
    return attempt;
  }

  /** Returns whether the broker may have fenced the producer, because of another producer or a timeout. */
  mayBeFenced({ id, asked, beganAtMs, timeoutMs, clockSets }: Attempt): boolean {
    const now = this.times();
    if (id.asked !== asked || now.busyMs < id.lateRequestsUntilMs) return true;
    return now.nowMs - beganAtMs >= timeoutMs || now.clockSets > clockSets;
  }

  isNewest({ id, identity }: Attempt): boolean {
    return id.newest === undefined || !isLater(id.newest, identity);
  }

  /** Called before an EndTxn request of the older protocol, which keeps the epoch. */
  willEndWithoutBump({ identity }: Attempt, ending: Ending): void {
    this.endsWithoutBump.add(`${identity.producerId} ${identity.producerEpoch} ${ending}`);
  }

  /**
   * Returns whether an older client has fenced the producer with the next epoch, and has requested the same outcome. That leaves
   * the state that the producer's own EndTxn would have left, so Apache Kafka answers version 5 as a retry, without any effect.
   */
  resemblesRetry({ identity }: Attempt, ending: Ending): boolean {
    return this.endsWithoutBump.has(`${identity.producerId} ${identity.producerEpoch + 1} ${ending}`);
  }

  recordsAcknowledged(attempt: Attempt, model: PartitionModel, values: readonly string[], firstOffset: number): void {
    const place = attempt.places.get(model.name) ?? { model, values: [], firstOffset };
    attempt.places.set(model.name, place);
    place.values.push(...values);
    place.firstOffset = Math.min(place.firstOffset, firstOffset);
    const open = this.openPlaces.get(model.name) ?? new Set();
    this.openPlaces.set(model.name, open.add(attempt));
  }

  willCommitOffset(attempt: Attempt): number {
    const offset = this.nextOffset++;
    this.offsetAttempts.set(offset, attempt);
    return offset;
  }

  acknowledgeEnd(attempt: Attempt, ending: Ending): void {
    this.see(attempt.number, ending, 'the answer to its producer');
    attempt.acknowledged = ending;
  }

  /** Compares an observed outcome of a transaction with the expected one. */
  see(number: number, ending: Ending, where: string): void {
    const attempt = this.attempts[number];
    if (attempt === undefined) throw new Violation(`${where}: transaction ${number} was never begun`);
    const { acknowledged, seen, commits, id } = attempt;
    const shown = `transaction ${number} of ${id.name}`;
    if (ending === 'Commit') demand(commits > 0, () => `${where}: ${shown} is committed without a request`);
    demand(
      (acknowledged ?? ending) === ending,
      () => `${where}: ${shown} ends with ${ending}, and was acknowledged with ${acknowledged}`,
    );
    demand(
      (seen?.ending ?? ending) === ending,
      () => `${where}: ${shown} ends with ${ending}, and with ${seen?.ending} in ${seen?.where}`,
    );
    if (ending === 'Abort') {
      demand(attempt.isEnding || this.mayBeFenced(attempt), () => `${where}: ${shown} is aborted without a reason`);
    }
    attempt.seen ??= { ending, where };
  }

  /** Checks a value that a `read_committed` consumer received. */
  seeCommitted(value: string, where: string): void {
    this.see(numberIn(value, where), 'Commit', where);
  }

  /** Returns the lowest committed offset that the response to a new OffsetFetch with `requireStable` may contain. */
  committedFloor(key: string): number {
    return Math.max(this.committedFloors.get(key) ?? -1, this.seenFloor(key));
  }

  /**
   * Returns the lowest committed offset that the response may contain without `requireStable`. Such a request ignores pending
   * commits.
   */
  seenFloor(key: string): number {
    return this.seenFloors.get(key) ?? -1;
  }

  seeCommittedOffset(key: string, offset: number, floorWhenAsked: number, metadata: string): void {
    demand(offset >= floorWhenAsked, () => `${key}: ${floorWhenAsked} was committed, and the answer is ${offset}`);
    if (offset < 0) return;
    const attempt = this.offsetAttempts.get(offset);
    if (attempt === undefined) throw new Violation(`${key}: offset ${offset} was never sent`);
    demand(metadata === tokenOf(attempt), () => `${key}: offset ${offset} has the metadata ${metadata}`);
    this.see(attempt.number, 'Commit', `${key} at ${offset}`);
    this.seenFloors.set(key, Math.max(offset, this.seenFloor(key)));
  }

  offsetsCommitted({ offsets }: Attempt): void {
    for (const [key, offset] of offsets) this.committedFloors.set(key, Math.max(offset, this.committedFloor(key)));
  }

  /**
   * Returns the first offset of the earliest transaction that is certainly open in the partition, or infinity if there is none.
   */
  firstOpenOffset(name: string): number {
    let first = Number.POSITIVE_INFINITY;
    const open = this.openPlaces.get(name) ?? new Set();
    for (const attempt of open) {
      if (attempt.isEnding || this.mayBeFenced(attempt)) open.delete(attempt);
      else first = Math.min(first, attempt.places.get(name)?.firstOffset ?? first);
    }
    return first;
  }
}

/** Comparing the epochs is sufficient. A simulation never uses up all epochs, so a transactional id keeps its producer id. */
const isLater = (one: Identity, other: Identity | undefined): boolean =>
  other === undefined || one.producerEpoch > other.producerEpoch;

export const isSame = (a: Identity, b: Identity): boolean => a.producerId === b.producerId && a.producerEpoch === b.producerEpoch;

/** Returns the text that identifies a transaction in its records and committed offsets. */
export const tokenOf = ({ number }: Attempt): string => `tx#${number};`;

export function numberIn(value: string, where: string): number {
  const match = /tx#(\d+);/.exec(value);
  if (match === null) throw new Violation(`${where}: no producer sent this transactional record`);
  return Number(match[1]);
}
