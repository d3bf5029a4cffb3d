/**
 * The commands that work as clients of any Kafka cluster. They are in a separate bundle, which
 * other commands do not load.
 */
import { KAFKA_BROKER_API_VERSIONS } from './kafka-tools/kafka-broker-api-versions.ts';
import { KAFKA_CONFIGS } from './kafka-tools/kafka-configs.ts';
import { KAFKA_CONSOLE_CONSUMER } from './kafka-tools/kafka-console-consumer.ts';
import { KAFKA_CONSOLE_PRODUCER } from './kafka-tools/kafka-console-producer.ts';
import { KAFKA_CONSUMER_GROUPS } from './kafka-tools/kafka-consumer-groups.ts';
import { KAFKA_TOPICS } from './kafka-tools/kafka-topics.ts';
import { KAFKA_ACLS } from './kafka-tools/kafka-acls.ts';
import { KAFKA_GET_OFFSETS } from './kafka-tools/kafka-get-offsets.ts';
import { KAFKA_METADATA_QUORUM } from './kafka-tools/kafka-metadata-quorum.ts';
import { KAFKA_CLUSTER } from './kafka-tools/kafka-cluster.ts';
import { KAFKA_FEATURES } from './kafka-tools/kafka-features.ts';
import { KAFKA_LEADER_ELECTION } from './kafka-tools/kafka-leader-election.ts';
import { KAFKA_SHARE_GROUPS } from './kafka-tools/kafka-share-groups.ts';
import { KAFKA_PRODUCER_PERF_TEST } from './kafka-tools/kafka-producer-perf-test.ts';
import { KAFKA_GROUPS } from './kafka-tools/kafka-groups.ts';
import { KAFKA_DELETE_RECORDS } from './kafka-tools/kafka-delete-records.ts';
import { KAFKA_LOG_DIRS } from './kafka-tools/kafka-log-dirs.ts';
import { runTool, type KafkaTool } from './kafka-tools/tool.ts';

export { setClientMachine } from './client/client-machine.ts';
export { CONFIG_COMMAND } from './config.ts';
export { CONSOLE_COMMAND } from './console/console.ts';
export { CONSUME_COMMAND } from './consume.ts';
export { COPY_COMMAND } from './copy/copy.ts';
export { GROUP_COMMAND } from './group.ts';
export { PRODUCE_COMMAND } from './produce.ts';
export { PROFILE_COMMAND } from './profile/profile.ts';
export { SCHEMA_COMMAND } from './schema/schema.ts';
export { SCHEMA_REGISTRY_COMMAND } from './schema-registry/schema-registry.ts';
export { TOPIC_COMMAND } from './topic.ts';

export const TOOLS: Readonly<Record<string, KafkaTool>> = {
  'kafka-topics': KAFKA_TOPICS,
  'kafka-console-producer': KAFKA_CONSOLE_PRODUCER,
  'kafka-console-consumer': KAFKA_CONSOLE_CONSUMER,
  'kafka-consumer-groups': KAFKA_CONSUMER_GROUPS,
  'kafka-configs': KAFKA_CONFIGS,
  'kafka-broker-api-versions': KAFKA_BROKER_API_VERSIONS,
  'kafka-log-dirs': KAFKA_LOG_DIRS,
  'kafka-delete-records': KAFKA_DELETE_RECORDS,
  'kafka-groups': KAFKA_GROUPS,
  'kafka-producer-perf-test': KAFKA_PRODUCER_PERF_TEST,
  'kafka-share-groups': KAFKA_SHARE_GROUPS,
  'kafka-features': KAFKA_FEATURES,
  'kafka-leader-election': KAFKA_LEADER_ELECTION,
  'kafka-cluster': KAFKA_CLUSTER,
  'kafka-metadata-quorum': KAFKA_METADATA_QUORUM,
  'kafka-get-offsets': KAFKA_GET_OFFSETS,
  'kafka-acls': KAFKA_ACLS,
};

/** Returns the exit code. */
export const runKafkaTool = (name: string, args: readonly string[]): Promise<number> =>
  runTool(name, TOOLS[name] as KafkaTool, args);
