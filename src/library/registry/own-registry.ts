/**
 * The schema registry of a broker in this process, which stores its schemas in the broker's topic
 * `_schemas`.
 */
import type { BrokerConfigs } from '../../config/reader.ts';
import type { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import type { RunningRegistry } from '../../registry/open-registry.ts';
import { usesTls } from '../../wire/security-protocol.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Clock } from '../../world/clock.ts';
import type { TlsListener, TlsServerTerms } from '../../world/network.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { loadContainerListening } from '../../world/node/node-network.ts';
import type { Threads } from '../../world/threads.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';
import { createHandshakeFailureLogger } from '../../server/failed-handshakes.ts';
import {
  CONTAINER_LISTENER_NAME,
  isLoopback,
  parseListenerConfigs,
} from '../../server/listener-config.ts';
import type { Logger } from '../../server/logger.ts';
import { isBroker } from '../../broker/roles.ts';
import { selectRegistryPortListener } from '../http-access.ts';
import type { RegistryHost } from './registry-access.ts';
import type { OwnRegistryConfig } from './own-registry-config.ts';
import { openRegistryServer, type RegistryServer } from './registry-server.ts';
import { getLeaderTopicEnd } from '../../broker/registry/topic-end.ts';

export interface EmbeddedRegistry extends RegistryServer {
  /**
   * Returns a client for this registry. It needs no password, since it calls the registry without a
   * connection.
   */
  createClient(): Promise<SchemaRegistry>;
  /**
   * Registers the schemas of the config, unless they exist. Rejects with SettingsError if one of
   * them is refused.
   */
  registerSchemas(): Promise<void>;
}

interface EmbeddedRegistryContext {
  readonly settings: BrokerConfigs;
  /**
   * Resolves, once the broker runs, with a function that returns the broker which stores the
   * schemas. In a cluster, that function returns another broker if the previous one has stopped.
   */
  readonly hostBrokerReady: Promise<() => RegistryHost>;
  readonly log: Logger;
  readonly threads: Threads;
  /**
   * The clock for the registry's Kafka client. Default: the clock of the broker, which stops when
   * the broker does.
   */
  readonly clock?: Clock;
}

/**
 * Opens the registry with the address and the certificate of a listener. Its requests wait until
 * the broker runs. Resolves with undefined if the node is not a broker, or if the port is in use
 * and the registry is optional.
 */
export async function openEmbeddedRegistry(
  config: OwnRegistryConfig,
  context: EmbeddedRegistryContext,
): Promise<EmbeddedRegistry | undefined> {
  const { port, host, schemas, isOptional = false, ignoredVariables } = config;
  context.hostBrokerReady.catch(() => undefined);

  const { clientListeners, advertisedByListener } = parseListenerConfigs(context.settings);
  const listener = selectRegistryPortListener(context.settings, config);
  if (!isBroker(context.settings) || listener === undefined) return undefined;

  if (ignoredVariables !== undefined) {
    const effect = config.demandsLogin ? ', and refuses other machines without such a login' : '';
    context.log.warn(
      `without effect: ${ignoredVariables.join(', ')}. The broker's own schema registry has the logins of the Kafka listeners${effect}; for other logins, run the registry as a service of its own`,
    );
  }

  const address = host ?? (isLoopback(listener.host) ? 'localhost' : listener.host);
  const createTlsListener = async (): Promise<TlsListener> => {
    const getHost = await context.hostBrokerReady;
    return {
      get terms() {
        return getHost().securities.get(listener.name)?.tls?.terms as TlsServerTerms;
      },
      failed: createHandshakeFailureLogger(context.log, 'schema-registry', new NodeClock()),
    };
  };

  const schemaRegistrar =
    config.registrar ??
    (schemas &&
      (await import('./start-schemas.ts')).createSchemaRegistrar(schemas, new NodeFiles()));

  let registryPromise: Promise<RunningRegistry> | undefined;
  const loadRegistryOnce = (): Promise<RunningRegistry> => {
    registryPromise ??= loadRegistry(config, context);
    return registryPromise;
  };

  try {
    const listenOptions = {
      port,
      host: address,
      names: [
        ...(config.names ?? []),
        ...[...clientListeners, ...advertisedByListener.values()].map((known) => known.host),
      ],
      tls: usesTls(listener.securityProtocol) ? createTlsListener : undefined,
      openPort: clientListeners.some(({ name }) => name === CONTAINER_LISTENER_NAME)
        ? await loadContainerListening((message) => context.log.warn(message))
        : undefined,
    };
    const server = await openRegistryServer(
      listenOptions,
      async () => (await loadRegistryOnce()).handle,
    );

    const close = async (): Promise<void> => {
      await server.close();
      void registryPromise?.then((registry) => registry.close()).catch(() => undefined);
    };

    const { url } = server;
    const createClient = async (): Promise<SchemaRegistry> => {
      const [{ SchemaRegistry: SchemaRegistryClass }, { createInProcessHttpCaller }] =
        await Promise.all([
          import('../../registry/client/schema-registry.ts'),
          import('./in-process-http.ts'),
        ]);
      return new SchemaRegistryClass(
        url,
        createInProcessHttpCaller(async (request) =>
          (await loadRegistryOnce()).handleInProcessRequest(request),
        ),
      );
    };

    const registerSchemas = async (): Promise<void> => {
      if (schemaRegistrar === undefined) return;

      // A reset of the broker holds back the registry's requests until it ends. Registering the
      // schemas is the reset's last step, so let these requests through first.
      const { endTopicReplacement } = await import('../../lab/snapshots/replacing.ts');
      const getHost = await context.hostBrokerReady;
      endTopicReplacement(getHost());

      await schemaRegistrar(await createClient());
    };

    return { url, close, createClient, registerSchemas };
  } catch (error) {
    if (!isOptional || schemas !== undefined) throw error;
    context.log.warn(`there is no schema registry: ${getErrorMessage(error)}`);
    return undefined;
  }
}

async function loadRegistry(
  config: OwnRegistryConfig,
  { settings, hostBrokerReady, log, clock, threads }: EmbeddedRegistryContext,
): Promise<RunningRegistry> {
  const [
    { openRegistry },
    { createDelegatingClient },
    { withRequestsHeldDuringReset },
    { loadRegistryAuthenticator },
    { withRealTimeTimerFallback },
    getHost,
  ] = await Promise.all([
    import('../../registry/open-registry.ts'),
    import('../../lab/own-broker.ts'),
    import('../../lab/snapshots/replacing.ts'),
    import('./registry-access.ts'),
    import('../../world/with-real-time.ts'),
    hostBrokerReady,
  ]);

  const baseClock = clock ?? getHost().services.clock;
  return openRegistry({
    kafka: {
      ...createDelegatingClient(getHost, withRequestsHeldDuringReset),
      clock: baseClock instanceof VirtualClock ? withRealTimeTimerFallback(baseClock) : baseClock,
    },
    authenticator: await loadRegistryAuthenticator(settings, config, getHost),
    threads,
    testNames: getHost().services.settings.imitatedBrokers?.topicCreation?.testNames,
    getTopicEnd: (topic) => getLeaderTopicEnd(getHost().services.partitions.find(topic, 0)),
    log: (message, fields) => log.error(message, fields),
  });
}
