/** The settings that the clusters of all scenarios have in common. */
import { type BrokerName, runBlumfeld, THREE_BROKERS } from '../brokers.ts';
import { Nodes, type Shape } from '../nodes.ts';

/** Settings for all nodes. */
export const SETTINGS = [
  ...THREE_BROKERS,
  // So long because brokers must wait for controllers that start at the same time, which can take minutes on a busy machine.
  'initial.broker.registration.timeout.ms=300000',
  'broker.session.timeout.ms=4000',
  'broker.heartbeat.interval.ms=500',
  'replica.lag.time.max.ms=4000',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms=1000',
];

/** Short timeouts for the election of a controller. */
const ELECTIONS = ['controller.quorum.election.timeout.ms=1000', 'controller.quorum.fetch.timeout.ms=2000'];
const FIRST_CONTROLLER_ID = 101;

export interface QuorumShape extends Partial<Omit<Shape, 'controllers'>> {
  /** The software of each controller, or a number of Apache Kafka's controllers. The first controller has the id 101. */
  readonly controllers: number | readonly BrokerName[];
  readonly brokers: readonly BrokerName[];
  /** Settings for all nodes. They override the defaults. */
  readonly settings?: readonly string[];
}

export const nodesOf = (jars: string, folder: string, { controllers, settings = [], ...shape }: QuorumShape): Nodes =>
  new Nodes(jars, folder, {
    // A small heap is sufficient for a node with a few partitions.
    javaOf: () => ({ flags: ['-Xmx256m'] }),
    run: (args) => runBlumfeld([...args, '--kafka-defaults', '--log-level', 'info']),
    ...shape,
    controllers: typeof controllers === 'number' ? Array.from({ length: controllers }, () => 'Apache Kafka') : controllers,
    firstControllerId: FIRST_CONTROLLER_ID,
    settingsOf: (node) => [
      ...SETTINGS,
      ...(node.id >= FIRST_CONTROLLER_ID ? ELECTIONS : []),
      ...(shape.settingsOf?.(node) ?? []),
      ...settings,
    ],
  });
