/** What a project declares of a broker's content. Unlike its settings, this can change while it runs. */
import type { TopicToCreate } from '../../../broker/settings/environment.ts';
import type { SettingsSource } from '../../../broker/settings/settings.ts';
import { resolveTopicConfigValue } from '../../../config/topic-configs.ts';
import type { DescribedSources } from '../../../library/options.ts';
import { readSchemaFiles, type SchemaFiles } from '../../../library/registry/start-schemas.ts';
import { NodeFiles } from '../../../world/node/node-files.ts';
import { REMOVAL_CONFIGS, type RemovalConfigs } from './removal.ts';

/** It passes from `--detach` to the running process as JSON. */
export interface Declared {
  /** The topics of the file, each with its number of partitions and replicas. */
  readonly topics: readonly TopicToCreate[];
  /** The topics of flags, which replace those of the file, and are only ever created. */
  readonly flagTopicNames: readonly string[];
  readonly schemas: SchemaFiles;
  /** Only new data takes it. */
  readonly clusterId: string | undefined;
  /** What topics inherit from the broker's settings. */
  readonly inherited: RemovalConfigs;
  /** Those among `inherited` that a flag sets. */
  readonly flagConfigNames: readonly string[];
}

const FLAG_ORIGINS = ['--override', '--property'];

const mergeValues = (sources: readonly SettingsSource[]): ReadonlyMap<string, string> =>
  new Map(sources.flatMap(({ values }) => [...values]));

function resolveInherited(properties: ReadonlyMap<string, string>): RemovalConfigs {
  const none = new Map<string, string>();
  const layers = { perBroker: none, clusterDefault: none, properties };
  const entries = REMOVAL_CONFIGS.map((name) => [
    name,
    resolveTopicConfigValue(name, none, layers),
  ]);
  return Object.fromEntries(entries) as RemovalConfigs;
}

/** Reads the files of the schemas. Throws SettingsError. */
export function readDeclared(
  options: Pick<DescribedSources, 'description' | 'sources' | 'imitation'>,
  defaults: ReadonlyMap<string, string> = new Map(),
): Declared {
  const { description, imitation } = options;
  const sources = [
    { origin: 'default', values: defaults },
    imitation?.getSettingsNotOverridden(options.sources) ?? [],
    options.sources,
  ].flat();
  const settings = mergeValues(sources);

  const { file: ofFile = [], flag: ofFlags = [] } = Object.groupBy(
    description.entries.filter(({ option }) => option === 'topics'),
    ({ origin }) => origin.kind,
  );
  const fileTopics = ofFile.map(({ value }) => value as TopicToCreate);
  const names = new Set(fileTopics.map(({ name }) => name));
  const resolveCount = (count: number, setting: string): number =>
    count === -1 ? Number(settings.get(setting) ?? 1) : count;
  const topics = (imitation?.mergeTopics(fileTopics) ?? fileTopics)
    .filter(({ name }) => names.has(name))
    .map((topic) => ({
      ...topic,
      partitions: resolveCount(topic.partitions, 'num.partitions'),
      replicationFactor: resolveCount(topic.replicationFactor, 'default.replication.factor'),
    }));

  const inherited = resolveInherited(settings);
  const withoutFlags = resolveInherited(
    mergeValues(sources.filter(({ origin }) => !FLAG_ORIGINS.includes(origin))),
  );
  return {
    topics,
    flagTopicNames: ofFlags.map(({ value }) => (value as TopicToCreate).name),
    schemas: readSchemaFiles(Object.fromEntries(description.values.schemas), new NodeFiles()),
    clusterId: description.values.clusterId,
    inherited,
    flagConfigNames: REMOVAL_CONFIGS.filter((name) => inherited[name] !== withoutFlags[name]),
  };
}
