/** Opens the port of the schema registry. Its code is loaded with the first connection. */
import { SettingsError } from '../../config/settings-error.ts';
import { hostInAddress } from '../../basics/host-and-port.ts';
import { messageOf } from '../../basics/thrown.ts';
import type { HttpHandler } from '../../world/http.ts';
import { isEveryAddress } from '../../world/node-addresses.ts';
import { type HttpOptions, listenHttp } from '../../world/node-http.ts';

export interface RegistryServerConfig {
  /** 0 selects a free port. */
  readonly port: number;
  /** Empty: all addresses. */
  readonly host: string;
  /** If it is set, connections use TLS. */
  readonly tls?: HttpOptions['tls'];
}

export interface RegistryServer {
  /** The registry's URL, such as `http://localhost:8081`. */
  readonly url: string;
  close(): Promise<void>;
}

/** Each client of the registry may keep several connections. */
const MAX_CONNECTIONS = 4096;
/** Clients reuse connections after a pause, and fail if they are closed at that moment. */
const KEEP_ALIVE_MS = 60_000;

/** Throws SettingsError if the port cannot be opened. */
export async function openRegistryServer(
  { port, host, tls }: RegistryServerConfig,
  load: () => Promise<HttpHandler>,
): Promise<RegistryServer> {
  try {
    const listening = await listenHttp(host, port, load, { maxConnections: MAX_CONNECTIONS, keepAliveMs: KEEP_ALIVE_MS, tls });
    const name = isEveryAddress(host) ? 'localhost' : hostInAddress(host);
    return { url: `${tls === undefined ? 'http' : 'https'}://${name}:${listening.port}`, close: () => listening.close() };
  } catch (error) {
    const isTaken = (error as { readonly code?: string }).code === 'EADDRINUSE';
    const why = isTaken ? 'is in use by another process' : `cannot be opened: ${messageOf(error)}`;
    throw new SettingsError(`Port ${port} of the schema registry ${why}; choose another one, or 0`);
  }
}
