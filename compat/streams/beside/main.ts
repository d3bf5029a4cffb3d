/**
 * Compares streams groups (KIP-1071) on Apache Kafka and Blumfeld. The same application threads join a group on each broker, and
 * send valid and invalid requests. The responses, the output of the tool with and without members, and the stored records must be
 * equal. Then each broker takes over the other's data directory.
 */
import { join } from 'node:path';
import { address, PlainClient } from '../../../test/support/plain-client.ts';
import { SEED } from '../../../test/support/property.ts';
import { groupRecordsOf } from '../../apache-kafka/consumer-groups/records.ts';
import { coordinated, settled } from '../../apache-kafka/graduation/calls.ts';
import { compareSteps, type Side } from '../../apache-kafka/step-comparison.ts';
import { type Step, TOOLS, tool } from '../../apache-kafka/tool-steps.ts';
import { startToolServer } from '../../apache-kafka/tool-server.ts';
import {
  type Broker,
  type BrokerName,
  type Directory,
  FEW_INTERNAL_PARTITIONS,
  newDirectory,
  startBroker,
} from '../../brokers.ts';
import { Checks } from '../../checks.ts';
import { removeFolder, temporaryFolder } from '../../temporary-folder.ts';
import { playHistories, SOURCES } from './random.ts';
import { Beside, BesideThread } from './threads.ts';
import { jarsOf } from '../../apache-kafka/java.ts';
import { type Both, onBoth } from '../../apache-kafka/both.ts';

const SETTINGS = [
  ...FEW_INTERNAL_PARTITIONS,
  'group.streams.initial.rebalance.delay.ms=0',
  'group.streams.assignment.interval.ms=0',
  'group.streams.heartbeat.interval.ms=5000',
  // So long that no session expires during the run.
  'group.streams.max.session.timeout.ms=600000',
  'group.streams.session.timeout.ms=600000',
  'auto.create.topics.enable=false',
];

const GROUP = 'app';
const LINES = 'lines';
const WORDS = 'app-by-word-repartition';
const COUNTS = 'app-counts-changelog';

const internal = (name: string, config: string, value: string) => {
  return { name, partitions: 0, replicationFactor: 0, topicConfigs: [{ key: config, value }] };
};

const TOPOLOGY = {
  epoch: 0,
  subtopologies: [
    {
      subtopologyId: '0',
      sourceTopics: [LINES],
      sourceTopicRegex: [],
      stateChangelogTopics: [],
      repartitionSinkTopics: [WORDS],
      repartitionSourceTopics: [],
      copartitionGroups: [],
    },
    {
      subtopologyId: '1',
      sourceTopics: [],
      sourceTopicRegex: [],
      stateChangelogTopics: [internal(COUNTS, 'cleanup.policy', 'compact')],
      repartitionSinkTopics: [],
      repartitionSourceTopics: [internal(WORDS, 'cleanup.policy', 'delete')],
      copartitionGroups: [],
    },
  ],
};

const groups = tool(`${TOOLS}.streams.StreamsGroupCommand`);
const OF = `--group ${GROUP}`;

const LIVE_STEPS: readonly Step[] = [
  groups('streams-groups: list', '--list', { says: /app/ }),
  groups('streams-groups: list with states', '--list --state', { says: /Stable/ }),
  groups('streams-groups: describe', `--describe ${OF}`, { says: /lines/ }),
  groups('streams-groups: describe in full', `--describe ${OF} --verbose`, { says: /lines/ }),
  groups('streams-groups: describe members', `--describe ${OF} --members`, { says: /thread-a/ }),
  groups('streams-groups: describe members in full', `--describe ${OF} --members --verbose`, { says: /thread-a/ }),
  groups('streams-groups: describe state in full', `--describe ${OF} --state --verbose`, { says: /Stable/ }),
  groups('streams-groups: reset', `--reset-offsets ${OF} --input-topic ${LINES} --to-earliest --execute`),
  groups('streams-groups: delete', `--delete ${OF}`),
];

