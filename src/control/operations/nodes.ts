/**
 * Internal operations that `blumfeld cluster` uses to coordinate its processes, mostly for resets and snapshots. They are not in
 * the OpenAPI document. All nodes access the same directory of the cluster, which has a data directory for each node.
 */
import { dirname } from 'node:path';
import { type Static, type TSchema, Type } from 'typebox';
import type { Laboratory } from '../../lab/laboratory.ts';
import type { PreResetClientState, SnapshotNode, StartState } from '../../lab/snapshots/node-snapshots.ts';
import { getPendingTopicReplacement, getReplicaStateAtReset } from '../../lab/snapshots/replacing.ts';
import { resolveSnapshotFolders } from '../../lab/snapshots/snapshot-folder.ts';
import { Failure } from '../failure.ts';
import { type Operation, operation } from '../operation.ts';
import { assertIsGroupCoordinator, createFrameSender } from '../../lab/own-broker.ts';

function step<B extends TSchema, A extends TSchema>(
  path: string,
  summary: string,
  body: B,
  run: (node: SnapshotNode, given: Static<B>, laboratory: Laboratory) => Promise<Static<A> | void>,
  answer: A = Type.Object({}) as unknown as A,
): Operation {
  return operation({
    method: 'POST',
    path: `node/${path}`,
    summary,
    changes: true,
    body,
    answer,
    run: async (laboratory, input) => ((await run(await laboratory.nodeSnapshots, input.body, laboratory)) ?? {}) as never,
  });
}

/** The steps get the name of a snapshot, and not its path, so that they write to no other folder. */
const foldersFor = ({ services }: Laboratory, { snapshot }: { readonly snapshot: string }): readonly string[] =>
  resolveSnapshotFolders([dirname(services.logDirectories[0]?.path ?? '')], snapshot);

const Nothing = Type.Object({});
const Snapshot = Type.Object({ snapshot: Type.String() });
const Part = Type.Union([Type.Literal('transactions'), Type.Literal('others')]);
const Places = Type.Record(Type.String(), Type.String());
const PARTITION = { topic: Type.String(), partition: Type.Integer() };
const Unused = Type.Optional(Type.Array(Type.String()));
const FormerState = Type.Unsafe<PreResetClientState>(
  Type.Object({
    groups: Type.Array(Type.Unknown()),
    producers: Type.Array(Type.Unknown()),
    schemas: Type.Array(Type.Unknown()),
    unused: Unused,
    isReset: Type.Optional(Type.Boolean()),
  }),
);
/** A body may contain all schemas of the registry, or all ACLs. */
const MAX_STATE_BYTES = 256 * 1024 * 1024;
const Ends = Type.Object({ ends: Type.Array(Type.Object({ ...PARTITION, topicId: Type.String(), offset: Type.Integer() })) });
const Metadata = Type.Object({ metadataOffset: Type.Integer() });
const Epoch = Type.Object({ epoch: Type.Integer() });
const Start = Type.Unsafe<StartState>(Type.Object({ metadataOffset: Type.Integer(), records: Type.Array(Type.String()) }));

export const CATCH_UP = operation({
  method: 'POST',
  path: 'node/catch-up',
  summary: 'Wait until the broker has all committed metadata',
  changes: true,
  answer: Nothing,
  run: async ({ pendingWorkWaiter }) => {
    if (!(await pendingWorkWaiter.catchUp())) throw new Failure('timeout', 'the broker has not received the latest metadata');
    return {};
  },
});

export const METADATA_OFFSET = operation({
  method: 'POST',
  path: 'node/metadata-offset',
  summary: 'Get the end of the committed metadata',
  changes: true,
  body: Nothing,
  answer: Metadata,
  run: ({ pendingWorkWaiter }) => ({ metadataOffset: pendingWorkWaiter.metadataOffset() }),
});

export const FINISH_WORK = operation({
  method: 'POST',
  path: 'node/finish-work',
  summary: 'Wait for the work that follows the responses to clients, and list what is unfinished',
  changes: true,
  body: Type.Object({
    metadataOffset: Type.Optional(Type.Integer()),
    brokerIds: Type.Optional(Type.Array(Type.Integer())),
    topic: Type.Optional(Type.String()),
  }),
  answer: Type.Object({ unfinished: Type.Array(Type.String()) }),
  run: async ({ pendingWorkWaiter }, { body }) => ({ unfinished: await pendingWorkWaiter.settle(body) }),
});

export const OWN_REQUEST = operation({
  method: 'POST',
  path: 'node/request',
  summary: "Answer a request of Kafka's protocol, in base64. With a group id, only its coordinator answers",
  changes: true,
  body: Type.Object({ request: Type.String(), groupId: Type.Optional(Type.String()) }),
  maxBodyBytes: MAX_STATE_BYTES,
  answer: Type.Object({ response: Type.String(), nowMs: Type.Number() }),
  run: async ({ running, services }, { body: { request, groupId } }) => {
    if (groupId !== undefined) assertIsGroupCoordinator(groupId, services);
    const response = await createFrameSender(running)(Buffer.from(request, 'base64'));
    return { response: response.toString('base64'), nowMs: services.clock.now() };
  },
});

