/**
 * Gives new topics their first records, once. A start reads the seeds, notes in the data directory
 * which topics are new, creates them, and writes the records. After a kill, the note is still there,
 * and the next start writes the rest. It deletes nothing, since clients may have written meanwhile.
 */
import { createTopics, deleteTopic } from '../../admin/topic-changes.ts';
import { getErrorMessage, tryOrUndefined } from '../../basics/thrown.ts';
import type { TopicToCreate } from '../../broker/settings/environment.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import { throwOnErrorCode } from '../../client/protocol-errors.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { parsePartitionDirectoryName } from '../../log/directories/partition-directory-name.ts';
import type { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  type ParsedSeed,
  parseSeed,
  readSeedFile,
  refuseUnfitRecords,
  type SeededTopic,
  type SeedFile,
  type SeedSchemas,
} from './seed-file.ts';
import { createSeedSchemaLoader, type SchemaSources } from './seed-schemas.ts';
import {
  readSeedStates,
  type SeedDirectory,
  type SeedState,
  storeSeedStates,
} from './seed-states.ts';
import {
  countWrittenRecords,
  fetchStoredTopic,
  type StoredTopic,
  writeSeedRecords,
} from './seed-writer.ts';

export interface SeedSources extends SchemaSources {
  readonly topics: readonly TopicToCreate[];
  /** The topics of the brokers' start that `topics` lacks, or describes differently. */
  readonly outdatedTopicNames?: readonly string[];
}

export interface SeedTarget {
  /** A client that needs no ACL. */
  readonly kafka: Kafka;
  /** It has the schemas of the description already. */
  readonly registry: SchemaRegistry | undefined;
}

interface Seed extends SeedFile {
  /** A start with existing topics needs no codec. */
  loadSchemas(): Promise<SeedSchemas>;
  parsed?: ParsedSeed | undefined;
}

interface ReadySeed extends Pick<SeedFile, 'topic' | 'digest'>, Pick<ParsedSeed, 'records'> {
  readonly storedTopic: StoredTopic;
  readonly keySchemaId: number | undefined;
}

const isSeeded = (topic: TopicToCreate): topic is SeededTopic => topic.seed !== undefined;

export class Seeds {
  readonly #sources: SeedSources;
  readonly #seeds: readonly Seed[];
  /** Undefined for temporary data, which no later start finds. */
  readonly #directory: SeedDirectory | undefined;
  readonly #warn: (message: string) => void;

  private constructor(
    sources: SeedSources,
    seeds: readonly Seed[],
    directory: SeedDirectory | undefined,
    warn: (message: string) => void,
  ) {
    this.#sources = sources;
    this.#seeds = seeds;
    this.#directory = directory;
    this.#warn = warn;
  }

  /**
   * Reads the files, and writes nothing. Rejects with SettingsError for a wrong line, unless the
   * directory shows that the same file has been read before.
   */
  static async read(
    sources: SeedSources,
    directory: SeedDirectory | undefined,
    warn: (message: string) => void,
  ): Promise<Seeds> {
    const loadSchema = await createSeedSchemaLoader(sources);
    const files = sources.topics.filter(isSeeded).map((topic): Seed => {
      let schemas: SeedSchemas | undefined;
      const loadSchemas = async (): Promise<SeedSchemas> =>
        (schemas ??= {
          key: await loadSchema(`${topic.name}-key`),
          value: await loadSchema(`${topic.name}-value`),
        });
      return { ...readSeedFile(topic), loadSchemas };
    });

    const seeds = new Seeds(sources, files, directory, warn);
    const states = directory && readSeedStates(directory);
    for (const seed of files) {
      const { digest, reportedDigest, isPending } = states?.get(seed.topic.name) ?? {};
      if (isPending || ![digest, reportedDigest].includes(seed.digest)) await seeds.#parse(seed);
    }
    return seeds;
  }

  async #parse(seed: Seed): Promise<ParsedSeed> {
    seed.parsed ??= parseSeed(seed, await seed.loadSchemas(), this.#warn);
    return seed.parsed;
  }

