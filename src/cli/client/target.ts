/**
 * Answers where a client command goes: to which cluster and which schema registry, with which login
 * and which CA, and from where it has each of them.
 */
import type { Environment } from '../../basics/environment.ts';
import { BOOTSTRAP_SERVERS_VARIABLE } from '../../library/client-variables.ts';
import { formatLocalCommand } from '../background/local-command.ts';
import { IneffectiveFlag } from '../framework/ineffective-flags.ts';
import { warn } from '../framework/warn.ts';
import type { FolderBroker } from '../project/folder-broker.ts';
import { PROJECT_FLAGS } from '../project/location.ts';
import { type Access, buildConnection, type Connection, readVariableAccess } from './access.ts';
import { type ConnectionSources, DEFAULT_SERVERS, listBrokerAddresses } from './client-config.ts';
import { type ClientSource, COMMAND_CONFIG_VARIABLE, readClientSource } from './client-source.ts';
import { EXIT_CODE, Failure } from './failure.ts';
import { findNamedRegistry, type NamedRegistry } from './named-registry.ts';
import { fromFlag, fromOrigin, fromVariable, type Given, type Origin } from './origin.ts';

/** With this flag, a command uses the broker of another project's folder. */
export const FOLDER_FLAGS = {
  project: { ...PROJECT_FLAGS.project, notWith: ['bootstrap-server'] },
};

const REGISTRY_VARIABLE = 'BLUMFELD_SCHEMA_REGISTRY';
const REGISTRY_CA_VARIABLE = 'BLUMFELD_SCHEMA_REGISTRY_CA';

/** What the command line says. */
export interface TargetRequest extends ConnectionSources {
  /** The value of `--project`. */
  readonly project?: string | undefined;
  /** Undefined for a command that uses no schemas. */
  readonly registry?:
    | { readonly address: string | undefined; readonly caFile: string | undefined }
    | undefined;
  /** Goes to the default address if this folder's broker cannot be used. */
  readonly overlooksStoppedBroker?: boolean;
  /** Whether the command changes the cluster or the registry. */
  readonly makesChanges?: boolean;
  /** False if the command needs no cluster, as it may with a named registry. Default: true. */
  usesCluster?(hasNamedRegistry: boolean): boolean;
}

export interface Target extends Connection {
  readonly clusterOrigin: Origin;
  /** Undefined if the schemas are those in the cluster itself. */
  readonly registry: NamedRegistry | undefined;
  /** The client's file, if the command uses one. */
  readonly file: Given<string> | undefined;
  /** The data directory of this folder's broker, if the command goes there. */
  readonly dataDir: string | undefined;
}

/** What flags, files and variables name. */
interface Names {
  readonly source: ClientSource;
  readonly cluster: Given<string> | undefined;
  readonly registry: NamedRegistry | undefined;
}

interface VariableServer {
  readonly kind: 'cluster' | 'registry';
  readonly variable: string;
  readonly addresses: string;
  readonly flag: string;
}

const DEFAULT_CLUSTER: Given<string> = {
  value: DEFAULT_SERVERS,
  origin: { kind: 'default', name: 'the default' },
};

/** Throws if the target is invalid or stopped, or if a change could hit one that is not meant. */
export async function findTarget(
  request: TargetRequest,
  environment: Environment,
): Promise<Target> {
  const names = readNames(request, environment);
  const { cluster, registry } = names;
  const usesCluster = request.usesCluster?.(registry !== undefined) !== false;
  if (usesCluster && cluster !== undefined && (request.project ?? 'none') !== 'none') {
    throw new IneffectiveFlag(
      'project',
      `while a variable or --command-config names ${cluster.value}; leave out one of them`,
    );
  }

  const broker = await findOwnBroker(usesCluster ? cluster : undefined, registry, request);
  if (!usesCluster) return buildTarget(names, {}, environment);
  if (cluster === undefined) return findTargetOfFolder(names, request, environment);

  const access = await selectAccess(cluster.value, broker, environment);
  return { ...buildTarget(names, access, environment), dataDir: broker?.dataDir };
}

/** The source of a copy, which only the flags that begin with `--from` name. */
export function readCopySource(request: TargetRequest, environment: Environment): Target {
  const hiddenNames = [COMMAND_CONFIG_VARIABLE, REGISTRY_VARIABLE, REGISTRY_CA_VARIABLE];
  const visible = {
    ...environment,
    ...Object.fromEntries(hiddenNames.map((name) => [name, undefined])),
  };
  return buildTarget(readNames(request, visible, '--from-schema-registry'), {}, visible);
}

function readNames(
  request: TargetRequest,
  environment: Environment,
  registryFlag = '--schema-registry',
): Names {
  const source = readClientSource(request, environment);
  const cluster =
    fromFlag('--bootstrap-server', request.servers) ??
    fromOrigin(source.origin, source.properties.get('bootstrap.servers')) ??
    fromVariable(BOOTSTRAP_SERVERS_VARIABLE, environment);

  const registryVariable = fromVariable(REGISTRY_VARIABLE, environment);
  const registry =
    request.registry &&
    findNamedRegistry({
      flag: fromFlag(registryFlag, request.registry.address),
      file: source,
      // With a port, the variable opens a broker's own registry, whose schemas are in the cluster.
      variable: /^\d+$/.test(registryVariable?.value ?? '') ? undefined : registryVariable,
      caFile: request.registry.caFile ?? (environment[REGISTRY_CA_VARIABLE] || undefined),
    });
  return { source, cluster, registry };
}

