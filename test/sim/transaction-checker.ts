/**
 * Checks transactions. Reads the committed batches of all partitions, and compares the outcome of each transaction
 * between its partitions, with the log of its coordinator, and with the responses to clients.
 */
import { isPreparingCommitOrAbort, type Transaction } from '../../src/machine/transaction/transaction.ts';
import type { Partition } from '../../src/partition/partition.ts';
import type { RecordBatch } from '../../src/wire/record-batch.ts';
import { TRANSACTION_TOPIC } from '../../src/wire/topic-name.ts';
import { abortedIn, batchesBetween, committedIn, firstUnstable, type Span, Spans, spansOf, statesOf } from './transaction-log.ts';
import { isSame, numberIn, type TransactionModel } from './transaction-model.ts';
import { demand } from './violation.ts';
import type { Checker, Step } from './checker.ts';
import type { SimulatedWorld } from './world.ts';

interface Committed {
  readonly name: string;
  readonly topic: string;
  /** The highest high watermark that any replica has had. */
  end: number;
  readonly spans: Spans;
  /** The id of the leader after the last leader change. */
  leader: number;
  /** The last stable offset on a single broker, which no restart lowers. */
  stable: number;
}

interface Completed {
  readonly id: string;
  /** The markers that must exist, and how often. */
  readonly wanted: readonly (readonly [mark: string, times: number])[];
}

interface Seen {
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly leaderEpoch: number;
}

interface NewBatch {
  readonly partition: Committed;
  readonly batch: RecordBatch;
}

export class TransactionChecker implements Checker {
  private readonly world: SimulatedWorld;
  private readonly transactions: TransactionModel;
  private readonly partitions = new Map<string, Committed>();
  private readonly seen = new WeakMap<Partition, Seen>();
  private readonly newest = new Map<string, Transaction>();
  /** The decisions of the coordinators. Each entry contains the producer id, the epoch, and whether to commit or abort. */
  private readonly decided = new Set<string>();
  /** The number of written markers (`marked`) and of required markers (`wanted`), by producer, epoch and partition. */
  private readonly marked = new Map<string, number>();
  private readonly wanted = new Map<string, number>();
  /** The completed transactions of each partition. */
  private readonly ended = new Map<string, Set<number>>();

  constructor(world: SimulatedWorld, transactions: TransactionModel) {
    this.world = world;
    this.transactions = transactions;
  }

  beforeLogRead(): void {
    for (const { partition } of this.world.replicas()) {
      const { log, name, truncating } = partition;
      const offsetBefore = this.seen.get(partition)?.lastStableOffset;
      if (truncating === undefined || offsetBefore === undefined) continue;

      demand(
        log.lastStableOffset <= offsetBefore,
        () => `${name}: the last stable offset rises from ${offsetBefore} to ${log.lastStableOffset} during a truncation`,
      );
    }
  }

  afterStep({ nodes, replicas }: Step): void {
    // A broker with a failed directory still commits decisions and markers in its other directories.
    const ofFailing = nodes.flatMap(({ broker, isFailing }) => (isFailing && broker?.services.partitions.listActive()) || []);
    const newBatches: NewBatch[] = [];
    for (const replica of [...replicas.map(({ partition }) => partition), ...ofFailing]) {
      const { log } = replica;
      const { highWatermark, lastStableOffset } = log;
      const seen = this.seen.get(replica);
      if (seen?.highWatermark === highWatermark && seen.lastStableOffset === lastStableOffset) continue;
      this.seen.set(replica, { highWatermark, lastStableOffset, leaderEpoch: replica.leaderEpoch });
      const partition = this.committedIn(replica);
      const open = this.transactions.firstOpenOffset(partition.name);
      demand(
        lastStableOffset <= open,
        () => `${partition.name}: a transaction is open from ${open}, and the last stable offset is ${lastStableOffset}`,
      );
      const before = replica.isLeader && seen?.leaderEpoch === replica.leaderEpoch ? seen.lastStableOffset : partition.stable;
      demand(
        lastStableOffset >= before,
        () => `${partition.name}: the last stable offset falls from ${before} to ${lastStableOffset}`,
      );
      if (this.world.isSingle) partition.stable = lastStableOffset;
      partition.leader = replica.leaderId;
      if (highWatermark <= partition.end) continue;
      for (const batch of batchesBetween(log, partition.end, highWatermark)) newBatches.push({ partition, batch });
      partition.end = highWatermark;
    }
    if (newBatches.length === 0) return;
    const completed = newBatches
      .filter(({ partition }) => partition.topic === TRANSACTION_TOPIC)
      .flatMap((one) => this.decide(one));
    for (const one of newBatches) if (one.partition.topic !== TRANSACTION_TOPIC) this.take(one);
    for (const { id, wanted } of completed) {
      const missing = wanted.filter(([mark, times]) => (this.marked.get(mark) ?? 0) < times).map(([mark]) => mark);
      demand(missing.length === 0, () => `${id} is complete without the markers of ${missing.join(' and ')}`);
    }
  }

  private committedIn({ name, topic }: Partition): Committed {
    const known = this.partitions.get(name) ?? { name, topic, end: 0, spans: new Spans(), leader: -1, stable: 0 };
    this.partitions.set(name, known);
    return known;
  }

