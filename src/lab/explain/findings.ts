/**
 * Compares an error that a client got with the broker's present state, and names the settings that
 * caused it.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Cause } from '../../inspect/explain/cause.ts';
import { isMissingKeyReason, MISSING_KEY_REMEDY } from '../../inspect/explain/errors.ts';
import { buildConnectionFlags } from '../../inspect/explain/tool-command.ts';
import { explainMissingTopic } from '../../inspect/explain/topic.ts';
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { SERVER_APIS } from '../../wire/generated/server-apis.ts';
import { INTERNAL_TOPICS } from '../../wire/topic-name.ts';
import { explainDenial } from './denials.ts';
import { explainTopicDeletedByReset } from './reset.ts';
import type { RunningBroker } from '../broker-access.ts';
import { sumClearedOffsets } from '../clearing/lagging-consumers.ts';
import type { ClientError } from '../client-errors.ts';
import { findBootstrapServer } from '../own-broker.ts';

/** Replaces parts of the general advice on an error. */
export interface ErrorDiagnosis
  extends Partial<Pick<Cause, 'cause' | 'evidence' | 'remedy' | 'action'>> {
  /** Whether the same request would fail again. Undefined if the broker's state does not tell. */
  readonly wouldFailAgain?: boolean | undefined;
}

/** Whether the client that got an error consumes or produces; undefined if that is unknown. */
export type ClientRole = 'consumer' | 'producer' | undefined;

export const GROUP_JOIN_APIS: ReadonlySet<ApiName | undefined> = new Set([
  'joinGroup',
  'consumerGroupHeartbeat',
  'shareGroupHeartbeat',
  'streamsGroupHeartbeat',
]);

type IntSetting = Parameters<RunningBroker['services']['configs']['int']>[0];

const RESOLVED_DIAGNOSIS: ErrorDiagnosis = { wouldFailAgain: false };

export function diagnoseClientError(
  error: ClientError,
  role: ClientRole,
  runningBroker: RunningBroker,
): ErrorDiagnosis {
  switch (error.errorCode) {
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      return diagnoseUnknownTopic(error, runningBroker);
    case ErrorCode.LEADER_NOT_AVAILABLE:
      return diagnoseMissingLeader(error, runningBroker);
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
      return diagnoseMissingCoordinator(error, runningBroker);
    case ErrorCode.TOPIC_AUTHORIZATION_FAILED:
      return diagnoseAuthorizationFailure(
        error,
        ResourceType.TOPIC,
        error.topic,
        role,
        runningBroker,
      );
    case ErrorCode.GROUP_AUTHORIZATION_FAILED:
      return diagnoseAuthorizationFailure(
        error,
        ResourceType.GROUP,
        error.groupId,
        'consumer',
        runningBroker,
      );
    case ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED:
      return diagnoseAuthorizationFailure(
        error,
        ResourceType.TRANSACTIONAL_ID,
        error.transactionalId,
        'producer',
        runningBroker,
      );
    case ErrorCode.MESSAGE_TOO_LARGE:
      return diagnoseMessageTooLarge(error, runningBroker);
    case ErrorCode.INVALID_RECORD:
    case ErrorCode.CORRUPT_MESSAGE:
      return diagnoseMissingKey(error, runningBroker);
    case ErrorCode.NOT_ENOUGH_REPLICAS:
      return diagnoseNotEnoughReplicas(error, runningBroker);
    case ErrorCode.OFFSET_OUT_OF_RANGE:
      return diagnoseOffsetOutOfRange(error, runningBroker);
    case ErrorCode.UNKNOWN_MEMBER_ID:
      return isNonMemberCommitError(error) ? diagnoseNonMemberCommit(error) : {};
    default:
      return diagnoseSettingMismatch(error, runningBroker);
  }
}

function diagnoseUnknownTopic(
  { topic: name, partition }: ClientError,
  runningBroker: RunningBroker,
): ErrorDiagnosis {
  if (name === undefined) return {};

  const { image, configs } = runningBroker.services;
  const topic = image.topicsByName.get(name);
  if (topic !== undefined) {
    if (partition === undefined || topic.partitions.has(partition)) return RESOLVED_DIAGNOSIS;
    return {
      wouldFailAgain: true,
      cause: `A client uses partition ${partition} of ${name}, which does not exist`,
      evidence: `The topic has ${formatCountWithNoun(topic.partitions.size, 'partition')}, and the first is partition 0`,
      remedy: 'Correct the partition in the client, or add partitions to the topic',
    };
  }

  const isAutoCreateEnabled = configs.boolean('auto.create.topics.enable');
  const replicationDiagnosis = isAutoCreateEnabled
    ? diagnoseReplicationFactor(name, 'default.replication.factor', runningBroker)
    : undefined;

  const topics = Array.from(image.topicsByName.keys(), (topicName) => ({
    name: topicName,
    isInternal: INTERNAL_TOPICS.has(topicName),
  }));
  const missingTopicCause =
    explainTopicDeletedByReset(name, runningBroker) ?? explainMissingTopic(name, topics);
  const evidence = isAutoCreateEnabled
    ? missingTopicCause.evidence
    : `${missingTopicCause.evidence}, and auto.create.topics.enable is false`;
  return replicationDiagnosis ?? { ...missingTopicCause, evidence, wouldFailAgain: true };
}

