/**
 * Consumers that read their partitions from the beginning. They use all versions of Fetch, various size limits, and sometimes
 * fetch sessions. `read_committed` consumers skip aborted records, as Kafka's consumer does, and compare the other records with
 * the transaction model.
 */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { FetchRequestDraft, FetchResponsePartitionData } from '../../src/wire/generated/fetch.ts';
import type { RecordBatch } from '../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import { type Client, type Leader, RETRIABLE } from './client.ts';
import { modelOf, type Target } from './cluster-model.ts';
import type { Link } from './link.ts';
import type { PartitionModel } from './partition-model.ts';
import { endingOf } from './transaction-log.ts';
import type { TransactionModel } from './transaction-model.ts';
import { demand, Violation } from './violation.ts';
import { fetchedBatches } from '../support/fetched-batches.ts';

const LATEST = -1;
const EARLIEST = -2;
export const MAX_TIMESTAMP = -3;
/** The first ListOffsets version that accepts MAX_TIMESTAMP. */
const MAX_TIMESTAMP_FROM = 7;
/** Bounds the cost of a seed whose faults last long. */
const OLDEST_ROUNDS = 50;
const READ_UNCOMMITTED = 0;
const READ_COMMITTED = 1;
/** The first Fetch version in which clients can receive zstd. */
const ZSTD_FROM = 10;
/** The first Fetch version that identifies topics by their id. */
const TOPIC_IDS_FROM = 13;

interface Reading extends Target {
  readonly model: PartitionModel;
  position: number;
  /** The leader that has reported the next two offsets. A new one may report lower offsets at first. */
  leader: string;
  highWatermark: number;
  lastStableOffset: number;
  /** The highest offset that ListOffsets has returned. */
  latest: number;
  /** The values that a `read_committed` consumer has received, in order. */
  readonly committed: string[];
  /** The value of the partition's `losses` when these offsets were read. */
  losses: number;
}

interface Session {
  readonly readings: readonly Reading[];
  readonly leader: Leader;
  readonly link: Link | undefined;
  readonly apiVersion: number;
  /** Whether the consumer asks for much at once. */
  readonly isEager: boolean;
  id: number;
  epoch: number;
  /** The fetch offset of each partition in the session. */
  readonly offsets: Map<Reading, number>;
}

/** Reads with `read_committed` if there are transactions. */
export async function fetchAlong(
  client: Client,
  targets: readonly Target[],
  isOver: () => boolean,
  transactions?: TransactionModel,
) {
  const readings = targets.map(readingOf);
  while (!isOver()) await follow(client, readings, isOver, transactions);
}

/** Returns to the oldest records again and again, which are on the disk and about to be deleted. Also searches by timestamp. */
export async function fetchOldest(client: Client, targets: readonly Target[], isOver: () => boolean): Promise<void> {
  const { random } = client;
  for (let left = OLDEST_ROUNDS; left > 0 && !isOver(); left--) {
    await client.pause(100);
    const reading = readingOf(random.pick(targets));
    const leader = await client.find(reading);
    const position = leader && (await offsetAt(client, reading, leader, EARLIEST));
    if (leader === undefined || position === undefined) continue;

    reading.position = position;
    if (random.oneIn(4)) await random.pick([checkTimestamp, checkNewest])(client, reading, leader);
    else await follow(client, [reading], () => isOver() || reading.position > position);
  }
}

/** Reads all that the partitions have now. Returns the committed values by partition. */
export async function fetchToEnd(client: Client, targets: readonly Target[], transactions?: TransactionModel) {
  const { world } = client;
  const endOf = ({ topic, index }: Target): number =>
    world.replicas().find(({ partition: one }) => one.isLeader && one.topicId === topic.id && one.index === index)?.partition.log
      .writtenOffset ?? Infinity;
  const readings = targets.map(readingOf);
  for (const reading of readings) {
    let last = { position: -1, atMs: 0 };
    const isOver = (): boolean => {
      const { nowMs } = world.scheduler;
      if (reading.position > last.position) last = { position: reading.position, atMs: nowMs };
      demand(nowMs < last.atMs + 60_000, () => `${client.name}: ${reading.model.name} stays at ${reading.position}`);
      return reading.position >= endOf(reading);
    };
    while (!isOver()) await follow(client, [reading], isOver, transactions, true);
  }
  return new Map(readings.map(({ model, committed }) => [model.name, committed]));
}

