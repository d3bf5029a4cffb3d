/** Lists, stops and restarts the brokers and controllers of the cluster. */
import { type Static, Type } from 'typebox';
import { moveCoordinator } from '../../admin/cluster.ts';
import { summarizeCluster } from '../../admin/brokers.ts';
import { defineKafkaProtocolOperation, defineClusterWideOperation } from '../operation.ts';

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
      isFenced: Type.Boolean({
        description: 'A fenced broker leads no partitions, and clients do not see it',
      }),
      leaders: Type.Integer({
        minimum: 0,
        description: 'Number of partitions that the broker leads',
      }),
      replicas: Count,
      bytes: Type.Union([Count, Type.Null()], {
        description: 'Size of all its replicas; null if the broker does not report it',
      }),
    }),
  ),
});

const Controller = Type.Object({
  nodeId: Type.Integer(),
  address: Type.String({ description: '`host:port` of the controller listener' }),
  isRunning: Type.Boolean({ description: 'Also true while the controller waits for a majority' }),
  isActive: Type.Boolean({
    description: 'No controller is active during an election, or while no majority runs',
  }),
});

export type ControllerList = Static<typeof ControllerList>;
export const ControllerList = Type.Object({ controllers: Type.Array(Controller) });

const nodeIdSchema = Type.Integer({
  description: 'The `node.id` of the broker, or in a cluster also of a controller',
});

const killSchema = Type.Optional(
  Type.Boolean({
    description:
      'Stops the broker without a shutdown, as `kill -9` does. Only for brokers of a cluster',
  }),
);

export const BROKERS_OPERATIONS = [
  defineKafkaProtocolOperation({
    method: 'PUT',
    path: 'coordinator',
    summary: 'Make another broker the coordinator of a group or a transactional id',
    description:
      'Give either `group` or `transactionalId`. Others that are stored in the same partition move, too.',
    isMutating: true,
    changesMetadata: true,
    runsOnOneBroker: true,
    parameters: {
      group: Type.Optional(Type.String()),
      transactionalId: Type.Optional(Type.String()),
    },
    body: Type.Object({ broker: Type.Integer() }),
    example: { parameters: { group: 'billing' }, body: { broker: 1 } },
    responseSchema: Type.Object({}),
    run: async (kafka, { parameters, body }) => {
      await moveCoordinator(parameters, body.broker, kafka);
      return {};
    },
  }),
  defineClusterWideOperation({
    method: 'POST',
    path: 'brokers/{nodeId}/stop',
    summary: 'Stop a broker of a cluster until it is restarted',
    isMutating: true,
    parameters: { nodeId: nodeIdSchema },
    body: Type.Object({ kill: killSchema }),
    example: { parameters: { nodeId: 1 }, body: { kill: true } },
    responseSchema: Type.Object({}),
    run: async (cluster, { parameters, body }) => {
      await cluster.stopNode(parameters.nodeId, body);
      return {};
    },
  }),
  defineClusterWideOperation({
    method: 'POST',
    path: 'brokers/{nodeId}/restart',
    summary: 'Stop a broker, and start it again on the same port',
    description:
      'The response is sent when the broker serves clients again. Its data remains. Its faults and recorded requests remain, too, ' +
      'except with `blumfeld cluster`, which starts a new process. A controller does not wait for a majority that is not running.',
    isMutating: true,
    parameters: { nodeId: nodeIdSchema },
    body: Type.Object({
      pauseMs: Type.Optional(
        Type.Integer({
          minimum: 0,
          description: 'How long the broker stays stopped, in real time. Default: 0',
        }),
      ),
      kill: killSchema,
    }),
    example: { parameters: { nodeId: 1 }, body: { pauseMs: 500 } },
    responseSchema: Type.Object({}),
    run: async (cluster, { parameters, body }) => {
      await cluster.restart(parameters.nodeId, body);
      return {};
    },
  }),
  defineClusterWideOperation({
    method: 'GET',
    path: 'controllers',
    summary: 'List the controllers of a cluster',
    description: 'The list is empty if the interface controls only one node.',
    isMutating: false,
    responseSchema: ControllerList,
    run: async (cluster) => ({ controllers: await cluster.controllers() }),
  }),
  defineClusterWideOperation({
    method: 'GET',
    path: 'controllers/active',
    summary: 'Get the active controller of a cluster',
    description:
      'Waits for an election that is in progress. Fails at once if no majority of the controllers runs.',
    isMutating: false,
    responseSchema: Controller,
    run: (cluster) => cluster.activeController(),
  }),
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'brokers',
    summary: 'List all brokers with the number and size of their replicas',
    isMutating: false,
    // Blumfeld's client libraries for tests request this list to find out whether a broker runs. So
    // do not wait for pending changes, which may have to wait for an election.
    waitsForAckedChanges: false,
    responseSchema: BrokerList,
    run: (kafka) => summarizeCluster(kafka),
    merge: (responses) => {
      const [firstResponse] = responses;
      if (firstResponse === undefined) throw new Error('no broker has answered');

      const bytesByNodeId = new Map<number, number>();
      for (const { nodeId, bytes } of responses.flatMap(({ brokers }) => brokers)) {
        if (bytes !== null) bytesByNodeId.set(nodeId, bytes);
      }

      return {
        ...firstResponse,
        brokers: firstResponse.brokers.map((broker) => ({
          ...broker,
          bytes: bytesByNodeId.get(broker.nodeId) ?? null,
        })),
      };
    },
  }),
];
