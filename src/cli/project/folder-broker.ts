/**
 * Finds the broker of this folder for the client commands. Port 9092 may belong to another
 * project, whose topics often have the same names.
 */
import { dirname, join, resolve, sep } from 'node:path';
import { splitAddress } from '../../basics/host-and-port.ts';
import { namesOtherMachine } from '../../basics/other-machine.ts';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { LAST_START_FILE } from '../../broker/storage/directory-entries.ts';
import type { ClientConfig } from '../../client/kafka-client.ts';
import { getPasswordVariable } from '../../library/description/users.ts';
import { readMetaProperties } from '../../log/directories/meta-properties.ts';
import { StorageFailure } from '../../world/files.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import {
  isSamePlace,
  listBrokersOfProject,
  listNotedBrokers,
  type NotedBroker,
} from '../background/noted-brokers.ts';
import {
  describeOtherOccupant,
  findFirstOccupant,
  listNodeFolders,
  type Occupant,
} from '../background/occupant.ts';
import { DEFAULT_DATA_DIRS, listDefaultDataDirs } from '../background/selection.ts';
import type { ReadyState } from '../background/state-file.ts';
import type { Access } from '../client/access.ts';
import { EXIT_CODE, Failure } from '../client/failure.ts';
import { fromOrigin, type Origin } from '../client/origin.ts';
import { exists, findProjectFile } from './location.ts';
import { findLogin } from './login.ts';

export interface FolderBroker {
  readonly dataDir: string;
  readonly ready: ReadyState;
}

const START_ADVICE = 'start it with blumfeld start --detach';
const NAME_ADVICE = 'or name a cluster with --bootstrap-server';

const createUnusableError = (problem: string): Failure =>
  new Failure(`${problem}, ${NAME_ADVICE}`, EXIT_CODE.unreachable);

/**
 * Undefined if the folder has neither a project's file nor the record of a start. Rejects if it has
 * one of them, but no broker that is ready.
 */
export async function findFolderBroker(
  projectFlag: string | undefined,
): Promise<FolderBroker | undefined> {
  const projectFile = findProjectFile(projectFlag);
  const occupant = await findFolderOccupant(projectFile);
  if (occupant === undefined) return undefined;

  // Without a project's file, the addresses of a broker in a container may be meant for other
  // containers.
  const { dataDir, state, localPid } = occupant;
  if (projectFile === undefined && state?.ready?.options['--in-container']) return undefined;
  if (state === undefined || localPid === undefined) {
    if (projectFile === undefined) return undefined;
    throw createUnusableError(`${describeOtherOccupant(occupant)}; stop that`);
  }

  if (state.phase === 'ready' && state.ready !== undefined) return { dataDir, ready: state.ready };
  throw createUnusableError(`the ${state.kind} in ${dataDir} is ${state.phase}; wait for it`);
}

async function findFolderOccupant(projectFile: string | undefined): Promise<Occupant | undefined> {
  const dataDirs = await listDefaultDataDirs(projectFile);
  // Without a project's file, `./data` may as well be the closed volume of a database.
  const ignoreIfClosed = (error: unknown): undefined => {
    const isClosed = error instanceof StorageFailure && ['EACCES', 'EPERM'].includes(error.code);
    if (!isClosed || projectFile !== undefined) throw error;
  };
  const occupants = await Promise.all(
    dataDirs.map((path) => findFirstOccupant([path]).catch(ignoreIfClosed)),
  );
  const occupant = requireSingle(occupants.filter((one) => one !== undefined));
  if (occupant !== undefined) return occupant;

  const place = projectFile ?? dataDirs.find(hasRecordOfStart);
  if (place === undefined) return undefined;

  const broker = requireSingle(
    projectFile === undefined
      ? listNotedBrokers().filter(({ folder }) => isSamePlace(folder, dirname(place)))
      : listBrokersOfProject(projectFile),
  );
  if (broker !== undefined) return { ...broker, localPid: broker.owner.pid };
  throw createUnusableError(`the broker of ${dirname(place)} is stopped; ${START_ADVICE}`);
}

const hasRecordOfStart = (dataDir: string): boolean => exists(join(dataDir, LAST_START_FILE));

