/**
 * Checks the schema ids in records, if topics have `confluent.key.schema.validation` or
 * `confluent.value.schema.validation`. The broker reads the schemas from the topic `_schemas`,
 * whichever registry writes them. The code of the registry is loaded with the first record for such
 * a topic.
 */
import type { LocalBroker } from '../../lab/own-broker.ts';
import type { SchemaValidation } from '../../api/context.ts';
import type {
  TopicValidationConfig,
  RegistrySchemas,
} from '../../registry/records/registry-schemas.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import type { RecordCheck } from '../../wire/record-cursor.ts';
import { getErrorMessage } from '../../basics/thrown.ts';

const RECORD_PARTS = ['key', 'value'] as const;
const DEFAULT_STRATEGY = 'TopicNameStrategy';

/**
 * Sets `services.schemas.validation` only while a topic has schema validation enabled, so that a
 * broker without such topics checks nothing.
 */
export function watchSchemaValidationConfigs(broker: LocalBroker): void {
  const { controller, image, schemas } = broker.services;
  const topics = new Map<string, TopicValidationConfig>();
  const validation = new LazySchemaValidation(broker, topics);

  const configure = (name: string): void => {
    const configs = image.configsOf(ConfigResourceType.TOPIC, name);
    const keyAndValueConfigs = RECORD_PARTS.filter(
      (part) => configs.get(`confluent.${part}.schema.validation`)?.trim().toLowerCase() === 'true',
    ).map((part) => ({
      part,
      strategy: configs.get(`confluent.${part}.subject.name.strategy`)?.trim() ?? DEFAULT_STRATEGY,
    }));

    if (keyAndValueConfigs.length > 0) topics.set(name, { name, keyAndValueConfigs });
    else topics.delete(name);
    schemas.validation = topics.size > 0 ? validation : undefined;
  };

  for (const { resource } of image.listConfiguredResources()) {
    if (resource.type === ConfigResourceType.TOPIC) configure(resource.name);
  }

  controller.onChange((changes) => {
    for (const change of changes) {
      if (change.kind === 'topicCreated' || change.kind === 'topicDeleted') {
        configure(change.topic.name);
      }
      if (change.kind === 'configsChanged' && change.resource.type === ConfigResourceType.TOPIC) {
        configure(change.resource.name);
      }
    }
  });
}

class LazySchemaValidation implements SchemaValidation {
  readonly #broker: LocalBroker;
  readonly #topics: ReadonlyMap<string, TopicValidationConfig>;
  #schemasPromise: Promise<RegistrySchemas> | undefined;
  #schemas: RegistrySchemas | undefined;

  constructor(broker: LocalBroker, topics: ReadonlyMap<string, TopicValidationConfig>) {
    this.#broker = broker;
    this.#topics = topics;
  }

  getRecordCheck(topic: string): RecordCheck | undefined {
    const validatedTopic = this.#topics.get(topic);
    return validatedTopic && this.#schemas?.getRecordCheck(validatedTopic);
  }

  readSchemas(topics: readonly string[]): Promise<string | undefined> | undefined {
    if (this.#schemas?.isCurrent === true || !topics.some((topic) => this.#topics.has(topic))) {
      return undefined;
    }

    this.#schemasPromise ??= this.#open();
    return this.#schemasPromise
      .then((schemas) => schemas.catchUp())
      .then(
        () => undefined,
        (error: unknown) => `The schemas cannot be read: ${getErrorMessage(error)}`,
      );
  }

  async #open(): Promise<RegistrySchemas> {
    const [
      { RegistrySchemas: RegistrySchemasClass },
      { createInProcessClient },
      { getInSyncTopicEnd },
    ] = await Promise.all([
      import('../../registry/records/registry-schemas.ts'),
      import('../../lab/own-broker.ts'),
      import('./topic-end.ts'),
    ]);

    const { partitions, nodeId } = this.#broker.services;
    this.#schemas = new RegistrySchemasClass(createInProcessClient(this.#broker), (topic) =>
      getInSyncTopicEnd(partitions.find(topic, 0), nodeId),
    );
    return this.#schemas;
  }
}
