/** Runs RecordWriter in a simulated cluster, and compares what it reports with the logs. */
import { RetryBackoff } from '../../src/client/retries.ts';
import { RecordWriter } from '../../src/client/writer/record-writer.ts';
import type { StoredLog, StoredRecord } from './client-log.ts';
import { ClientProcess, type ClientWorld, isOutage, TOPIC } from './client-world.ts';
import { demand } from './violation.ts';

const PADDING = 'x'.repeat(600);

interface Sent {
  readonly key: string | undefined;
  readonly timestamp: number;
  readonly partition: number | undefined;
  /** The places in the logs that have the record. */
  readonly places: { readonly log: StoredLog; readonly offset: number }[];
  status?: 'stored' | 'not stored' | 'unknown';
}

export class Writers {
  private readonly world: ClientWorld;
  private readonly needsKeys: boolean;
  private readonly searches: Promise<void>[] = [];
  /** The records of all writers, by value. */
  private readonly sent = new Map<string, Sent>();

  constructor(world: ClientWorld, needsKeys: boolean) {
    this.world = world;
    this.needsKeys = needsKeys;
    world.onStored = (log, record) => this.stored(log, record);
  }

  private stored(log: StoredLog, { value, key, timestamp, offset, transaction }: StoredRecord): void {
    if (transaction !== undefined) return;
    const sent = this.sent.get(value);
    const where = `${log.model.name} at ${offset}: ${shown(value)}`;
    demand(sent !== undefined && sent.key === key && sent.timestamp === timestamp, () => `${where} was never written`);
    demand(sent.partition === undefined || this.world.logOf(sent.partition) === log, () => `${where} is in another partition`);
    demand(sent.status !== 'not stored', () => `${where} was reported as not stored`);
    // As in Apache Kafka, a leader may not recognize a batch: it is deleted, or the leader has restarted or is outdated.
    const mayForget = this.world.plan.faults.length > 0 || this.world.brokers.some(({ starts }) => starts > 1);
    const other = sent.places.find((place) => place.log !== log || (isKept(place) && (!mayForget || sent.status === 'stored')));
    demand(other === undefined, () => `${where} is doubled; it is also in ${other?.log.model.name} at ${other?.offset}`);
    sent.places.push({ log, offset });
  }

  /** Writes records until `isOver`, and then waits for their outcomes. `mayGiveUp` allows a deadline that faults can exceed. */
  async run(name: string, mayGiveUp: boolean, isOver: () => boolean, mostBatchBytes = 16_384): Promise<void> {
    const process = new ClientProcess(this.world, name);
    const { random } = process;
    const isImpatient = mayGiveUp && random.oneIn(3);
    const options = {
      batchBytes: random.pick([200, 1000, mostBatchBytes]),
      lingerMs: random.pick([0, 5, 100]),
      maxInFlightRequests: random.pick([1, 2, 5, 5]),
      ...(random.oneIn(3) && { bufferBytes: 20_000 }),
      ...(isImpatient && { deliveryTimeoutMs: random.between(500, 4000) }),
    };
    // `open` fails at once if no broker can be reached.
    const open = (): Promise<RecordWriter> =>
      RecordWriter.open(process.kafka, TOPIC, options).catch((error: Error) =>
        isOutage(error) ? open() : Promise.reject(error),
      );
    const writer = await new RetryBackoff(process.kafka, Infinity).run(open);
    const own: Sent[] = [];
    do {
      for (let burst = random.between(1, random.oneIn(4) ? 20 : 3); burst > 0; burst--) {
        await writer.waitForBufferSpace();
        own.push(this.write(process, writer, own.length, isImpatient));
      }
      if (random.oneIn(20)) await writer.flush();
      await process.rest(random.oneIn(3) ? 600 : 20);
    } while (!isOver());
    await writer.flush();
    const pending = own.findIndex(({ status }) => status === undefined);
    demand(pending < 0, () => `${name}:${pending} has no outcome after flush`);
    await Promise.all(this.searches);
    checkOrder(name, own);
    writer.close();
    await process.exit();
  }

  private write({ name, random, clock }: ClientProcess, writer: RecordWriter, number: number, mayFail: boolean): Sent {
    const { world } = this;
    const value = `${name}:${number} ${PADDING.slice(0, random.below(random.oneIn(8) ? PADDING.length : 30))}`;
    const key = this.needsKeys || random.oneIn(2) ? `key-${random.below(random.oneIn(2) ? 10 : 1000)}` : undefined;
    const partition = random.oneIn(3) ? random.below(world.logs.length) : undefined;
    const sent: Sent = { key, timestamp: clock.now(), partition, places: [] };
    this.sent.set(value, sent);
    const record = { key: key === undefined ? null : Buffer.from(key), value: Buffer.from(value), timestamp: sent.timestamp };
    writer.write({ ...record, ...(partition !== undefined && { partition }) }, (outcome) => {
      const fail = (what: string): void => world.fail(new Error(`${shown(value)} ${what}`));
      if (sent.status !== undefined) fail('has two outcomes');
      sent.status = outcome.status;
      world.count(`record ${outcome.status}`);
      if (outcome.status === 'stored') {
        const log = world.logs[outcome.partition];
        const isThere = () => sent.places.some((place) => place.log === log && [place.offset, -1].includes(outcome.offset));
        if (sent.places.filter(isKept).length > 1 && !outcome.mayBeDuplicated) fail('is doubled without a warning');
        // A leader may fail in the step in which it commits. The model then learns of the record from the next leader.
        const where = () =>
          `${shown(value)} is acknowledged in partition ${outcome.partition} at ${outcome.offset}, and is not there`;
        if (!isThere()) this.searches.push(world.supervise(world.progress(where, isThere)));
      } else if (!mayFail) fail(`is ${outcome.status} before its deadline: ${outcome.refusal.message}`);
      else if (outcome.status === 'not stored' && sent.places.length > 0) fail('is in the log, but reported as not stored');
    });
    return sent;
  }
}

/** A record with an unknown outcome may arrive late, so only acknowledged records have an order. */
function checkOrder(name: string, own: readonly Sent[]): void {
  const last = new Map<StoredLog, number>();
  for (const [number, { status, places }] of own.entries()) {
    const [place] = places;
    if (status !== 'stored' || place === undefined) continue;
    const { log, offset } = place;
    const before = last.get(log) ?? -1;
    demand(offset > before, () => `${log.model.name}: ${name}:${number} is at ${offset}, before an earlier record at ${before}`);
    last.set(log, offset);
  }
}

const isKept = ({ log, offset }: Sent['places'][number]): boolean => offset >= log.model.deletedTo;

const shown = (value: string): string => value.slice(0, value.indexOf(' '));
