/** The steps of one broker when its cluster is cleared: records are deleted up to the end, and groups move there. */
import { within } from '../../world/pause.ts';
import { describedGroups, type Group } from '../../admin/group-kinds.ts';
import { listedGroups, progressOf } from '../../admin/groups.ts';
import { placeOf, type TopicPartition } from '../../client/partition-offsets.ts';
import { refuse } from '../../client/refused.ts';
import type { Partition } from '../../partition/partition.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';
import { OFFSETS_TOPIC, formatPartitionName, SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import type { BrokerAccess, RunningBroker } from '../broker-access.ts';
import { coordinatorsLoaded } from '../members.ts';
import { kafkaOf } from '../own-broker.ts';
import { endOfTurn } from '../../world/slices.ts';
import { guideLaggingConsumers } from './lagging-consumers.ts';

export interface PartitionEnd extends TopicPartition {
  readonly topicId: string;
  readonly offset: number;
}

const TIMEOUT_MS = 30_000;

/** The stores of Kafka Streams stay in the application, so their changelogs have to stay, too. */
const isKept = ({ isInternal, topic, log }: Partition): boolean =>
  isInternal || topic === SCHEMAS_TOPIC || (topic.endsWith('-changelog') && log.config.cleanupPolicy.includes('compact'));

/** Returns the ends of the partitions that this broker leads and that will be cleared. `brokerIds`: the running brokers. */
export async function endsOf(broker: BrokerAccess, brokerIds: readonly number[]): Promise<readonly PartitionEnd[]> {
  const { clock, image, partitions } = broker.running().services;
  for (const { name, partitions: all } of image.topicsById.values())
    for (const { index, leader } of all.values())
      if (!brokerIds.includes(leader) && (name === OFFSETS_TOPIC || !name.startsWith('__')))
        throw new Refusal(
          'conflict',
          `${formatPartitionName(name, index)} has no running leader, and cannot be cleared; restart its broker first`,
        );
  // Requests that a fault has held append their records in this turn.
  await endOfTurn(clock);
  const led = Array.from(partitions.listAll()).filter((one) => one.isLeader);
  for (const { name, failure } of led) refuse(`partition ${name}`, 'cannot be cleared', failure);
  const ends = led.map(async (partition) => {
    if (isKept(partition)) return [];
    const { topic, topicId, index, log } = partition;
    const offset = log.logEndOffset;
    const exists = await replicated(broker, partition, (done) => partition.onCommitted(offset, done));
    return exists ? [{ topic, topicId, partition: index, offset }] : [];
  });
  return (await Promise.all(ends)).flat();
}

/** `ends`: those of all brokers. */
export async function clearUpTo(broker: BrokerAccess, ends: readonly PartitionEnd[]): Promise<void> {
  const running = broker.running();
  const byPlace = new Map(ends.map((end) => [placeOf(end), end]));
  guideLaggingConsumers(running, byPlace);
  running.clientErrors.clear();
  running.worstCase?.races.clear();
  await Promise.all(ends.map((end) => deleteRecords(broker, end)));
  await coordinatorsLoaded(running);
  if (!running.services.groups.topic.exists) return;
  const kafka = kafkaOf(running);
  const groups = await describedGroups(await listedGroups(kafka), kafka, kafka.any);
  await Promise.all(groups.map((group) => moveGroup(running, group, byPlace)));
}

/** Unlike DeleteRecords, this also applies to compacted topics, as if their cleanup policy had included delete for a moment. */
async function deleteRecords(broker: BrokerAccess, { topic, topicId, partition: index, offset }: PartitionEnd): Promise<void> {
  const partition = broker.running().services.partitions.find(topic, index);
  if (partition?.topicId !== topicId || !partition.isLeader || offset <= partition.log.logStartOffset) return;
  // A leader that was elected after `endsOf` may have a lower high watermark.
  if (!(await replicated(broker, partition, (done) => partition.onCommitted(offset, done)))) return;
  partition.log.advanceLogStartOffset(offset);
  if (partition.followers !== undefined) partition.wakeWaitingFetches();
  await replicated(broker, partition, (done) => partition.onLowWatermarkReached(offset, done));
}

/** Returns false if the topic was deleted meanwhile, which leaves nothing to clear. */
async function replicated(
  { machineClock }: BrokerAccess,
  { name }: Partition,
  wait: (done: (error: ErrorCode) => void) => void,
): Promise<boolean> {
  const error = await within(machineClock, TIMEOUT_MS, new Promise<ErrorCode>(wait), ErrorCode.REQUEST_TIMED_OUT);
  if (error === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return false;
  refuse(`partition ${name}`, 'was not cleared', error);
  return true;
}

/** Partitions without a committed offset get one, so that a consumer with auto.offset.reset=latest misses no later record. */
async function moveGroup(running: RunningBroker, group: Group, ends: ReadonlyMap<string, PartitionEnd>): Promise<void> {
  const { groupId, type } = group;
  const behind = (await progressOf(group, kafkaOf(running))).flatMap((progress) => {
    const end = ends.get(placeOf(progress));
    return end !== undefined && progress.committedOffset < end.offset ? [end] : [];
  });
  if (behind.length === 0) return;
  const moves =
    type === 'share'
      ? behind.map((end) => advanceStartOffset(running, groupId, end))
      : [running.services.groups.advanceOffsets(groupId, behind)];
  for (const error of await Promise.all(moves)) refuse(`offsets of group ${groupId}`, 'were not moved', error);
}

/** Writes what the leader of the partition would write with the next acknowledgement, so that the lag is right at once. */
async function advanceStartOffset({ services }: RunningBroker, groupId: string, end: PartitionEnd): Promise<number> {
  const { topicId, partition, offset: startOffset } = end;
  const persister = await services.loadSharePersister();
  const { results } = await persister.readSummary({
    groupId,
    topics: [{ topicId, partitions: [{ partition, leaderEpoch: 0 }] }],
  });
  const state = results[0]?.partitions[0];
  if (state?.errorCode !== ErrorCode.NONE) return state?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  const epochs = { stateEpoch: state.stateEpoch, leaderEpoch: Math.max(0, state.leaderEpoch) };
  const partitions = [{ partition, ...epochs, startOffset, deliveryCompleteCount: 0, stateBatches: [] }];
  const written = await persister.write({ groupId, topics: [{ topicId, partitions }] });
  return written.results[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
}
