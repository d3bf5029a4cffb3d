/** The schema registry of a broker in this process, which stores its schemas in the broker's topic `_schemas`. */
import type { BrokerConfigs } from '../../config/reader.ts';
import type { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import type { OpenRegistry } from '../../registry/open-registry.ts';
import { usesTls } from '../../wire/security-protocol.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Clock } from '../../world/clock.ts';
import type { TlsListener, TlsServerTerms } from '../../world/network.ts';
import { NodeFiles } from '../../world/node-files.ts';
import type { Threads } from '../../world/threads.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';
import { createHandshakeFailureLogger } from '../../server/failed-handshakes.ts';
import { isLoopback, type Listener, parseListenerConfigs } from '../../server/listener-config.ts';
import type { Logger } from '../../server/logger.ts';
import { isBroker } from '../roles.ts';
import type { RegistryHost } from './registry-access.ts';
import type { OwnRegistryConfig } from './own-registry-config.ts';
import { openRegistryServer, type RegistryServer } from './registry-server.ts';
import { endOf } from './topic-end.ts';

export interface OwnRegistry extends RegistryServer {
  /** The client needs no password, since it calls the registry without a connection. */
  client(): Promise<SchemaRegistry>;
  /** Registers the schemas of the config, unless they exist. Rejects with SettingsError if one of them is refused. */
  registerSchemas(): Promise<void>;
}

interface Around {
  readonly settings: BrokerConfigs;
  /** Resolves when the broker runs. In a cluster, the function returns another broker if the previous one has stopped. */
  readonly running: Promise<() => RegistryHost>;
  readonly log: Logger;
  readonly threads: Threads;
  /** Default: the clock of the broker, which stops with it. */
  readonly clock?: Clock;
}

/**
 * Opens the registry with the address, the certificate and the users of the broker's first listener. Its requests wait until the
 * broker runs. Resolves with undefined if the node is not a broker, or if the port is in use and the registry is optional.
 */
export async function openOwnRegistry(
  { port, host, schemas, isOptional = false, token }: OwnRegistryConfig,
  around: Around,
): Promise<OwnRegistry | undefined> {
  around.running.catch(() => undefined);
  const [listener] = parseListenerConfigs(around.settings).client;
  if (!isBroker(around.settings) || listener === undefined) return undefined;
  const address = host ?? (isLoopback(listener.host) ? 'localhost' : listener.host);
  const tls = async (): Promise<TlsListener> => {
    const broker = await around.running;
    return {
      get terms() {
        return broker().securities.get(listener.name)?.tls?.terms as TlsServerTerms;
      },
      failed: createHandshakeFailureLogger(around.log, 'schema-registry'),
    };
  };
  const register = schemas && (await import('./start-schemas.ts')).registrationOf(schemas, new NodeFiles());
  let loading: Promise<OpenRegistry> | undefined;
  const load = (): Promise<OpenRegistry> => (loading ??= loadFor(listener, around, token));
  try {
    const place = { port, host: address, tls: usesTls(listener.securityProtocol) ? tls : undefined };
    const server = await openRegistryServer(place, async () => (await load()).handle);
    const close = async (): Promise<void> => {
      await server.close();
      void loading?.then((registry) => registry.close()).catch(() => undefined);
    };
    const { url } = server;
    const client = async (): Promise<SchemaRegistry> => {
      const [{ SchemaRegistry: Loaded }, { callerOf }] = await Promise.all([
        import('../../registry/client/schema-registry.ts'),
        import('./own-caller.ts'),
      ]);
      return new Loaded(
        url,
        callerOf(async (request) => (await load()).handleOwn(request)),
      );
    };
    const registerSchemas = async (): Promise<void> => {
      if (register === undefined) return;
      // This is the last step of a reset, so the registry must not wait for its end.
      (await import('../../lab/snapshots/replacing.ts')).endTopicReplacement((await around.running)());
      await register(await client());
    };
    return { url, close, client, registerSchemas };
  } catch (error) {
    if (!isOptional || register !== undefined) throw error;
    around.log.warn(`there is no schema registry: ${getErrorMessage(error)}`);
    return undefined;
  }
}

async function loadFor(
  listener: Listener,
  { running, log, clock, threads }: Around,
  token: string | undefined,
): Promise<OpenRegistry> {
  const [
    { openRegistry },
    { createDelegatingClient },
    { withRequestsHeldDuringReset },
    { registryAccess },
    { withRealTime },
    host,
  ] = await Promise.all([
    import('../../registry/open-registry.ts'),
    import('../../lab/own-broker.ts'),
    import('../../lab/snapshots/replacing.ts'),
    import('./registry-access.ts'),
    import('../../world/with-real-time.ts'),
    running,
  ]);
  const given = clock ?? host().services.clock;
  return openRegistry({
    kafka: {
      ...createDelegatingClient(host, withRequestsHeldDuringReset),
      clock: given instanceof VirtualClock ? withRealTime(given) : given,
    },
    access: registryAccess(listener, host, token),
    threads,
    end: (topic) => endOf(host().services.partitions.find(topic, 0)),
    log: (sentence, facts) => log.error(sentence, facts),
  });
}
