/** Brings the edits of a project's topics into a running Kafka, as far as they delete no record. */
import { alterConfigs } from '../../../admin/configs.ts';
import { addPartitions } from '../../../admin/topic-changes.ts';
import { getOwnValue } from '../../../basics/own-value.ts';
import { formatCountWithNoun } from '../../../basics/plural.ts';
import type { TopicToCreate } from '../../../broker/settings/environment.ts';
import type { ApiResponse, Kafka } from '../../../client/kafka.ts';
import type { Topic } from '../../../client/metadata.ts';
import { throwOnErrorCode } from '../../../client/protocol-errors.ts';
import { ConfigResourceType, ConfigSource } from '../../../wire/config-resource.ts';
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { formatLocalCommand } from '../../background/local-command.ts';
import type { WithheldConfigs } from './applied.ts';
import { REMOVAL_CONFIGS, type RemovalConfigs, selectHarmlessConfigs } from './removal.ts';

type DescribedTopic = ApiResponse<'describeConfigs'>['results'][number];

export interface TopicEdit {
  readonly topic: Topic;
  /** Undefined for a topic that only inherits other configs from the broker. */
  readonly declared: TopicToCreate | undefined;
  readonly editsPartitions: boolean;
  readonly editsReplicas: boolean;
  readonly mayEditConfigs: boolean;
  /** The configs that the file has changed, added or lost. */
  readonly editedConfigNames: readonly string[];
  readonly withheld: WithheldConfigs;
  /** Whether the topic was deleted and created again since the last start, perhaps by a client. */
  readonly isRecreated: boolean;
}

export interface TopicEditContext {
  readonly kafka: Kafka;
  readonly formerInherited: RemovalConfigs;
  readonly inherited: RemovalConfigs;
  report(this: void, line: string): void;
}

const DYNAMIC_BROKER_SOURCES: readonly number[] = [
  ConfigSource.DYNAMIC_BROKER_CONFIG,
  ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG,
];

export const formatDeleteCommand = (name: string): string =>
  formatLocalCommand(['blumfeld', 'topic', 'delete', name]);

export async function editCounts(
  { kafka, report }: TopicEditContext,
  { topic, declared, editsPartitions, editsReplicas, isRecreated }: TopicEdit,
): Promise<void> {
  if (declared === undefined) return;
  const { name, partitions, replicationFactor } = declared;
  const reportKept = (count: number, noun: string, declaredCount: number): void =>
    report(
      `topic ${name} keeps its ${formatCountWithNoun(count, noun)}, not ${declaredCount}; to delete it with its records: ${formatDeleteCommand(name)}, and start again`,
    );

  const partitionCount = topic.partitions.length;
  if (partitions > partitionCount && (editsPartitions || isRecreated)) {
    await addPartitions(name, partitions, kafka);
    report(`raised the partitions of topic ${name} from ${partitionCount} to ${partitions}`);
  } else if (partitions < partitionCount && editsPartitions) {
    reportKept(partitionCount, 'partition', partitions);
  }

  const replicaCount = topic.partitions[0]?.replicaNodes.length ?? replicationFactor;
  if (replicaCount !== replicationFactor && editsReplicas) {
    reportKept(replicaCount, 'replica', replicationFactor);
  }
}

/** The synonyms show a default that the user has set for the running broker. */
export async function describeEditedTopics(
  kafka: Kafka,
  edits: readonly TopicEdit[],
): Promise<ReadonlyMap<string, DescribedTopic>> {
  const resources = edits
    .filter(({ mayEditConfigs }) => mayEditConfigs)
    .map(({ topic }) => ({
      resourceType: ConfigResourceType.TOPIC,
      resourceName: topic.name,
      configurationKeys: null,
    }));
  if (resources.length === 0) return new Map();

  const request = { resources, includeSynonyms: true };
  const { results } = await kafka.sendToAnyBroker('describeConfigs', request);
  return new Map(results.map((result) => [result.resourceName, result]));
}

