/** Lets both console consumers read the same random topics, and compares their records and commits. */
import type { Said } from '../apache-kafka/tool-server.ts';
import {
  byPartition,
  codecsOf,
  commitLines,
  type Commits,
  commitsOf,
  type Comparison,
  createTopic,
  differenceOf,
  fillTopic,
  FORMAT,
  type IsolationLevel,
  linesOf,
  pick,
  type Printed,
  protocolsOf,
  readTopic,
  recordsIn,
  runOurs,
  runTheirs,
  type Trait,
} from './topics.ts';

const LEVELS = ['read_committed', 'read_uncommitted'] as const;
/** For calls that end by `--max-messages`. */
const PATIENCE_MS = 30_000;
/** For calls that end by `--timeout-ms`. If a consumer has not finished, as on a busy machine, both get the next timeout. */
const TIMEOUTS_MS = [1000, 5000, 20_000];
/** Java's consumer waits for its last fetch before it ends. */
const QUICK_END = ['--command-property', 'fetch.max.wait.ms=50'];
/** Timestamps that are years apart would otherwise start new segments, and a fetch ends with its segment. */
const ONE_SEGMENT = `segment.ms=${2 ** 50}`;
const COMPACTED = ['cleanup.policy=compact', 'min.cleanable.dirty.ratio=0', 'segment.ms=1200000'];

interface Shape {
  readonly name: string;
  readonly partitionCount: number;
  readonly configs: readonly string[];
  readonly traits: readonly Trait[];
}

interface Topic extends Shape {
  readonly records: Readonly<Record<IsolationLevel, readonly Printed[]>>;
}

interface Read extends Said {
  readonly records: readonly Printed[];
  readonly commits: Commits;
}

/** The results of Apache Kafka's consumer and of Blumfeld's. */
type Reads = readonly [Read, Read];

let groupCount = 0;

function shapesOf(comparison: Comparison): Shape[] {
  const { below, cluster } = comparison;
  const appendTime = 'message.timestamp.type=LogAppendTime';
  const sometimes = <T>(value: T): T[] => (below(2) === 0 ? [value] : []);
  const older = (version: string, configs: readonly string[]): Shape => ({
    name: `format-${version}`,
    partitionCount: 1,
    configs: [ONE_SEGMENT, `message.format.version=${version}`, ...configs],
    traits: ['old-format', 'deleted'],
  });
  return [
    { name: 'mixed-single', partitionCount: 1, configs: [ONE_SEGMENT], traits: ['transactions', 'deleted'] },
    { name: 'mixed-open', partitionCount: 2 + below(3), configs: [ONE_SEGMENT], traits: ['transactions', 'open'] },
    {
      name: 'mixed-appended',
      partitionCount: 1 + below(3),
      configs: [ONE_SEGMENT, appendTime],
      traits: ['transactions', ...sometimes('deleted' as const), ...sometimes('open' as const)],
    },
    {
      name: 'compacted',
      partitionCount: 1 + below(2),
      configs: COMPACTED,
      traits: ['transactions', 'compacted'],
    },
    // Format 0 has no timestamps. Later releases ignore this config.
    ...(cluster.isAtLeast('3.0') ? [] : [older('0.9.0', []), older('0.10.0', sometimes(appendTime))]),
  ];
}

async function write(comparison: Comparison, shape: Shape): Promise<Topic> {
  const { name, partitionCount, configs, traits } = shape;
  const codecs = codecsOf(comparison.cluster).filter((codec) => codec !== 'zstd' || !traits.includes('old-format'));
  await createTopic(comparison, name, partitionCount, configs);
  await fillTopic(comparison, name, codecs, traits);
  const committed = await readTopic(comparison, name, 'read_committed');
  const all = await readTopic(comparison, name, 'read_uncommitted');
  if (committed.length === 0) throw new Error(`${name} has no committed records`);
  return { ...shape, records: { read_committed: committed, read_uncommitted: all } };
}

