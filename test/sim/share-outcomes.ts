/**
 * Checks how the records of a share group end. Unless the log has removed it, each record is accepted, in the dead-letter queue,
 * or archived for one of Apache Kafka's reasons. With `read_committed`, no record of an aborted transaction is delivered.
 */
import { getErrorMessage } from '../../src/basics/thrown.ts';
import type { Log } from '../../src/log/log.ts';
import { AcknowledgeType } from '../../src/partition/share/acknowledge.ts';
import { decodeBatchRecords, type KafkaRecord } from '../../src/wire/record.ts';
import { modelOf, type Target } from './cluster-model.ts';
import type { ShareModel } from './share-model.ts';
import { batchesBetween, spansOf } from './transaction-log.ts';
import { demand } from './violation.ts';
import { SimulatedWorld } from './world.ts';

const DROP_REPORT = /^node (\d+) reports: records (\d+) to (\d+) of (\S+) are not in the dead-letter queue of (\S+): .*/;
/** The pauses between the five attempts to write a dead letter. */
const RETRIES_MS = 15_000;
const NOT_RETRIED = /KAFKA_STORAGE_ERROR|cannot be created|auto\.create\.topics\.enable is false/;

/** A logged error fails every world. This one lets a broker give up a dead letter where Apache Kafka would do so too. */
export class ShareWorld extends SimulatedWorld {
  readonly shareModels: ShareModel[] = [];
  /** The errors of a broker with a failed disk are not reported. */
  lastDiskFailureMs = -1;

  override fail(error: unknown): void {
    const [report = '', nodeId, first, last, partitionName, groupId] = DROP_REPORT.exec(getErrorMessage(error)) ?? [];
    const model = this.shareModels.find(({ group }) => group.id === groupId);
    const target = model?.group.targets.find((one) => modelOf(one).name === partitionName);
    if (model === undefined || target === undefined) return super.fail(error);

    // The broker's clock includes skipped time.
    const nowMs = this.brokers.find(({ id }) => id === Number(nodeId))?.clock.monotonic() ?? 0;
    const isRetried = !NOT_RETRIED.test(report) && !(model.group.isQueueCompacted && report.includes('INVALID_RECORD'));
    for (let offset = Number(first); offset <= Number(last); offset++) {
      const history = model.historyOf(target, offset);
      if (isRetried && nowMs < history.firstFetchedAtMs + RETRIES_MS) return super.fail(error);
      history.isLetterDropped = true;
    }
    this.note(report);
  }
}

/** Describes a record that has not ended yet. Throws if one has ended wrongly. */
export function findOpenRecord(world: ShareWorld, model: ShareModel): string | undefined {
  const leaders = world.replicas().flatMap(({ partition }) => (partition.isLeader ? [partition] : []));
  const letters = leaders.filter(({ topic }) => topic === model.group.queue).flatMap(({ log }) => readRecords(log));

  for (const target of model.group.targets) {
    const { name } = modelOf(target);
    const log = leaders.find((leader) => leader.name === name)?.log;
    if (log === undefined || log.isDormant) continue;
    if (log.lastStableOffset < log.logEndOffset) return `${name} is not stable from offset ${log.lastStableOffset} on`;

    const ownLetters = letters.filter((letter) => `${headerOf(letter, 'topic')}-${headerOf(letter, 'partition')}` === name);
    const problem = findInPartition(world, model, target, log, ownLetters);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function findInPartition(world: ShareWorld, model: ShareModel, target: Target, log: Log, letters: readonly KafkaRecord[]) {
  const aborted = spansOf(log, log.highWatermark).filter(({ end }) => end?.ending === 'Abort');
  const abortedOffsets = new Set(aborted.flatMap(({ records }) => records.map(({ offset }) => offset)));

  for (const record of readRecords(log)) {
    const { offset } = record;
    const name = model.nameOf(target, offset);
    const { highestCount, sentTypes } = model.historyOf(target, offset);
    const ownLetters = letters.filter((letter) => headerOf(letter, 'offset') === `${offset}`);

    if (model.group.isReadCommitted && abortedOffsets.has(offset)) {
      demand(highestCount + ownLetters.length === 0, () => `${name} is aborted, but was delivered or is a dead letter`);
      world.count('aborted record withheld');
    } else if (ownLetters.length > 0) {
      for (const letter of ownLetters) checkLetter(world, model, target, record, letter);
    } else if (offset >= modelOf(target).deletedTo && !mayEndWithoutLetter(world, model, target, offset)) {
      const past = `delivery count ${highestCount}, acknowledgements [${[...sentTypes].join()}]`;
      return `${name} is neither accepted, nor in the queue, nor delivered again: ${past}`;
    }
  }
  return undefined;
}

function checkLetter(world: ShareWorld, model: ShareModel, target: Target, record: KafkaRecord, letter: KafkaRecord): void {
  const { offset } = record;
  const name = model.nameOf(target, offset);
  const isRejected = model.historyOf(target, offset).sentTypes.has(AcknowledgeType.REJECT);
  const isAtLimit = Number(headerOf(letter, 'delivery.count')) === model.group.deliveryLimit;
  demand(
    isRejected || (isAtLimit && model.mayHaveReachedLimit(target, offset)),
    () => `${name} is a dead letter without a cause`,
  );
  world.count(isRejected ? 'dead letter after a rejection' : 'dead letter at the delivery limit');

  // A broker that cannot read the record writes only the headers.
  if (letter.value === null) return;
  demand(model.group.copiesRecords && record.value?.equals(letter.value) === true, () => `${name} has a wrong copy in the queue`);
  world.count('dead letter with a copy');
}

function mayEndWithoutLetter(world: ShareWorld, model: ShareModel, target: Target, offset: number): boolean {
  const { sentTypes, confirmed, hasLastLockExpired, isLetterDropped, firstFetchedAtMs } = model.historyOf(target, offset);
  if (sentTypes.has(AcknowledgeType.ACCEPT)) return true;

  const mayBeAtLimit = model.mayHaveReachedLimit(target, offset);
  if (!mayBeAtLimit && !sentTypes.has(AcknowledgeType.REJECT)) return false;
  if (model.group.queue === undefined) return true;

  // If the end of the last delivery cannot be stored before its lock expires, Apache Kafka archives the record without a letter.
  if (mayBeAtLimit && confirmed === undefined && !hasLastLockExpired) return true;
  return isLetterDropped || firstFetchedAtMs <= world.lastDiskFailureMs;
}

function readRecords(log: Log): readonly KafkaRecord[] {
  if (log.isDormant) return [];
  const batches = [...batchesBetween(log, 0, log.highWatermark)].filter(({ isControl }) => !isControl);
  return batches.flatMap((batch) => decodeBatchRecords(batch)).filter(({ offset }) => offset >= log.logStartOffset);
}

function headerOf({ headers }: KafkaRecord, name: string): string | undefined {
  return headers.find(({ key }) => key === `__dlq.errors.${name}`)?.value?.toString();
}
