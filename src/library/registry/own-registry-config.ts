/**
 * Configuration of the broker's own schema registry. The library's public types refer to this file,
 * so it imports no other package.
 */
import type { SchemaRegistrar } from './start-schemas.ts';

export interface OwnRegistryConfig {
  /** 0 selects a free port. */
  readonly port: number;
  /**
   * Where the registry listens. Default: the address of the broker's first listener. Empty: all
   * addresses, as in a container.
   */
  readonly host?: string;
  /** @internal Host names that requests may have, besides those of the listeners. */
  readonly names?: readonly string[];
  /** The files of schemas to register when the broker starts, by subject. */
  readonly schemas?: Readonly<Record<string, string>> | undefined;
  /** @internal Registers the schemas in place of the broker, for a project whose file is edited. */
  readonly registrar?: SchemaRegistrar;
  /** If true, the broker also starts if the port is in use, but then without a registry. */
  readonly isOptional?: boolean;
  /**
   * @internal The environment variables that are set to secure Confluent's registry, and that this
   * registry does not apply.
   */
  readonly ignoredVariables?: readonly string[];
  /**
   * @internal True if `ignoredVariables` would make Confluent's registry refuse clients without a
   * login.
   */
  readonly demandsLogin?: boolean;
  /**
   * @internal A client with this secret as its user name has all permissions. `blumfeld cluster` is
   * such a client.
   */
  readonly token?: string | undefined;
}