const EMPTY_STEPS: readonly Step[] = [
  groups('streams-groups: describe without members', `--describe ${OF}`),
  groups('streams-groups: reset without members', `--reset-offsets ${OF} --input-topic ${LINES} --to-earliest --dry-run`),
  groups('streams-groups: delete offsets without members', `--delete-offsets ${OF} --input-topic ${LINES}`),
  groups('streams-groups: delete without members', `--delete ${OF}`),
  groups('streams-groups: list after it', '--list'),
];

const jars = jarsOf('broker');
const toolJars = jarsOf('tools');

const checks = new Checks();
const startedWith = (directories: Both<Directory>, names: Both<BrokerName>): Promise<Both<Broker>> =>
  onBoth(directories, (directory, index) => startBroker(directory, names[index], jars));
const connected = (brokers: Both<Broker>): Promise<Both<PlainClient>> =>
  onBoth(brokers, (broker) => Promise.resolve(new PlainClient(address(broker.address))));

/**
 * Waits until the topics exist on both brokers. Then waits a little longer, because Apache Kafka's group coordinator learns about
 * them later.
 */
async function awaitTopics(clients: Both<PlainClient>, ...names: readonly string[]): Promise<void> {
  const topics = names.map((name) => ({ name }));
  await onBoth(clients, (client) =>
    settled(`topics ${names.join()}`, async () => {
      const answer = await client.call('metadata', { topics, allowAutoTopicCreation: false }, 12, 'suite');
      return answer.topics.find(({ errorCode }) => errorCode !== 0)?.errorCode ?? 0;
    }),
  );
  await new Promise((resolve) => setTimeout(resolve, 1000));
}

/** Waits until the group coordinator has loaded its partitions. */
const loaded = (client: PlainClient): Promise<void> =>
  settled('the coordinator', async () => {
    const { groups } = await client.call(
      'streamsGroupDescribe',
      { groupIds: [GROUP], includeAuthorizedOperations: false },
      1,
      'suite',
    );
    return groups[0]?.errorCode ?? -1;
  });

const createTopic = (name: string, numPartitions: number) => ({
  topics: [{ name, numPartitions, replicationFactor: 1, assignments: [], configs: [] }],
  timeoutMs: 30_000,
  validateOnly: false,
});

async function commits(beside: Beside, thread: BesideThread): Promise<void> {
  const request = (epochs: Both<number>, memberId: string, topic = LINES) =>
    epochs.map((generationIdOrMemberEpoch) => ({
      groupId: GROUP,
      generationIdOrMemberEpoch,
      memberId,
      groupInstanceId: null,
      topics: [
        {
          name: topic,
          partitions: [{ partitionIndex: 0, committedOffset: 1, committedLeaderEpoch: -1, committedMetadata: null }],
        },
      ],
    })) as never;
  const { epochs, memberId } = thread;
  await beside.ask('commit of a member', 'offsetCommit', request(epochs, memberId), 9);
  await beside.ask('commit of a member in an older version', 'offsetCommit', request(epochs, memberId), 8);
  await beside.ask('commit of an epoch to come', 'offsetCommit', request([99, 99], memberId), 9);
  await beside.ask('commit of an early epoch', 'offsetCommit', request([1, 1], memberId), 9);
  await beside.ask('commit of a stranger', 'offsetCommit', request(epochs, 'stranger'), 9);
  await beside.ask('commit for an unrelated topic', 'offsetCommit', request([1, 1], memberId, 'other'), 9);
  const fetched = (memberEpoch: number, id: string | null) => ({
    groups: [{ groupId: GROUP, memberId: id, memberEpoch, topics: [{ name: LINES, partitionIndexes: [0, 1] }] }],
    requireStable: true,
  });
  await beside.ask('offsets for a member', 'offsetFetch', epochs.map((epoch) => fetched(epoch, memberId)) as never, 9);
  await beside.ask('offsets for an old epoch', 'offsetFetch', fetched(1, memberId), 9);
  await beside.ask('offsets for a tool', 'offsetFetch', fetched(-1, null), 9);
}

