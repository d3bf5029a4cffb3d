/** All steps that `main.ts` runs on each cluster, in order. */
import { listAdvertisedApis, HANDLERS } from '../../src/api/table.ts';
import { SUPPORTED_FEATURES } from '../../src/machine/metadata/features.ts';
import { controllerApis, refused, toStopped } from './requests.ts';
import { REPLICAS } from './replicas.ts';
import type { NodeStep, Step, ToolStep } from './step.ts';

const TOOLS = 'org.apache.kafka.tools';

const words = (text: string): string[] => text.split(' ').filter((word) => word !== '');

/** Returns a function that adds a run of a tool. Its parameter `at` is B1, B2 or B3 for a broker, and C for the controller. */
function tool(main: string) {
  return (at: string, args: string, more: Partial<ToolStep> = {}): ToolStep => ({
    title: `${/(?:\w+\.)*(\w+?)(?:Command|Tool)?$/.exec(main)?.[1]} ${at} ${args}`,
    main: `${TOOLS}.${main}`,
    args: [at === 'C' ? '--bootstrap-controller' : '--bootstrap-server', at, ...words(args)],
    ...more,
  });
}

const topics = tool('TopicCommand');
const configs = tool('ConfigCommand');
const logDirs = tool('LogDirsCommand');
const features = tool('FeatureCommand');
const elections = tool('LeaderElectionCommand');
const reassignments = tool('reassign.ReassignPartitionsCommand');
const quorum = tool('MetadataQuorumCommand');

const cluster = (at: string, verb: string, more: Partial<ToolStep> = {}): ToolStep => {
  const [first = '', ...rest] = words(verb);
  return {
    title: `Cluster ${at} ${verb}`,
    main: `${TOOLS}.ClusterTool`,
    args: [first, at === 'C' ? '--bootstrap-controller' : '--bootstrap-server', at, ...rest],
    ...more,
  };
};

const act = (what: NodeStep['act'], node: number): NodeStep => ({ title: `${what} ${node}`, node, act: what });

const sorted = (lines: string[]): string[] => [...lines].sort();

/** Selects one line for each API. Excludes the APIs that Blumfeld does not support. */
function served(lines: string[]): string[] {
  const keys = new Set(listAdvertisedApis(HANDLERS).map(({ apiKey }) => String(apiKey)));
  return sorted(lines).filter((line) => {
    const key = /^ \w+\((\d+)\)/.exec(line)?.[1];
    return key === undefined || keys.has(key);
  });
}

/** Selects one line for each feature. Excludes the features that Blumfeld does not support. */
function supported(lines: string[]): string[] {
  return sorted(lines).filter((line) => {
    const name = /^Feature: (\S+)/.exec(line)?.[1];
    return name === undefined || SUPPORTED_FEATURES.get(name)?.max !== 0;
  });
}

