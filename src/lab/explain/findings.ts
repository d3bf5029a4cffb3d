/** Compares an error that a client got with the broker's present state, and names the settings that caused it. */
import { counted } from '../../basics/plural.ts';
import type { Cause } from '../../inspect/explain/cause.ts';
import { missingTopic } from '../../inspect/explain/topic.ts';
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { SERVER_APIS } from '../../wire/generated/server-apis.ts';
import { INTERNAL_TOPICS } from '../../wire/topic-name.ts';
import { causeOfDenial } from './denials.ts';
import { deletedTopic } from './reset.ts';
import type { RunningBroker } from '../broker-access.ts';
import { clearedOffsetsOf } from '../clearing/lagging-consumers.ts';
import type { ClientError } from '../client-errors.ts';

/** Replaces parts of the general advice on an error. */
export interface Finding extends Partial<Pick<Cause, 'cause' | 'evidence' | 'remedy' | 'action'>> {
  /** Whether the same request would fail again. Undefined if the broker's state does not tell. */
  readonly holds?: boolean | undefined;
}

/** What the client of an error wants to do, if its request or the question tells. */
export type Role = 'consumer' | 'producer' | undefined;

export const JOINS: ReadonlySet<ApiName | undefined> = new Set([
  'joinGroup',
  'consumerGroupHeartbeat',
  'shareGroupHeartbeat',
  'streamsGroupHeartbeat',
]);

type IntSetting = Parameters<RunningBroker['services']['configs']['int']>[0];

const OVERCOME: Finding = { holds: false };

export function findingOn(error: ClientError, role: Role, running: RunningBroker): Finding {
  switch (error.errorCode) {
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      return unknownTopic(error, running);
    case ErrorCode.LEADER_NOT_AVAILABLE:
      return leaderless(error, running);
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
      return noCoordinator(error, running);
    case ErrorCode.TOPIC_AUTHORIZATION_FAILED:
      return denied(error, ResourceType.TOPIC, error.topic, role, running);
    case ErrorCode.GROUP_AUTHORIZATION_FAILED:
      return denied(error, ResourceType.GROUP, error.groupId, 'consumer', running);
    case ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED:
      return denied(error, ResourceType.TRANSACTIONAL_ID, error.transactionalId, 'producer', running);
    case ErrorCode.MESSAGE_TOO_LARGE:
      return tooLarge(error, running);
    case ErrorCode.INVALID_RECORD:
    case ErrorCode.CORRUPT_MESSAGE:
      return withoutKey(error, running);
    case ErrorCode.NOT_ENOUGH_REPLICAS:
      return tooFewInSync(error, running);
    case ErrorCode.OFFSET_OUT_OF_RANGE:
      return outOfRange(error, running);
    case ErrorCode.UNKNOWN_MEMBER_ID:
      return isOfOutsider(error) ? commitOfOutsider(error) : {};
    default:
      return settingsOf(error, running);
  }
}

function unknownTopic({ topic: name, partition }: ClientError, running: RunningBroker): Finding {
  if (name === undefined) return {};
  const { image, configs } = running.services;
  const topic = image.topicsByName.get(name);
  if (topic !== undefined) {
    if (partition === undefined || topic.partitions.has(partition)) return OVERCOME;
    return {
      holds: true,
      cause: `A client uses partition ${partition} of ${name}, which does not exist`,
      evidence: `The topic has ${counted(topic.partitions.size, 'partition')}, and the first is partition 0`,
      remedy: 'Correct the partition in the client, or add partitions to the topic',
    };
  }
  const isCreated = configs.boolean('auto.create.topics.enable');
  const tooMany = isCreated ? tooManyReplicas(name, 'default.replication.factor', running) : undefined;
  const topics = Array.from(image.topicsByName.keys(), (one) => ({ name: one, isInternal: INTERNAL_TOPICS.has(one) }));
  const missing = deletedTopic(name, running) ?? missingTopic(name, topics);
  const evidence = isCreated ? missing.evidence : `${missing.evidence}, and auto.create.topics.enable is false`;
  return tooMany ?? { ...missing, evidence, holds: true };
}

/** Older releases also report a topic without a leader while they create it. */
function leaderless(error: ClientError, running: RunningBroker): Finding {
  const { topic = '', partition } = error;
  if (partition === undefined) return unknownTopic(error, running);
  return (running.services.image.partition(topic, partition)?.leader ?? -1) >= 0 ? OVERCOME : {};
}

function noCoordinator({ groupId }: ClientError, running: RunningBroker): Finding {
  const { topic } = groupId === undefined ? running.services.transactions : running.services.groups;
  const setting = groupId === undefined ? 'transaction.state.log.replication.factor' : 'offsets.topic.replication.factor';
  if (topic.exists) return {};
  const finding = tooManyReplicas(topic.definition.name, setting, running, topic.definition.replicationFactor);
  if (finding === undefined) return {};
  const effect = groupId === undefined ? 'No transaction can begin' : 'No consumer can join a group or commit';
  const minIsr = groupId === undefined ? '. transaction.state.log.min.isr must not be higher' : '';
  return { ...finding, evidence: `${effect} without this topic`, remedy: `${finding.remedy}${minIsr}` };
}

function tooManyReplicas(
  topic: string,
  setting: IntSetting,
  { services: { image, configs, settings } }: RunningBroker,
  replicas = configs.int(setting),
): Finding | undefined {
  const brokers = [...image.brokers.values()].filter(({ fenced }) => !fenced).length;
  if (replicas <= Math.max(brokers, settings.imitatedBrokers?.count ?? 0)) return undefined;
  return {
    holds: true,
    cause: `${topic} cannot be created, because ${setting} is ${replicas} and the cluster has ${counted(brokers, 'running broker')}`,
    remedy: `Set ${setting}=${brokers} and restart the broker, or start more brokers`,
  };
}

