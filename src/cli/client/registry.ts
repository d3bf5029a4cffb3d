/**
 * The flags for a command's schema registry. Without an address, the command itself reads the topic
 * in which Blumfeld's registry stores the schemas. That needs only the Kafka connection that it has
 * already.
 */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { createInProcessHttpCaller } from '../../library/registry/in-process-http.ts';
import { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { Refusal } from '../../wire/refusal.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import type { HttpClient } from '../../world/http.ts';
import { valueFlag } from '../framework/flags.ts';
import { REGISTRY_CA_FLAG } from '../start/control-options.ts';
import type { CommandSession } from './command.ts';
import { findNamedRegistry } from './named-registry.ts';
import { fromFlag } from './origin.ts';

export const REGISTRY_FLAGS = {
  'schema-registry': valueFlag(
    'URL',
    'schema registry, such as `https://USER:PASSWORD@HOST:8081`',
    {
      defaultDescription:
        '`schema.registry.url` in the file of `--command-config`, else `BLUMFELD_SCHEMA_REGISTRY`, else the schemas in the Kafka cluster itself',
    },
  ),
  'schema-registry-ca': REGISTRY_CA_FLAG,
};

export interface RegistrySession extends CommandSession {
  readonly registry: SchemaRegistry;
  readonly signal: AbortSignal;
}

/** Creates the client for `--from-schema-registry`, from which `prove` copies schemas. */
export const createSourceRegistry = (values: {
  readonly 'from-schema-registry': string | undefined;
  readonly 'from-schema-registry-ca': string | undefined;
}): SchemaRegistry | undefined =>
  findNamedRegistry({
    flag: fromFlag('--from-schema-registry', values['from-schema-registry']),
    caFile: values['from-schema-registry-ca'],
  })?.client;

/** Opens a registry inside this process, which reads and writes the cluster's topic of schemas. */
export const openClusterRegistry = async (client: KafkaClient): Promise<SchemaRegistry> =>
  (await openEmbeddedRegistry(client)).registry;

/**
 * Like `openClusterRegistry`, but connects only with the first request, so that the cluster may
 * start later.
 */
export function createLazyClusterRegistry(client: KafkaClient): SchemaRegistry {
  let httpClientPromise: Promise<HttpClient> | undefined;
  return new SchemaRegistry(formatKafkaUrl(client), async (request) => {
    httpClientPromise ??= openEmbeddedRegistry(client).then(
      (embeddedRegistry) => embeddedRegistry.httpClient,
    );
    // A failure is not cached, so that the next request connects again.
    httpClientPromise.catch(() => {
      httpClientPromise = undefined;
    });

    const sendRequest = await httpClientPromise;
    return sendRequest(request);
  });
}

/**
 * Like `openClusterRegistry`, but returns undefined if a registry of another vendor writes to the
 * topic. The commands then use plain bytes, because only that registry knows how to read its topic.
 */
export async function openRegistryUnlessOtherVendor(
  client: KafkaClient,
): Promise<SchemaRegistry | undefined> {
  const { registry, hasForeignWriter } = await openEmbeddedRegistry(client);
  return (await hasForeignWriter()) ? undefined : registry;
}

async function openEmbeddedRegistry(client: KafkaClient) {
  if ((await fetchSchemasTopicErrorCode(client)) === ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
    throw new Refusal(
      'conflict',
      `You may not read topic ${SCHEMAS_TOPIC}; name the schema registry with --schema-registry URL`,
    );
  }

  const { openRegistry } = await import('../../registry/open-registry.ts');
  const log = (message: string, { error }: { readonly error: unknown }): void => {
    const text = escapeMultilineText(`${message}: ${getErrorMessage(error)}`);
    process.stderr.write(`blumfeld: ${text}\n`);
  };

  const { handleInProcessRequest, hasForeignWriter } = openRegistry({
    kafka: client,
    isReadOnlyIfForeignWriter: true,
    log,
  });

  const httpClient = createInProcessHttpCaller(handleInProcessRequest);
  return {
    registry: new SchemaRegistry(formatKafkaUrl(client), httpClient),
    httpClient,
    hasForeignWriter,
  };
}

const formatKafkaUrl = ({ config }: KafkaClient): string =>
  `kafka://${config.brokers.map(formatHostAndPort)[0]}`;

/**
 * Returns the error code of Metadata for the topic of schemas. This check is faster than loading
 * the code that reads the topic.
 */
export async function fetchSchemasTopicErrorCode(client: KafkaClient): Promise<number> {
  const request = { topics: [{ name: SCHEMAS_TOPIC }], allowAutoTopicCreation: false };
  const response = await client.sendToAnyBroker('metadata', request);
  return response.topics[0]?.errorCode ?? 0;
}

/**
 * Returns false if the cluster's topic of schemas has no subject or alias that contains this name
 * of a topic. With many subjects, that takes much less time than to open the registry.
 */
export async function mayTopicHaveSchemaSubjects(
  client: KafkaClient,
  topic: string,
): Promise<boolean> {
  if ((await fetchSchemasTopicErrorCode(client)) !== 0) return false;

  const { SchemasTopic } = await import('../../registry/topic/schemas-topic.ts');
  // The keys are JSON, so a quotation mark ends the name of a subject.
  const subjects = [`${topic}-key"`, `${topic}-value"`];
  let hasMatchingSubject = false;
  const recordHandler = {
    apply: ({ key }: { readonly key: string }) => {
      hasMatchingSubject ||= subjects.some((subject) => key.includes(subject));
    },
    restart: () => undefined,
  };

  // If the topic cannot be read, answer true. The caller then opens the registry, which reports the
  // reason.
  return new SchemasTopic({ kafka: client, name: SCHEMAS_TOPIC }, recordHandler).catchUp().then(
    () => hasMatchingSubject,
    () => true,
  );
}
