/**
 * Flips a bit in a stored batch, or lowers the limits below all batches, under a running broker. The directory is Apache Kafka's,
 * with every codec, transactions, and the topics of all coordinators. `SEED` replays a run.
 */
import { expect } from 'chai';
import { getErrorMessage } from '../../src/basics/thrown.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { BATCH_HEADER_BYTES, LENGTH_POSITION, MAGIC_POSITION, parseBatches } from '../../src/wire/record-batch.ts';
import { errorCodeOf } from '../../src/wire/refusal.ts';
import { CLUSTER_METADATA_TOPIC, OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '../../src/wire/topic-name.ts';
import { flipBits } from '../log/log-fixture.ts';
import type { FakeFiles } from '../sim/fake-files.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import { filesBelow, GOLDEN_NOW, goldenDisk } from '../support/golden-disk.ts';
import { SEED, THOROUGH } from '../support/property.ts';
import { DATA, SmallWorld, waitUntil, within } from './small-world.ts';

const CASES_PER_TOPIC = THOROUGH ? 60 : 3;
const USER_TOPICS = ['plain', 'codecs', 'txn', 'keyed'];
const TOPICS = [...USER_TOPICS, OFFSETS_TOPIC, TRANSACTION_TOPIC, SHARE_STATE_TOPIC];
const SETTINGS = { 'log.cleaner.dedupe.buffer.size': '2097152', 'log.retention.ms': '-1' };
const REFUSED = 'refused';

async function startWorld(files: FakeFiles): Promise<SmallWorld> {
  const world = new SmallWorld(files, 1, GOLDEN_NOW);
  await world.start(SETTINGS);
  return world;
}

/** Makes the coordinators replay their partitions, as after an election. */
async function reloadCoordinators(world: SmallWorld): Promise<void> {
  const { groups, transactions, shareCoordinator } = world.broker.services;
  for (const { topic } of [groups, transactions, await shareCoordinator()]) {
    for (const partition of topic.indexes().flatMap((index) => topic.partition(index) ?? [])) {
      topic.onResigned(partition);
      topic.onLeader(partition);
    }
    await waitUntil(() => [...topic.listPartitionHosts()].every(({ state }) => state !== 'loading'), 'a replay hangs');
  }
}

/** Returns an answer for each partition, by its name. */
async function readPartitions(world: SmallWorld): Promise<Map<string, unknown>> {
  const { groups, transactions, image } = world.broker.services;
  const answers = new Map<string, unknown>();
  const noteCoordinatorAnswer = (name: string, answer: { readonly errorCode: number } | undefined): void => {
    expect(answer, name).not.to.equal(undefined);
    answers.set(name, answer?.errorCode === ErrorCode.NOT_COORDINATOR ? REFUSED : answer);
  };

  await reloadCoordinators(world);
  for (const groupId of ['txn-group', 'next-group', 'classic-group']) {
    const offsets = await world.ask('offsetFetch', 8, { groups: [{ groupId, topics: null }], requireStable: false });
    noteCoordinatorAnswer(`${OFFSETS_TOPIC}-${groups.topic.partitionOf(groupId)}`, offsets?.groups[0]);
  }

  const description = await world.ask('describeTransactions', 0, { transactionalIds: ['payer'] });
  noteCoordinatorAnswer(`${TRANSACTION_TOPIC}-${transactions.topic.partitionOf('payer')}`, description?.transactionStates[0]);

  const topics = [{ topicId: image.topicsByName.get('plain')?.id ?? '', partitions: [{ partition: 0, leaderEpoch: 0 }] }];
  const summary = await world.ask('readShareGroupStateSummary', 0, { groupId: 'share', topics });
  noteCoordinatorAnswer(`${SHARE_STATE_TOPIC}-0`, summary?.results[0]?.partitions[0]);

  for (const topic of USER_TOPICS) {
    for (const partition of image.topicsByName.get(topic)?.partitions.keys() ?? []) {
      const messages = world.broker
        .messages(topic, { partition, from: 0, isolation: 'read_uncommitted' })
        .catch((error: unknown) => {
          if (errorCodeOf(error) === ErrorCode.CORRUPT_MESSAGE) return REFUSED;
          throw error;
        });
      answers.set(`${topic}-${partition}`, await within(messages, 'reading messages'));
    }
  }
  return answers;
}

/** These requests may return errors, but must not close their connections. */
async function expectResponses(world: SmallWorld, topic: string, partition: number): Promise<void> {
  const partitions = [{ partition, fetchOffset: 0n, partitionMaxBytes: 100_000 }];
  const responses: unknown[] = [
    await world.ask('fetch', 12, { maxWaitMs: 0, minBytes: 0, isolationLevel: 1, topics: [{ topic, partitions }] }),
    await world.ask('listGroups', 5, { statesFilter: [], typesFilter: [] }),
    await world.ask('listTransactions', 0, { stateFilters: [], producerIdFilters: [] }),
  ];
  for (const timestamp of [-3n, 1_700_000_000_010n]) {
    const topics = [{ name: topic, partitions: [{ partitionIndex: partition, timestamp }] }];
    responses.push(await world.ask('listOffsets', 7, { replicaId: -1, topics }));
  }
  expect(responses).not.to.include(undefined);
}

async function setConfigs(world: SmallWorld, topics: readonly string[], values: Record<string, string>): Promise<void> {
  const configs = Object.entries(values).map(([name, value]) => ({ name, value, configOperation: 0 }));
  const resources = topics.map((resourceName) => ({ resourceType: 2, resourceName, configs }));
  const response = await world.ask('incrementalAlterConfigs', 1, { resources, validateOnly: false });
  expect(response?.responses.map(({ errorMessage }) => errorMessage)).to.deep.equal(topics.map(() => null));
}

async function runCleaner(world: SmallWorld): Promise<void> {
  await setConfigs(world, ['keyed'], { 'cleanup.policy': 'compact', 'min.compaction.lag.ms': '0' });
  await within(world.clock.advance(15_000), 'time');

  const partitions = [...world.broker.services.partitions.listAll()];
  await waitUntil(() => partitions.every(({ log }) => !log.compactionGate.isCompacting), 'a compaction hangs');
}

/** The cases take turns: the fields before the magic, which no checksum covers, the rest of the header, and the records. */
function drawFlip(disk: FakeFiles, topic: string, caseIndex: number, random: SeededRandom) {
  const isSegment = (path: string): boolean => path.startsWith(`${DATA}/${topic}-`) && path.endsWith('.log');
  const path = random.pick(filesBelow(disk, DATA).filter((path) => isSegment(path) && disk.readFile(path).length > 0));
  const batch = random.pick(parseBatches(disk.readFile(path)));

  const bounds = [0, MAGIC_POSITION, BATCH_HEADER_BYTES, batch.sizeInBytes];
  const [start = 0, end = 0] = bounds.slice(caseIndex % 3);
  const fieldPosition = random.between(start, end - 1);
  return { path, offset: batch.baseOffset, fieldPosition, position: batch.position + fieldPosition, bit: random.below(8) };
}

type Flip = ReturnType<typeof drawFlip>;

const flipBit = (files: FakeFiles, { path, position, bit }: Flip): void => flipBits(files, path, position, 1 << bit);

describe('stored batches under a running broker', function () {
  this.timeout(600_000);
  let disk: FakeFiles;
  let intactAnswers: Map<string, unknown>;
  let compactedAnswers: Map<string, unknown>;

  before(async () => {
    disk = await goldenDisk('before-cleaning', DATA);
    const world = await startWorld(disk.copy());
    intactAnswers = await readPartitions(world);
    await runCleaner(world);
    compactedAnswers = await readPartitions(world);
    await world.stop();

    expect([...intactAnswers.values(), ...compactedAnswers.values()]).not.to.include(REFUSED);
    expect(compactedAnswers.get('keyed-0')).not.to.deep.equal(intactAnswers.get('keyed-0'));
  });

  async function checkFlip(topic: string, flip: Flip): Promise<void> {
    const { path, offset, fieldPosition } = flip;
    const world = await startWorld(disk.copy());
    await reloadCoordinators(world);
    flipBit(world.files, flip);

    // A wrong base offset can look like a gap, and these readers ignore the leader epoch.
    const isInLength = fieldPosition >= LENGTH_POSITION && fieldPosition < LENGTH_POSITION + 4;
    const isDetectable = isInLength || fieldPosition >= MAGIC_POSITION;
    const damagedName = path.split('/')[2] ?? '';
    const expectAnswers = async (expectedAnswers: Map<string, unknown>): Promise<void> => {
      for (const [name, answer] of await readPartitions(world)) {
        if (name !== damagedName) expect(answer, name).to.deep.equal(expectedAnswers.get(name));
        else if (isDetectable && USER_TOPICS.includes(topic)) expect(answer, name).to.equal(REFUSED);
      }
    };

    await expectAnswers(intactAnswers);
    await runCleaner(world);
    await expectAnswers(compactedAnswers);
    if (isDetectable) expect(world.errors.filter((line) => line.includes(`offset ${offset} of ${path}`))).to.have.length(1);

    // The coordinators' timers run on what they could decode.
    await within(world.clock.advance(70_000), 'time');
    await expectResponses(world, topic, Number(damagedName.slice(topic.length + 1)));
    await world.stop();

    const restartedWorld = await startWorld(world.files.kill());
    await readPartitions(restartedWorld);
    await restartedWorld.stop();
    expect([...world.fatal, ...restartedWorld.fatal]).to.deep.equal([]);
  }

  for (const topic of TOPICS) {
    it(`fail only their partition if a bit flips in ${topic}`, async () => {
      const random = new SeededRandom(SEED + TOPICS.indexOf(topic));
      for (let caseIndex = 0; caseIndex < CASES_PER_TOPIC; caseIndex++) {
        const flip = drawFlip(disk, topic, caseIndex, random);
        await checkFlip(topic, flip).catch((cause: unknown) => {
          throw new Error(`SEED=${SEED}, ${JSON.stringify(flip)}: ${getErrorMessage(cause)}`, { cause });
        });
      }
    });

    it(`fail only their partition if a base offset becomes negative in ${topic}`, async () => {
      const drawn = drawFlip(disk, topic, 0, new SeededRandom(SEED));
      const batches = parseBatches(disk.readFile(drawn.path));
      for (const { baseOffset, position } of THOROUGH ? batches : batches.slice(-1))
        await checkFlip(topic, { path: drawn.path, offset: baseOffset, fieldPosition: 0, position, bit: 7 });
    });
  }

  it('give a group its offsets despite a wrong checksum, as in Apache Kafka 4.4, and log the damage', async () => {
    const world = await startWorld(disk.copy());
    const folder = `${DATA}/${OFFSETS_TOPIC}-${world.broker.services.groups.topic.partitionOf('classic-group')}`;
    const path = `${folder}/${'0'.repeat(20)}.log`;
    flipBits(world.files, path, MAGIC_POSITION + 1, 1);

    expect(await readPartitions(world)).to.deep.equal(intactAnswers);
    expect(world.errors.join()).to.contain(`offset 0 of ${path}`);
    await world.stop();
  });

  it('let the broker start with its metadata up to a flipped bit, or refuse with the place and a remedy', async () => {
    const random = new SeededRandom(SEED);
    for (let caseIndex = 0; caseIndex < 3 * CASES_PER_TOPIC; caseIndex++) {
      const flip = drawFlip(disk, CLUSTER_METADATA_TOPIC, caseIndex, random);
      const files = disk.copy();
      flipBit(files, flip);

      const context = `SEED=${SEED}, ${JSON.stringify(flip)}`;
      const world = await startWorld(files).catch(getErrorMessage);
      if (typeof world === 'string') {
        expect(world, context).to.match(/__cluster_metadata-0.*(restore|open) it/);
        continue;
      }

      const topics = [{ name: 'after', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
      await world.ask('createTopics', 7, { topics, timeoutMs: 1000, validateOnly: false });
      await world.stop();

      const restartedWorld = await startWorld(files.kill());
      expect(restartedWorld.broker.services.image.topicsByName.has('after'), context).to.equal(true);
      await restartedWorld.stop();
    }
  });

  for (const limit of ['max.message.bytes', 'internal.segment.bytes']) {
    it(`stay readable if ${limit} falls below their size, while the coordinators cannot write`, async () => {
      const world = await startWorld(disk.copy());
      await reloadCoordinators(world);
      const { groups } = world.broker.services;
      const member = { groupId: 'late', memberId: 'm', memberEpoch: 0, rebalanceTimeoutMs: 1000, topicPartitions: [] };
      await world.ask('consumerGroupHeartbeat', 1, { ...member, subscribedTopicNames: ['plain'] });
      const countMembers = async (): Promise<number | undefined> => {
        const request = { groupIds: ['late'], includeAuthorizedOperations: false };
        return (await world.ask('consumerGroupDescribe', 0, request))?.groups[0]?.members.length;
      };
      const producer = await world.ask('initProducerId', 4, { transactionalId: 'late', transactionTimeoutMs: 60_000 });
      await world.ask('addOffsetsToTxn', 3, {
        transactionalId: 'late',
        producerId: producer?.producerId ?? -1n,
        producerEpoch: 0,
        groupId: 'late',
      });
      const readTransactionState = async (): Promise<string | undefined> =>
        (await world.ask('describeTransactions', 0, { transactionalIds: ['late'] }))?.transactionStates[0]?.transactionState;

      await setConfigs(world, TOPICS, { [limit]: '62' });
      expect(await readPartitions(world)).to.deep.equal(intactAnswers);
      await runCleaner(world);
      expect(await readPartitions(world)).to.deep.equal(compactedAnswers);

      // The deletion and the timeouts make the coordinators write without a request that could get the error.
      await world.ask('deleteTopics', 6, { topics: [{ name: 'plain' }], timeoutMs: 1000 });
      await within(groups.expire(), 'the expiry');
      await within(world.clock.advance(100_000), 'time');
      expect([await countMembers(), await readTransactionState()]).to.deep.equal([1, 'Ongoing']);

      await setConfigs(world, [TRANSACTION_TOPIC], { [limit]: '1048576' });
      await within(world.clock.advance(20_000), 'time');
      expect(await readTransactionState()).to.equal('PrepareAbort');

      await setConfigs(world, [OFFSETS_TOPIC], { [limit]: '1048576' });
      await within(world.clock.advance(100_000), 'time');
      expect([await countMembers(), await readTransactionState()]).to.deep.equal([0, 'CompleteAbort']);
      await world.stop();
      expect(world.fatal).to.deep.equal([]);
    });
  }
});