function readingOf(target: Target): Reading {
  const model = modelOf(target);
  const offsets = { position: 0, highWatermark: 0, lastStableOffset: 0, latest: 0 };
  return { ...target, ...offsets, model, leader: '', committed: [], losses: model.losses };
}

/** Reads the partitions of one leader, with one version of Fetch, for a few requests. */
async function follow(
  client: Client,
  all: readonly Reading[],
  isOver: () => boolean,
  transactions?: TransactionModel,
  isEager = false,
) {
  const { random } = client;
  const reading = random.pick(all);
  const leader = await client.find(reading);
  if (leader === undefined) return client.pause(100);
  const readings: Reading[] = [];
  for (const one of all) if (one === reading || (await client.find(one))?.node === leader.node) readings.push(one);
  if (transactions === undefined) await checkLatest(client, reading, leader);
  const epoch = random.oneIn(3) ? -1 : 0;
  const apiVersion = client.version('fetch', 4, 18);
  const session = { readings, leader, link: client.linkTo(leader.node), apiVersion, id: 0, epoch, offsets: new Map(), isEager };
  for (let left = random.between(1, 15); left > 0 && !isOver() && session.link?.isOpen === true; left--) {
    if (!(await fetchOnce(client, session, transactions))) return client.pause(100);
    await client.rest();
  }
}

/** Sends one Fetch request. Returns false if the fetch session cannot continue. */
async function fetchOnce(client: Client, session: Session, transactions: TransactionModel | undefined): Promise<boolean> {
  const { random, world } = client;
  const { apiVersion, leader, readings, offsets, isEager } = session;
  const isSession = apiVersion >= 7 && session.epoch >= 0;
  const changed = isSession && session.epoch > 0 ? readings.filter((one) => offsets.get(one) !== one.position) : readings;
  const partitionMaxBytes = isEager ? 1_000_000 : random.pick([1, 100, 1000, 20_000, 1_000_000]);
  const topics = changed.map(({ topic, index, position }) => ({
    ...(apiVersion >= TOPIC_IDS_FROM ? { topicId: topic.id } : { topic: topic.name }),
    partitions: [{ partition: index, fetchOffset: position, partitionMaxBytes }],
  }));
  const request: FetchRequestDraft = {
    maxWaitMs: random.pick([0, 100, 500, 500]),
    minBytes: random.pick([0, 1, 1, 500]),
    maxBytes: isEager ? 1_000_000 : random.pick([1, 1000, 50_000, 1_000_000]),
    topics,
    isolationLevel: transactions === undefined ? READ_UNCOMMITTED : READ_COMMITTED,
    ...(apiVersion >= 7 ? { sessionId: session.id, sessionEpoch: isSession ? session.epoch : -1 } : {}),
  };
  const asked = new Map(readings.map((one) => [one, one.model.losses]));
  const guards = new Map(readings.map((one) => [one, client.roleGuard(one)]));
  const answer = await client.askNode(leader.node, 'fetch', apiVersion, request);
  if (answer === undefined) return false;
  if (answer.errorCode !== ErrorCode.NONE) {
    const isGone = [ErrorCode.FETCH_SESSION_ID_NOT_FOUND, ErrorCode.INVALID_FETCH_SESSION_EPOCH].some(
      (code) => code === answer.errorCode,
    );
    demand(isGone, () => `${client.name}: fetch returned error ${answer.errorCode}`);
    return false;
  }
  if (isSession) {
    for (const one of changed) offsets.set(one, one.position);
    session.id = answer.sessionId;
    session.epoch++;
    if (session.id === 0) return false;
  }
  for (const topic of answer.responses) {
    for (const data of topic.partitions) {
      const reading = readings.find(
        (one) =>
          one.index === data.partitionIndex &&
          (apiVersion >= TOPIC_IDS_FROM ? one.topic.id === topic.topicId : one.topic.name === topic.topic),
      );
      if (reading === undefined)
        throw new Violation(`${client.name}: fetch is answered with ${topic.topic}, which it did not ask for`);
      if (data.errorCode === ErrorCode.UNSUPPORTED_COMPRESSION_TYPE && apiVersion < ZSTD_FROM) return false;
      if (asked.get(reading) !== reading.model.losses) continue;
      if (data.errorCode === ErrorCode.NONE) {
        // Followers serve consumers, too.
        const isLeader = guards.get(reading)?.() === true;
        const source = world.isSingle
          ? ''
          : `${isLeader && world.image?.partition(reading.topic.name, reading.index)?.leaderEpoch}`;
        if (!isLeader || source !== reading.leader)
          Object.assign(reading, { leader: source, highWatermark: 0, lastStableOffset: 0 });
        read(client.name, reading, data, transactions);
        if (isLeader) continue;
      } else if (data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) await startAgain(client, reading, leader);
      else demand(RETRIABLE.has(data.errorCode), () => `${client.name}: ${reading.model.name} returned error ${data.errorCode}`);
      client.refreshMetadata();
      return false;
    }
  }
  return true;
}

