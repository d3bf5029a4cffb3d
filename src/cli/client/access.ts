/**
 * Adds to a client's file what it does not say about the login and the CA. That comes from the
 * variables of `run` and `status --env`, or from the state of this folder's broker.
 */
import type { Environment } from '../../basics/environment.ts';
import type { ClientConfig } from '../../client/kafka-client.ts';
import { LOGIN_VARIABLES } from '../../library/client-variables.ts';
import { buildJavaProperties } from '../start/client-settings.ts';
import { buildClientConfig } from './client-config.ts';
import { ConfigFailure } from './client-file.ts';
import { blameVariable, type ClientSource } from './client-source.ts';
import { EXIT_CODE, Failure } from './failure.ts';
import { fromVariable, type Given, type Origin } from './origin.ts';

export interface Access {
  readonly securityProtocol?: Given<string> | undefined;
  readonly caFile?: Given<string> | undefined;
  readonly mechanism?: Given<string> | undefined;
  readonly user?: Given<string> | undefined;
  readonly password?: string | undefined;
  /** The error if the protocol needs a login, and `password` is missing. */
  readonly missingLogin?: Failure;
}

export interface Connection {
  readonly config: ClientConfig;
  /** Undefined if the connection has no login, or trusts the CAs of Node.js. */
  readonly loginOrigin: Origin | undefined;
  readonly caOrigin: Origin | undefined;
}

export function readVariableAccess(environment: Environment): Access {
  const { securityProtocol, caFile, mechanism, user, password } = LOGIN_VARIABLES;
  return {
    securityProtocol: fromVariable(securityProtocol, environment),
    caFile: fromVariable(caFile, environment),
    // KafkaJS writes the mechanisms in lower case.
    mechanism: fromVariable(mechanism, { [mechanism]: environment[mechanism]?.toUpperCase() }),
    user: fromVariable(user, environment),
    password: environment[password] || undefined,
    missingLogin: new Failure(
      `${securityProtocol} asks for a login; set ${mechanism}, ${user} and ${password}, or give one with --command-config`,
      EXIT_CODE.usageError,
    ),
  };
}

/** The file wins: one of its `sasl.` or `ssl.truststore.` configs leaves out that part of `access`. */
export function buildConnection(
  servers: string,
  source: ClientSource,
  access: Access,
  environment: Environment,
): Connection {
  const hasOwn = (prefix: string): boolean =>
    source.properties.keys().some((name) => name.startsWith(prefix));
  const hasOwnProtocol = hasOwn('security.protocol');
  const givenProtocol = hasOwnProtocol ? undefined : access.securityProtocol;
  const protocol = (
    givenProtocol?.value ??
    source.properties.get('security.protocol') ??
    ''
  ).toUpperCase();

  const needsLogin = protocol.startsWith('SASL') && !hasOwn('sasl.');
  const user = needsLogin && access.password !== undefined ? access.user : undefined;
  if (needsLogin && user === undefined && access.missingLogin !== undefined && !hasOwnProtocol) {
    throw access.missingLogin;
  }

  const hasOwnCa = hasOwn('ssl.truststore.');
  const caFile = protocol.endsWith('SSL') && !hasOwnCa ? access.caFile : undefined;
  const givenByConfig = new Map([
    ['security.protocol', givenProtocol],
    ['sasl.mechanism', user && access.mechanism],
    ['ssl.truststore.location', caFile],
  ]);

  const properties = buildJavaProperties(caFile?.value, user?.value, access.password);
  for (const [name, given] of givenByConfig) {
    if (given !== undefined) properties.set(name, given.value);
  }
  const allProperties = { ...source, properties: new Map([...properties, ...source.properties]) };

  const config = blameVariable(source.origin, () => {
    try {
      return buildClientConfig(servers, allProperties, environment);
    } catch (error) {
      const problem = error instanceof ConfigFailure ? error.problem : undefined;
      const origin = givenByConfig.get(problem?.configName ?? '')?.origin;
      if (origin === undefined) throw error;
      throw new Failure(`${origin.name}: ${problem?.description}`, EXIT_CODE.usageError);
    }
  });
  return {
    config,
    loginOrigin: config.login && (user?.origin ?? source.origin),
    caOrigin: config.tls && hasOwnCa ? source.origin : caFile?.origin,
  };
}
