/** Runs PartitionReader in a simulated cluster, and compares what it returns with the logs. */
import type { PollResult } from '../../src/client/reader/fetched-records.ts';
import { PartitionReader } from '../../src/client/reader/partition-reader.ts';
import { ClientProcess, type ClientWorld, TOPIC } from './client-world.ts';
import type { SeededRandom } from './seeded-random.ts';
import { demand } from './violation.ts';

export const readerOptions = (random: SeededRandom, readsCommitted: boolean) =>
  ({
    isolationLevel: readsCommitted ? 1 : 0,
    autoOffsetReset: 'earliest',
    maxBytes: random.pick([500, 50_000_000]),
    partitionMaxBytes: random.pick([1, 1000, 1_000_000]),
  }) as const;

/** Checks that `polled` has exactly the records from the offset `from` up to its next offset. */
function checkPolled(
  { world, name }: ClientProcess,
  { partition, records, nextPosition }: PollResult,
  from: number,
  readsCommitted: boolean,
): void {
  const log = world.logOf(partition);
  // If a leader fails while it deletes records, its successor may still have them. The reset then goes back, as in Java.
  const isDeleted = from < log.model.deletedTo;
  // A seek has no leader epoch, so a deposed leader that is cut off answers OFFSET_OUT_OF_RANGE, as in Apache Kafka.
  const isBeyondDeposedLeader = (): boolean =>
    world.brokers.some(({ broker }) => {
      const replica = broker?.services.partitions.find(TOPIC, partition);
      const epoch = log.records.get(from - 1)?.leaderEpoch ?? -1;
      return replica?.isLeader === true && replica.leaderEpoch < epoch && replica.log.writtenOffset < from;
    });
  const isReset = records.length === 0 && nextPosition.offset < from && (isDeleted || isBeyondDeposedLeader());
  let position = isReset ? 0 : from;
  const pass = (to: number): void => {
    demand(to >= position, () => `${name}: ${log.model.name} goes back from ${position} to ${to}`);
    log.checkPassed(name, position, to, readsCommitted);
  };
  for (const { record, leaderEpoch } of records) {
    pass(record.offset);
    log.checkRead(name, record, readsCommitted);
    const isOfEpoch = leaderEpoch === log.records.get(record.offset)?.leaderEpoch;
    demand(isOfEpoch, () => `${name}: ${log.model.name} at ${record.offset} is not of leader epoch ${leaderEpoch}`);
    position = record.offset + 1;
    world.count('record read');
  }
  pass(nextPosition.offset);
}

/** Reads random ranges of offsets until `isOver`, each with a new reader that has to end by itself. */
export async function readRanges(world: ClientWorld, isOver: () => boolean): Promise<void> {
  const process = new ClientProcess(world, 'range-reader');
  const { random, kafka, name } = process;
  while (!isOver()) {
    await process.rest(2000);
    const partition = random.below(world.logs.length);
    const log = world.logOf(partition);
    const endOffset = random.between(0, log.endOffset);
    let position = random.between(0, endOffset);
    const readsCommitted = random.oneIn(2);
    const reader = new PartitionReader(kafka, readerOptions(random, readsCommitted));
    process.note(`reads ${log.model.name} from ${position} to ${endOffset}`);
    reader.assign({ topic: TOPIC, partition, start: { offset: position }, endOffset });
    for await (const polled of reader) {
      checkPolled(process, polled, position, readsCommitted);
      position = polled.nextPosition.offset;
      const isWithin = polled.records.every(({ record }) => record.offset < endOffset);
      demand(isWithin, () => `${name}: ${log.model.name} is read beyond ${endOffset}`);
    }
    demand(position >= endOffset, () => `${name}: ${log.model.name} is read up to ${position}, and not up to ${endOffset}`);
  }
  await process.exit();
}

export class SimulatedReader {
  private readonly process: ClientProcess;
  private readonly reader: PartitionReader;
  private readonly readsCommitted: boolean;
  /** For each partition, the offset from which the reader must go on. */
  private readonly positions: number[];
  private readonly reading: Promise<void>;
  private readonly seeking: Promise<void>;

  /** The reader seeks at random until `isOver`. */
  constructor(world: ClientWorld, name: string, isOver: () => boolean) {
    this.process = new ClientProcess(world, name);
    const { random, kafka } = this.process;
    this.readsCommitted = !random.oneIn(4);
    this.reader = new PartitionReader(kafka, readerOptions(random, this.readsCommitted));
    this.positions = world.logs.map(() => 0);
    for (const partition of world.logs.keys()) this.reader.assign({ topic: TOPIC, partition });
    this.reading = world.supervise(this.read());
    this.seeking = random.oneIn(2) ? world.supervise(this.seek(isOver)) : Promise.resolve();
  }

  private async read(): Promise<void> {
    const { process, positions, readsCommitted } = this;
    const { random } = process;
    for await (const polled of this.reader) {
      checkPolled(process, polled, positions[polled.partition] ?? 0, readsCommitted);
      positions[polled.partition] = polled.nextPosition.offset;
      if (random.oneIn(4)) await process.rest(random.oneIn(10) ? 2000 : 50);
    }
  }

  /** Seeks back while a fetch waits, sometimes after a time without the partition. */
  private async seek(isOver: () => boolean): Promise<void> {
    const { process, positions, reader } = this;
    const { world, random } = process;
    while (!isOver()) {
      await process.rest(2000);
      const place = { topic: TOPIC, partition: random.below(positions.length) };
      const offset = random.between(0, positions[place.partition] ?? 0);
      if (random.oneIn(2)) {
        reader.unassign(place);
        positions[place.partition] = Number.POSITIVE_INFINITY;
        await process.rest(500);
      }
      process.note(`seeks to ${offset} in partition ${place.partition}`);
      reader.assign({ ...place, start: { offset } });
      positions[place.partition] = offset;
      world.count('seek');
    }
  }

  /** Waits until the reader has reached the end of every partition, and closes it. */
  async finish(): Promise<void> {
    const { process, positions } = this;
    const { world, name } = process;
    await this.seeking;
    await world.progress(
      () => `${name} is at ${positions.join()} of ${world.logs.map(({ endOffset }) => endOffset).join()}`,
      () => world.logs.every(({ endOffset }, partition) => positions[partition] === endOffset),
    );
    this.reader.close();
    await this.reading;
    await process.exit();
  }
}
