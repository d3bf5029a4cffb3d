/** Opens the port of the schema registry. Its code is loaded with the first connection. */
import { HttpPortError } from '../../config/port-in-use-error.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { bracketIpv6Host } from '../../basics/host-and-port.ts';
import type { HttpHandler } from '../../world/http.ts';
import { isWildcardHost } from '../../world/node/node-addresses.ts';
import { type HttpListenOptions, listenHttp } from '../../world/node/node-http.ts';
import { describeHostFailure, describePortFailure } from '../../world/port-failures.ts';
import { noteRegistryUse } from '../run/registry-use.ts';

const NAME_SOURCE = '--control-host, in a container with BLUMFELD_CONTROL_HOST';

export interface RegistryServerConfig {
  /** 0 selects a free port. */
  readonly port: number;
  /** Empty: all addresses. */
  readonly host: string;
  /** Loads the server's TLS settings. If it is set, connections use TLS. */
  readonly tls?: HttpListenOptions['loadTlsListener'];
  readonly openPort?: HttpListenOptions['openPort'];
  /** Host names besides `host` that every client may use. */
  readonly names?: readonly string[];
  /** Where users add such a name, for error messages. Default: `--control-host`. */
  readonly nameSource?: string;
}

export interface RegistryServer {
  /** The registry's URL, such as `http://localhost:8081`. */
  readonly url: string;
  close(): Promise<void>;
}

/**
 * Opens the port, and calls `loadHandler` with the first connection. Throws SettingsError if the
 * port cannot be opened.
 */
export async function openRegistryServer(
  { port, host, tls, openPort, names = [], nameSource = NAME_SOURCE }: RegistryServerConfig,
  loadHandler: () => Promise<HttpHandler>,
): Promise<RegistryServer> {
  const loadGuardedHandler = async (): Promise<HttpHandler> => {
    noteRegistryUse();
    const [handle, { withRegistryGuard }] = await Promise.all([
      loadHandler(),
      import('./registry-guard.ts'),
    ]);
    const usesTls = tls !== undefined;
    return withRegistryGuard(handle, { names: [host, ...names], nameSource, usesTls });
  };

  try {
    const socket = await listenHttp(host, port, loadGuardedHandler, {
      loadTlsListener: tls,
      openPort,
    });
    const scheme = tls === undefined ? 'http' : 'https';
    const urlHost = isWildcardHost(host) ? 'localhost' : bracketIpv6Host(host);
    return {
      url: `${scheme}://${urlHost}:${socket.port}`,
      close: () => socket.close(),
    };
  } catch (error) {
    const hostProblem = describeHostFailure(error);
    if (hostProblem !== undefined) {
      throw new SettingsError(
        `Address ${host} of the schema registry ${hostProblem}; see --host or listeners`,
      );
    }

    throw new HttpPortError(port, 'schema registry', describePortFailure(error));
  }
}
