/**
 * Settings of the nodes of a cluster on one machine: ids, addresses, and replication that tolerates
 * the loss of one broker.
 */
import { SettingsError } from '../../config/settings-error.ts';
import type { BrokerOptions } from '../broker-options.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';

/**
 * The node id of the first controller. Further controllers have the next ids, and brokers have 1,
 * 2, 3 and so on.
 */
export const FIRST_CONTROLLER_ID = 100;
export const MAX_BROKERS = FIRST_CONTROLLER_ID - 1;
export const MAX_CONTROLLERS = 9;

export interface NodeCounts {
  readonly brokers: number;
  readonly controllers: number;
}

export const isController = (nodeId: number): boolean => nodeId >= FIRST_CONTROLLER_ID;

const createIdRange = (firstId: number, length: number): readonly number[] =>
  Array.from({ length }, (_unused, i) => firstId + i);

export const listBrokerIds = ({ brokers }: NodeCounts): readonly number[] =>
  createIdRange(1, brokers);

export const listControllerIds = ({ controllers }: NodeCounts): readonly number[] =>
  createIdRange(FIRST_CONTROLLER_ID, controllers);

/** Settings that the cluster itself sets for each node. */
const PER_NODE_SETTINGS: ReadonlySet<string> = new Set([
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
export function rejectPerNodeSettings(settings: Iterable<string>, origin: string): void {
  for (const name of settings) {
    if (PER_NODE_SETTINGS.has(name)) {
      throw new SettingsError(
        `${name} (${origin}) differs between nodes and is set by the cluster; leave it out`,
      );
    }
  }
}

/**
 * Removes the settings that the cluster sets for each node from `source`, and adds a warning for
 * each.
 */
export function dropPerNodeSettings(source: SettingsSource): SettingsSource {
  const names = [...source.values.keys()].filter((name) => PER_NODE_SETTINGS.has(name));
  return {
    ...source,
    values: new Map([...source.values].filter(([name]) => !names.includes(name))),
    warnings: names.map(
      (name) => `${name} (${source.origin}) has no effect: the cluster sets it for each node`,
    ),
  };
}

export interface ClusterSecurityOptions {
  readonly tls?: BrokerOptions['tls'] | undefined;
  readonly users?: BrokerOptions['users'] | undefined;
}

/**
 * Whether the cluster uses TLS, users or an authorizer. Its nodes then authenticate to each other.
 */
export const hasTlsUsersOrAuthorizer = (
  { tls, users = {} }: ClusterSecurityOptions,
  settings: ReadonlyMap<string, string>,
): boolean =>
  tls !== undefined ||
  Object.keys(users).length > 0 ||
  (settings.get('authorizer.class.name') ?? '') !== '';

export interface ClusterDefaultsOptions {
  readonly brokers: number;
  /** The broker session timeout; undefined for Apache Kafka's default of 9 s. */
  readonly sessionTimeoutMs: number | undefined;
}

/** Defaults that let producers with acks=all continue when a single broker fails. */
export function buildClusterDefaults({
  brokers,
  sessionTimeoutMs,
}: ClusterDefaultsOptions): ReadonlyMap<string, string> {
  const replicas = String(Math.min(3, brokers));
  const minInSyncReplicas = String(Math.max(1, Math.min(2, brokers - 1)));
  const sessionSettings =
    sessionTimeoutMs === undefined
      ? []
      : ([
          ['broker.session.timeout.ms', String(sessionTimeoutMs)],
          ['broker.heartbeat.interval.ms', String(sessionTimeoutMs / 5)],
        ] as const);

  return new Map([
    ['default.replication.factor', replicas],
    ['offsets.topic.replication.factor', replicas],
    ['transaction.state.log.replication.factor', replicas],
    ['share.coordinator.state.topic.replication.factor', replicas],
    ['min.insync.replicas', minInSyncReplicas],
    ['transaction.state.log.min.isr', minInSyncReplicas],
    ['share.coordinator.state.topic.min.isr', minInSyncReplicas],
    ...sessionSettings,
  ]);
}

/**
 * Returns the role, id, listener and quorum settings of one node. `address` is the `host:port` on
 * which it listens. `controllers` has the addresses of all controllers, by ascending id.
 */
export function buildNodeSettings(
  id: number,
  address: string,
  controllers: readonly string[],
): ReadonlyMap<string, string> {
  return new Map([
    ['process.roles', isController(id) ? 'controller' : 'broker'],
    ['node.id', String(id)],
    ['controller.listener.names', 'CONTROLLER'],
    ...buildQuorumSettings(id, controllers),
    ['listeners', `${isController(id) ? 'CONTROLLER' : 'PLAINTEXT'}://${address}`],
  ]);
}

/**
 * Returns the settings with which a node finds the controllers. The quorum is static
 * (`controller.quorum.voters`), because the voters' ports may change whenever the cluster starts.
 */
function buildQuorumSettings(
  id: number,
  controllers: readonly string[],
): readonly (readonly [string, string])[] {
  if (!isController(id)) return [['controller.quorum.bootstrap.servers', controllers.join()]];
  if (controllers.length === 1) return [];

  const voters = controllers.map((address, i) => `${FIRST_CONTROLLER_ID + i}@${address}`);
  return [['controller.quorum.voters', voters.join()]];
}

/** Lists the node ids of a cluster, for error messages. */
export function describeNodeIds({ brokers, controllers }: NodeCounts): string {
  const lastControllerId = FIRST_CONTROLLER_ID + controllers - 1;
  const controllersText =
    controllers === 1
      ? `${FIRST_CONTROLLER_ID}, which is the controller`
      : `controllers ${FIRST_CONTROLLER_ID} to ${lastControllerId}`;
  return `there are brokers 1 to ${brokers}, and ${controllersText}`;
}

export function getNodeFolderName(nodeId: number): string {
  if (nodeId === FIRST_CONTROLLER_ID) return 'controller';
  return `${isController(nodeId) ? 'controller' : 'broker'}-${nodeId}`;
}