async function wrongRequests(beside: Beside, own: { readonly processId: string }): Promise<void> {
  const stranger = new BesideThread(beside, GROUP, 'stranger', { ...own, topology: TOPOLOGY });
  const [first, second] = TOPOLOGY.subtopologies;
  if (first === undefined || second === undefined) return;
  const withFirst = (changes: Partial<typeof first>) => ({ epoch: 0, subtopologies: [{ ...first, ...changes }, second] });
  await stranger.beat('refused: unknown member', { memberEpoch: 5 });
  await stranger.beat('refused: unknown instance', { memberEpoch: 5, instanceId: 'nobody' });
  await stranger.beat('refused: no member id', { memberId: ' ' });
  await stranger.beat('refused: no group id', { groupId: '' });
  await stranger.beat('refused: no instance id', { instanceId: '' });
  await stranger.beat('refused: no rack', { rackId: '' });
  await stranger.beat('refused: no rebalance timeout', { rebalanceTimeoutMs: -1 });
  await stranger.beat('refused: tasks while joining', { activeTasks: [{ subtopologyId: '0', partitions: [0] }] });
  await stranger.beat('refused: no warm-up tasks while joining', { warmupTasks: null });
  await stranger.beat('refused: no topology', { topology: null });
  await stranger.beat('refused: epoch -3', { memberEpoch: -3 });
  await stranger.beat('refused: away without an instance id', { memberEpoch: -2 });
  await stranger.beat('refused: some kinds of tasks', { memberEpoch: 5, activeTasks: [] });
  await stranger.beat('refused: topology later on', { memberEpoch: 5, topology: TOPOLOGY });
  await stranger.beat('refused: leaving stranger', { memberEpoch: -1 });
  await stranger.beat('refused: another topology', { topology: withFirst({ sourceTopics: ['other'] }) });
  await stranger.beat('refused: expression', { topology: withFirst({ sourceTopicRegex: ['a.*'] as never }) });
  await stranger.beat('refused: internal topic of Kafka', { topology: withFirst({ sourceTopics: ['__consumer_offsets'] }) });
  await stranger.beat('refused: name of a topic', { topology: withFirst({ sourceTopics: ['a b', '..'] }) });
  const counted = [{ ...internal(COUNTS, 'a', 'b'), partitions: 3 }];
  await stranger.beat('refused: changelog with partitions', { topology: withFirst({ stateChangelogTopics: counted }) });
  const elsewhere = new BesideThread(beside, 'other-app', 'stranger', { ...own, topology: TOPOLOGY });
  await elsewhere.beat('refused: no such group', { memberEpoch: 5 });
  await elsewhere.beat('refused: leaving no group', { memberEpoch: -1 });
  const alone = (changes: object) => ({ topology: { epoch: 0, subtopologies: [{ ...first, ...changes }] } });
  await elsewhere.beat('refused: loop', alone({ sourceTopics: [], repartitionSourceTopics: [internal(WORDS, 'a', 'b')] }));
  await elsewhere.beat('refused: no sink', alone({ repartitionSourceTopics: [internal('unsunk', 'a', 'b')] }));
  await elsewhere.beat('refused: no source', alone({ sourceTopics: [], repartitionSinkTopics: [] }));
  await elsewhere.beat('refused: partition of a group beyond its topics', {
    ...alone({ copartitionGroups: [{ sourceTopics: [7], sourceTopicRegex: [], repartitionSourceTopics: [] }] }),
  });
}