  /** Call it before the brokers start, which create the topics that `logDirs` lack. */
  async noteNewTopics(logDirs: readonly string[]): Promise<void> {
    const files = this.#directory?.files;
    const storedNames = logDirs
      .flatMap((path) => tryOrUndefined(() => files?.list(path)) ?? [])
      .flatMap(({ name, directory }) => (directory && parsePartitionDirectoryName(name)) || [])
      .filter(({ state }) => state === 'live')
      .map(({ topic }) => topic);
    await this.#noteAllBut(new Set(storedNames));
  }

  async #noteAllBut(storedNames: ReadonlySet<string>): Promise<readonly Seed[]> {
    const newSeeds = this.#seeds.filter(({ topic }) => !storedNames.has(topic.name));
    // `read` has passed over a known file, whose topic may have been deleted since.
    for (const seed of newSeeds) await this.#parse(seed);

    const states = newSeeds.map(({ topic }) => ({ topic: topic.name, isPending: true }));
    if (this.#directory !== undefined) await storeSeedStates(this.#directory, states);
    return newSeeds;
  }

  /**
   * For brokers that run already: creates the topics that they lack, with or without a seed, and
   * returns their names.
   */
  async createTopics(target: SeedTarget): Promise<string[]> {
    const storedNames = await fetchTopicNames(target.kafka);
    const newSeeds = await this.#noteAllBut(storedNames);
    const names = await this.#createAllBut(storedNames, target.kafka);

    await this.completeNewTopics(target, newSeeds);
    return names;
  }

  async #createAllBut(storedNames: ReadonlySet<string>, kafka: Kafka): Promise<string[]> {
    const { topics, imitation } = this.#sources;
    const names = topics.map(({ name }) => name).filter((name) => !storedNames.has(name));
    if (names.length === 0) return [];

    const newTopics = (imitation?.mergeTopics(topics) ?? topics).filter(({ name }) =>
      names.includes(name),
    );
    for (const { name, errorCode, errorMessage } of await createTopics(newTopics, kafka)) {
      if (errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue;
      throwOnErrorCode(`topic ${name}`, 'was not created', errorCode, errorMessage);
    }
    return names;
  }

