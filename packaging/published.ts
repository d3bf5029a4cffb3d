/**
 * Everything that programs can import from the npm package. The build fails if these types refer to a type that is not listed
 * here. A member that only the broker's own code needs gets the tag `internal` instead, and is not published.
 */
export { Broker, type RestartOptions } from '../src/library/broker.ts';
export { Cluster, type PartitionState } from '../src/library/cluster.ts';
export type { TestKafka } from '../src/library/test-kafka.ts';
export type { ClusterBroker } from '../src/library/cluster/cluster-broker.ts';
export type { Coordinated } from '../src/admin/cluster.ts';

// Options and settings
export type { BrokerOptions, BrokerSources, ControlOptions, TopicOptions } from '../src/library/options.ts';
export type { ClusterOptions } from '../src/library/cluster/cluster-options.ts';
export type { ClockOption } from '../src/library/laboratory/clock-option.ts';
export type { ControlConfig, RegistryConfig } from '../src/library/laboratory/control-config.ts';
export type { ClusterForkOptions, ForkOptions } from '../src/library/laboratory/fork.ts';
export type { Facts, Logger, LogLevel } from '../src/server/logger.ts';
export type { OwnRegistryConfig } from '../src/library/registry/own-registry-config.ts';
export type { TopicToCreate } from '../src/broker/settings/environment.ts';
export type { Settings, SettingsSource } from '../src/broker/settings/settings.ts';
export type { ConfigValues } from '../src/config/reader.ts';
export type { ConfigValue } from '../src/config/value.ts';
export type { TransactionStepName } from '../src/host/transactions/transaction-steps.ts';
export type { PublishedAddress } from '../src/world/node/node-addresses.ts';

// Fixtures for test runners
export type { FixtureOptions, Fixtures } from '../src/library/runners/fixtures.ts';
export type { FixtureRules } from '../src/library/runners/suite-fixture.ts';

// Messages, requests and snapshots
export type { Message, MessagesOptions, TailOptions } from '../src/lab/messages.ts';
export type { ProduceOptions, RecordContent } from '../src/lab/producing.ts';
export type { ProducedRecordMetadata } from '../src/admin/producing.ts';
export type { Isolation } from '../src/inspect/messages/records.ts';
export type { DecodedRecord } from '../src/registry/records/record-decoder.ts';
export type { RecordHeader } from '../src/wire/record.ts';
export type { RecordedRequest } from '../src/lab/requests/recorded-request.ts';
export type { RequestFilter } from '../src/lab/requests/request-recorder.ts';
export type { Shown } from '../src/inspect/redacted-json.ts';
export type { SnapshotInfo } from '../src/lab/snapshots/snapshot-folder.ts';

// Faults and time
export type { Faults } from '../src/lab/faults.ts';
export type {
  Fault,
  FaultEffect,
  FaultError,
  FaultFrequency,
  FaultHit,
  FaultPlan,
  FaultPoint,
  FaultScope,
  Frequency,
} from '../src/lab/faults/fault.ts';
export type { ApiName } from '../src/wire/generated/apis.ts';
export type { Advanced, AdvanceOptions, VirtualClock } from '../src/world/virtual-clock.ts';

// Waits and explanations
export type {
  Condition,
  FaultCondition,
  GroupCondition,
  GroupMember,
  GroupView,
  MessagesCondition,
  Met,
  RequestCondition,
  SeenRequest,
  WaitOptions,
} from '../src/lab/waiting/condition.ts';
export type { Assigned, Committed, GroupType } from '../src/admin/group-kinds.ts';
export type { Progress } from '../src/admin/groups.ts';
export type { TopicPartition } from '../src/client/partition-offsets.ts';
export type { Action, Cause, Explanation } from '../src/inspect/explain/cause.ts';
export type { ReportOptions } from '../src/lab/failure-report.ts';
export type { Question } from '../src/inspect/explain/question.ts';

// The option `world`
export type { GivenWorld as World } from '../src/world/world.ts';
export type { GivenClock as Clock, Timer } from '../src/world/clock.ts';
export type {
  Chunk,
  FileRange,
  FileStat,
  GivenFile as OpenFile,
  GivenFiles as Files,
  HeldFile,
  OpenMode,
  StorageFailure,
} from '../src/world/files.ts';
export type {
  Connection,
  ConnectionEvents,
  GivenNetwork as Network,
  ListeningSocket,
  TlsCaller,
  TlsIdentity,
  TlsListener,
  TlsPeer,
  TlsServerTerms,
  TlsTerms,
} from '../src/world/network.ts';
export type { Random } from '../src/world/random.ts';
export type { Port, Thread, Threads } from '../src/world/threads.ts';
