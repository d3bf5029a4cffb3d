/**
 * Masks the first records of each topic before anything is written, to refuse flags that miss their
 * aim. The copy itself learns nothing from it.
 */
import { Unmaskable, UnsafeCopy } from '../../copy/masking/errors.ts';
import { isException, type MaskedField } from '../../copy/masking/masked-field.ts';
import { type CopyOptions, RecordCopier } from '../../copy/records.ts';
import type { TargetSchemas } from '../../copy/schemas.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { Failure } from '../client/failure.ts';
import type { TopicRecord } from '../client/record-format.ts';
import type { CopyRange, RangeReader } from './ranges.ts';

/** The records of each topic that are read at least, unless it has fewer. */
export const TRIAL_RECORD_COUNT = 300;

const UNCHANGED_SCHEMA_IDS: TargetSchemas = { resolveTargetId: (id) => Promise.resolve(id) };

type TrialOptions = Omit<CopyOptions, 'getTargetSchemas'>;

export const describeRecordProblem = ({ topic, partition, record }: TopicRecord, error: Error) =>
  `at offset ${record.offset} of ${formatPartitionName(topic, partition)}, ${error.message}`;

class TopicTrial {
  readonly topic: string;
  readonly foundFields = new Set<MaskedField>();
  recordCount = 0;
  firstMaskProblem: string | undefined;
  readonly #copier: RecordCopier;

  constructor(topic: string, options: TrialOptions) {
    this.topic = topic;
    this.#copier = new RecordCopier({
      ...options,
      getTargetSchemas: () => Promise.resolve(UNCHANGED_SCHEMA_IDS),
    });
  }

  async add(topicRecord: TopicRecord): Promise<void> {
    this.recordCount++;
    try {
      const { masked } = await this.#copier.copyRecord(topicRecord);
      for (const place of masked?.findings.namedPlaces ?? []) {
        for (const field of place.foundFields) this.foundFields.add(field);
      }
    } catch (error) {
      if (error instanceof UnsafeCopy) {
        throw new Failure(`Nothing was copied: ${describeRecordProblem(topicRecord, error)}`);
      }
      if (!(error instanceof Unmaskable)) throw error;
      this.firstMaskProblem ??= describeRecordProblem(topicRecord, error);
    }
  }
}

/** Throws a Failure if no record has the field of a mask, or if a topic would have no mask at all. */
export async function runTrial(
  ranges: readonly CopyRange[],
  readRange: RangeReader,
  options: TrialOptions,
): Promise<void> {
  const { fields } = options;
  if (fields.length === 0) return;

  const masks = fields.filter((field) => !isException(field));
  const readerByTrial = new Map(
    ranges.map((range) => [new TopicTrial(range.topic.name, options), readRange(range)]),
  );
  const allTrials = [...readerByTrial.keys()];
  const listMissingMasks = (): MaskedField[] =>
    masks.filter((mask) => !allTrials.some(({ foundFields }) => foundFields.has(mask)));
  const hidesSomething = ({ foundFields }: TopicTrial): boolean =>
    masks.length < fields.length || foundFields.size > 0;

  await readInTurns(
    readerByTrial,
    (trial) =>
      trial.recordCount >= TRIAL_RECORD_COUNT &&
      hidesSomething(trial) &&
      listMissingMasks().length === 0,
  );

  const trials = allTrials.filter(({ recordCount }) => recordCount > 0);
  if (trials.length > 0) refuseMissingMasks(listMissingMasks(), trials);

  const unmaskedTrial = trials.find((trial) => !hidesSomething(trial));
  if (unmaskedTrial !== undefined) {
    const { topic, firstMaskProblem } = unmaskedTrial;
    const problem =
      firstMaskProblem === undefined
        ? `no record has ${formatPaths(masks)}; add a --mask for its own fields, or copy it separately if it needs none`
        : `no record that can be masked has ${formatPaths(masks)}: ${firstMaskProblem}`;
    throw new Failure(`Nothing was copied: in topic ${topic}, ${problem}`);
  }
}

/** The first topic may be large, and lack the field of a mask. */
async function readInTurns(
  readerByTrial: ReadonlyMap<TopicTrial, ReturnType<RangeReader>>,
  isComplete: (trial: TopicTrial) => boolean,
): Promise<void> {
  const remainingReaders = new Map(readerByTrial);
  while (remainingReaders.size > 0) {
    for (const [trial, reader] of remainingReaders) {
      const batch = isComplete(trial) ? await reader.return() : await reader.next();
      if (batch.done === true) remainingReaders.delete(trial);

      for (const topicRecord of batch.value ?? []) {
        if (isComplete(trial)) break;
        await trial.add(topicRecord);
      }
      // Until its next turn, the reader would keep all that was read ahead of its topic.
      if (isComplete(trial)) await reader.return();
    }
  }
}

const formatPaths = (masks: readonly MaskedField[]): string =>
  masks.map(({ pathText }) => pathText).join(' or ');

function refuseMissingMasks(masks: readonly MaskedField[], trials: readonly TopicTrial[]): void {
  if (masks.length === 0) return;

  const [problem] = trials.flatMap(({ firstMaskProblem }) => firstMaskProblem ?? []);
  throw new Failure(
    problem === undefined
      ? `No record has ${formatPaths(masks)}, so nothing was copied; check the name`
      : `No record that can be masked has ${formatPaths(masks)}, so nothing was copied: ${problem}`,
  );
}