  /** Writes the seeds of the topics that this start, or one that was killed, has noted as new. */
  async completeNewTopics(target: SeedTarget, seedsIfTemporary = this.#seeds): Promise<void> {
    const directory = this.#directory;
    if (directory === undefined) {
      await this.#writeWhole(seedsIfTemporary, target);
    } else {
      const states = readSeedStates(directory);
      const pendingSeeds = this.#seeds.filter(({ topic }) => states.get(topic.name)?.isPending);
      for (const seed of await this.#prepare(pendingSeeds, target)) {
        await writeRest(seed, states.get(seed.topic.name), directory, target.kafka);
      }
    }

    // A broker that runs for days should not keep an object for each record.
    for (const seed of this.#seeds) seed.parsed = undefined;
  }

  /** For a program. The commands print these lines among the other changes of the project's file. */
  async warnOfChanges(): Promise<void> {
    if (this.#directory === undefined) return;

    const remedy = `delete ${this.#directory.dataDir}`;
    for (const line of await listChangedSeeds(this.#sources.topics, this.#directory, remedy)) {
      this.#warn(line);
    }
  }

  /** Writes all seeds after a reset, which knows only the topics of the brokers' start. */
  async rewrite(target: SeedTarget): Promise<void> {
    for (const name of this.#sources.outdatedTopicNames ?? []) {
      await deleteTopic(name, target.kafka);
    }
    await this.#createAllBut(await fetchTopicNames(target.kafka), target.kafka);
    await this.#writeWhole(this.#seeds, target);
  }

  async #writeWhole(seeds: readonly Seed[], target: SeedTarget): Promise<void> {
    for (const seed of await this.#prepare(seeds, target)) await write(seed, [], target.kafka);
  }

  /** Checks all records against the configs that their topics really have, and gives them the ids. */
  async #prepare(seeds: readonly Seed[], { kafka, registry }: SeedTarget): Promise<ReadySeed[]> {
    const readySeeds: ReadySeed[] = [];
    for (const seed of seeds) {
      const { records, encodedParts } = await this.#parse(seed);
      const storedTopic = await fetchStoredTopic(seed.topic.name, kafka);
      refuseUnfitRecords(seed.topic, records, storedTopic.configs);

      const schemas = await seed.loadSchemas();
      const ids: Partial<Record<RecordPart, number>> = {};
      for (const part of ['key', 'value'] as const) {
        const schema = schemas[part];
        if (schema === undefined || encodedParts[part].length === 0) continue;
        if (registry === undefined) {
          throw new SettingsError(
            `The seed of ${seed.topic.name} needs the schema registry, which does not run`,
          );
        }

        const id = await schema.fetchId(registry);
        for (const bytes of encodedParts[part]) bytes.writeInt32BE(id, 1);
        ids[part] = id;
      }
      readySeeds.push({
        topic: seed.topic,
        digest: seed.digest,
        records,
        storedTopic,
        keySchemaId: ids.key,
      });
    }
    return readySeeds;
  }
}

const fetchTopicNames = async (kafka: Kafka): Promise<ReadonlySet<string>> =>
  new Set((await fetchTopics(kafka)).map(({ name }) => name));

async function writeRest(
  seed: ReadySeed,
  state: SeedState | undefined,
  directory: SeedDirectory,
  kafka: Kafka,
): Promise<void> {
  const { digest, keySchemaId, storedTopic } = seed;
  const topic = storedTopic.name;
  const counts = await countWrittenRecords(storedTopic, kafka);

  let { partitionCount } = storedTopic;
  if (counts.every((count) => count === 0)) {
    await storeSeedStates(directory, [
      { topic, isPending: true, digest, partitionCount, keySchemaId },
    ]);
  } else if (state?.digest === digest && state.keySchemaId === keySchemaId) {
    partitionCount = state.partitionCount ?? partitionCount;
  } else {
    // The rest of another file would give a topic that fits neither. `listChangedSeeds` says so.
    return;
  }

  await write({ ...seed, storedTopic: { ...storedTopic, partitionCount } }, counts, kafka);
  await storeSeedStates(directory, [{ topic, digest }]);
}

async function write(
  { topic, storedTopic, records }: ReadySeed,
  writtenCounts: readonly number[],
  kafka: Kafka,
): Promise<void> {
  await writeSeedRecords(storedTopic, records, writtenCounts, kafka).catch((error: unknown) => {
    throw new SettingsError(
      `Topic ${topic.name} has not taken its seed ${topic.seed}: ${getErrorMessage(error)}`,
    );
  });
}

/**
 * Returns a line for each topic that has other records than its seed would give it, once for each
 * change. Call it after the new topics have their seeds. `remedy` says how to start afresh.
 */
export async function listChangedSeeds(
  topics: readonly TopicToCreate[],
  directory: SeedDirectory,
  remedy: string,
): Promise<string[]> {
  const states = readSeedStates(directory);
  const changedStates: SeedState[] = [];
  const lines: string[] = [];

  for (const topic of topics) {
    const state = states.get(topic.name) ?? { topic: topic.name };
    const digest = isSeeded(topic) ? readSeedFile(topic).digest : '';
    const isEqual = digest === (state.digest ?? '') && !(state.isPending && state.digest);
    const reportedDigest = isEqual ? undefined : digest;
    if (reportedDigest === state.reportedDigest) continue;

    changedStates.push({ ...state, reportedDigest });
    if (isEqual) continue;
    lines.push(
      state.isPending && state.digest
        ? `topic ${topic.name} has only a part of its former seed, because a start was interrupted; to start afresh, ${remedy}`
        : `the seed of topic ${topic.name} has changed, but only a new topic gets it; to start afresh, ${remedy}`,
    );
  }

  await storeSeedStates(directory, changedStates);
  return lines;
}