function read(
  reader: string,
  reading: Reading,
  data: FetchResponsePartitionData,
  transactions: TransactionModel | undefined,
): void {
  const { model } = reading;
  const where = `${reader}: ${model.name}`;
  const highWatermark = Number(data.highWatermark);
  demand(
    highWatermark >= reading.highWatermark || model.losses > reading.losses,
    () => `${where}: the high watermark falls from ${reading.highWatermark} to ${highWatermark}`,
  );
  reading.highWatermark = highWatermark;
  reading.losses = model.losses;
  const isAborted = transactions === undefined ? () => false : abortedBy(reading, data, where);
  const bound = transactions === undefined ? highWatermark : reading.lastStableOffset;
  const { position } = reading;
  const records = data.records ?? Buffer.alloc(0);
  // The last batch may be truncated.
  for (const batch of fetchedBatches(records)) {
    demand(batch.isValid, () => `${where}: the batch at ${batch.baseOffset} has a wrong checksum`);
    const isLeftOut = isAborted(batch);
    for (const record of decodeBatchRecords(batch)) {
      if (record.offset < position) continue;
      // A power failure may lose the end of a segment, and keep the next segment.
      if (model.losses > 0) reading.position = Math.max(reading.position, record.offset);
      demand(record.offset === reading.position, () => `${where}: offset ${record.offset} comes at ${reading.position}`);
      demand(record.offset < bound, () => `${where}: offset ${record.offset} is not below ${bound}, up to where it may be shown`);
      reading.position++;
      if (batch.isControl) continue;
      model.see(record);
      if (transactions === undefined || isLeftOut) continue;
      const value = record.value?.toString('latin1') ?? '';
      if (batch.isTransactional) transactions.seeCommitted(value, `${where} at ${record.offset}`);
      reading.committed.push(value);
    }
  }
}

/**
 * Returns a function that must be called for each batch of the response in order. It returns whether the batch belongs to an
 * aborted transaction.
 */
function abortedBy(reading: Reading, data: FetchResponsePartitionData, where: string): (batch: RecordBatch) => boolean {
  const lastStableOffset = Number(data.lastStableOffset);
  demand(
    lastStableOffset >= reading.lastStableOffset,
    () => `${where}: the last stable offset falls from ${reading.lastStableOffset} to ${lastStableOffset}`,
  );
  reading.lastStableOffset = lastStableOffset;
  const left = (data.abortedTransactions ?? []).toSorted((a, b) => Number(a.firstOffset - b.firstOffset));
  const aborted = new Set<number>();
  return (batch) => {
    while (left[0] !== undefined && left[0].firstOffset <= batch.lastOffset) aborted.add(Number(left.shift()?.producerId));
    if (!batch.isTransactional || !aborted.has(batch.producerId)) return false;
    if (batch.isControl && endingOf(batch) === 'Abort') aborted.delete(batch.producerId);
    return true;
  };
}

