/**
 * Reads the client's file of a command: that of `--command-config`, or else that of
 * BLUMFELD_COMMAND_CONFIG. The variable stays set while people work with other clusters, so its
 * login must reach only the cluster for which it was meant.
 */
import type { Environment } from '../../basics/environment.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { BOOTSTRAP_SERVERS_VARIABLE } from '../../library/client-variables.ts';
import { warn } from '../framework/warn.ts';
import {
  type ClientProperties,
  type ConnectionSources,
  listBrokerAddresses,
  readClientProperties,
} from './client-config.ts';
import { EXIT_CODE, Failure } from './failure.ts';
import type { Origin } from './origin.ts';

/**
 * The name does not begin with `KAFKA_`, because a broker would take such a variable for one of its
 * settings.
 */
export const COMMAND_CONFIG_VARIABLE = 'BLUMFELD_COMMAND_CONFIG';

export interface ClientSource extends ClientProperties {
  readonly origin: Origin;
  readonly file: string | undefined;
}

export const readConfigVariable = (environment: Environment): string | undefined =>
  environment[COMMAND_CONFIG_VARIABLE]?.trim() || undefined;

export function readClientSource(
  sources: ConnectionSources,
  environment: Environment,
): ClientSource {
  const hasOwnConnection =
    sources.file !== undefined || sources.properties?.has('bootstrap.servers') === true;
  const variableFile = hasOwnConnection ? undefined : readConfigVariable(environment);
  const variableSource =
    variableFile === undefined ? undefined : readVariableSource(variableFile, sources, environment);
  if (variableSource !== undefined) return variableSource;

  const properties = readClientProperties(sources, environment);
  return {
    ...properties,
    origin: { kind: 'file', name: properties.sourceName },
    file: sources.file,
  };
}

/** Undefined if `--bootstrap-server` names another cluster than the file. */
function readVariableSource(
  file: string,
  sources: ConnectionSources,
  environment: Environment,
): ClientSource | undefined {
  const { servers } = sources;
  const requestedServers = servers ?? (environment[BOOTSTRAP_SERVERS_VARIABLE] || undefined);
  const requestedAddresses =
    requestedServers === undefined ? undefined : listBrokerAddresses(requestedServers);

  const origin: Origin = { kind: 'variable', name: COMMAND_CONFIG_VARIABLE };
  const properties = blameVariable(origin, () =>
    readClientProperties({ ...sources, file }, environment),
  );

  // KAFKA_BOOTSTRAP_SERVERS cannot stand in, because it changes while this variable stays set.
  const intendedServers = properties.properties.get('bootstrap.servers');
  if (intendedServers === undefined) {
    throw new Failure(
      `${COMMAND_CONFIG_VARIABLE}: ${file} names no cluster, so any broker would get its login; add bootstrap.servers=HOST:PORT to it`,
      EXIT_CODE.usageError,
    );
  }

  const intendedAddresses = blameVariable(origin, () => listBrokerAddresses(intendedServers));
  const isSameCluster =
    requestedAddresses?.some((address) => intendedAddresses.includes(address)) ?? true;
  if (isSameCluster) return { ...properties, origin, file };

  // Refuse to choose between the two variables. Test fixtures set KAFKA_BOOTSTRAP_SERVERS, so if
  // the file won, a test could delete production's topics.
  if (servers === undefined) {
    throw new Failure(
      `The file of ${COMMAND_CONFIG_VARIABLE} names ${intendedServers}, but ${BOOTSTRAP_SERVERS_VARIABLE} names ${requestedServers}; unset one of them, or choose with --bootstrap-server`,
      EXIT_CODE.usageError,
    );
  }

  warn(
    `${COMMAND_CONFIG_VARIABLE} is for ${intendedServers}, so it is not used for ${servers}; to use it, add ${formatShellCommand('--command-config', file)}`,
  );
  return undefined;
}

/**
 * Puts the name of a variable before any error of `load`, because the command line does not show
 * where the value comes from.
 */
export function blameVariable<T>({ kind, name }: Origin, load: () => T): T {
  try {
    return load();
  } catch (error) {
    if (kind !== 'variable') throw error;
    throw new Failure(`${name}: ${getErrorMessage(error)}`, EXIT_CODE.usageError);
  }
}