/** Runs both consumers at once. With `group`, each of them has a group of its own. */
async function readBoth(comparison: Comparison, args: readonly string[], timeoutMs: number, group?: string): Promise<Reads> {
  const common = [...args, ...FORMAT, ...QUICK_END, '--timeout-ms', String(timeoutMs)];
  const argsOf = (side: string): string[] => (group === undefined ? common : [...common, '--group', `${group}-${side}`]);
  const [theirs, ours] = await Promise.all([
    runTheirs(comparison, 'console-consumer', argsOf('java')),
    runOurs(comparison, 'console-consumer', argsOf('blumfeld')),
  ]);
  const readOf = async (said: Said, side: string): Promise<Read> => ({
    ...said,
    records: byPartition(recordsIn(said.stdout)),
    commits: group === undefined ? new Map() : await commitsOf(comparison, `${group}-${side}`),
  });
  return [await readOf(theirs, 'java'), await readOf(ours, 'blumfeld')];
}

/** Lets both consumers end by their timeout, after `count` records. With `hasGroup`, they commit. */
async function readToEnd(comparison: Comparison, args: readonly string[], count: number, hasGroup: boolean): Promise<Reads> {
  const isLate = ({ code, records, commits }: Read): boolean =>
    code === 0 && (records.length < count || (hasGroup && commits.size === 0));
  for (let attempt = 0; ; attempt++) {
    const reads = await readBoth(comparison, args, TIMEOUTS_MS[attempt] ?? 0, hasGroup ? `group-${++groupCount}` : undefined);
    if (attempt === TIMEOUTS_MS.length - 1 || !reads.some(isLate)) return reads;
  }
}

const linesIn = (records: readonly Printed[]): string[] => records.map(({ line }) => line);

const exitFault = ([theirs, ours]: Reads): string | undefined =>
  theirs.code === 0 && ours.code === 0
    ? undefined
    : `Apache Kafka: exit code ${theirs.code}: ${theirs.stderr}\nBlumfeld: exit code ${ours.code}: ${ours.stderr}`;

/** `count` ensures that two consumers do not agree because both have failed. */
function faultOf(reads: Reads, count: number, arrange = (read: Read) => linesIn(read.records)): string | undefined {
  const [theirs, ours] = reads;
  return (
    exitFault(reads) ??
    (theirs.records.length === count ? undefined : `Apache Kafka printed ${theirs.records.length} of ${count} records`) ??
    differenceOf('the records', arrange(theirs), arrange(ours)) ??
    differenceOf('the commits', commitLines(theirs.commits), commitLines(ours.commits))
  );
}

/**
 * Timing decides from which partitions a consumer takes its first records, and whether it has seen the gap after the last one. So
 * this checks what holds for Java's consumer: it has printed the first records of each partition, and its group continues with
 * exactly the others.
 */
function partialFault(topic: Topic, level: IsolationLevel, printed: readonly Printed[], commits: Commits): string | undefined {
  for (let partition = 0; partition < topic.partitionCount; partition++) {
    const all = topic.records[level].filter((record) => record.partition === partition);
    const own = printed.filter((record) => record.partition === partition);
    const commit = commits.get(`${topic.name}-${partition}`) ?? 0;
    const committed = all.filter(({ offset }) => offset < commit);
    const fault = differenceOf(`the records before commit ${commit} of partition ${partition}`, linesIn(committed), linesIn(own));
    if (fault !== undefined) return fault;
  }
  return undefined;
}

/** A group reads some of the records, and then the others. */
async function inTwoCalls(comparison: Comparison, topic: Topic, level: IsolationLevel, protocol: string): Promise<void> {
  const total = topic.records[level].length;
  const first = 1 + comparison.below(total);
  const args = [
    '--topic',
    topic.name,
    '--from-beginning',
    '--isolation-level',
    level,
    '--command-property',
    `group.protocol=${protocol}`,
  ];
  const isOneFetch = topic.partitionCount === 1 && topic.configs.includes(ONE_SEGMENT);
  await comparison.check(`a group with ${args.join(' ')} --max-messages ${first}, then the rest`, async () => {
    const group = `group-${++groupCount}`;
    const printed: Printed[][] = [[], []];
    for (const count of [first, total - first].filter((one) => one > 0)) {
      const reads = await readBoth(comparison, [...args, '--max-messages', String(count)], PATIENCE_MS, group);
      const fault = isOneFetch ? faultOf(reads, count) : exitFault(reads);
      if (fault !== undefined) return fault;
      for (const [side, { records, commits }] of reads.entries()) {
        printed[side]?.push(...records);
        const own =
          records.length === count
            ? partialFault(topic, level, printed[side] ?? [], commits)
            : `${records.length} of ${count} records were printed`;
        if (own !== undefined) return `${side === 0 ? "Apache Kafka's" : "Blumfeld's"} consumer: ${own}`;
      }
    }
    return undefined;
  });
}

