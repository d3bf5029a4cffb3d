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

/** Where the readers of one process have to go on in a partition. */
export class ReadPosition {
  offset = 0;
  private readonly process: ClientProcess;
  private readonly partition: number;
  /** Like Java's consumer, a client never returns to a leader whose epoch is older than one that it has seen. */
  private newestReadEpoch = -1;
  /** True from a seek until the next poll, if a deposed leader lacks the offset. */
  private isBeyondDeposedLeader = false;

  constructor(process: ClientProcess, partition: number) {
    this.process = process;
    this.partition = partition;
  }

  /** A seek has no leader epoch, so a deposed leader that is cut off answers OFFSET_OUT_OF_RANGE, as in Apache Kafka. */
  seek(offset: number): void {
    const { world } = this.process;
    const committedEpoch = world.logOf(this.partition).leaderEpoch;

    this.offset = offset;
    this.isBeyondDeposedLeader = world.brokers.some(({ broker }) => {
      const replica = broker?.services.partitions.find(TOPIC, this.partition);
      if (replica?.isLeader !== true || replica.leaderEpoch >= committedEpoch) return false;
      return replica.leaderEpoch >= this.newestReadEpoch && replica.log.writtenOffset < offset;
    });
  }

  /** Checks that a poll has exactly the records from this position up to its next offset, and moves there. */
  advance({ records, nextPosition }: Pick<PollResult, 'records' | 'nextPosition'>, readsCommitted: boolean): void {
    const { world, name } = this.process;
    const log = world.logOf(this.partition);
    const pass = (to: number): void => {
      demand(to >= this.offset, () => `${name}: ${log.model.name} goes back from ${this.offset} to ${to}`);
      log.checkPassed(name, this.offset, to, readsCommitted);
      this.offset = to;
    };

    // If a leader fails while it deletes records, its successor may still have them. The reset then goes back, as in Java.
    const mayReset = this.offset < log.model.deletedTo || this.isBeyondDeposedLeader;
    if (mayReset && records.length === 0 && nextPosition.offset < this.offset) this.offset = 0;
    this.isBeyondDeposedLeader = false;

    for (const { record, leaderEpoch } of records) {
      pass(record.offset);
      log.checkRead(name, record, readsCommitted);
      const isOfEpoch = leaderEpoch === log.records.get(record.offset)?.leaderEpoch;
      demand(isOfEpoch, () => `${name}: ${log.model.name} at ${record.offset} is not of leader epoch ${leaderEpoch}`);
      this.offset++;
      this.newestReadEpoch = Math.max(this.newestReadEpoch, leaderEpoch);
      world.count('record read');
    }
    pass(nextPosition.offset);
  }
}

const createPositions = (process: ClientProcess): readonly ReadPosition[] =>
  process.world.logs.map((_, partition) => new ReadPosition(process, partition));

function positionIn(positions: readonly ReadPosition[], partition: number): ReadPosition {
  const position = positions[partition];
  demand(position !== undefined, () => `${TOPIC} has no partition ${partition}`);
  return position;
}

/** Reads random ranges of offsets until `isOver`, each with a new reader that has to end by itself. */
export async function readRanges(world: ClientWorld, isOver: () => boolean): Promise<void> {
  const process = new ClientProcess(world, 'range-reader');
  const { random, kafka, name } = process;
  const positions = createPositions(process);
  while (!isOver()) {
    await process.rest(2000);
    const partition = random.below(world.logs.length);
    const log = world.logOf(partition);
    const endOffset = random.between(0, log.endOffset);
    const position = positionIn(positions, partition);
    position.seek(random.between(0, endOffset));
    const readsCommitted = random.oneIn(2);
    const reader = new PartitionReader(kafka, readerOptions(random, readsCommitted));
    process.note(`reads ${log.model.name} from ${position.offset} to ${endOffset}`);
    reader.assign({ topic: TOPIC, partition, start: { offset: position.offset }, endOffset });
    for await (const polled of reader) {
      position.advance(polled, readsCommitted);
      const isWithin = polled.records.every(({ record }) => record.offset < endOffset);
      demand(isWithin, () => `${name}: ${log.model.name} is read beyond ${endOffset}`);
    }
    demand(
      position.offset >= endOffset,
      () => `${name}: ${log.model.name} is read up to ${position.offset}, and not up to ${endOffset}`,
    );
  }
  await process.exit();
}

export class SimulatedReader {
  private readonly process: ClientProcess;
  private readonly reader: PartitionReader;
  private readonly readsCommitted: boolean;
  private readonly positions: readonly ReadPosition[];
  private readonly reading: Promise<void>;
  private readonly seeking: Promise<void>;

  /** The reader seeks at random until `isOver`. */
  constructor(world: ClientWorld, name: string, isOver: () => boolean) {
    this.process = new ClientProcess(world, name);
    const { random, kafka } = this.process;
    this.readsCommitted = !random.oneIn(4);
    this.reader = new PartitionReader(kafka, readerOptions(random, this.readsCommitted));
    this.positions = createPositions(this.process);
    for (const partition of world.logs.keys()) this.reader.assign({ topic: TOPIC, partition });
    this.reading = world.supervise(this.read());
    this.seeking = random.oneIn(2) ? world.supervise(this.seek(isOver)) : Promise.resolve();
  }

  private async read(): Promise<void> {
    const { process, positions, readsCommitted } = this;
    const { random } = process;
    for await (const polled of this.reader) {
      positionIn(positions, polled.partition).advance(polled, readsCommitted);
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
      const position = positionIn(positions, place.partition);
      const offset = random.between(0, position.offset);
      if (random.oneIn(2)) {
        reader.unassign(place);
        position.offset = Number.POSITIVE_INFINITY;
        await process.rest(500);
      }
      process.note(`seeks to ${offset} in partition ${place.partition}`);
      reader.assign({ ...place, start: { offset } });
      position.seek(offset);
      world.count('seek');
    }
  }

  /** Waits until the reader has reached the end of every partition, and closes it. */
  async finish(): Promise<void> {
    const { process, positions } = this;
    const { world, name } = process;
    await this.seeking;
    await world.progress(
      () =>
        `${name} is at ${positions.map(({ offset }) => offset).join()} of ${world.logs.map(({ endOffset }) => endOffset).join()}`,
      () => world.logs.every(({ endOffset }, partition) => positions[partition]?.offset === endOffset),
    );
    this.reader.close();
    await this.reading;
    await process.exit();
  }
}
