/** The catalogue of events. Each one strikes while the application writes. */
import { addPartitions } from '../admin/topic-changes.ts';
import { partitionOf } from '../client/partitioner.ts';
import { topicsOf } from '../client/metadata.ts';
import type { FaultFrequency, FaultPoint } from '../lab/faults.ts';
import { COMMITS, OF_MEMBERS } from './requests.ts';
import type { Quiet } from './run.ts';
import type { InputRecord } from './setup.ts';
import type { Trial } from './trial.ts';

/** A commit that comes before its write gets through in this time. */
const EARLY_COMMIT_MS = 700;
/** The default of `auto.commit.interval.ms`. */
const AUTO_COMMIT_MS = 5000;
const SLOW_MS = 1000;
const RESTART_MS = 500;
const REFRESH_MS = 60_000;
export const WHILE_WRITING = 'while a write was under way';
/** No decoder accepts these bytes: no text, no JSON, no schema id, no message of Protobuf. */
const BAD_VALUE = Buffer.from([0xff, 0xfe, 0x00, 0xff, 0x80, 0xc1, 0x00, 0xff]);

export interface Moment {
  readonly trial: Trial;
  /** The records that a service got before the event. */
  readonly before: readonly InputRecord[];
  /** The records that it gets afterwards. */
  readonly after: readonly InputRecord[];
  /** The time for which a held request waits before the process is killed. */
  readonly holdMs: number;
  /** Lets the held request continue. */
  release(): void;
}

/** What happens to the request that marks the moment. */
export interface Strike {
  /** The first of these APIs that the application uses. */
  readonly apis: readonly string[];
  /** What happens, for people, if the event has several faults. */
  readonly about?: string;
  /** `isAckedByAll`: whether producers wait until the leader's followers have the record, too. */
  fault(point: FaultPoint, isAckedByAll: boolean): FaultFrequency;
}

export interface Event {
  readonly name: string;
  /** What happens, for people. */
  readonly about: string;
  /** Whether the event only happens to services. */
  readonly needsInput?: true;
  /** The signal with which the event ends the process. Such events do not happen to tests. */
  readonly stop?: NodeJS.Signals;
  /** Whether each topic gets a run, because each may have its own producer and its own handling of errors. */
  readonly strikesEachTopic?: true;
  /** Whether Kafka Streams refuses to go on after the event if it has internal topics, whatever the application does. */
  readonly breaksState?: true;
  /** Whether the event happens to members of groups. */
  readonly needsMembers?: true;
  /** Several faults share a run. They are taken apart only if the application does not survive them. */
  readonly strikes: readonly Strike[];
  /** Runs when the request has been hit. */
  happen?(moment: Moment): Promise<void>;
  /** Runs between the two parts of the input, after the application has finished the first. Returns the records that follow. */
  pass?(moment: Moment): Promise<readonly InputRecord[]>;
  /** Whether the application has to report the event, so that tests may fail. */
  readonly isVisible?: true;
  /** Whether the input has one more record than without the event, which may have results of its own. */
  readonly hasMoreInput?: true;
  /** Whether this record cannot be read, so that its result may be an error. */
  readonly isUnreadable?: true;
}

/** An application that writes no records commits offsets while it works. */
const WORK: readonly Strike[] = [{ apis: ['Produce', ...COMMITS], fault: (point) => point.hold() }];
const onWrite = (fault: Strike['fault']): readonly Strike[] => [{ apis: ['Produce'], fault }];