/**
 * LEADER_NOT_AVAILABLE without a partition is diagnosed as a missing topic, because older Kafka
 * releases return this error while they create a topic.
 */
function diagnoseMissingLeader(error: ClientError, runningBroker: RunningBroker): ErrorDiagnosis {
  const { topic = '', partition } = error;
  if (partition === undefined) return diagnoseUnknownTopic(error, runningBroker);

  const leaderId = runningBroker.services.image.partition(topic, partition)?.leader ?? -1;
  return leaderId >= 0 ? RESOLVED_DIAGNOSIS : {};
}

function diagnoseMissingCoordinator(
  { groupId }: ClientError,
  runningBroker: RunningBroker,
): ErrorDiagnosis {
  const { topic } =
    groupId === undefined ? runningBroker.services.transactions : runningBroker.services.groups;
  const setting =
    groupId === undefined
      ? 'transaction.state.log.replication.factor'
      : 'offsets.topic.replication.factor';
  if (topic.exists) return {};

  const diagnosis = diagnoseReplicationFactor(
    topic.definition.name,
    setting,
    runningBroker,
    topic.definition.replicationFactor,
  );
  if (diagnosis === undefined) return {};

  const effect =
    groupId === undefined ? 'No transaction can begin' : 'No consumer can join a group or commit';
  const minIsrNote =
    groupId === undefined ? '. transaction.state.log.min.isr must not be higher' : '';
  return {
    ...diagnosis,
    evidence: `${effect} without this topic`,
    remedy: `${diagnosis.remedy}${minIsrNote}`,
  };
}

function diagnoseReplicationFactor(
  topic: string,
  setting: IntSetting,
  { services: { image, configs, settings } }: RunningBroker,
  replicationFactor = configs.int(setting),
): ErrorDiagnosis | undefined {
  const brokerCount = [...image.brokers.values()].filter(({ fenced }) => !fenced).length;
  if (replicationFactor <= Math.max(brokerCount, settings.imitatedBrokers?.count ?? 0)) {
    return undefined;
  }

  return {
    wouldFailAgain: true,
    cause: `${topic} cannot be created, because ${setting} is ${replicationFactor} and the cluster has ${formatCountWithNoun(brokerCount, 'running broker')}`,
    remedy: `Set ${setting}=${brokerCount} and restart the broker, or start more brokers`,
  };
}

function diagnoseAuthorizationFailure(
  { requester, api }: ClientError,
  type: ResourceType,
  name: string | undefined,
  role: ClientRole,
  runningBroker: RunningBroker,
): ErrorDiagnosis {
  const { authorizer } = runningBroker.services;
  if (authorizer === undefined) return {};
  if (requester === undefined || name === undefined || api === undefined) return {};

  const denial = runningBroker.clientErrors.denials.find(
    ({ apiName = SERVER_APIS[api].name, ...candidate }) =>
      candidate.resourceType === type &&
      candidate.name === name &&
      apiName === SERVER_APIS[api].name &&
      candidate.requester.host === requester.host &&
      candidate.requester.principal.name === requester.principal.name,
  );
  if (denial === undefined) return {};

  const allowedNames = authorizer.allowed(requester, denial.operation, type, [name], {
    apiName: 'explain',
    kind: 'permissionQuery',
  });
  if (allowedNames.size > 0) return RESOLVED_DIAGNOSIS;

  const nextOperation = role && REQUIRED_OPERATION_BY_ROLE[role];
  const flags = buildConnectionFlags({ bootstrapServers: findBootstrapServer(runningBroker) });
  return {
    wouldFailAgain: true,
    ...explainDenial(denial, runningBroker.services, nextOperation, flags),
  };
}

const REQUIRED_OPERATION_BY_ROLE = {
  consumer: AclOperation.READ,
  producer: AclOperation.WRITE,
} as const;

const findErrorPartition = (
  { topic = '', partition = 0 }: ClientError,
  { services }: RunningBroker,
) => services.partitions.find(topic, partition);

