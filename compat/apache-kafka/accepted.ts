/**
 * Lists every accepted difference between Apache Kafka and Blumfeld. All comparisons in this folder use this list, and fail on
 * any other difference.
 */
import type { AcceptedDifference } from './accepted-difference.ts';
import { ACCEPTED_CORRECTIONS } from './accepted-corrections.ts';
import { ACCEPTED_OLDER } from './accepted-older.ts';
import * as logs from './damaged-logs/conditions.ts';
import * as streams from './differential/stream/conditions.ts';
import * as tools from './tool-lines.ts';

const UNORDERED = 'Kafka returns elements in the order of a hash map, of its shards, or of arriving responses';
const RANDOM = 'each broker generates its own ids';
const PORTS = 'two brokers listen on two ports';
const OTHERS = 'other cases use the same brokers';
const PRODUCER_IDS = 'producer ids depend on the number of earlier producers';
const CLOCK = 'depends on the time of the request';
const METADATA_LOG = 'two metadata logs differ in length and epoch';
const SPEED = 'times and rates differ from run to run';
const TORN_END = 'Blumfeld truncates invalid data at the end of the log';
const LOST_END = 'Blumfeld continues after the synced offsets that a log has lost; Kafka gives them to new records';
const SNAPSHOT_WITHOUT_END =
  'Blumfeld ignores a truncated snapshot if older ones and the log contain the same data; Kafka loads the remaining part, and fails';

const PLACES = [
  'advertised.listeners',
  'controller.listener.names',
  'controller.quorum.bootstrap.servers',
  'inter.broker.listener.name',
  'listener.security.protocol.map',
  'listeners',
  'log.dir',
  'log.dirs',
  'process.roles',
];