function resolveRemovalConfigs(
  own: ReadonlyMap<string, string>,
  described: DescribedTopic['configs'],
  inherited: RemovalConfigs,
): RemovalConfigs {
  const findDynamicDefault = (name: string): string | null | undefined =>
    described
      .find((config) => config.name === name)
      ?.synonyms.find(({ source }) => DYNAMIC_BROKER_SOURCES.includes(source))?.value;

  const entries = REMOVAL_CONFIGS.map((name) => [
    name,
    own.get(name) ?? findDynamicDefault(name) ?? inherited[name],
  ]);
  return Object.fromEntries(entries) as RemovalConfigs;
}

function listWantedConfigs(
  own: ReadonlyMap<string, string>,
  { declared, editedConfigNames, withheld, isRecreated }: TopicEdit,
): Map<string, string> {
  const declaredConfigs = declared?.configs ?? {};
  const configs = new Map(isRecreated ? [...Object.entries(declaredConfigs), ...own] : own);

  // Whoever has changed a withheld config by hand has decided it.
  const retried = Object.entries(withheld)
    .filter(([name, { kept }]) => (own.get(name) ?? null) === kept)
    .map(([name, { wanted }]) => [name, wanted] as const);
  const edited = editedConfigNames.map(
    (name) => [name, getOwnValue(declaredConfigs, name)] as const,
  );
  for (const [name, value] of [...retried, ...edited]) {
    if (typeof value === 'string') configs.set(name, value);
    else configs.delete(name);
  }
  return configs;
}

function formatConfigCommand(topic: string, name: string, value: string | undefined): string {
  const [action, argument] = value === undefined ? ['unset', name] : ['set', `${name}=${value}`];
  return formatLocalCommand(['blumfeld', 'config', action, 'topic', topic, argument]);
}

/** Resolves to the edits that it has left out, because they would remove records. */
export async function editConfigs(
  { kafka, formerInherited, inherited, report }: TopicEditContext,
  edit: TopicEdit,
  result: DescribedTopic | undefined,
): Promise<WithheldConfigs> {
  const { topic } = edit;
  const subject = `the configs of topic ${topic.name}`;
  throwOnErrorCode(subject, 'cannot be read', result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);

  const described = result?.configs ?? [];
  const own = new Map(
    described
      .filter(({ configSource }) => configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG)
      .map(({ name, value }) => [name, value ?? '']),
  );
  const next = listWantedConfigs(own, edit);

  const present = resolveRemovalConfigs(own, described, formerInherited);
  const wanted = resolveRemovalConfigs(next, described, inherited);
  const harmless = await selectHarmlessConfigs(kafka, topic, present, wanted);

  const withheld: Record<string, WithheldConfigs[string]> = {};
  const lines: string[] = [];
  for (const name of REMOVAL_CONFIGS.filter((one) => harmless[one] !== wanted[one])) {
    const wantedValue = next.get(name);
    const editsSetting = inherited[name] !== formerInherited[name];
    if (editsSetting || edit.editedConfigNames.includes(name) || !(name in edit.withheld)) {
      lines.push(
        `topic ${topic.name} keeps ${name}=${present[name]}, because ${wanted[name]} would remove stored records; to apply it: ${formatConfigCommand(topic.name, name, wantedValue)}`,
      );
    }

    // If the broker's setting changes, the value that the topic has inherited becomes its own.
    if (editsSetting || own.has(name)) next.set(name, present[name]);
    else next.delete(name);
    withheld[name] = { kept: next.get(name) ?? null, wanted: wantedValue ?? null };
  }

  const added = [...next].filter(([name, value]) => own.get(name) !== value);
  const deleted = [...own.keys()].filter((name) => !next.has(name));
  if (added.length + deleted.length > 0) {
    const resource = { type: ConfigResourceType.TOPIC, name: topic.name };
    const { errorCode, errorMessage } = await alterConfigs(resource, { added, deleted }, kafka);
    throwOnErrorCode(subject, 'were not changed', errorCode, errorMessage);
  }

  for (const [name, value] of added.filter(([one]) => !(one in withheld))) {
    report(`set ${name}=${value} of topic ${topic.name}`);
  }
  for (const name of deleted) report(`removed ${name} of topic ${topic.name}`);
  for (const line of lines) report(line);
  return withheld;
}