export const EVENTS: readonly Event[] = [
  {
    name: 'killed',
    about: `the process ended ${WHILE_WRITING}, and was started again`,
    stop: 'SIGKILL',
    strikesEachTopic: true,
    strikes: WORK,
    happen: (moment) => replace(moment, 'SIGKILL'),
  },
  {
    name: 'deployed',
    about: `the process got SIGTERM ${WHILE_WRITING}, and was started again`,
    stop: 'SIGTERM',
    strikes: WORK,
    happen: (moment) => replace(moment, 'SIGTERM'),
  },
  {
    name: 'session-ends',
    about: 'the group removed its members while they worked, as after a long pause',
    needsInput: true,
    needsMembers: true,
    strikes: WORK,
    async happen({ trial }) {
      await trial.expelAll();
    },
  },
  {
    name: 'lost-answer',
    about: 'a write was stored, but its connection broke before the answer',
    strikesEachTopic: true,
    strikes: onWrite((point) => point.after().disconnect()),
  },
  {
    name: 'record-twice',
    about: 'an input record arrived a second time',
    needsInput: true,
    hasMoreInput: true,
    strikes: WORK,
    async happen({ trial, before }) {
      await trial.feed(before.slice(0, 1));
    },
  },
  {
    name: 'bad-record',
    about: 'an input record arrived that cannot be decoded',
    needsInput: true,
    hasMoreInput: true,
    isUnreadable: true,
    strikes: WORK,
    async happen({ trial, after }) {
      // Records with this key follow, so that a partition that stays blocked is noticed.
      for (const one of after.slice(0, 1))
        await trial.feed([{ ...one, value: BAD_VALUE, decoded: { ...one.decoded, value: undefined } }]);
    },
  },
  {
    name: 'refused-write',
    about: 'the broker refused a write with TOPIC_AUTHORIZATION_FAILED, once',
    isVisible: true,
    strikesEachTopic: true,
    strikes: onWrite((point) => point.error('TOPIC_AUTHORIZATION_FAILED')),
  },
  {
    name: 'more-partitions',
    about: 'the input topic got one more partition, with records in it',
    needsInput: true,
    breaksState: true,
    strikes: WORK,
    pass: ({ trial, after }) => widen(trial, after),
  },
  {
    name: 'leader-dies',
    about: 'the leader died after a write, before its followers had the records',
    strikesEachTopic: true,
    strikes: onWrite((point, isAckedByAll) => (isAckedByAll ? point.disconnect() : point.pretend())),
  },
  {
    name: 'broker-restarts',
    about: 'the connection of a write broke, and the broker was away for half a second',
    strikes: [{ apis: ['Produce', ...COMMITS], fault: (point) => point.disconnect() }],
    happen: ({ trial }) => trial.restartBroker(RESTART_MS),
  },
  {
    name: 'second-instance',
    about: 'a second process of the application joined while the first one worked',
    needsInput: true,
    strikes: WORK,
    happen: ({ trial, release }) => trial.startSecond(release),
  },
  {
    name: 'idle-week',
    about: 'nothing arrived for eight days, so that transactional ids expired',
    needsInput: true,
    strikes: WORK,
    async pass({ trial, after }) {
      await trial.broker.time.advance('8d', { keepMembers: true });
      return after;
    },
  },
  {
    name: 'rough-weather',
    about: 'leaders and coordinators moved, and answers were late or lost',
    strikes: [
      {
        apis: ['Produce'],
        about: 'the leader of a partition moved during a write',
        fault: (point) => point.error('NOT_LEADER_OR_FOLLOWER'),
      },
      { apis: COMMITS, about: 'the coordinator moved during a commit', fault: (point) => point.error('NOT_COORDINATOR') },
      { apis: ['Produce'], about: 'a disk failed during a write', fault: (point) => point.error('KAFKA_STORAGE_ERROR') },
      { apis: COMMITS, about: 'the answer to a commit was lost', fault: (point) => point.after().disconnect() },
      { apis: ['Produce'], about: 'a write took a second', fault: (point) => point.after().delay(SLOW_MS) },
    ],
  },
];

/**
 * Clients look for new partitions only every few minutes, or after this error. They may ignore the error during a rebalance, and
 * some of them only read the partitions after a rebalance.
 */
async function showPartitions({ broker }: Trial, topic: string, groups: readonly string[]): Promise<void> {
  const fault = broker.faults.on('Fetch', { topic }).error('NOT_LEADER_OR_FOLLOWER').everyTime();
  try {
    await broker.waitFor({ request: 'Metadata', topic }, { timeoutMs: REFRESH_MS });
  } finally {
    // Otherwise, an application that does not look for partitions could not read any more.
    fault.remove();
  }
  for (const group of groups) await broker.rebalance(group);
}

/** Adds a partition to each input topic, and moves the records of some keys there. */
async function widen(trial: Trial, after: readonly InputRecord[]): Promise<readonly InputRecord[]> {
  const counts = new Map<string, number>();
  const { groups } = await trial.lag();
  for (const { name, partitions } of await topicsOf(trial.kafka, [...new Set(after.map(({ topic }) => topic))])) {
    counts.set(name, partitions.length);
    await addPartitions(name, partitions.length + 1, trial.kafka);
    // Clients that wait for records get the error after the next ones. The run may end before.
    void showPartitions(trial, name, groups).catch(() => undefined);
  }
  const last = new Map(after.map((one) => [one.topic, one]));
  return after.map((one) => {
    const { topic, key, partition } = one;
    const [count, example] = [counts.get(topic) ?? 1, last.get(topic)];
    // All records of a key move, as in clients that know the new partition.
    const moves = key === null ? one === example : partitionOf(key, count + 1) === count || example?.key?.equals(key) === true;
    return { ...one, partition: moves ? count : (partition ?? (key === null ? 0 : partitionOf(key, count))) };
  });
}

/** Returns the API whose request marks the moment; undefined if the application uses none of them. */
export const apiOf = ({ apis }: Pick<Strike, 'apis'>, counts: Quiet['counts']): string | undefined =>
  apis.find((api) => (counts.get(api) ?? 0) > 0);

export const canStrike = ({ strikes, needsMembers }: Event, { counts }: Pick<Quiet, 'counts'>): boolean =>
  strikes.some((strike) => apiOf(strike, counts) !== undefined) &&
  (needsMembers !== true || OF_MEMBERS.some((api) => counts.has(api)));

/** Ends the process while its request is held, and starts another one. */
async function replace({ trial, release, holdMs }: Moment, signal: NodeJS.Signals): Promise<void> {
  if (signal === 'SIGKILL') await trial.pause(holdMs);
  const isEnding = trial.kill(signal);
  // An application that ends at once leaves the write behind. Others wait for its answer.
  const hasEnded =
    signal === 'SIGKILL' || (await Promise.race([isEnding.then(() => true), trial.pause(EARLY_COMMIT_MS)])) === true;
  if (!hasEnded) release();
  await isEnding;
  // The broker may not have noticed yet that the connection is closed.
  for (const fault of trial.broker.faults.list()) fault.drop();
  await trial.startAgain();
}

/** Returns how long a write is held before a kill. An early commit on a timer may take a whole interval. */
export function holdMsOf({ commitDelayMs }: Quiet): number {
  return EARLY_COMMIT_MS + (commitDelayMs > EARLY_COMMIT_MS ? AUTO_COMMIT_MS : 0);
}
