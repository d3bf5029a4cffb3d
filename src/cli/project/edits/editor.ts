/**
 * Applies the edits of `blumfeld.json` in the process that runs the broker or cluster: at its start,
 * and whenever `--detach` asks for it. Only this process may ignore ACLs, and write to the data
 * directory.
 */
import { isDeepStrictEqual } from 'node:util';
import { getOwnValue } from '../../../basics/own-value.ts';
import { getErrorMessage } from '../../../basics/thrown.ts';
import type { TopicToCreate } from '../../../broker/settings/environment.ts';
import type { Kafka } from '../../../client/kafka.ts';
import { fetchTopics, type Topic } from '../../../client/metadata.ts';
import { listChangedSeeds, type SeedSources } from '../../../library/seed/seeds.ts';
import { isBrokerManagedTopic } from '../../../profile/format.ts';
import type { SchemaRegistry } from '../../../registry/client/schema-registry.ts';
import { SCHEMAS_TOPIC } from '../../../wire/topic-name.ts';
import { NodeFiles } from '../../../world/node/node-files.ts';
import { hasBrokerData } from '../../background/deletion.ts';
import { formatLocalCommand } from '../../background/local-command.ts';
import { warn } from '../../framework/warn.ts';
import {
  type Applied,
  CLUSTER_ID_KEY,
  listEditedKeys,
  mergeStatements,
  readApplied,
  SCHEMA_KEY_PREFIX,
  toTopicKey,
  type WithheldConfigs,
  writeApplied,
} from './applied.ts';
import type { Declared } from './declared.ts';
import type { RemovalConfigs } from './removal.ts';
import { applySchemaEdits } from './schema-edits.ts';
import {
  describeEditedTopics,
  editConfigs,
  editCounts,
  formatDeleteCommand,
  type TopicEdit,
} from './topic-edits.ts';

/** A running broker or cluster. */
export interface EditedKafka {
  readonly dataDir: string;
  /** The client needs no ACL. */
  useKafka<T>(task: (kafka: Kafka) => Promise<T>): Promise<T>;
  getRegistry(): Promise<SchemaRegistry | undefined>;
  /** Creates the missing topics, with their seeds. */
  seedTopics(sources: SeedSources): Promise<unknown>;
}

type Report = (line: string) => void;

/** What has changed since the file was last applied. */
interface Edit {
  readonly keys: ReadonlySet<string>;
  /** Undefined for new data, and for data without a record. */
  readonly last: Applied | undefined;
  /** New data has nothing but what the broker has just created from the file. */
  readonly isFirstStart: boolean;
  readonly report: Report;
  marking?: Promise<void>;
}

const REMEDY = 'run blumfeld stop --delete';

const ignoreLine: Report = () => undefined;

export class ProjectEditor {
  /** Undefined for temporary data. */
  readonly #dataDir: string | undefined;
  /** The broker creates these topics again after a reset. */
  readonly #topicsOfStart: readonly TopicToCreate[];
  #declared: Declared;
  #applied: Applied | undefined;
  /** Undefined once the edits are applied. */
  #edit: Edit | undefined;

  /** Call it before the start. Throws SettingsError. */
  constructor(declared: Declared, dataDir: string | undefined) {
    this.#dataDir = dataDir;
    this.#topicsOfStart = declared.topics;
    this.#declared = declared;

    const hasData = dataDir !== undefined && hasBrokerData(dataDir);
    this.#applied = hasData ? readApplied(dataDir) : undefined;
    this.#edit = { ...this.#findEdit(hasData ? warn : ignoreLine), isFirstStart: !hasData };
  }

