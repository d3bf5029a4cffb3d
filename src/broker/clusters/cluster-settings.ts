/** Settings of the nodes of a cluster on one machine: ids, addresses, and replication that tolerates the loss of one broker. */
import { SettingsError } from '../../config/settings-error.ts';
import type { BrokerOptions } from '../options.ts';
import type { SettingsSource } from '../settings/settings.ts';

/** The node id of the first controller. Further controllers have the next ids, and brokers have 1, 2, 3 and so on. */
export const CONTROLLER_ID = 100;
export const MOST_BROKERS = CONTROLLER_ID - 1;
export const MOST_CONTROLLERS = 9;

export interface NodeCounts {
  readonly brokers: number;
  readonly controllers: number;
}

export const isController = (nodeId: number): boolean => nodeId >= CONTROLLER_ID;

const idsFrom = (first: number, length: number): readonly number[] => Array.from({ length }, (_unused, i) => first + i);

export const brokerIdsOf = ({ brokers }: NodeCounts): readonly number[] => idsFrom(1, brokers);

export const controllerIdsOf = ({ controllers }: NodeCounts): readonly number[] => idsFrom(CONTROLLER_ID, controllers);

/** Settings that the cluster itself sets for each node. */
const OF_EACH_NODE: ReadonlySet<string> = new Set([
  'advertised.listeners',
  'broker.id',
  'controller.listener.names',
  'controller.quorum.bootstrap.servers',
  'controller.quorum.voters',
  'inter.broker.listener.name',
  'listener.security.protocol.map',
  'listeners',
  'log.dir',
  'log.dirs',
  'metadata.log.dir',
  'node.id',
  'process.roles',
]);

/** Throws SettingsError for settings that must differ between nodes. */
export function checkShared(settings: Iterable<string>, origin: string): void {
  for (const name of settings) {
    if (OF_EACH_NODE.has(name))
      throw new SettingsError(`${name} (${origin}) differs between nodes and is set by the cluster; leave it out`);
  }
}

/** Replaces the settings that must differ between nodes with warnings. */
export function onlyShared(source: SettingsSource): SettingsSource {
  const names = [...source.values.keys()].filter((name) => OF_EACH_NODE.has(name));
  return {
    ...source,
    values: new Map([...source.values].filter(([name]) => !names.includes(name))),
    warnings: names.map((name) => `${name} (${source.origin}) has no effect: the cluster sets it for each node`),
  };
}

export interface ClusterSecurityOptions {
  readonly tls?: BrokerOptions['tls'] | undefined;
  readonly users?: BrokerOptions['users'] | undefined;
}

/** Nodes authenticate to each other if clients have to authenticate, or if an authorizer is configured. */
export const isSecured = ({ tls, users = {} }: ClusterSecurityOptions, settings: ReadonlyMap<string, string>): boolean =>
  tls !== undefined || Object.keys(users).length > 0 || (settings.get('authorizer.class.name') ?? '') !== '';

export interface ClusterShape {
  readonly brokers: number;
  /** The broker session timeout; undefined for Apache Kafka's default of 9 s. */
  readonly sessionMs: number | undefined;
}

/** Defaults that let producers with acks=all continue when a single broker fails. */
export function clusterDefaults({ brokers, sessionMs }: ClusterShape): ReadonlyMap<string, string> {
  const replicas = String(Math.min(3, brokers));
  const inSync = String(Math.max(1, Math.min(2, brokers - 1)));
  const session =
    sessionMs === undefined
      ? []
      : ([
          ['broker.session.timeout.ms', String(sessionMs)],
          ['broker.heartbeat.interval.ms', String(sessionMs / 5)],
        ] as const);
  return new Map([
    ['default.replication.factor', replicas],
    ['offsets.topic.replication.factor', replicas],
    ['transaction.state.log.replication.factor', replicas],
    ['share.coordinator.state.topic.replication.factor', replicas],
    ['min.insync.replicas', inSync],
    ['transaction.state.log.min.isr', inSync],
    ['share.coordinator.state.topic.min.isr', inSync],
    ...session,
  ]);
}

/** `address`: the `host:port` on which the node listens. `controllers`: the addresses of all controllers, by ascending id. */
export function nodeSettings(id: number, address: string, controllers: readonly string[]): ReadonlyMap<string, string> {
  return new Map([
    ['process.roles', isController(id) ? 'controller' : 'broker'],
    ['node.id', String(id)],
    ['controller.listener.names', 'CONTROLLER'],
    ...quorumSettings(id, controllers),
    ['listeners', `${isController(id) ? 'CONTROLLER' : 'PLAINTEXT'}://${address}`],
  ]);
}

/** The voters are static, because their ports may change whenever the cluster starts. */
function quorumSettings(id: number, controllers: readonly string[]): readonly (readonly [string, string])[] {
  if (!isController(id)) return [['controller.quorum.bootstrap.servers', controllers.join()]];
  if (controllers.length === 1) return [];
  return [['controller.quorum.voters', controllers.map((address, i) => `${CONTROLLER_ID + i}@${address}`).join()]];
}

/** Lists the node ids of a cluster, for error messages. */
export function nodesOf({ brokers, controllers }: NodeCounts): string {
  const last = CONTROLLER_ID + controllers - 1;
  const others = controllers === 1 ? `${CONTROLLER_ID}, which is the controller` : `controllers ${CONTROLLER_ID} to ${last}`;
  return `there are brokers 1 to ${brokers}, and ${others}`;
}

export function folderOf(nodeId: number): string {
  if (nodeId === CONTROLLER_ID) return 'controller';
  return `${isController(nodeId) ? 'controller' : 'broker'}-${nodeId}`;
}
