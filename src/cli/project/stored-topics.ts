/** A start changes no existing topic, so an edit of `topics` would otherwise do nothing in silence. */
import { basename } from 'node:path';
import { describeConfigsOfResources } from '../../admin/configs.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { TopicToCreate } from '../../broker/settings/environment.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { isProfilePath } from '../../library/like-option.ts';
import { ConfigResourceType, ConfigSource } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { createKafkaClient } from '../client/client-config.ts';
import { buildTargetOfBroker } from '../client/target.ts';
import { warn } from '../framework/warn.ts';
import type { Project } from '../../library/description/description.ts';
import type { FolderBroker } from './folder-broker.ts';

const CONNECTION_PROPERTIES = new Map([
  ['request.timeout.ms', '5000'],
  ['default.api.timeout.ms', '5000'],
]);

/** Never rejects, because the broker serves its clients whatever the comparison finds. */
export async function warnOfChangedTopics(
  project: Project,
  topics: readonly TopicToCreate[],
  broker: FolderBroker,
): Promise<void> {
  let client: KafkaClient | undefined;
  try {
    client = createKafkaClient((await buildTargetOfBroker(broker, CONNECTION_PROPERTIES)).config);
    // A profile adds configs of its own.
    const hasProfile = isProfilePath(broker.ready.options['--like']?.toString());
    const lines = await listDifferences(topics, client, hasProfile);
    if (lines.length === 0) return;

    for (const line of lines) warn(`unlike in ${basename(project.file)}, ${line}`);
    warn(
      'a start changes no topic; use blumfeld topic or blumfeld config, or start afresh after: blumfeld stop --delete',
    );
  } catch (error) {
    warn(`the topics were not compared with ${basename(project.file)}: ${getErrorMessage(error)}`);
  } finally {
    client?.close();
  }
}

async function listDifferences(
  topics: readonly TopicToCreate[],
  client: KafkaClient,
  allowsFurtherConfigs: boolean,
): Promise<string[]> {
  const names = topics.map(({ name }) => name);
  const metadata = await client.sendToAnyBroker('metadata', { topics: null });
  const partitionCounts = new Map(metadata.topics.map((one) => [one.name, one.partitions.length]));
  const results = await describeConfigsOfResources(ConfigResourceType.TOPIC, names, client);
  const resultByName = new Map(results.map((result) => [result.resourceName, result]));

  return topics.flatMap(({ name, partitions, configs }) => {
    const { errorCode, configs: storedConfigs = [] } = resultByName.get(name) ?? {};
    // A start creates a missing topic, of which this broker may not have learnt yet.
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return [];

    const count = partitionCounts.get(name) ?? partitions;
    const differences =
      partitions === -1 || count === partitions
        ? []
        : [`${formatCountWithNoun(count, 'partition')}, not ${partitions}`];
    for (const { name: config, value, configSource } of storedConfigs) {
      const isFurther = configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG && !allowsFurtherConfigs;
      const expected = configs[config] ?? (isFurther ? 'the default' : value);
      if (value !== expected) differences.push(`${config}=${value}, not ${expected}`);
    }
    return differences.length === 0 ? [] : `topic ${name} has ${differences.join('; ')}`;
  });
}