  /** Reads a batch from the coordinator's log. Returns the transactions that the coordinator has completed. */
  private decide({ batch }: NewBatch): Completed[] {
    return statesOf(batch).flatMap(({ id, transaction }) => {
      const before = this.newest.get(id);
      if (transaction === null) return [];
      this.newest.set(id, transaction);
      if (isPreparingCommitOrAbort(transaction)) {
        const { producerId, producerEpoch, state } = transaction;
        this.decided.add(`${producerId} ${producerEpoch} ${state === 'PrepareCommit' ? 'Commit' : 'Abort'}`);
        for (const mark of marksOf(transaction)) add(this.wanted, mark);
        if (new Set(namesIn(transaction).map((name) => this.partitions.get(name)?.leader)).size > 1)
          this.world.count('transaction with several leaders');
      }
      if (before === undefined || !isPreparingCommitOrAbort(before)) return [];
      return [{ id, wanted: marksOf(before).map((mark) => [mark, this.wanted.get(mark) ?? 0] as const) }];
    });
  }

  private take({ partition, batch }: NewBatch): void {
    const { name } = partition;
    const span = partition.spans.take(batch, name);
    if (!batch.isTransactional || !batch.isControl) return;
    add(this.marked, markOf(batch, name));
    if (span?.end === undefined) return;
    const { ending, producerEpoch } = span.end;
    const decision = `${span.producerId} ${producerEpoch} ${ending}`;
    demand(
      this.decided.has(decision),
      () => `${name} at ${batch.baseOffset}: the marker ${decision} has come before the decision`,
    );
    this.see(name, span, ending);
    this.world.count(ending);
    const refuses = ({ name: other, log }: Partition): boolean =>
      log.config.maxMessageBytes === 0 &&
      (this.wanted.get(markOf(batch, other)) ?? 0) > (this.marked.get(markOf(batch, other)) ?? 0);
    if (this.world.replicas().some((one) => refuses(one.partition))) this.world.count('marker beside a refused one');
  }

  private see(name: string, span: Span, ending: 'Commit' | 'Abort'): void {
    const where = `${name} at ${span.firstOffset}`;
    const numbers = new Set(span.records.map(({ value, offset }) => numberIn(value, `${name} at ${offset}`)));
    const [number = -1, another] = numbers;
    demand(another === undefined, () => `${where}: one marker ends the transactions ${[...numbers].join()}`);
    const ended = this.ended.get(name) ?? new Set();
    demand(!ended.has(number), () => `${where}: transaction ${number} has records after its end`);
    this.ended.set(name, ended.add(number));
    const attempt = this.transactions.attempts[number];
    demand(
      attempt !== undefined && isSame(attempt.identity, span),
      () => `${where}: transaction ${number} is written as producer ${span.producerId} of epoch ${span.producerEpoch}`,
    );
    this.transactions.see(number, ending, where);
    const acknowledged = name.startsWith('__') ? [] : (attempt.places.get(name)?.values ?? []);
    const found = new Set(span.records.map(({ value }) => value));
    const lost = ending === 'Commit' ? acknowledged.find((value) => !found.has(value)) : undefined;
    demand(lost === undefined, () => `${where}: ${lost?.slice(0, 30)} of the committed transaction ${number} is lost`);
  }

  /** Compares the files of each replica with its state in memory. */
  thoroughly(): void {
    for (const { node, partition } of this.world.replicas()) {
      const { log, name, highWatermark, truncating } = partition;
      if (node.state !== 'up' || truncating !== undefined) continue;
      const spans = spansOf(log, highWatermark);
      const unstable = Math.min(highWatermark, firstUnstable(spans));
      const where = `${name} on node ${node.id}`;
      // A restart forgets the ended transactions whose markers are not committed yet, as in Apache Kafka.
      const open = Math.min(highWatermark, firstUnstable(spansOf(log, log.writtenOffset)));
      const isRight = log.lastStableOffset >= unstable && log.lastStableOffset <= open;
      demand(isRight, () => `${where}: the last stable offset is ${log.lastStableOffset}, in the files ${unstable}`);
      const aborted = log.abortedTransactions(0, highWatermark).filter(({ lastOffset }) => lastOffset < highWatermark);
      const found = JSON.stringify(aborted.map((one) => [one.producerId, one.firstOffset, one.lastOffset, one.lastStableOffset]));
      const wanted = JSON.stringify(abortedIn(spans));
      demand(found === wanted, () => `${where}: the transaction index has ${found}, but the log has ${wanted}`);
    }
  }

  /** Checks that no transaction is open, and that a `read_committed` consumer has received these values, by partition. */
  checkRead(read: ReadonlyMap<string, readonly string[]>): void {
    for (const { name, topic, spans } of this.partitions.values()) {
      if (topic === TRANSACTION_TOPIC) continue;
      for (const { acknowledged, places, number } of this.transactions.attempts) {
        const isThere = acknowledged !== 'Commit' || !places.has(name) || this.ended.get(name)?.has(number) === true;
        demand(isThere, () => `${name}: the committed transaction ${number} is lost`);
      }
      const open = spans.all.find(({ end }) => end === undefined);
      demand(
        open === undefined,
        () => `${name}: a transaction of producer ${open?.producerId} is open from ${open?.firstOffset}`,
      );
      const values = read.get(name);
      if (values === undefined) continue;
      const wanted = committedIn(spans.all);
      const first = wanted.findIndex((value, i) => value !== values[i]);
      demand(
        first < 0 && values.length === wanted.length,
        () =>
          `${name}: a reader has got ${values.length} committed records, and ${wanted.length} are; other from number ${first} on`,
      );
    }
  }
}

const add = (counts: Map<string, number>, key: string): void => void counts.set(key, (counts.get(key) ?? 0) + 1);

const markOf = ({ producerId, producerEpoch }: Transaction | RecordBatch, name: string): string =>
  `producer ${producerId} of epoch ${producerEpoch} in ${name}`;

const marksOf = (transaction: Transaction): string[] => namesIn(transaction).map((name) => markOf(transaction, name));

const namesIn = ({ partitions }: Transaction): string[] =>
  [...partitions].flatMap(([topic, indexes]) => [...indexes].map((index) => `${topic}-${index}`));