  #findEdit(report: Report): Edit {
    const last = this.#applied;
    const keys = new Set(listEditedKeys(last?.statements ?? {}, this.#declared));
    return { keys, last, isFirstStart: false, report };
  }

  /** Whoever types a flag means it, so that is no edit. */
  get #formerInherited(): RemovalConfigs {
    const { inherited, flagConfigNames } = this.#declared;
    const ofFlags = Object.entries(inherited).filter(([name]) => flagConfigNames.includes(name));
    return { ...(this.#applied?.inherited ?? inherited), ...Object.fromEntries(ofFlags) };
  }

  /** Whether the broker may remove records as soon as it starts, because its settings were edited. */
  get editsInheritedConfigs(): boolean {
    return !isDeepStrictEqual(this.#formerInherited, this.#declared.inherited);
  }

  /** After a kill in the middle of an edit, the next start has to undo it if the file is back. */
  #markAsBegun(edit: Edit): Promise<void> {
    const { keys, last } = edit;
    if (last === undefined || keys.size === 0) return Promise.resolve();

    const begun = Object.fromEntries(Array.from(keys, (key) => [key, null]));
    edit.marking ??= this.#record({ ...last, statements: { ...last.statements, ...begun } });
    return edit.marking;
  }

  async #record(applied: Applied): Promise<void> {
    if (isDeepStrictEqual(applied, this.#applied)) return;
    this.#applied = applied;
    if (this.#dataDir !== undefined) await writeApplied(this.#dataDir, applied);
  }

  /** The broker calls this at its start, and after each reset. */
  readonly registerSchemas = async (registry: SchemaRegistry): Promise<void> => {
    const edit = this.#edit;
    if (edit !== undefined) await this.#markAsBegun(edit);

    const isEdited = (subject: string): boolean =>
      edit?.keys.has(SCHEMA_KEY_PREFIX + subject) ?? true;
    await applySchemaEdits(registry, this.#declared.schemas, isEdited, edit?.report ?? ignoreLine);
  };

  /** Applies a later state of the file. */
  async apply(target: EditedKafka, declared: Declared, report: Report): Promise<void> {
    this.#declared = declared;
    this.#edit = this.#findEdit(report);

    const registry = declared.schemas.length > 0 ? await target.getRegistry() : undefined;
    if (registry !== undefined) await this.registerSchemas(registry);
    await this.finish(target);
  }

  /** Applies all but the schemas, which come first, since seeds need them. */
  async finish(target: EditedKafka): Promise<void> {
    const edit = this.#edit;
    if (edit === undefined) return;
    await this.#markAsBegun(edit);

    const { topics, withheld } = await target.useKafka(async (kafka) => {
      await this.#reportOtherClusterId(kafka, edit);
      const present = await this.#createMissingTopics(target, kafka, edit);
      return { topics: present, withheld: await this.#editTopics(kafka, present, edit) };
    });
    this.#reportRemoved(edit, topics);
    if (!edit.isFirstStart) await this.#reportChangedSeeds(target, edit);

    const topicIds = this.#declared.topics.map(({ name }) => [name, getId(topics.get(name))]);
    await this.#record({
      statements: mergeStatements(edit.last?.statements ?? {}, this.#declared),
      topicIds: Object.fromEntries(topicIds) as Applied['topicIds'],
      inherited: this.#declared.inherited,
      withheld,
    });
    this.#edit = undefined;
  }

  async #createMissingTopics(
    target: EditedKafka,
    kafka: Kafka,
    { last, report }: Edit,
  ): Promise<ReadonlyMap<string, Topic>> {
    const present = await fetchTopicsByName(kafka);
    const missing = this.#declared.topics.filter(({ name }) => !present.has(name));
    if (missing.length > 0 || this.#declared.topics !== this.#topicsOfStart) {
      await this.#seedTopics(target);
    }

    // At a start, the broker has already created the new topics.
    const isNew = (name: string): boolean =>
      last !== undefined && !(toTopicKey(name, 'partitions') in last.statements);
    for (const { name } of this.#declared.topics) {
      if (!present.has(name) || isNew(name)) report(`added topic ${name}`);
    }
    return missing.length > 0 ? fetchTopicsByName(kafka) : present;
  }

  #listTopicEdits(topics: ReadonlyMap<string, Topic>, { keys, last }: Edit): TopicEdit[] {
    const declaredByName = new Map(this.#declared.topics.map((topic) => [topic.name, topic]));
    const keysByTopic = Map.groupBy(keys, (key) => key.split(' ', 2).join(' '));
    const editsAllTopics = this.editsInheritedConfigs;

    return [...topics.values()].flatMap((topic) => {
      const { name } = topic;
      const declared = declaredByName.get(name);
      const ownKeys = (declared && keysByTopic.get(toTopicKey(name))) ?? [];
      const lastId = declared && last && getOwnValue(last.topicIds, name);
      const isRecreated = lastId !== undefined && lastId !== getId(topic);

      const inherits = editsAllTopics && !isBrokerManagedTopic(name) && name !== SCHEMAS_TOPIC;
      const withheld = last && getOwnValue(last.withheld, name);
      const editedConfigNames = ownKeys.flatMap((key) => key.split(' ')[3] ?? []);
      const mayEditConfigs =
        editedConfigNames.length > 0 || isRecreated || inherits || withheld !== undefined;
      if (ownKeys.length === 0 && !mayEditConfigs) return [];

      return {
        topic,
        declared,
        editsPartitions: keys.has(toTopicKey(name, 'partitions')),
        editsReplicas: keys.has(toTopicKey(name, 'replicas')),
        mayEditConfigs,
        editedConfigNames,
        withheld: withheld ?? {},
        isRecreated,
      };
    });
  }

  /** One topic that refuses its edit does not keep the others from theirs. */
  async #editTopics(
    kafka: Kafka,
    topics: ReadonlyMap<string, Topic>,
    edit: Edit,
  ): Promise<Applied['withheld']> {
    const topicEdits = edit.isFirstStart ? [] : this.#listTopicEdits(topics, edit);
    const describedByName = await describeEditedTopics(kafka, topicEdits);

    const { inherited } = this.#declared;
    const context = { kafka, inherited, formerInherited: this.#formerInherited, ...edit };
    const problems: string[] = [];
    const withheld = new Map<string, WithheldConfigs>();
    for (const topicEdit of topicEdits) {
      const { name } = topicEdit.topic;
      try {
        await editCounts(context, topicEdit);
        if (!topicEdit.mayEditConfigs) continue;

        const configs = await editConfigs(context, topicEdit, describedByName.get(name));
        if (Object.keys(configs).length > 0) withheld.set(name, configs);
      } catch (error) {
        problems.push(getErrorMessage(error));
      }
    }
    if (problems.length > 0) throw new Error(problems.join('\n'));
    return Object.fromEntries(withheld);
  }

  async #reportOtherClusterId(kafka: Kafka, { keys, report }: Edit): Promise<void> {
    const declaredId = this.#declared.clusterId;
    if (declaredId === undefined || !keys.has(CLUSTER_ID_KEY)) return;

    const { clusterId } = await kafka.sendToAnyBroker('metadata', { topics: [] });
    if (clusterId === declaredId) return;
    report(
      `the data keeps its cluster id ${clusterId}, not ${declaredId}; to start afresh, ${REMEDY}`,
    );
  }

  async #reportChangedSeeds({ dataDir }: EditedKafka, { report }: Edit): Promise<void> {
    const directory = { files: new NodeFiles(), dataDir };
    for (const line of await listChangedSeeds(this.#declared.topics, directory, REMEDY)) {
      report(line);
    }
  }

  #reportRemoved({ keys, report }: Edit, topics: ReadonlyMap<string, Topic>): void {
    const { topics: declaredTopics, schemas } = this.#declared;
    const declaredKeys = new Set([
      ...declaredTopics.map(({ name }) => toTopicKey(name)),
      ...schemas.map(([subject]) => SCHEMA_KEY_PREFIX + subject),
    ]);
    const removedKeys = keys.difference(declaredKeys);

    for (const name of topics.keys().filter((one) => removedKeys.has(toTopicKey(one)))) {
      report(
        `topic ${name} has left the project, and stays; to delete it with its records: ${formatDeleteCommand(name)}`,
      );
    }
    for (const key of removedKeys.values().filter((one) => one.startsWith(SCHEMA_KEY_PREFIX))) {
      const subject = key.slice(SCHEMA_KEY_PREFIX.length);
      report(
        `subject ${subject} has left the project, and stays; to delete it: ${formatLocalCommand(['blumfeld', 'schema', 'delete', subject])}`,
      );
    }
  }

  /** Also tells a later reset, which by itself returns to the topics of the start, what has changed. */
  async #seedTopics(target: EditedKafka): Promise<void> {
    const { topics, schemas } = this.#declared;
    const texts = new Set(topics.map((topic) => JSON.stringify(topic)));
    const outdated = this.#topicsOfStart.filter((topic) => !texts.has(JSON.stringify(topic)));
    const paths = Object.fromEntries(schemas.map(([subject, { file }]) => [subject, file]));

    await target.seedTopics({
      topics,
      outdatedTopicNames: outdated.map(({ name }) => name),
      ...((await target.getRegistry()) && { schemaRegistry: { port: 0, schemas: paths } }),
    });
  }
}

const getId = (topic: Topic | undefined): string => String(topic?.topicId);

const fetchTopicsByName = async (kafka: Kafka): Promise<ReadonlyMap<string, Topic>> =>
  new Map((await fetchTopics(kafka)).map((topic) => [topic.name, topic]));
