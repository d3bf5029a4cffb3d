/** Resets or clears a broker or cluster, and manages its snapshots and forks. */
import { Type } from 'typebox';
import { defineOperation, defineClusterWideOperation } from '../operation.ts';

const EmptyResponse = Type.Object({});
const SNAPSHOT_PARAMETERS = { name: Type.String({ description: 'The name of the snapshot' }) };

export const SNAPSHOT_OPERATIONS = [
  defineClusterWideOperation({
    method: 'POST',
    path: 'reset',
    summary: 'Reset the broker between two tests',
    description:
      'Deletes everything, and recreates the topics that were set at startup, with new ids and only their seeds. ' +
      'Clients stay connected.',
    isMutating: true,
    responseSchema: EmptyResponse,
    run: async (cluster) => {
      await cluster.reset();
      return {};
    },
  }),
  defineClusterWideOperation({
    method: 'POST',
    path: 'clear',
    summary: 'Delete all records between two tests, and keep everything else',
    description:
      'Offsets go on, and all groups move to the end. Removes faults and recorded requests, and resets the clock. ' +
      'Topics, members, producers, open transactions, schemas and the changelogs of Kafka Streams stay.',
    isMutating: true,
    waitsForAckedChanges: true,
    responseSchema: EmptyResponse,
    run: async (cluster) => {
      await cluster.clear();
      return {};
    },
  }),
  defineOperation({
    method: 'POST',
    path: 'undo',
    summary: 'Remove faults and recorded requests, and reset the clock',
    description: 'Does not change any data. A reset includes this.',
    isMutating: true,
    responseSchema: EmptyResponse,
    run: async (laboratory) => {
      await laboratory.undo();
      return {};
    },
    merge: () => ({}),
  }),
  defineClusterWideOperation({
    method: 'POST',
    path: 'fork',
    summary: 'Start a copy of this broker or cluster',
    description:
      'The copy has all data of the original, its own ports and data directory, and a control interface with the same token. ' +
      'It stops when the original stops or is reset.',
    isMutating: true,
    waitsForAckedChanges: true,
    responseSchema: Type.Object({
      id: Type.Integer(),
      bootstrapServers: Type.String(),
      controlUrl: Type.Optional(
        Type.String({ description: 'For example `http://localhost:9081`' }),
      ),
      schemaRegistryUrl: Type.Optional(Type.String()),
      caFile: Type.Optional(
        Type.String({ description: 'The CA of a copy with `--tls auto`, as a PEM file' }),
      ),
    }),
    run: async (cluster) => (await cluster.forks).start(),
  }),
  defineClusterWideOperation({
    method: 'DELETE',
    path: 'forks/{id}',
    summary: 'Stop a fork and delete its data',
    isMutating: true,
    parameters: { id: Type.Integer() },
    example: { parameters: { id: 1 } },
    responseSchema: Type.Object({
      stopped: Type.Boolean({ description: 'False for an unknown id' }),
    }),
    run: async (cluster, { parameters: { id } }) => {
      const forks = await cluster.forks;
      return { stopped: await forks.stop(id) };
    },
  }),
  defineClusterWideOperation({
    method: 'GET',
    path: 'snapshots',
    summary: 'List all snapshots',
    isMutating: false,
    responseSchema: Type.Object({
      snapshots: Type.Array(
        Type.Object({
          name: Type.String(),
          createdMs: Type.Number({ description: 'Milliseconds since 1970' }),
          sizeBytes: Type.Integer({
            description:
              'Size of all records. Files that are shared with the data directory count, but take no extra disk space',
          }),
        }),
      ),
    }),
    run: async (cluster) => {
      const store = await cluster.snapshotStore;
      return { snapshots: await store.snapshots() };
    },
  }),
  defineClusterWideOperation({
    method: 'PUT',
    path: 'snapshots/{name}',
    summary: 'Take a snapshot',
    isMutating: true,
    waitsForAckedChanges: true,
    parameters: SNAPSHOT_PARAMETERS,
    example: { parameters: { name: 'seeded' } },
    responseSchema: EmptyResponse,
    run: async (cluster, { parameters: { name } }) => {
      const store = await cluster.snapshotStore;
      await store.snapshot(name);
      return {};
    },
  }),
  defineClusterWideOperation({
    method: 'POST',
    path: 'snapshots/{name}/restore',
    summary: 'Restore a snapshot',
    description:
      'A snapshot can be restored any number of times. Clients stay connected, and an advanced clock is set back.',
    isMutating: true,
    parameters: SNAPSHOT_PARAMETERS,
    example: { parameters: { name: 'seeded' } },
    responseSchema: EmptyResponse,
    run: async (cluster, { parameters: { name } }) => {
      const store = await cluster.snapshotStore;
      await store.restore(name);
      return {};
    },
  }),
];
