/**
 * Fetch, versions 0 to 3: the records are converted to message format 0 (versions 0 and 1) or 1.
 *
 * In versions 0 to 2, a partition whose first batch exceeds its limit gets no records, or the beginning of this batch. From it,
 * old clients see that they have to increase the limit. The batch is converted before it is cut, as if the topic had an older
 * `message.format.version`, because these clients misread the beginning of a batch in format 2.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { olderRecords } from '../../wire/record/down-conversion.ts';
import type { Bytes } from '../../wire/writer.ts';
import { type Context, type Handler, NO_REPLY, type Reply, type Request, type Response } from '../context.ts';

type Wanted = Request<'fetch'>['topics'][number]['partitions'][number];
type Answer = Response<'fetch'>['responses'][number]['partitions'][number];

const WHOLE_BATCH_FROM_VERSION = 3;
const TIMESTAMPS_FROM_VERSION = 2;
const NOTHING = Buffer.alloc(0);

type Read = (partition: Wanted) => Promise<Answer | undefined>;

export async function olderFetch(request: Request<'fetch'>, context: Context, fetch: Handler<'fetch'>): Promise<Reply<'fetch'>> {
  const reply = await fetch(request, context);
  if (reply === NO_REPLY) return reply;
  const wanted = new Map(
    request.topics.flatMap(({ topic, partitions }) => partitions.map((one) => [`${topic}/${one.partition}`, one] as const)),
  );
  const responses = [];
  for (const { topic = '', partitions } of reply.responses) {
    const readAlone: Read = async (partition) => {
      const alone = await fetch({ ...request, maxWaitMs: 0, topics: [{ topic, topicId: '', partitions: [partition] }] }, context);
      return alone === NO_REPLY ? undefined : alone.responses[0]?.partitions[0];
    };
    const answers: Answer[] = [];
    for (const answer of partitions)
      answers.push(await converted(answer, wanted.get(`${topic}/${answer.partitionIndex}`), context, readAlone));
    responses.push({ topic, partitions: answers });
  }
  return { ...reply, responses };
}

async function converted(answer: Answer, wanted: Wanted | undefined, context: Context, readAlone: Read): Promise<Answer> {
  if (wanted === undefined || answer.records === null || answer.errorCode !== ErrorCode.NONE) return answer;
  const { apiVersion, olderRelease } = context;
  const { partitionMaxBytes: maxBytes, fetchOffset } = wanted;
  const mayBeTorn = apiVersion < WHOLE_BATCH_FROM_VERSION && olderRelease?.behaviour.returnsTornBatch === true;
  let stored = await bytesOf(answer.records);
  // The response contains a batch that exceeds the limit only for the first partition.
  if (stored.length === 0 && mayBeTorn && maxBytes > 0 && fetchOffset < answer.highWatermark)
    stored = await bytesOf((await readAlone(wanted))?.records ?? NOTHING);
  if (stored.length === 0) return answer;
  const isTooLarge = apiVersion < WHOLE_BATCH_FROM_VERSION && stored.length > maxBytes;
  if (isTooLarge && !mayBeTorn) return { ...answer, records: NOTHING };
  const magic = apiVersion < TIMESTAMPS_FROM_VERSION ? 0 : 1;
  const { error, records } = olderRecords(stored, magic, Number(fetchOffset), olderRelease?.behaviour);
  if (error !== ErrorCode.NONE)
    return { partitionIndex: answer.partitionIndex, errorCode: error, highWatermark: -1, records: NOTHING };
  return { ...answer, records: isTooLarge ? records.subarray(0, Math.max(0, maxBytes)) : records };
}

async function bytesOf(records: Bytes): Promise<Buffer> {
  if (Buffer.isBuffer(records)) return records;
  if (!('hold' in records)) return Buffer.concat(records);
  const held = records.hold();
  try {
    const bytes = Buffer.alloc(records.length);
    await held.file.readLater(bytes, records.position);
    return bytes;
  } finally {
    held.giveBack();
  }
}
