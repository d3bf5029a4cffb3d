/** The nodes of a simulated cluster, and their settings. A single broker is a cluster of one. */
export type Settings = Readonly<Record<string, string>>;

export type Layout = 'single broker' | 'one controller' | 'three controllers' | 'combined nodes' | 'only controllers';

export const WITH_BROKERS: readonly Layout[] = ['single broker', 'one controller', 'three controllers', 'combined nodes'];

export const MIN_INSYNC_REPLICAS = 2;

const BROKERS = [1, 2, 3];
const CONTROLLERS = [100, 101, 102];
const IDS: Record<Layout, { readonly controllers: readonly number[]; readonly brokers: readonly number[] }> = {
  'single broker': { controllers: [1], brokers: [1] },
  'one controller': { controllers: [100], brokers: BROKERS },
  'three controllers': { controllers: CONTROLLERS, brokers: BROKERS },
  'combined nodes': { controllers: BROKERS, brokers: BROKERS },
  'only controllers': { controllers: CONTROLLERS, brokers: [] },
};

export const idsOf = (layout: Layout) => IDS[layout];
export const hostOf = (id: number): string => `node-${id}`;
export const portOf = (id: number): number => 9000 + id;

/** A combined node has a second port, for its controller. Faults that name its first port apply to both. */
const CONTROLLER_PORTS = { from: 9201, to: 9299, distance: 200 };

export const firstPortOf = (port: number): number =>
  port >= CONTROLLER_PORTS.from && port <= CONTROLLER_PORTS.to ? port - CONTROLLER_PORTS.distance : port;

const OF_ALL: Settings = {
  'auto.create.topics.enable': 'false',
  'offsets.topic.num.partitions': '2',
  'transaction.state.log.num.partitions': '2',
  'group.initial.rebalance.delay.ms': '100',
};

const OF_CLUSTERS: Settings = {
  'controller.listener.names': 'CONTROLLER',
  'min.insync.replicas': `${MIN_INSYNC_REPLICAS}`,
  'offsets.topic.replication.factor': '3',
  'transaction.state.log.replication.factor': '3',
  'transaction.state.log.min.isr': `${MIN_INSYNC_REPLICAS}`,
  'broker.heartbeat.interval.ms': '300',
  'broker.session.timeout.ms': '1500',
  'initial.broker.registration.timeout.ms': '3600000',
  'replica.lag.time.max.ms': '1500',
  'request.timeout.ms': '4000',
  'socket.connection.setup.timeout.ms': '2000',
  'controller.quorum.election.timeout.ms': '400',
  'controller.quorum.election.backoff.max.ms': '400',
  'controller.quorum.fetch.timeout.ms': '800',
  'controller.quorum.request.timeout.ms': '800',
};

export function settingsOf(layout: Layout, id: number): Settings {
  if (layout === 'single broker') return { ...OF_ALL, 'node.id': `${id}`, listeners: `PLAINTEXT://127.0.0.1:${portOf(id)}` };
  const { controllers, brokers } = IDS[layout];
  const controllerAddress = (of: number): string =>
    `${hostOf(of)}:${portOf(of) + (brokers.includes(of) ? CONTROLLER_PORTS.distance : 0)}`;
  const roles = [
    ...(brokers.includes(id) ? [['broker', `PLAINTEXT://${hostOf(id)}:${portOf(id)}`]] : []),
    ...(controllers.includes(id) ? [['controller', `CONTROLLER://${controllerAddress(id)}`]] : []),
  ];
  const voters = { 'controller.quorum.voters': controllers.map((one) => `${one}@${controllerAddress(one)}`).join() };
  const servers = { 'controller.quorum.bootstrap.servers': controllers.map(controllerAddress).join() };
  return {
    ...OF_ALL,
    ...OF_CLUSTERS,
    'node.id': `${id}`,
    'process.roles': roles.map(([role]) => role).join(),
    listeners: roles.map(([, listener]) => listener).join(),
    ...(controllers.includes(id) ? controllers.length > 1 && voters : servers),
  };
}