function denied(
  { requester, api }: ClientError,
  type: ResourceType,
  name: string | undefined,
  role: Role,
  running: RunningBroker,
): Finding {
  const { authorizer } = running.services;
  if (authorizer === undefined || requester === undefined || name === undefined || api === undefined) return {};
  const denial = running.clientErrors.denials.find(
    ({ apiName = SERVER_APIS[api].name, ...one }) =>
      one.resourceType === type &&
      one.name === name &&
      apiName === SERVER_APIS[api].name &&
      one.requester.host === requester.host &&
      one.requester.principal.name === requester.principal.name,
  );
  if (denial === undefined) return {};
  const isAllowed =
    authorizer.filterAllowed(requester, denial.operation, type, [name], { apiName: 'explain', kind: 'question' }).size > 0;
  return isAllowed ? OVERCOME : { holds: true, ...causeOfDenial(denial, running.services, role && NEEDED[role]) };
}

const NEEDED = { consumer: AclOperation.READ, producer: AclOperation.WRITE } as const;

const partitionOf = ({ topic = '', partition = 0 }: ClientError, { services }: RunningBroker) =>
  services.partitions.find(topic, partition);

function tooLarge(error: ClientError, running: RunningBroker): Finding {
  const bytes = Number(/ is (\d+) bytes/.exec(error.reason ?? '')?.[1]);
  const limit = partitionOf(error, running)?.log.config.maxMessageBytes;
  if (limit === undefined || Number.isNaN(bytes)) return {};
  if (bytes <= limit) return OVERCOME;
  return { cause: `${error.topic} refuses a batch of ${bytes} bytes, because its max.message.bytes is ${limit}` };
}

function withoutKey(error: ClientError, running: RunningBroker): Finding {
  if (error.reason?.includes('without key') !== true) return {};
  if (partitionOf(error, running)?.log.config.cleanupPolicy.includes('compact') === false) return OVERCOME;
  return {
    cause: `${error.topic} is compacted, and refuses records without a key`,
    remedy: 'Give each record a key, or set cleanup.policy=delete for the topic',
  };
}

function tooFewInSync(error: ClientError, running: RunningBroker): Finding {
  const partition = partitionOf(error, running);
  if (partition === undefined || partition.isr.length >= partition.effectiveMinIsr) return {};
  const inSync = counted(partition.isr.length, 'replica');
  return { holds: true, evidence: `It has ${inSync} in sync, and min.insync.replicas requires ${partition.effectiveMinIsr}` };
}

function outOfRange(error: ClientError, running: RunningBroker): Finding {
  const { topic = '', asked } = error;
  // Consumers recover from `clear` without losing a record.
  if (clearedOffsetsOf(running, topic) > 0) return OVERCOME;
  const partition = partitionOf(error, running);
  if (partition === undefined || asked?.offset === undefined) return {};
  const { logStartOffset, logEndOffset } = partition.log;
  const why = asked.offset < logStartOffset ? 'whose record was already deleted' : 'which was beyond its end';
  return {
    cause: `A consumer asked for offset ${asked.offset} of ${partition.name}, ${why}`,
    evidence: `The partition now begins at offset ${logStartOffset} and ends at ${logEndOffset}`,
  };
}

export const isOfOutsider = ({ errorCode, api, asked }: ClientError): boolean =>
  errorCode === ErrorCode.UNKNOWN_MEMBER_ID && api === 'offsetCommit' && (asked?.generation ?? 0) < 0;

function commitOfOutsider({ groupId }: ClientError): Finding {
  return {
    cause: `A client that is not a member commits for the group ${groupId}, which refuses this while it has members`,
    evidence: 'The commit has no generation, like that of a consumer with assign() or of a tool that resets offsets',
    remedy:
      'Give the consumer with assign() its own group.id, or let it subscribe. Stop the members before a tool resets offsets',
  };
}

/** Puts the value of the request beside the setting that it has to match. */
function settingsOf({ errorCode, api, asked }: ClientError, { services: { configs } }: RunningBroker): Finding {
  const setting = (name: IntSetting): string => `${name} is ${configs.int(name)}`;
  switch (errorCode) {
    case ErrorCode.INVALID_SESSION_TIMEOUT: {
      const range = `${setting('group.min.session.timeout.ms')}, and ${setting('group.max.session.timeout.ms')}`;
      return { evidence: `It asked for ${asked?.timeoutMs} ms; ${range}` };
    }
    case ErrorCode.INVALID_TRANSACTION_TIMEOUT:
      return { evidence: `It asked for ${asked?.timeoutMs} ms; ${setting('transaction.max.timeout.ms')}` };
    case ErrorCode.INCONSISTENT_GROUP_PROTOCOL:
      if (api !== 'joinGroup') return {};
      return {
        evidence: `It offers the assignors ${asked?.assignors ?? '(none)'}, with the protocol type ${asked?.protocolType}`,
      };
    case ErrorCode.UNSUPPORTED_ASSIGNOR:
      return { evidence: `It asked for ${asked?.assignors}` };
    case ErrorCode.FENCED_INSTANCE_ID:
    case ErrorCode.UNRELEASED_INSTANCE_ID:
      return asked?.instanceId === undefined ? {} : { evidence: `Its group.instance.id is ${asked.instanceId}` };
    default:
      return {};
  }
}
