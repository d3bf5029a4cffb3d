/**
 * Configuration of the HTTP control interface. The library's public types refer to this file, so it
 * imports no other package.
 */

/** The schema registry from which the console gets record schemas. */
export interface RegistryConfig {
  /** URL of the registry, with user and password if it requires them. */
  readonly schemaRegistry?: string | undefined;
  /**
   * File with the CA certificates of the registry, in PEM. Undefined: the CAs that Node.js trusts.
   */
  readonly schemaRegistryCa?: string | undefined;
}

export interface ControlConfig extends RegistryConfig {
  /** 0 selects a free port. Undefined: port 9080, or the next free port after it. */
  readonly port?: number | undefined;
  /** Undefined: loopback only. Empty: all addresses, as in a container. */
  readonly host?: string | undefined;
  /** Additional host names that requests may use in their Host header. */
  readonly names?: readonly string[] | undefined;
  /** The bearer token. Undefined: a random token. */
  readonly token?: string | undefined;
}

export interface ControlServer {
  /** The interface's URL, such as `http://localhost:9080`. */
  readonly url: string;
  readonly token: string;
  close(): Promise<void>;
}