async function live(beside: Beside): Promise<BesideThread[]> {
  const { clients } = beside;
  const topology = TOPOLOGY;
  const a = new BesideThread(beside, GROUP, 'thread-a', { processId: 'p1', topology, userEndpoint: { host: 'h1', port: 1 } });
  const b = new BesideThread(beside, GROUP, 'thread-b', { processId: 'p2', topology, instanceId: 'shelf', rackId: 'r' });
  await onBoth(clients, (client) => coordinated(client, GROUP, 0));
  await onBoth(clients, (client) => client.call('createTopics', createTopic('other', 1), 7, 'suite'));
  await awaitTopics(clients, 'other');
  const early = new BesideThread(beside, GROUP, 'thread-a', { processId: 'p1', topology });
  await early.beat('joins before the topics are there');
  await early.beat('stays before the topics are there');
  await beside.ask('describe before the topics are there', 'streamsGroupDescribe', { groupIds: [GROUP] } as never, 1);
  await early.beat('leaves before the topics are there', { memberEpoch: -1 });
  await beside.ask('source topic', 'createTopics', createTopic(LINES, 3), 6);
  await awaitTopics(clients, LINES);
  await a.beat('joins, and internal topics are missing');
  await awaitTopics(clients, WORDS, COUNTS);
  await a.beatWithKnownEndpoints('gets all tasks', false);
  await a.beatWithKnownEndpoints('runs all tasks', true);
  await b.beat('a second one joins');
  await a.beat('gives up tasks');
  await b.beat('waits for tasks');
  await a.beat('has given up tasks', {}, true);
  await b.beat('gets free tasks', {}, true);
  await b.beat('runs its tasks', {}, true, 0);
  await a.beat('all is quiet', {}, false, 0);
  await commits(beside, a);
  await wrongRequests(beside, { processId: 'p9' });
  for (const epoch of [1, 99]) await a.beat(`refused: epoch ${epoch}`, { memberEpoch: epoch });
  await a.beat('refused: no such task', {
    activeTasks: [{ subtopologyId: '0', partitions: [9] }],
    standbyTasks: [],
    warmupTasks: [],
  });
  await a.beat('refused: no such subtopology', {
    activeTasks: [{ subtopologyId: '9', partitions: [0] }],
    standbyTasks: [],
    warmupTasks: [],
  });
  await a.beat('says how far it is', { taskOffsets: [{ subtopologyId: '1', partition: 0, offset: 5 }], taskEndOffsets: [] });
  for (const version of [0, 1]) {
    const request = { groupIds: [GROUP, 'none', ''], includeAuthorizedOperations: true, includeTopologyDescription: version > 0 };
    await beside.ask(`describe, version ${version}`, 'streamsGroupDescribe', request, version);
  }
  await beside.ask(
    'description of a topology',
    'streamsGroupTopologyDescriptionUpdate',
    { groupId: GROUP, memberId: a.memberId, topologyEpoch: 0, topologyDescription: { subtopologies: [], globalStores: [] } },
    0,
  );
  await beside.ask('list', 'listGroups', { statesFilter: [], typesFilter: ['streams'] }, 5);
  await beside.ask('delete of a group with members', 'deleteGroups', { groupsNames: [GROUP] }, 2);
  await b.beat('refused: instance id in use', { memberId: 'thread-c', memberEpoch: 0 });
  const configs = [{ name: 'streams.num.standby.replicas', value: '1', configOperation: 0 }];
  const resources = [{ resourceType: 32, resourceName: GROUP, configs }];
  await beside.ask('standby replicas', 'incrementalAlterConfigs', { resources, validateOnly: false }, 1);
  await new Promise((resolve) => setTimeout(resolve, 1000));
  for (let round = 1; round <= 3; round++) {
    await a.beat(`first one, with standby tasks ${round}`, {}, true);
    await b.beat(`second one, with standby tasks ${round}`, {}, true);
  }
  return [a, b];
}

async function randomHistories(clients: Both<PlainClient>): Promise<void> {
  console.log(`SEED=${SEED}`);
  for (const [name, partitions] of Object.entries(SOURCES)) {
    await onBoth(clients, (client) => client.call('createTopics', createTopic(name, partitions), 7, 'suite'));
  }
  await awaitTopics(clients, ...Object.keys(SOURCES));
  let compared = 0;
  /** Only the first difference in each group is reported, because it causes most of the later ones. */
  const faults = new Map<string, string>();
  const beside = new Beside(clients, {
    check: (title, fault) => {
      compared++;
      const [group = ''] = title.split(',');
      if (fault !== undefined && !faults.has(group)) faults.set(group, `${title} ${fault}`);
    },
  });
  await playHistories(beside, SEED, {
    groups: 12,
    steps: 50,
    thread: (groupId, memberId, own) => new BesideThread(beside, groupId, memberId, own),
    awaitTopics: (...names) => awaitTopics(clients, ...names),
  });
  checks.check(`${compared} random requests`, [...faults.values()].join('\n') || undefined);
}