/** Both consumers end after `count` records. */
async function counted(comparison: Comparison, args: readonly string[], count: number): Promise<void> {
  const all = [...args, '--max-messages', String(count)];
  await comparison.check(all.join(' '), async () => faultOf(await readBoth(comparison, all, PATIENCE_MS), count));
}

/** Reads one partition from a random offset, which may be in a batch, in a transaction or in a gap. */
async function fromOffset(comparison: Comparison, topic: Topic, level: IsolationLevel): Promise<void> {
  const { partition, offset: last } = pick(comparison, topic.records[level]);
  const records = topic.records[level].filter((record) => record.partition === partition);
  const first = topic.records.read_uncommitted.find((record) => record.partition === partition)?.offset ?? 0;
  const offset = first + comparison.below(last - first + 1);
  const args = ['--topic', topic.name, '--partition', String(partition), '--offset', String(offset), '--isolation-level', level];
  await counted(comparison, args, records.filter((record) => record.offset >= offset).length);
}

async function toEnd(comparison: Comparison, args: readonly string[], count: number, hasGroup: boolean): Promise<void> {
  // The output does not name the topic, so the records of several topics have no order that could be compared.
  const arrange = args.includes('--include') ? ({ stdout }: Read) => linesOf(stdout).toSorted() : undefined;
  await comparison.check(`${hasGroup ? 'a group with ' : ''}${args.join(' ')} until the timeout`, async () =>
    faultOf(await readToEnd(comparison, args, count, hasGroup), count, arrange),
  );
}

export async function compareConsumers(comparison: Comparison): Promise<void> {
  const topics: Topic[] = [];
  for (const shape of shapesOf(comparison)) topics.push(await write(comparison, shape));
  const protocols = protocolsOf(comparison.cluster);
  for (const [index, topic] of topics.entries()) {
    const levels = topic.traits.includes('transactions') ? LEVELS : [pick(comparison, LEVELS)];
    for (const [turn, level] of levels.entries())
      await inTwoCalls(comparison, topic, level, protocols[(index + turn) % protocols.length] ?? '');
    const level = pick(comparison, LEVELS);
    await counted(
      comparison,
      ['--topic', topic.name, '--from-beginning', '--isolation-level', level],
      topic.records[level].length,
    );
    await fromOffset(comparison, topic, level === 'read_committed' ? 'read_uncommitted' : 'read_committed');
  }

  const [single, open] = topics as [Topic, Topic];
  const ofSingle = ['--topic', single.name, '--partition', '0'];
  const singleCount = single.records.read_uncommitted.length;
  await counted(comparison, [...ofSingle, '--offset', 'earliest', '--formatter-property', 'print.epoch=true'], singleCount);
  // The first offset is deleted, and the other one does not exist yet.
  const outside = pick(comparison, ['0', '1000000']);
  await counted(comparison, [...ofSingle, '--offset', outside, '--command-property', 'auto.offset.reset=earliest'], singleCount);

  const included = topics.filter(({ name }) => name !== open.name && /^(?:mixed-.*|compacted)$/.test(name));
  for (const protocol of protocols) {
    const level = pick(comparison, LEVELS);
    const common = ['--isolation-level', level, '--command-property', `group.protocol=${protocol}`];
    const count = included.reduce((sum, { records }) => sum + records[level].length, 0);
    await toEnd(comparison, ['--include', 'mixed-[as].*|compacted|open', '--from-beginning', ...common], count, true);
  }
  const ofOpen = ['--topic', open.name, '--isolation-level', 'read_committed'];
  await toEnd(comparison, [...ofOpen, '--from-beginning'], open.records.read_committed.length, comparison.below(2) === 0);
  await toEnd(comparison, ofOpen, 0, true);
}
