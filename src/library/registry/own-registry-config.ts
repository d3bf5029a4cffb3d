/**
 * The configured port of the broker's own schema registry. The library's types refer to this file,
 * so it imports no package.
 */
export interface OwnRegistryConfig {
  /** 0 selects a free port. */
  readonly port: number;
  /**
   * Default: the address of the broker's first listener. Empty: all addresses, as in a container.
   */
  readonly host?: string;
  /** The files of schemas to register when the broker starts, by subject. */
  readonly schemas?: Readonly<Record<string, string>> | undefined;
  /** If true, the broker also starts if the port is in use, but then without a registry. */
  readonly isOptional?: boolean;
  /** @internal The variables that secure Confluent's registry, which this one does not apply. */
  readonly ignoredVariables?: readonly string[];
  /** @internal True if these variables admit no client without a login. */
  readonly demandsLogin?: boolean;
  /**
   * @internal A client with this secret as its user name has all permissions. `blumfeld cluster` is
   * such a client.
   */
  readonly token?: string | undefined;
}