function requireSingle<T extends { readonly dataDir: string }>([first, second]: readonly T[]) {
  if (first === undefined || second === undefined) return first;
  throw createUnusableError(`both ${first.dataDir} and ${second.dataDir} are in use; stop one`);
}

/**
 * The clusters whose data lies in this folder without a state, as that of an earlier release or of a
 * container. Only its id shows whether the broker on the default port is theirs.
 */
export function findStoredClusters(): ClientConfig['allowedClusters'] {
  const readId = (dataDir: string): string | undefined =>
    [dataDir, ...listNodeFolders(dataDir)]
      .map((path) => readMetaProperties(new NodeFiles(), path)?.clusterId)
      .find((id) => id !== undefined);

  const clusters = DEFAULT_DATA_DIRS.flatMap((name) => {
    const id = tryOrUndefined(() => readId(resolve(name)));
    return id === undefined ? [] : { id, dataDir: resolve(name) };
  });
  if (clusters.length === 0) return undefined;

  const dataDirs = clusters.map(({ dataDir }) => dataDir).join(' or ');
  return {
    ids: clusters.map(({ id }) => id),
    reason: `it is not the broker of ${dataDirs}; ${START_ADVICE}, ${NAME_ADVICE}`,
  };
}

/**
 * Finds the running broker that has one of the addresses. `otherFolder` is its folder, unless that
 * is this one. A folder without a project's file or data has no broker to confuse with another, and
 * gets undefined.
 */
export function findBrokerAt(
  addresses: string,
  server: 'cluster' | 'registry',
  projectFlag: string | undefined,
): (FolderBroker & { readonly otherFolder: string | undefined }) | undefined {
  const projectFile = findProjectFile(projectFlag);
  const hasOwnBroker =
    projectFile !== undefined ||
    DEFAULT_DATA_DIRS.some(hasRecordOfStart) ||
    findStoredClusters() !== undefined;
  if (!hasOwnBroker) return undefined;

  const keys = listAddressKeys(addresses);
  const broker = listNotedBrokers().find(({ ready: { addresses: own } }) =>
    listAddressKeys(server === 'cluster' ? own.bootstrapServers : own.schemaRegistryUrl).some(
      (key) => keys.includes(key),
    ),
  );
  if (broker === undefined) return undefined;

  const { dataDir, ready, folder } = broker;
  return { dataDir, ready, otherFolder: isOfThisFolder(broker, projectFile) ? undefined : folder };
}

/** All names of this machine give the same key, as `localhost` and `127.0.0.1` do. */
const listAddressKeys = (addresses = ''): string[] =>
  addresses.split(',').map((address) => {
    const { host, port } = splitAddress(address.trim().replace(/(?<![:/])\/.*/, ''));
    return `${namesOtherMachine(address) ? host.toLowerCase() : ''}:${port}`;
  });

function isOfThisFolder(broker: NotedBroker, projectFile: string | undefined): boolean {
  const folder = projectFile === undefined ? process.cwd() : dirname(projectFile);
  const places = [broker.folder, dirname(broker.dataDir)];
  if (places.some((path) => isSamePlace(path, folder))) return true;

  // A script may start a broker without the project's file, anywhere in the project.
  const hasProject = broker.ready.message?.projectFile !== undefined;
  return projectFile !== undefined && !hasProject && broker.folder.startsWith(folder + sep);
}

export const getServers = ({ ready }: FolderBroker): string =>
  (ready.connection ?? ready.addresses).bootstrapServers;

export function readBrokerAccess({ dataDir, ready }: FolderBroker): Access {
  const origin: Origin = { kind: 'folder', name: dataDir };
  const login = findLogin(ready);
  const advice = login === undefined ? '' : `set ${getPasswordVariable(login.user)}, or `;
  return {
    securityProtocol: fromOrigin(origin, ready.connection?.securityProtocol),
    caFile: fromOrigin(origin, ready.connection?.caFile),
    user: fromOrigin(origin, login?.user),
    password: login?.password,
    missingLogin: new Failure(
      `the broker in ${dataDir} asks for a login; ${advice}give one with --command-config`,
      EXIT_CODE.unreachable,
    ),
  };
}
