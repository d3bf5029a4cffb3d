/**
 * DescribeLogDirs, versions 1 to 5 (KIP-113, KIP-827, KIP-1066): returns the log directories with their disk space and replicas.
 *
 * - Null topics stand for all partitions.
 * - An offline directory is listed with KAFKA_STORAGE_ERROR and without replicas.
 * - A replica that is being moved is listed in both directories. In the new directory it is a future replica, with its lag.
 * - Cordoned directories are marked from version 5 on (KIP-1066).
 */
import type { Stepwise } from '../basics/stepwise.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { groupedBy } from '../basics/grouped-by.ts';
import type { Context, Request, Response } from './context.ts';
import { sliced } from './shared/sliced.ts';

type Directory = Context['logDirectories'][number];
type Result = Response<'describeLogDirs'>['results'][number];
type PartitionInDirectory = Result['topics'][number]['partitions'][number];

/** The lag of a future replica whose current replica is offline. */
const NO_LAG = -1;

export const describeLogDirs = sliced<'describeLogDirs'>(function* (request, context) {
  const wanted = wantedBy(request);
  const results: Result[] = [];
  for (const directory of context.logDirectories) results.push(yield* describe(directory, wanted, context));
  return { throttleTimeMs: 0, results };
});

type Wanted = (topic: string, index: number) => boolean;

function wantedBy(request: Request<'describeLogDirs'>): Wanted {
  if (request.topics === null) return () => true;
  const places = request.topics.flatMap(({ topic, partitions }) => partitions.map((index) => `${topic}/${index}`));
  const wanted = new Set(places);
  return (topic, index) => wanted.has(`${topic}/${index}`);
}

function* describe(directory: Directory, wanted: Wanted, context: Context): Stepwise<Result> {
  if (directory.failure !== undefined) return { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, logDir: directory.path, topics: [] };
  let space: { readonly totalBytes: number; readonly usableBytes: number };
  try {
    space = directory.space();
  } catch {
    return { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, logDir: directory.path, topics: [] };
  }
  const found: (PartitionInDirectory & { readonly topic: string })[] = [];
  for (const partition of Array.from(context.partitions.in(directory))) {
    yield;
    const { topic, index } = partition;
    if (partition.failure !== ErrorCode.NONE || !wanted(topic, index)) continue;
    found.push({ topic, partitionIndex: index, partitionSize: partition.log.sizeInBytes, offsetLag: 0, isFutureKey: false });
  }
  for (const copy of directory.futures()) {
    const { topic, partition: index } = copy;
    if (!wanted(topic, index)) continue;
    const partition = context.partitions.find(topic, index);
    const lag = partition?.failure === ErrorCode.NONE ? partition.log.logEndOffset - copy.logEndOffset : NO_LAG;
    found.push({ topic, partitionIndex: index, partitionSize: copy.sizeInBytes, offsetLag: lag, isFutureKey: true });
  }
  return {
    errorCode: ErrorCode.NONE,
    logDir: directory.path,
    topics: [...groupedBy(found, ({ topic }) => topic)].map(([name, partitions]) => ({ name, partitions })),
    isCordoned: directory.isCordoned,
    ...space,
  };
}
