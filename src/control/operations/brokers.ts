/** Lists, stops and restarts the brokers and controllers of the cluster. */
import { type Static, Type } from 'typebox';
import { moveCoordinator } from '../../admin/cluster.ts';
import { summarizeCluster } from '../../admin/brokers.ts';
import { operationOfKafka, operationOfRestorable } from '../operation.ts';

const Count = Type.Integer({ minimum: 0 });

export type BrokerList = Static<typeof BrokerList>;
export const BrokerList = Type.Object({
  clusterId: Type.String(),
  controllerId: Type.Integer({ description: '-1 if there is none' }),
  brokers: Type.Array(
    Type.Object({
      nodeId: Type.Integer(),
      host: Type.String(),
      port: Type.Integer(),
      rack: Type.Union([Type.String(), Type.Null()]),
      isController: Type.Boolean(),
      isFenced: Type.Boolean({ description: 'A fenced broker leads no partitions, and clients do not see it' }),
      leaders: Type.Integer({ minimum: 0, description: 'Number of partitions that the broker leads' }),
      replicas: Count,
      bytes: Type.Union([Count, Type.Null()], { description: 'Size of all its replicas; null if the broker does not report it' }),
    }),
  ),
});

const Controller = Type.Object({
  nodeId: Type.Integer(),
  address: Type.String({ description: '`host:port` of the controller listener' }),
  isRunning: Type.Boolean({ description: 'Also true while the controller waits for a majority' }),
  isActive: Type.Boolean({ description: 'No controller is active during an election, or while no majority runs' }),
});

export type ControllerList = Static<typeof ControllerList>;
export const ControllerList = Type.Object({ controllers: Type.Array(Controller) });

const nodeId = Type.Integer({ description: 'The `node.id` of the broker, or in a cluster also of a controller' });
const kill = Type.Optional(
  Type.Boolean({ description: 'Stops the broker without a shutdown, as `kill -9` does. Only for brokers of a cluster' }),
);

export const BROKERS_OPERATIONS = [
  operationOfKafka({
    method: 'PUT',
    path: 'coordinator',
    summary: 'Make another broker the coordinator of a group or a transactional id',
    description: 'Give either `group` or `transactionalId`. Others that are stored in the same partition move, too.',
    changes: true,
    changesMetadata: true,
    actsOnce: true,
    parameters: { group: Type.Optional(Type.String()), transactionalId: Type.Optional(Type.String()) },
    body: Type.Object({ broker: Type.Integer() }),
    example: { parameters: { group: 'billing' }, body: { broker: 1 } },
    answer: Type.Object({}),
    run: async (kafka, { parameters, body }) => {
      await moveCoordinator(parameters, body.broker, kafka);
      return {};
    },
  }),
  operationOfRestorable({
    method: 'POST',
    path: 'brokers/{nodeId}/stop',
    summary: 'Stop a broker of a cluster until it is restarted',
    changes: true,
    parameters: { nodeId },
    body: Type.Object({ kill }),
    example: { parameters: { nodeId: 1 }, body: { kill: true } },
    answer: Type.Object({}),
    run: async (whole, { parameters, body }) => {
      await whole.stopNode(parameters.nodeId, body);
      return {};
    },
  }),
  operationOfRestorable({
    method: 'POST',
    path: 'brokers/{nodeId}/restart',
    summary: 'Stop a broker, and start it again on the same port',
    description:
      'The response is sent when the broker serves clients again. Its data remains. Its faults and recorded requests remain, too, ' +
      'except with `blumfeld cluster`, which starts a new process. A controller does not wait for a majority that is not running.',
    changes: true,
    parameters: { nodeId },
    body: Type.Object({
      pauseMs: Type.Optional(
        Type.Integer({ minimum: 0, description: 'How long the broker stays stopped, in real time. Default: 0' }),
      ),
      kill,
    }),
    example: { parameters: { nodeId: 1 }, body: { pauseMs: 500 } },
    answer: Type.Object({}),
    run: async (whole, { parameters, body }) => {
      await whole.restart(parameters.nodeId, body);
      return {};
    },
  }),
  operationOfRestorable({
    method: 'GET',
    path: 'controllers',
    summary: 'List the controllers of a cluster',
    description: 'The list is empty if the interface controls only one node.',
    changes: false,
    answer: ControllerList,
    run: async (whole) => ({ controllers: await whole.controllers() }),
  }),
  operationOfRestorable({
    method: 'GET',
    path: 'controllers/active',
    summary: 'Get the active controller of a cluster',
    description: 'Waits for an election that is in progress. Fails at once if no majority of the controllers runs.',
    changes: false,
    answer: Controller,
    run: (whole) => whole.activeController(),
  }),
  operationOfKafka({
    method: 'GET',
    path: 'brokers',
    summary: 'List all brokers with the number and size of their replicas',
    changes: false,
    // The libraries ask whether a broker runs, which must not wait for an election.
    settles: false,
    answer: BrokerList,
    run: (kafka) => summarizeCluster(kafka),
    merge: (answers) => {
      const [first, ...others] = answers;
      if (first === undefined) throw new Error('no broker has answered');
      const sizes = new Map(
        [first, ...others].flatMap(({ brokers }) =>
          brokers.flatMap(({ nodeId, bytes }) => (bytes === null ? [] : [[nodeId, bytes]])),
        ),
      );
      return { ...first, brokers: first.brokers.map((one) => ({ ...one, bytes: sizes.get(one.nodeId) ?? null })) };
    },
  }),
];