function buildTarget(names: Names, access: Access, environment: Environment): Target {
  const { source, cluster = DEFAULT_CLUSTER, registry } = names;
  return {
    ...buildConnection(cluster.value, source, access, environment),
    clusterOrigin: cluster.origin,
    registry,
    file: fromOrigin(source.origin, source.file),
    dataDir: undefined,
  };
}

async function findTargetOfFolder(
  names: Names,
  { project, overlooksStoppedBroker }: TargetRequest,
  environment: Environment,
): Promise<Target> {
  const { findFolderBroker, findStoredClusters } = await import('../project/folder-broker.ts');
  const broker = await findFolderBroker(project).catch((error: unknown) => {
    if (!overlooksStoppedBroker) throw error;
  });
  if (broker !== undefined) return connectToBroker(names, broker, environment);

  const target = buildTarget(names, {}, environment);
  const allowedClusters = overlooksStoppedBroker ? undefined : findStoredClusters();
  return allowedClusters ? { ...target, config: { ...target.config, allowedClusters } } : target;
}

async function connectToBroker(
  names: Names,
  broker: FolderBroker,
  environment: Environment,
): Promise<Target> {
  const { getServers, readBrokerAccess } = await import('../project/folder-broker.ts');
  const { dataDir } = broker;
  const cluster = fromOrigin({ kind: 'folder', name: dataDir }, getServers(broker));
  return { ...buildTarget({ ...names, cluster }, readBrokerAccess(broker), environment), dataDir };
}

/** A login goes only to the addresses for which it was given. */
async function selectAccess(
  servers: string,
  ownBroker: FolderBroker | undefined,
  environment: Environment,
): Promise<Access> {
  const isAmong = (otherServers = ''): boolean => {
    const otherAddresses = otherServers.toLowerCase().split(/\s*,\s*/);
    return (
      servers === otherServers ||
      listBrokerAddresses(servers).every((address) => otherAddresses.includes(address))
    );
  };

  const variableAccess = isAmong(environment[BOOTSTRAP_SERVERS_VARIABLE])
    ? readVariableAccess(environment)
    : {};
  if (ownBroker === undefined) return variableAccess;

  // The broker's state is surer than variables, which may be left from another project.
  const { getServers, readBrokerAccess } = await import('../project/folder-broker.ts');
  if (!isAmong(getServers(ownBroker))) return variableAccess;

  const access = readBrokerAccess(ownBroker);
  const { mechanism, user, password } = variableAccess;
  const takesVariableLogin = access.password === undefined && password !== undefined;
  return takesVariableLogin ? { ...access, mechanism, user, password } : access;
}

/** Lists the servers that only a variable names, each with the flag that would confirm it. */
export function listVariableServers(
  cluster: Given<string> | undefined,
  registry: NamedRegistry | undefined,
): VariableServer[] {
  const registryAddress = registry && fromOrigin(registry.origin, registry.client.address);
  const servers = [
    { kind: 'cluster', flag: '--bootstrap-server', given: cluster },
    { kind: 'registry', flag: '--schema-registry', given: registryAddress },
  ] as const;
  return servers.flatMap(({ kind, flag, given }) =>
    given?.origin.kind === 'variable'
      ? { kind, flag, variable: given.origin.name, addresses: given.value }
      : [],
  );
}

export const formatConfirmingFlags = (servers: readonly VariableServer[]): string =>
  formatLocalCommand(servers.flatMap(({ flag, addresses }) => [flag, addresses]));

/**
 * Returns this folder's broker if a variable names it. If variables name the broker or the registry
 * of another folder, refuses a change: the shell has probably got them from `status --env` over there.
 */
async function findOwnBroker(
  cluster: Given<string> | undefined,
  registry: NamedRegistry | undefined,
  { project, makesChanges }: TargetRequest,
): Promise<FolderBroker | undefined> {
  const servers = listVariableServers(cluster, registry);
  if (servers.length === 0) return undefined;

  const { findBrokerAt } = await import('../project/folder-broker.ts');
  const { own = [], foreign = [] } = Object.groupBy(
    servers.map((server) => ({
      ...server,
      broker: findBrokerAt(server.addresses, server.kind, project),
    })),
    ({ broker }) => (broker?.otherFolder === undefined ? 'own' : 'foreign'),
  );
  const problems = foreign.map(
    ({ variable, addresses, broker }) =>
      `${variable} names ${addresses}, which belongs to ${broker?.otherFolder}, and not to this folder`,
  );

  if (makesChanges && foreign.length > 0) {
    const variables = [...new Set(foreign.map(({ variable }) => variable))].join(' and ');
    const pronoun = foreign.length === 1 ? 'it' : 'both';
    throw new Failure(
      `${problems.join('; ')}; unset ${variables}, or confirm ${pronoun} with ${formatConfirmingFlags(foreign)}`,
      EXIT_CODE.usageError,
    );
  }

  for (const problem of problems) warn(problem);
  return own.find(({ kind }) => kind === 'cluster')?.broker;
}

/** Names what a failed connection has taken from variables, which the command line does not show. */
export function describeVariablesInUse({
  file,
  loginOrigin,
  caOrigin,
}: Target): string | undefined {
  if (file?.origin.kind === 'variable') {
    return `The connection has used ${file.value}, which ${file.origin.name} names`;
  }

  const parts = [
    ...(loginOrigin?.kind === 'variable' ? [`the login of ${loginOrigin.name}`] : []),
    ...(caOrigin?.kind === 'variable' ? [`the CA of ${caOrigin.name}`] : []),
  ];
  return parts.length === 0 ? undefined : `The connection has used ${parts.join(' and ')}`;
}