/** Replaces offsets, epochs and timestamps in the description of the metadata quorum. */
const QUORUM = [
  [/(HighWatermark|LeaderEpoch|MaxFollowerLag|MaxFollowerLagTimeMs): *-?\d+/g, '$1: N'],
  [/("directoryId": ")[\w-]{22}/g, '$1ID'],
  [/^(\d+)\s+[\w-]{22}\s+\d+\s+\d+\s+\d+\s+\d+\s+(\w+)/gm, '$1 ID N N N N $2'],
] as const;

/** Sorts the observers, because Apache Kafka returns them in the order of a hash map. */
const observersSorted = (lines: string[]): string[] =>
  lines.map((line) => (line.startsWith('CurrentObservers:') ? sorted(line.split(/(?<=\}), |[[\]]/)).join(' ') : line));

const EPOCHS = [[/Epoch: \d+/g, 'Epoch: N']] as const;

/** The replicas of the three partitions. They are listed explicitly, because their order determines the leaders. */
const ASSIGNMENT = '1:2:3,2:3:1,3:1:2';
const moved = (partition: number, replicas: readonly number[]): string =>
  JSON.stringify({ version: 1, partitions: [{ topic: 'orders', partition, replicas }] });
const ALL_IN_SYNC = /(?:Isr: \d,\d,\d[^]*){3}/;

const FILTERS = [
  '--under-replicated-partitions',
  '--under-min-isr-partitions',
  '--at-min-isr-partitions',
  '--unavailable-partitions',
].map((filter) => topics('B1', `--describe --topic orders ${filter}`));

export const STEPS: readonly Step[] = [
  ...REPLICAS,

  quorum('B1', 'describe --status', { masks: QUORUM, read: observersSorted }),
  quorum('C', 'describe --status', { masks: QUORUM, read: observersSorted }),
  quorum('B2', 'describe --replication', { masks: QUORUM, read: sorted }),
  quorum('C', 'describe --replication', { masks: QUORUM, read: sorted }),
  quorum('C', 'describe --replication --human-readable', {
    masks: [[/^(\d+)\s+[\w-]{22}\s+\d+\s+\d+\s+\d+ ms ago\s+\d+ ms ago\s+(\w+)/gm, '$1 ID N N N N $2']],
    read: sorted,
  }),
  quorum('C', 'remove-controller --controller-id 100 --controller-directory-id AAAAAAAAAAAAAAAAAAAAAQ'),
  quorum('B1', 'remove-controller --controller-id 7 --controller-directory-id AAAAAAAAAAAAAAAAAAAAAQ'),
  features('B1', 'describe', { masks: EPOCHS, read: supported }),
  features('C', 'describe', { masks: EPOCHS, read: supported }),
  features('C', 'upgrade --feature transaction.version=2'),
  features('C', 'upgrade --feature transaction.version=9'),
  features('C', 'upgrade --metadata 4.3-IV0'),
  cluster('B1', 'cluster-id'),
  cluster('C', 'cluster-id'),
  cluster('B3', 'list-endpoints', { read: sorted }),
  cluster('C', 'list-endpoints', { read: sorted }),
  cluster('B3', 'list-endpoints --include-fenced-brokers', { read: sorted }),
  tool('BrokerApiVersionsCommand')('B1', '', { read: served }),
  controllerApis,
  configs('C', '--entity-type brokers --entity-name 100 --describe', { read: sorted }),
  configs('C', '--entity-type brokers --entity-name 2 --describe', { read: sorted }),
  configs('C', '--entity-type brokers --entity-default --describe', { read: sorted }),
  configs('C', '--entity-type brokers --entity-name 2 --alter --add-config log.cleaner.threads=2'),
  configs('B3', '--entity-type brokers --entity-name 2 --describe', { read: sorted, until: /^ log\.cleaner\.threads=2/m }),
  configs('C', '--entity-type broker-loggers --entity-name 100 --alter --add-config kafka.network.SocketServer=ERROR'),

  topics('B1', `--create --topic orders --replica-assignment ${ASSIGNMENT}`),
  topics('B1', '--create --topic many --partitions 1 --replication-factor 4'),
  topics('B1', '--create --topic tiered --partitions 1 --replication-factor 1 --config remote.storage.enable=true'),
  configs('B1', '--entity-type topics --entity-name orders --alter --add-config remote.storage.enable=true'),
  topics('B2', '--describe --topic orders', { until: ALL_IN_SYNC }),
  ...FILTERS,
  configs('C', '--entity-type topics --entity-name orders --alter --add-config retention.ms=1000000'),
  configs('C', '--entity-type topics --entity-name orders --describe'),
  configs('B1', '--entity-type topics --entity-name orders --describe', { until: /1000000/ }),

  configs('B1', '--entity-type brokers --entity-name 2 --describe', { read: sorted }),
  configs('B1', '--entity-type brokers --entity-name 2 --alter --add-config background.threads=11'),
  configs('B3', '--entity-type brokers --entity-name 2 --describe', { read: sorted, until: /^ background\.threads=11/m }),
  configs('B3', '--entity-type brokers --entity-name 2 --alter --add-config log.cleaner.threads=nothing'),
  configs('B3', '--entity-type brokers --entity-name 9 --describe'),
  configs('B1', '--entity-type broker-loggers --entity-name 2 --alter --add-config kafka.network.SocketServer=ERROR'),
  configs('B3', '--entity-type broker-loggers --entity-name 2 --describe', {
    read: (all) => all.filter((line) => /kafka\.network\.SocketServer=/.test(line)),
  }),
  configs('B3', '--entity-type broker-loggers --entity-name 1 --describe', {
    read: (all) => all.filter((line) => /kafka\.network\.SocketServer=/.test(line)),
  }),
  configs('B1', '--entity-type users --entity-name alice --alter --add-config producer_byte_rate=1000'),
  configs('B3', '--entity-type users --entity-name alice --describe', { until: /1000/ }),

  logDirs('B1', '--describe --topic-list orders', { read: directories }),
  logDirs('B1', '--describe --broker-list 2,9 --topic-list orders', { read: directories }),

  reassignments('B1', '--generate --broker-list 1,2,3 --topics-to-move-json-file FILE', {
    file: '{"version":1,"topics":[{"topic":"orders"}]}',
    read: (all) => all.filter((line) => !line.startsWith('{') || !line.includes('any')),
  }),
  reassignments('B1', '--execute --reassignment-json-file FILE --throttle 1000000', { file: moved(0, [3, 2]) }),
  reassignments('B1', '--verify --preserve-throttles --reassignment-json-file FILE', {
    file: moved(0, [3, 2]),
    until: /completed/,
  }),
  configs('B1', '--entity-type brokers --entity-name 2 --describe', { read: sorted }),
  configs('B1', '--entity-type topics --entity-name orders --describe', { read: sorted }),
  reassignments('B2', '--verify --reassignment-json-file FILE', { file: moved(0, [3, 2]), until: /completed/ }),
  configs('B1', '--entity-type brokers --entity-name 2 --describe', { read: sorted }),
  topics('B1', '--describe --topic orders'),
  reassignments('B1', '--execute --reassignment-json-file FILE', { file: moved(0, [1, 2, 9]) }),
  reassignments('B1', '--list'),
  reassignments('B1', '--execute --reassignment-json-file FILE', { file: moved(0, [1, 2, 3]) }),
  reassignments('B1', '--verify --reassignment-json-file FILE', { file: moved(0, [1, 2, 3]), until: /completed/ }),
  topics('B1', '--describe --topic orders', { until: ALL_IN_SYNC }),
  elections('B1', '--election-type preferred --topic orders --partition 0'),
  elections('B1', '--election-type preferred --all-topic-partitions', { read: sorted }),
  elections('B1', '--election-type unclean --topic orders --partition 0'),

  topics('B2', '--create --topic alone --replica-assignment 3'),
  topics('B1', '--describe --topic alone', { until: /Leader: 3/ }),

  act('stop', 3),
  topics('B1', '--describe --topic alone', { until: /Leader: none/ }),
  topics('B1', '--describe --unavailable-partitions'),
  topics('B1', '--describe --unavailable-partitions --topic alone'),
  elections('B1', '--election-type preferred --topic alone --partition 0'),
  elections('B1', '--election-type unclean --topic alone --partition 0'),
  topics('B2', '--alter --topic alone --partitions 2'),
  topics('B2', '--describe --topic alone', { until: /PartitionCount: 2/, read: (all) => all.slice(0, 3) }),
  topics('B2', '--delete --topic alone'),
  topics('B1', '--describe --topic orders', { until: /(?:Isr: \d,\d\b(?!,)[^]*){3}/ }),
  ...FILTERS,
  cluster('B1', 'list-endpoints', { read: sorted }),
  cluster('B1', 'list-endpoints --include-fenced-brokers', { read: sorted }),
  elections('B1', '--election-type preferred --topic orders --partition 2'),
  logDirs('B1', '--describe --broker-list 1,3 --topic-list orders', { read: directories }),
  reassignments('B1', '--execute --reassignment-json-file FILE', { file: moved(0, [1, 3]) }),
  ...toStopped(),
  reassignments('B1', '--list'),
  reassignments('B1', '--verify --preserve-throttles --reassignment-json-file FILE', { file: moved(0, [1, 3]) }),
  topics('B1', '--describe --topic orders'),
  ...FILTERS,
  reassignments('B1', '--execute --reassignment-json-file FILE', { file: moved(0, [1, 2]) }),
  reassignments('B1', '--cancel --preserve-throttles --reassignment-json-file FILE', { file: moved(0, [1, 3]) }),
  reassignments('B1', '--list'),

  act('kill', 2),
  topics('B1', '--describe --topic orders', { until: /(?:Isr: 1\b(?!,)[^]*){3}/ }),
  ...FILTERS,
  act('start', 2),
  act('start', 3),
  topics('B1', '--describe --topic orders', { until: ALL_IN_SYNC }),
  elections('B1', '--election-type preferred --all-topic-partitions', { read: sorted }),
  topics('B1', '--describe --topic orders'),

  ...refused(),

  cluster('B1', 'list-endpoints --include-fenced-brokers', { read: sorted }),
  cluster('B1', 'unregister --id 7'),
  cluster('B1', 'unregister --id 9'),
  cluster('C', 'unregister --id 9'),
  act('stop', 3),
  cluster('B1', 'unregister --id 3'),
  cluster('B1', 'list-endpoints --include-fenced-brokers', { read: sorted, until: /^(?![^]*PORT-3)/ }),
  topics('B1', '--describe --topic orders'),
  act('start', 3),
  topics('B1', '--describe --topic orders', { until: ALL_IN_SYNC }),

  // An unregistered broker continues to run, but the controller ignores it.
  cluster('B1', 'unregister --id 3'),
  cluster('B1', 'list-endpoints --include-fenced-brokers', { read: sorted, until: /^(?![^]*PORT-3)/ }),
  topics('B1', '--describe --topic orders'),
];

/** Selects one line of JSON for each broker. Sorts the brokers and topics, and replaces sizes and lags that may differ. */
function directories(lines: string[]): string[] {
  return lines.map((line) => {
    if (!line.startsWith('{')) return line;
    const { brokers } = JSON.parse(line) as { brokers: { broker: number; logDirs: { partitions: { partition: string }[] }[] }[] };
    for (const { logDirs: all } of brokers)
      for (const { partitions } of all) partitions.sort((a, b) => (a.partition < b.partition ? -1 : 1));
    return JSON.stringify(brokers.sort((a, b) => a.broker - b.broker));
  });
}