/** If several rows have the same path, they apply in this order. */
export const ACCEPTED: readonly AcceptedDifference[] = [
  // Responses, compared field by field.
  { what: '*', path: 'clusterId', how: 'presence', reason: RANDOM },
  ...['addRaftVoter', 'removeRaftVoter'].map(
    (what) =>
      ({
        what,
        path: 'errorMessage',
        how: { replace: /(?<=match the cluster id ")[\w-]{22}(?="$)/, by: 'ID' },
        reason: RANDOM,
      }) as const,
  ),
  { what: 'metadata', path: 'brokers[].port', how: 'presence', reason: PORTS },
  { what: 'metadata', path: 'topics[].topicId', how: 'presence', reason: RANDOM },
  { what: 'metadata', path: 'topics', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'metadata', path: 'topics', how: { own: 'name' }, reason: OTHERS },
  { what: 'metadata', path: 'topics[].partitions', how: { sort: 'partitionIndex' }, reason: UNORDERED },
  { what: 'describeCluster', path: 'brokers[].port', how: 'presence', reason: PORTS },
  { what: 'describeTopicPartitions', path: 'topics[].topicId', how: 'presence', reason: RANDOM },
  { what: 'findCoordinator', path: 'port', how: 'presence', reason: PORTS },
  { what: 'findCoordinator', path: 'coordinators[].port', how: 'presence', reason: PORTS },
  { what: 'produce', path: 'nodeEndpoints[].port', how: 'presence', reason: PORTS },
  { what: 'produce', path: 'responses[].topicId', how: 'presence', reason: RANDOM },
  { what: 'produce', path: 'responses[].partitionResponses[].logAppendTimeMs', how: 'presence', reason: CLOCK },
  { what: 'produce', path: 'responses', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'produce', path: 'responses[].partitionResponses', how: { sort: 'index' }, reason: UNORDERED },
  {
    what: 'produce',
    path: 'responses[].partitionResponses[].recordErrors[].batchIndexErrorMessage',
    how: 'times',
    reason: CLOCK,
  },
  { what: 'fetch', path: 'nodeEndpoints[].port', how: 'presence', reason: PORTS },
  { what: 'fetch', path: 'responses', how: { sort: 'topic' }, reason: UNORDERED },
  { what: 'fetch', path: 'responses[].partitions', how: { sort: 'partitionIndex' }, reason: UNORDERED },
  { what: 'fetch', path: 'responses[].topicId', how: 'presence', reason: RANDOM },
  { what: 'fetch', path: 'sessionId', how: 'presence', reason: RANDOM },
  { what: 'fetch', path: 'responses[].partitions[].abortedTransactions[].producerId', how: 'id', reason: PRODUCER_IDS },
  { what: 'electLeaders', path: 'replicaElectionResults', how: { own: 'topic' }, reason: OTHERS },
  { what: 'electLeaders', path: 'replicaElectionResults', how: { sort: 'topic' }, reason: UNORDERED },
  { what: 'alterUserScramCredentials', path: 'results', how: { sort: 'user' }, reason: UNORDERED },
  { what: 'describeUserScramCredentials', path: 'results', how: { sort: 'user' }, reason: UNORDERED },
  { what: 'describeUserScramCredentials', path: 'results[].credentialInfos', how: { sort: 'mechanism' }, reason: UNORDERED },
  { what: 'describeQuorum', path: 'topics[].partitions[].highWatermark', how: 'presence', reason: METADATA_LOG },
  { what: 'describeQuorum', path: 'topics[].partitions[].leaderEpoch', how: 'presence', reason: METADATA_LOG },
  { what: 'describeQuorum', path: 'topics[].partitions[].currentVoters[].replicaDirectoryId', how: 'id', reason: RANDOM },
  { what: 'describeQuorum', path: 'topics[].partitions[].currentVoters[].logEndOffset', how: 'presence', reason: METADATA_LOG },
  { what: 'describeQuorum', path: 'topics[].partitions[].currentVoters[].lastFetchTimestamp', how: 'presence', reason: CLOCK },
  { what: 'describeQuorum', path: 'topics[].partitions[].currentVoters[].lastCaughtUpTimestamp', how: 'presence', reason: CLOCK },
  { what: 'describeQuorum', path: 'nodes[].listeners[].host', how: 'presence', reason: PORTS },
  { what: 'describeQuorum', path: 'nodes[].listeners[].port', how: 'presence', reason: PORTS },
  { what: 'listConfigResources', path: 'configResources', how: { own: 'resourceName' }, reason: OTHERS },
  { what: 'listConfigResources', path: 'configResources', how: { sort: 'resourceName' }, reason: UNORDERED },
  { what: 'createTopics', path: 'topics[].topicId', how: 'presence', reason: RANDOM },
  { what: 'createTopics', path: 'topics', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'deleteTopics', path: 'responses[].topicId', how: 'presence', reason: RANDOM },
  { what: 'deleteTopics', path: 'responses', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'createPartitions', path: 'results', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'deleteRecords', path: 'topics', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'deleteRecords', path: 'topics[].partitions', how: { sort: 'partitionIndex' }, reason: UNORDERED },
  { what: 'listOffsets', path: 'topics', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'listOffsets', path: 'topics[].partitions', how: { sort: 'partitionIndex' }, reason: UNORDERED },
  { what: 'offsetForLeaderEpoch', path: 'topics', how: { sort: 'topic' }, reason: UNORDERED },
  { what: 'describeProducers', path: 'topics[].partitions[].activeProducers', how: { sort: 'producerId' }, reason: UNORDERED },
  { what: 'describeProducers', path: 'topics[].partitions[].activeProducers[].producerId', how: 'id', reason: PRODUCER_IDS },
  { what: 'describeProducers', path: 'topics[].partitions[].activeProducers[].lastTimestamp', how: 'presence', reason: CLOCK },
  { what: 'initProducerId', path: 'producerId', how: 'id', reason: PRODUCER_IDS },
  { what: 'endTxn', path: 'producerId', how: 'id', reason: PRODUCER_IDS },
  { what: 'writeTxnMarkers', path: 'markers[].producerId', how: 'id', reason: PRODUCER_IDS },
  { what: 'writeTxnMarkers', path: 'markers[].topics[].partitions', how: { sort: 'partitionIndex' }, reason: UNORDERED },
  {
    what: 'addPartitionsToTxn',
    path: 'resultsByTopicV3AndBelow[].resultsByPartition',
    how: { sort: 'partitionIndex' },
    reason: UNORDERED,
  },
  { what: 'addPartitionsToTxn', path: 'resultsByTransaction', how: { sort: 'transactionalId' }, reason: UNORDERED },
  {
    what: 'addPartitionsToTxn',
    path: 'resultsByTransaction[].topicResults[].resultsByPartition',
    how: { sort: 'partitionIndex' },
    reason: UNORDERED,
  },
  { what: 'addPartitionsToTxn', path: 'resultsByTopicV3AndBelow', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'addPartitionsToTxn', path: 'resultsByTransaction[].topicResults', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'describeTransactions', path: 'transactionStates[].producerId', how: 'id', reason: PRODUCER_IDS },
  { what: 'describeTransactions', path: 'transactionStates[].transactionStartTimeMs', how: 'presence', reason: CLOCK },
  { what: 'describeTransactions', path: 'transactionStates[].topics', how: { sort: 'topic' }, reason: UNORDERED },
  { what: 'describeTransactions', path: 'transactionStates[].topics[].partitions', how: { sort: '' }, reason: UNORDERED },
  { what: 'txnOffsetCommit', path: 'topics[].topicId', how: 'presence', reason: RANDOM },
  { what: 'listTransactions', path: 'transactionStates[].producerId', how: 'id', reason: PRODUCER_IDS },
  { what: 'listTransactions', path: 'transactionStates', how: { own: 'transactionalId' }, reason: OTHERS },
  { what: 'listTransactions', path: 'transactionStates', how: { sort: 'transactionalId' }, reason: UNORDERED },
  { what: 'joinGroup', path: 'memberId', how: 'uuid', reason: RANDOM },
  { what: 'joinGroup', path: 'leader', how: 'uuid', reason: RANDOM },
  { what: 'joinGroup', path: 'members[].memberId', how: 'uuid', reason: RANDOM },
  { what: 'joinGroup', path: 'members', how: { sort: 'groupInstanceId' }, reason: UNORDERED },
  { what: 'leaveGroup', path: 'members[].memberId', how: 'uuid', reason: RANDOM },
  { what: 'describeGroups', path: 'groups[].members[].memberId', how: 'uuid', reason: RANDOM },
  { what: 'describeGroups', path: 'groups[].members', how: { sort: 'groupInstanceId' }, reason: UNORDERED },
  { what: 'consumerGroupHeartbeat', path: 'assignment.topicPartitions', how: { sort: 'topicId' }, reason: UNORDERED },
  { what: 'consumerGroupHeartbeat', path: 'assignment.topicPartitions[].partitions', how: { sort: '' }, reason: UNORDERED },
  // Members follow the hash codes of their ids, and brokers generate random ids for classic members.
  { what: 'consumerGroupDescribe', path: 'groups[].members', how: { sort: 'memberId' }, reason: UNORDERED },
  { what: 'consumerGroupDescribe', path: 'groups[].members[].subscribedTopicNames', how: { sort: '' }, reason: UNORDERED },
  ...['assignment', 'targetAssignment'].flatMap((assignment) => {
    const path = `groups[].members[].${assignment}.topicPartitions`;
    return [
      { what: 'consumerGroupDescribe', path, how: { sort: 'topicName' }, reason: UNORDERED },
      { what: 'consumerGroupDescribe', path: `${path}[].partitions`, how: { sort: '' }, reason: UNORDERED },
    ] as const;
  }),
  { what: 'shareGroupHeartbeat', path: 'assignment.topicPartitions[].topicId', how: 'presence', reason: RANDOM },
  { what: 'shareGroupHeartbeat', path: 'assignment.topicPartitions[].partitions', how: { sort: '' }, reason: UNORDERED },
  { what: 'shareGroupHeartbeat', path: 'assignment.topicPartitions', how: { sort: 'partitions' }, reason: UNORDERED },
  { what: 'shareGroupDescribe', path: 'groups[].members[].subscribedTopicNames', how: { sort: '' }, reason: UNORDERED },
  ...['[].partitions', '[].topicId', ''].map((field) => {
    const path = `groups[].members[].assignment.topicPartitions${field}`;
    const how = field.endsWith('Id') ? ('presence' as const) : { sort: field === '' ? 'topicName' : '' };
    return { what: 'shareGroupDescribe', path, how, reason: field.endsWith('Id') ? RANDOM : UNORDERED };
  }),
  ...['describeShareGroupOffsets', 'alterShareGroupOffsets', 'deleteShareGroupOffsets'].flatMap((what): AcceptedDifference[] => {
    const topics = what === 'describeShareGroupOffsets' ? 'groups[].topics' : 'responses';
    return [
      { what, path: `${topics}[].topicId`, how: 'presence', reason: RANDOM },
      { what, path: topics, how: { sort: 'topicName' }, reason: UNORDERED },
      ...(what === 'deleteShareGroupOffsets'
        ? []
        : [{ what, path: `${topics}[].partitions`, how: { sort: 'partitionIndex' }, reason: UNORDERED }]),
    ];
  }),
  { what: 'listGroups', path: 'groups', how: { own: 'groupId' }, reason: OTHERS },
  { what: 'deleteGroups', path: 'results', how: { sort: 'groupId' }, reason: UNORDERED },
  { what: 'offsetFetch', path: 'topics', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'offsetFetch', path: 'topics[].partitions', how: { sort: 'partitionIndex' }, reason: UNORDERED },
  { what: 'offsetFetch', path: 'groups', how: { sort: 'groupId' }, reason: UNORDERED },
  { what: 'offsetFetch', path: 'groups[].topics', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'offsetFetch', path: 'groups[].topics[].topicId', how: 'presence', reason: RANDOM },
  { what: 'offsetFetch', path: 'groups[].topics[].partitions', how: { sort: 'partitionIndex' }, reason: UNORDERED },
  { what: 'offsetCommit', path: 'topics[].topicId', how: 'presence', reason: RANDOM },
  { what: 'offsetDelete', path: 'topics', how: { sort: 'name' }, reason: UNORDERED },
  {
    what: 'describeConfigs',
    path: 'results[].configs',
    how: { without: PLACES },
    reason: 'listeners and directories differ between the brokers, and Blumfeld needs no settings to find its controller',
  },
  {
    what: 'describeConfigs',
    path: 'results[].configs[].documentation',
    how: 'ignore',
    reason: 'Blumfeld has its own documentation of its configs',
  },
  { what: 'describeConfigs', path: 'results[].configs', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'alterConfigs', path: 'responses', how: { sort: 'resourceName' }, reason: UNORDERED },
  { what: 'incrementalAlterConfigs', path: 'responses', how: { sort: 'resourceName' }, reason: UNORDERED },
  { what: 'alterReplicaLogDirs', path: 'results', how: { sort: 'topicName' }, reason: UNORDERED },
  { what: 'alterReplicaLogDirs', path: 'results[].partitions', how: { sort: 'partitionIndex' }, reason: UNORDERED },
  { what: 'describeLogDirs', path: 'results[].logDir', how: 'presence', reason: 'each broker has its own directory' },
  { what: 'describeLogDirs', path: 'results[].totalBytes', how: 'presence', reason: 'the disk changes between two answers' },
  { what: 'describeLogDirs', path: 'results[].usableBytes', how: 'presence', reason: 'the disk changes between two answers' },
  { what: 'describeLogDirs', path: 'results[].topics', how: { own: 'name' }, reason: OTHERS },
  { what: 'describeLogDirs', path: 'results[].topics', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'describeLogDirs', path: 'results[].topics[].partitions', how: { sort: 'partitionIndex' }, reason: UNORDERED },
  { what: 'apiVersions', path: 'apiKeys', how: { sort: 'apiKey' }, reason: UNORDERED },
  { what: 'apiVersions', path: 'supportedFeatures', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'apiVersions', path: 'finalizedFeatures', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'apiVersions', path: 'finalizedFeaturesEpoch', how: 'ignore', reason: METADATA_LOG },

  // Stored records of share groups.
  { what: 'ShareGroupMetadata', path: 'value.metadataHash', how: 'presence', reason: 'computed from ids of topics' },
  { what: 'ShareGroupTargetAssignmentMetadata', path: 'value.assignmentTimestamp', how: 'presence', reason: CLOCK },
  { what: 'ShareSnapshot', path: 'value.createTimestamp', how: 'presence', reason: CLOCK },
  { what: 'ShareSnapshot', path: 'value.writeTimestamp', how: 'presence', reason: CLOCK },
  { what: 'DeadLetter', path: 'timestamp', how: 'presence', reason: CLOCK },
  { what: 'ShareGroupTargetAssignmentMember', path: 'value.topicPartitions', how: { sort: 'topicId' }, reason: UNORDERED },
  { what: 'ShareGroupCurrentMemberAssignment', path: 'value.assignedPartitions', how: { sort: 'topicId' }, reason: UNORDERED },
  ...['initializingTopics', 'initializedTopics', 'deletingTopics'].map(
    (topics) =>
      ({
        what: 'ShareGroupStatePartitionMetadata',
        path: `value.${topics}`,
        how: { sort: 'topicName' },
        reason: UNORDERED,
      }) as const,
  ),
  {
    what: 'share-records',
    path: 'dead letters: too large with its headers',
    how: 'differs',
    reason:
      'a record that exceeds the size limit of a dead-letter queue unless its key and value are removed: Kafka loses it and all later records that were rejected with it',
  },
  {
    what: 'share-records',
    path: 'dead letters: packed and too large',
    how: 'differs',
    reason:
      'a compressed batch that exceeds the size limit of a dead-letter queue after decompression: Kafka copies none of its records, Blumfeld those that fit',
  },

  // Whole cases of the suite `judge`.
  {
    what: 'incrementalAlterConfigs',
    path: 'an operation that is none',
    how: 'differs',
    reason: 'Kafka fails with UNKNOWN_SERVER_ERROR; Blumfeld answers INVALID_REQUEST and names the operation',
  },
  {
    what: 'metadata',
    path: 'without name and id',
    how: 'differs',
    reason: 'Kafka fails the whole request with UNKNOWN_SERVER_ERROR; Blumfeld refuses the topic alone',
  },
  {
    what: 'writeTxnMarkers',
    path: 'with a negative producer epoch',
    how: 'differs',
    reason: 'Kafka fails with UNKNOWN_SERVER_ERROR; Blumfeld answers INVALID_PRODUCER_EPOCH',
  },

  // Responses in random streams.
  {
    what: 'listOffsets',
    path: '',
    how: { answers: streams.endsBeforeTheLog },
    reason:
      'where a log starts within a batch of an open transaction, the last stable offset in Kafka is before the log start, and a consumer cannot start there',
  },
  {
    what: '*',
    path: '',
    how: { answers: streams.isNeverAnswered },
    reason: 'Kafka never responds to some invalid requests, because a handler fails after it has started; Blumfeld rejects them',
  },
  {
    what: 'listOffsets',
    path: '',
    how: { answers: streams.hasNoSuchIsolationLevel },
    reason: 'Kafka fails at an unknown isolation level; Blumfeld reads up to the high watermark',
  },
  {
    what: 'describeTopicPartitions',
    path: '',
    how: { answers: streams.cursorOverflows },
    reason:
      'the partition of a cursor plus the limit overflows an int32 in Kafka, which answers with a cursor that it would refuse',
  },
  {
    what: '*',
    path: '',
    how: { answers: streams.isBoundedByOthers },
    reason:
      'Kafka checks some broker configs against running threads, loaded classes or other configs; Blumfeld checks each alone',
  },
  {
    what: 'incrementalAlterConfigs',
    path: '',
    how: { answers: streams.hasNoSuchOperation },
    reason: 'Kafka fails at the first unknown operation; Blumfeld names the operation',
  },
  {
    what: '*',
    path: '',
    how: { answers: streams.failsUnexpectedly },
    reason: 'Kafka fails with UNKNOWN_SERVER_ERROR at some unexpected values; Blumfeld rejects or ignores them',
  },
  {
    what: 'listConfigResources',
    path: '',
    how: { answers: streams.listsMoreGroups },
    reason:
      "a number with spaces around it is valid for a group in Kafka's controllers and invalid in its brokers, which then do not list the group",
  },
  {
    what: '*',
    path: '',
    how: { answers: streams.namesAnotherConfig },
    reason: 'with several invalid broker configs, the order of a hash table or of Kafka’s source determines which one is named',
  },

  // Output of Apache Kafka's tools.
  { what: 'tools', path: '', how: { replace: /\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g, by: 'UUID' }, reason: RANDOM },
  { what: 'tools', path: '', how: { replace: /(TopicId|Cluster ID|ClusterId): *[\w-]{22}/g, by: '$1: ID' }, reason: RANDOM },
  { what: 'FeatureCommand', path: 'describe', how: { replace: /Epoch: \d+/g, by: 'Epoch: N' }, reason: METADATA_LOG },
  { what: 'FeatureCommand', path: 'describe', how: { sort: '' }, reason: UNORDERED },
  {
    what: 'FeatureCommand',
    path: 'downgrade --release-version',
    how: { lines: tools.refusedLevel },
    reason: 'the feature that is rejected first depends on the supported features',
  },
  {
    what: 'MetadataQuorumCommand',
    path: '',
    how: { replace: /(HighWatermark|LeaderEpoch): *\d+/g, by: '$1: N' },
    reason: METADATA_LOG,
  },
  { what: 'MetadataQuorumCommand', path: '', how: { replace: /("directoryId": ")[\w-]{22}/g, by: '$1ID' }, reason: RANDOM },
  { what: 'MetadataQuorumCommand', path: '', how: { replace: /(CONTROLLER:\/\/)[^"]+/g, by: '$1ADDRESS' }, reason: PORTS },
  {
    what: 'MetadataQuorumCommand',
    path: '',
    how: { replace: /^1\s+[\w-]{22}\s+\d+\s+0\s+\d+\s+\d+\s+Leader/gm, by: '1 ID N 0 N N Leader' },
    reason: METADATA_LOG,
  },
  { what: 'ConsoleConsumer', path: '--group', how: { sort: '' }, reason: UNORDERED },
  { what: 'ConsumerGroupCommand', path: '--describe', how: { sort: '' }, reason: UNORDERED },
  { what: 'ConsumerGroupCommand', path: '--reset-offsets', how: { sort: '' }, reason: UNORDERED },
  { what: 'ConsumerGroupCommand', path: '--list', how: { sort: '' }, reason: UNORDERED },
  { what: 'ConsumerGroupCommand', path: '--list', how: { replace: /(?<=-)\d+/g, by: 'N' }, reason: RANDOM },
  { what: 'StreamsGroupCommand', path: '--describe', how: { sort: '' }, reason: UNORDERED },
  { what: 'StreamsGroupCommand', path: '--list', how: { sort: '' }, reason: UNORDERED },
  { what: 'DeleteRecordsCommand', path: '', how: { sort: '' }, reason: UNORDERED },
  { what: 'ConfigCommand', path: '--describe --all', how: { sort: '' }, reason: UNORDERED },
  { what: 'ConfigCommand', path: '--describe users clients', how: { sort: '' }, reason: UNORDERED },
  {
    what: 'ConfigCommand',
    path: '--describe broker-loggers',
    how: { lines: tools.sharedLoggers },
    reason: 'Apache Kafka lists the loggers of the classes that it has loaded so far, Blumfeld those of a broker in use',
  },
  { what: 'LeaderElectionCommand', path: '--path-to-json-file', how: { sort: '' }, reason: UNORDERED },
  {
    what: 'ReassignPartitionsCommand',
    path: '--execute',
    how: { lines: tools.withoutStackTraces },
    reason: 'the stack trace of the tool depends on the thread that receives the response',
  },
  {
    what: 'ConfigCommand',
    path: '--describe',
    how: { replace: /(SCRAM-SHA-512=iterations=\d+), (SCRAM-SHA-256=iterations=\d+)/g, by: '$2, $1' },
    reason: UNORDERED,
  },
  { what: 'ConfigCommand', path: '--alter', how: { lines: tools.sortedHosts }, reason: UNORDERED },
  { what: 'AclCommand', path: '--list', how: { lines: tools.aclsByResource }, reason: UNORDERED },
  {
    what: 'tools',
    path: '',
    how: { replace: /Request .* needs (?=\w+ permission)/g, by: 'Request needs ' },
    reason: "Kafka's message contains memory addresses of Java objects",
  },
  { what: 'ProducerPerformance', path: '', how: { replace: /\b\d+\.\d+\b/g, by: 'F' }, reason: SPEED },
  { what: 'ProducerPerformance', path: '', how: { replace: /\b\d+ ms\b/g, by: 'N ms' }, reason: SPEED },
  { what: 'ConsumerPerformance', path: '', how: { lines: tools.consumedData }, reason: SPEED },
  { what: 'EndToEndLatency', path: '', how: { replace: /\b\d+\.\d+\b/g, by: 'F' }, reason: SPEED },
  { what: 'EndToEndLatency', path: '', how: { replace: /th = \d+/g, by: 'th = N' }, reason: SPEED },
  { what: 'VerifiableProducer', path: '', how: { replace: /"timestamp":\d+/g, by: '"timestamp":0' }, reason: SPEED },
  { what: 'VerifiableProducer', path: '', how: { replace: /"avg_throughput":[\d.]+/g, by: '"avg_throughput":0' }, reason: SPEED },
  { what: 'VerifiableProducer', path: '', how: { sort: '' }, reason: UNORDERED },
  { what: 'VerifiableConsumer', path: '', how: { replace: /"timestamp":\d+/g, by: '"timestamp":0' }, reason: SPEED },
  { what: 'VerifiableConsumer', path: '', how: { lines: tools.consumption }, reason: 'the number of polls varies' },
  { what: 'TransactionsCommand', path: '', how: { replace: /\b17\d{11}\b/g, by: 'TIME' }, reason: CLOCK },
  { what: 'TransactionsCommand', path: '', how: { replace: /(?<=\b600000\s+TIME\s+)\d+/g, by: 'DURATION' }, reason: CLOCK },
  { what: 'TransactionsCommand', path: '', how: { sort: '' }, reason: UNORDERED },

  // Other suites.
  { what: 'config-values', path: '', how: { replace: /127\.0\.0\.1:\d+(?=,|\])/g, by: 'PORT' }, reason: PORTS },
  {
    what: 'config-values',
    path: 'controller.quorum.bootstrap.servers',
    how: { values: /^\s*$/ },
    reason: 'a single node of Blumfeld needs no setting to find its controller',
  },
  {
    what: 'config-values',
    path: 'listeners',
    how: { values: /^(?![^]*CONTROLLER)/ },
    reason: 'Blumfeld starts without a listener for controllers',
  },
  {
    what: 'config-values',
    path: 'process.roles',
    how: { values: /^ ?(broker|controller)(,\1)?$/ },
    reason: 'Blumfeld only warns of a listener for a role that the node lacks, because released versions start with it',
  },
  { what: 'produce-validation', path: '', how: { replace: /\[-?\d+, \d+\]/g, by: '[bounds]' }, reason: CLOCK },
  {
    what: 'two-directories',
    path: 'one is away at the start',
    how: { replace: /"errorCode":56\b/g, by: '"errorCode":6' },
    reason:
      'a partition offline since the start is NOT_LEADER_OR_FOLLOWER; in Kafka also KAFKA_STORAGE_ERROR, where it changed before the first metadata image',
  },
  ...['totalBytes', 'usableBytes', 'topicId', 'port', 'clusterId', 'nextCursor', 'lastTimestamp'].map(
    (path) =>
      ({
        what: 'two-directories',
        path,
        how: 'ignore',
        reason: 'ids, ports, timestamps and disk space differ between the brokers',
      }) as const,
  ),
  {
    what: 'damage',
    path: 'a larger length after a clean stop',
    how: 'differs',
    reason:
      'with a wrong length, Blumfeld still returns all indexed batches, and CORRUPT_MESSAGE in between; Kafka continues with the next segment',
  },
  {
    what: 'damage',
    path: 'a base offset after a clean stop',
    how: 'differs',
    reason: 'Blumfeld returns CORRUPT_MESSAGE for a batch with impossible offsets, and consumers can continue after it',
  },
  { what: 'damage', path: 'a torn end after a clean stop', how: 'differs', reason: TORN_END },
  {
    what: 'damage',
    path: 'no partition.metadata',
    how: 'differs',
    reason: 'Blumfeld assigns a log without a topic id to the topic with its name; Kafka creates an empty log',
  },
  {
    what: 'damage',
    path: 'a base offset beyond the next segment after a kill',
    how: 'differs',
    reason: 'Blumfeld returns CORRUPT_MESSAGE for the batch; Kafka empties the segment and deletes all later ones',
  },
  { what: 'damage', path: 'a record after a kill', how: 'differs', reason: LOST_END },
  { what: 'damage', path: 'an emptied last segment after a kill', how: 'differs', reason: LOST_END },
  { what: 'damaged-snapshots', path: 'half the records', how: 'differs', reason: SNAPSHOT_WITHOUT_END },
  { what: 'damaged-snapshots', path: 'emptied', how: 'differs', reason: SNAPSHOT_WITHOUT_END },
  {
    what: 'damaged-snapshots',
    path: 'no footer of the only one',
    how: 'differs',
    reason:
      'without the footer, an unknown number of records may be missing: Blumfeld does not start, Kafka loads the remaining ones',
  },
  {
    what: 'damaged-logs',
    path: '',
    how: { fact: logs.isAsUndamaged },
    reason: 'Blumfeld returns the same as without the damage',
  },
  {
    what: 'damaged-logs',
    path: '',
    how: { fact: logs.hasOtherError },
    reason: 'Blumfeld returns CORRUPT_MESSAGE for all unreadable data; Kafka sometimes UNKNOWN_SERVER_ERROR or INVALID_RECORD',
  },
  {
    what: 'damaged-logs',
    path: '',
    how: { fact: logs.isOfAnotherSegment },
    reason:
      'Blumfeld returns CORRUPT_MESSAGE for a file with the records of another segment; Kafka returns the records at the indexed position',
  },
  {
    what: 'damaged-logs',
    path: '',
    how: { fact: logs.refusesWrongBatch },
    reason: 'Blumfeld returns CORRUPT_MESSAGE for a batch with impossible offsets; Kafka returns the batch',
  },
  {
    what: 'damaged-logs',
    path: '',
    how: { fact: logs.handsOutAsStored },
    reason:
      'Blumfeld returns a batch with a wrong checksum unchanged; Kafka returns nothing or an error if the next batch is unreadable',
  },
  {
    what: 'damaged-logs',
    path: '',
    how: { fact: logs.readsWhatIsAppended },
    reason: `${TORN_END}, so consumers can read later records; in Kafka they are lost`,
  },
  {
    what: 'damaged-logs',
    path: '',
    how: { fact: logs.findsNextRecord },
    reason:
      'Blumfeld finds the first remaining record with this timestamp or a later one; Kafka searches only one segment, and includes batches with a wrong checksum or impossible offsets',
  },
  {
    what: 'damaged-logs',
    path: '',
    how: { fact: logs.refusesTimeInUnsound },
    reason: 'Blumfeld returns CORRUPT_MESSAGE if the timestamp is in a batch with a wrong checksum; Kafka reads its records',
  },
  {
    what: 'damaged-logs',
    path: '',
    how: { fact: logs.followsFromMore },
    reason: 'Blumfeld preserves more of the log, which affects offsets, timestamps, epochs and appends',
  },

  ...ACCEPTED_CORRECTIONS,
  ...ACCEPTED_OLDER,
];

/** Returns the reason if the whole case may differ, and undefined otherwise. */
export const reasonToDiffer = (what: string, name: string): string | undefined =>
  ACCEPTED.find((row) => row.how === 'differs' && row.what === what && row.path === name)?.reason;

/** Removes the accepted differences from a suite's text. A row applies if `title` starts with its path. */
export function withoutAccepted(suite: string, text: string, title = ''): string {
  let result = text;
  for (const { what, path, how } of ACCEPTED)
    if (what === suite && title.startsWith(path) && typeof how === 'object' && 'replace' in how)
      result = result.replaceAll(how.replace, how.by);
  return result;
}