async function offsetAt(client: Client, target: Target, leader: Leader, timestamp: number) {
  return (await listOffset(client, target, leader, timestamp))?.offset;
}

async function listOffset(client: Client, { topic, index }: Target, { node, epoch }: Leader, timestamp: number) {
  const topics = [{ name: topic.name, partitions: [{ partitionIndex: index, currentLeaderEpoch: epoch, timestamp }] }];
  // Earlier versions have no leader epoch, and no error for a leader that does not know its high watermark yet.
  const oldestVersion = client.world.isSingle ? 1 : 5;
  const apiVersion = client.version('listOffsets', timestamp === MAX_TIMESTAMP ? MAX_TIMESTAMP_FROM : oldestVersion, 11);
  const found = (await client.askNode(node, 'listOffsets', apiVersion, { replicaId: -1, topics }))?.topics[0]?.partitions[0];
  if (found === undefined || RETRIABLE.has(found.errorCode)) {
    client.refreshMetadata();
    return undefined;
  }
  demand(found.errorCode === ErrorCode.NONE, () => `${client.name}: ListOffsets returned error ${found.errorCode}`);
  return { offset: Number(found.offset), timestamp: Number(found.timestamp) };
}

export async function untilServed(client: Client, target: Target): Promise<void> {
  while ((await offsetAt(client, target, await client.leaderOf(target), EARLIEST)) === undefined) await client.pause(100);
}

async function checkLatest(client: Client, reading: Reading, leader: Leader): Promise<void> {
  const { model } = reading;
  const latest = await offsetAt(client, reading, leader, LATEST);
  if (latest === undefined) return;
  demand(
    latest >= reading.latest || model.losses > 0,
    () => `${client.name}: ${model.name} ends at ${latest}, and ended at ${reading.latest}`,
  );
  reading.latest = latest;
}

async function checkTimestamp(client: Client, reading: Reading, leader: Leader): Promise<void> {
  const { random, world } = client;
  const timestamp = world.scheduler.wallMs() - random.below(3000);
  const offset = await offsetAt(client, reading, leader, timestamp);
  if (offset === undefined || offset < 0 || reading.model.losses > 0) return;

  reading.model.seeFirstSince(timestamp, offset);
  world.count('found by timestamp');
}

async function checkNewest(client: Client, reading: Reading, leader: Leader): Promise<void> {
  const { world } = client;
  if (world.atMost('listOffsets', MAX_TIMESTAMP_FROM) < MAX_TIMESTAMP_FROM) return;

  const found = await listOffset(client, reading, leader, MAX_TIMESTAMP);
  if (found === undefined || found.offset < 0 || reading.model.losses > 0) return;

  reading.model.seeFirstSince(found.timestamp, found.offset);
  world.count('found the newest');
}

/** Continues at the log start offset if the position is out of range, because records were deleted or lost. */
async function startAgain(client: Client, reading: Reading, leader: Leader): Promise<void> {
  const { model, position } = reading;
  const { losses } = model;
  const earliest = await offsetAt(client, reading, leader, EARLIEST);
  // A follower, or a former leader, may lack the position.
  if (earliest === undefined || (earliest <= position && !client.world.isSingle)) return;
  const isGone = (earliest > position && earliest <= model.deletedTo) || model.losses > reading.losses;
  demand(isGone, () => `${client.name}: ${model.name} has nothing at ${position}, and begins at ${earliest}`);
  if (reading.topic.configs.has('retention.bytes')) client.world.count('position expired');
  Object.assign(reading, { position: earliest, highWatermark: 0, losses });
}