function diagnoseMessageTooLarge(error: ClientError, runningBroker: RunningBroker): ErrorDiagnosis {
  // Takes the batch size from the text of the reason, which has Apache Kafka's wording, because a
  // Produce response has no field for it.
  const bytes = Number(/ is (\d+) bytes/.exec(error.reason ?? '')?.[1]);
  const limit = findErrorPartition(error, runningBroker)?.log.config.maxMessageBytes;
  if (limit === undefined || Number.isNaN(bytes)) return {};
  if (bytes <= limit) return RESOLVED_DIAGNOSIS;

  return {
    cause: `${error.topic} refuses a batch of ${bytes} bytes, because its max.message.bytes is ${limit}`,
  };
}

function diagnoseMissingKey(error: ClientError, runningBroker: RunningBroker): ErrorDiagnosis {
  if (!isMissingKeyReason(error.reason)) return {};

  const cleanupPolicy = findErrorPartition(error, runningBroker)?.log.config.cleanupPolicy;
  if (cleanupPolicy?.includes('compact') === false) return RESOLVED_DIAGNOSIS;

  return {
    cause: `${error.topic} is compacted, and refuses records without a key`,
    remedy: MISSING_KEY_REMEDY,
  };
}

function diagnoseNotEnoughReplicas(
  error: ClientError,
  runningBroker: RunningBroker,
): ErrorDiagnosis {
  const partition = findErrorPartition(error, runningBroker);
  if (partition === undefined || partition.isr.length >= partition.effectiveMinIsr) return {};

  const isrSizeText = formatCountWithNoun(partition.isr.length, 'replica');
  return {
    wouldFailAgain: true,
    evidence: `It has ${isrSizeText} in sync, and min.insync.replicas requires ${partition.effectiveMinIsr}`,
  };
}

function diagnoseOffsetOutOfRange(
  error: ClientError,
  runningBroker: RunningBroker,
): ErrorDiagnosis {
  const { topic = '', requestValues } = error;
  // The error counts as resolved if a test has emptied the topic with `clear`, because consumers
  // recover from that without losing a record.
  if (sumClearedOffsets(runningBroker, topic) > 0) return RESOLVED_DIAGNOSIS;

  const partition = findErrorPartition(error, runningBroker);
  if (partition === undefined || requestValues?.offset === undefined) return {};

  const { logStartOffset, logEndOffset } = partition.log;
  const reason =
    requestValues.offset < logStartOffset
      ? 'whose record was already deleted'
      : 'which was beyond its end';
  return {
    cause: `A consumer asked for offset ${requestValues.offset} of ${partition.name}, ${reason}`,
    evidence: `The partition now begins at offset ${logStartOffset} and ends at ${logEndOffset}`,
  };
}

export const isNonMemberCommitError = ({ errorCode, api, requestValues }: ClientError): boolean =>
  errorCode === ErrorCode.UNKNOWN_MEMBER_ID &&
  api === 'offsetCommit' &&
  (requestValues?.generation ?? 0) < 0;

function diagnoseNonMemberCommit({ groupId }: ClientError): ErrorDiagnosis {
  return {
    cause: `A client that is not a member commits for the group ${groupId}, which refuses this while it has members`,
    evidence:
      'The commit has no generation, like that of a consumer with assign() or of a tool that resets offsets',
    remedy:
      'Give the consumer with assign() its own group.id, or let it subscribe. Stop the members before a tool resets offsets',
  };
}

/**
 * Returns evidence that quotes the refused value of the request, such as a timeout or an assignor,
 * and for timeouts the broker's limits.
 */
function diagnoseSettingMismatch(
  { errorCode, api, requestValues }: ClientError,
  { services: { configs } }: RunningBroker,
): ErrorDiagnosis {
  const formatSetting = (name: IntSetting): string => `${name} is ${configs.int(name)}`;

  switch (errorCode) {
    case ErrorCode.INVALID_SESSION_TIMEOUT: {
      const range = `${formatSetting('group.min.session.timeout.ms')}, and ${formatSetting('group.max.session.timeout.ms')}`;
      return { evidence: `It asked for ${requestValues?.timeoutMs} ms; ${range}` };
    }
    case ErrorCode.INVALID_TRANSACTION_TIMEOUT:
      return {
        evidence: `It asked for ${requestValues?.timeoutMs} ms; ${formatSetting('transaction.max.timeout.ms')}`,
      };
    case ErrorCode.INCONSISTENT_GROUP_PROTOCOL:
      if (api !== 'joinGroup') return {};
      return {
        evidence: `It offers the assignors ${requestValues?.assignors ?? '(none)'}, with the protocol type ${requestValues?.protocolType}`,
      };
    case ErrorCode.UNSUPPORTED_ASSIGNOR:
      return { evidence: `It asked for ${requestValues?.assignors}` };
    case ErrorCode.FENCED_INSTANCE_ID:
    case ErrorCode.UNRELEASED_INSTANCE_ID:
      return requestValues?.instanceId === undefined
        ? {}
        : { evidence: `Its group.instance.id is ${requestValues.instanceId}` };
    default:
      return {};
  }
}