export type LatestReset = Static<typeof LatestReset>;
const LatestReset = Type.Object({
  isUnderWay: Type.Boolean(),
  replicas: Type.Array(Type.Object({ index: Type.Integer(), endOffset: Type.Integer(), leaderEpoch: Type.Integer() })),
});

export const LATEST_RESET = operation({
  method: 'POST',
  path: 'node/latest-reset',
  summary: 'Get the state in which the latest reset or restore has left the replicas of a topic',
  changes: true,
  body: Type.Object({ topic: Type.String() }),
  answer: LatestReset,
  run: ({ services }, { body: { topic } }) => {
    const indexes = [...(services.image.topicsByName.get(topic)?.partitions.keys() ?? [])];
    const replicas = indexes.flatMap((index) => getReplicaStateAtReset(services, topic, index) ?? []);
    return { isUnderWay: getPendingTopicReplacement(services) !== undefined, replicas };
  },
});

export const NODE_OPERATIONS: readonly Operation[] = [
  OWN_REQUEST,
  LATEST_RESET,
  CATCH_UP,
  METADATA_OFFSET,
  FINISH_WORK,
  step('hold', 'Hold the requests of clients', Type.Object({ isReplaced: Type.Boolean() }), (node, { isReplaced }) =>
    node.hold(isReplaced),
  ),
  step(
    'former',
    'Get the groups, producers and schemas that clients may keep using',
    Nothing,
    (node) => node.former(),
    FormerState,
  ),
  {
    ...step('resume', 'Let clients continue with these groups, producers and schemas', FormerState, (node, former) =>
      node.resume(former),
    ),
    maxBodyBytes: MAX_STATE_BYTES,
  },
  step(
    'open-writes',
    'Get the latest writes of open transactions',
    Nothing,
    async (node) => ({ writes: [...(await node.openWrites())] }),
    Type.Object({ writes: Type.Array(Type.Object({ producerId: Type.Integer(), mark: Type.String() })) }),
  ),
  step('release', 'Release the requests of clients', Nothing, (node) => node.release()),
  step(
    'copy',
    'Copy the partitions that the broker leads',
    Type.Object({ snapshot: Type.String(), part: Part }),
    (node, given, laboratory) => node.copy(foldersFor(laboratory, given), given.part),
  ),
  step('finish', 'Complete a snapshot from the copies', Snapshot, (node, given, laboratory) =>
    node.finish(foldersFor(laboratory, given)),
  ),
  step(
    'receive',
    'Copy the logs of a snapshot to the broker',
    Snapshot,
    (node, given, laboratory) => node.receive(foldersFor(laboratory, given)),
    Places,
  ),
  step(
    'replace-topics',
    'Replace all topics with those of a snapshot',
    Type.Object({ snapshot: Type.String(), places: Places }),
    (node, given, laboratory) => node.replaceTopics(foldersFor(laboratory, given), given.places),
  ),
  step(
    'first-leader-epoch',
    'Raise the leader epoch with which new partitions start',
    Epoch,
    async (node, { epoch }) => ({ epoch: await node.raiseFirstLeaderEpoch(epoch) }),
    Epoch,
  ),
  step('start-state', 'Get the configs, quotas, ACLs and users of the start', Nothing, (node) => node.startState(), Start),
  {
    ...step(
      'empty',
      'Replace all topics with those that the node was started with',
      Type.Object({ start: Type.Optional(Start), unused: Unused }),
      (node, { start, unused }) => node.empty(start, unused),
    ),
    maxBodyBytes: MAX_STATE_BYTES,
  },
  step(
    'truncate',
    'Remove the newest records from a replica',
    Type.Object({ ...PARTITION, offset: Type.Integer(), validateOnly: Type.Boolean() }),
    async (node, { validateOnly, ...place }) => ({ endOffset: await node.truncate(place, validateOnly) }),
    Type.Object({ endOffset: Type.Integer() }),
  ),
  step('raise-leader-epoch', 'Elect the leader of a partition again', Type.Object(PARTITION), (node, place) =>
    node.raiseLeaderEpoch(place),
  ),
  step(
    'ends',
    'Get the ends of the partitions that will be cleared',
    Type.Object({ brokerIds: Type.Array(Type.Integer()) }),
    async (node, { brokerIds }) => ({ ends: [...(await node.ends(brokerIds))] }),
    Ends,
  ),
  step('clear', 'Delete the records below the ends, and move the groups there', Ends, (node, { ends }) => node.clear(ends)),
  step('undo', 'Remove faults and recorded requests, and reset the clock', Nothing, (node) => node.undo()),
  step('settle', 'Wait until the node has applied the metadata', Metadata, (node, { metadataOffset }) =>
    node.settle(metadataOffset),
  ),
  step(
    'active-epoch',
    'Get the epoch in which the node is the active controller',
    Nothing,
    async (node) => ({ epoch: await node.activeEpoch() }),
    Epoch,
  ),
];