/** The members continue with the other broker, without any change. */
async function goOn(beside: Beside, [a, b]: readonly BesideThread[]): Promise<void> {
  if (a === undefined || b === undefined) return;
  await beside.ask('group after a change of the broker', 'streamsGroupDescribe', { groupIds: [GROUP] } as never, 1);
  await a.beat('goes on after a change of the broker');
  await b.beat('a static member is away', { memberEpoch: -2 });
  const back = new BesideThread(beside, GROUP, 'thread-back', {
    processId: 'p2',
    topology: TOPOLOGY,
    instanceId: 'shelf',
    rackId: 'r',
  });
  await back.beat('a static member is back');
  await a.beat('the application is to end', { shutdownApplication: true });
  await back.beat('everybody hears of it');
  await back.beat('leaves', { memberEpoch: -1 });
  await a.beat('the last one leaves', { memberEpoch: -1 });
  await beside.ask('group without members', 'streamsGroupDescribe', { groupIds: [GROUP] } as never, 1);
}

function recordsAlike(directories: Both<Directory>): string | undefined {
  const [theirs, ours] = directories.map(({ dataDirs }) => {
    return [...groupRecordsOf(dataDirs[0] ?? '')].sort(([a], [b]) => (a < b ? -1 : 1)).flatMap(([, lines]) => lines);
  });
  const length = Math.max(theirs?.length ?? 0, ours?.length ?? 0);
  const at = Array.from({ length }, (_, index) => index).find((index) => theirs?.[index] !== ours?.[index]);
  console.log(`${length} records of groups compared`);
  if (length === 0) return 'there are none';
  return at === undefined ? undefined : `record ${at}: Apache Kafka ${theirs?.[at]}\nBlumfeld ${ours?.[at]}`;
}

const sidesOf = (directories: Both<Directory>, brokers: Both<Broker>): Both<Side> => [
  { address: brokers[0].address, folder: directories[0].folder },
  { address: brokers[1].address, folder: directories[1].folder },
];

const folder = temporaryFolder('streams-groups');
const tools = startToolServer(toolJars);
try {
  const directories = await onBoth(['kafka', 'blumfeld'], (name) => newDirectory(join(folder, name), SETTINGS));
  let threads: BesideThread[];
  const brokers = await startedWith(directories, ['Apache Kafka', 'Blumfeld']);
  try {
    const clients = await connected(brokers);
    threads = await live(new Beside(clients, checks));
    const [kafka, blumfeld] = sidesOf(directories, brokers);
    await compareSteps(LIVE_STEPS, { kafka, blumfeld, tools, toolJars }, checks);
    await randomHistories(clients);
    for (const client of clients) client.close();
  } finally {
    await onBoth(brokers, (broker) => broker.stop());
  }
  checks.check('records of groups', recordsAlike(directories));
  // Keeps the order of the two sides. The responses of Apache Kafka now come from the directory that Blumfeld has written, and
  // vice versa.
  const swapped = [directories[1], directories[0]] as const;
  const next = await startedWith(swapped, ['Apache Kafka', 'Blumfeld']);
  try {
    const clients = await connected(next);
    await onBoth(clients, (client) => loaded(client));
    const beside = new Beside(clients, checks);
    for (const thread of threads) {
      thread.beside = beside;
      thread.epochs.reverse();
    }
    await goOn(beside, threads);
    const [kafka, blumfeld] = sidesOf(swapped, next);
    await compareSteps(EMPTY_STEPS, { kafka, blumfeld, tools, toolJars }, checks);
    for (const client of clients) client.close();
  } finally {
    await onBoth(next, (broker) => broker.stop());
  }
} catch (error) {
  checks.broke('streams groups beside Apache Kafka', error);
} finally {
  await tools.stop();
  removeFolder(folder);
}
checks.end();
