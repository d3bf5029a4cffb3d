/**
 * The network as a process in a container sees it. It connects only to the addresses in its routes,
 * and to nothing else on this machine.
 */
import type { Connection, TlsCaller } from '../world/network.ts';
import { NodeNetwork } from '../world/node/node-network.ts';

/** The port on loopback behind each `HOST:PORT`. */
export type Routes = Readonly<Record<string, number>>;

export class RoutedNetwork extends NodeNetwork {
  readonly #getRoutes: () => Routes;

  constructor(getRoutes: () => Routes) {
    super();
    this.#getRoutes = getRoutes;
  }

  override readonly udpStartupNotices = {
    post: async (host: string, port: number) => ({ host, port, close: async () => undefined }),
    read: async () => undefined,
  };

  override async lookUp(): Promise<readonly string[]> {
    return ['127.0.0.1'];
  }

  override async connectTo(
    host: string,
    port: number,
    tls?: TlsCaller,
    signal?: AbortSignal,
  ): Promise<Connection> {
    const routedPort = this.#getRoutes()[`${host}:${port}`];
    if (routedPort === undefined) {
      const error = new Error(`the container has no listener at ${host}:${port}`);
      throw Object.assign(error, { code: 'ECONNREFUSED' });
    }

    // Connect to loopback, but keep the host name, because a TLS certificate has to match it.
    return super.connectTo(host, routedPort, tls, signal, await this.lookUp());
  }
}
