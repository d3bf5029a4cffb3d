/** A node in another process: sends the steps of resets and snapshots to its control interface. */
import { basename } from 'node:path';
import type { PartitionEndOffset } from '../lab/clearing/clearing.ts';
import type { OpenTransactionWrite } from '../lab/snapshots/former-producers.ts';
import type {
  PreResetClientState,
  DirectoryIdsByReplica,
  SnapshotNode,
  StartupAdminState,
} from '../lab/snapshots/node-snapshots.ts';
import type { ControlledBroker } from './controlled-broker.ts';
import { NODE_OPERATIONS } from './operations/nodes.ts';
import { createOperationRouter } from './routing.ts';

const findRoute = createOperationRouter(NODE_OPERATIONS);

/** Its functions reject with a Failure. */
export function createRemoteSnapshotNode(
  broker: ControlledBroker,
  signal?: AbortSignal,
): SnapshotNode {
  const runStep = async <T = undefined>(step: string, body: object = {}): Promise<T> => {
    const { route: operation, parameters } = findRoute('POST', `/api/node/${step}`.split('/'));
    const input = {
      parameters,
      body,
      signal: signal ?? new AbortController().signal,
      accept: undefined,
    };
    return (await broker.runOperation(operation, input)) as T;
  };

  /** The node finds the folder by the name of the snapshot. */
  const toSnapshotRequest = ([folder = '']: readonly string[]) => ({ snapshot: basename(folder) });

  return {
    id: broker.id,
    // `isReplaced`: the topics will be replaced while the requests of clients are held.
    hold: (isReplaced) => runStep('hold', { isReplaced }),
    // Captures the groups, producers and schemas before the topics are replaced.
    former: () => runStep<PreResetClientState>('former'),
    listOpenTransactionWrites: async () =>
      (await runStep<{ readonly writes: readonly OpenTransactionWrite[] }>('open-writes')).writes,
    // Lets clients continue with their previous producer ids and schema ids.
    resume: (previousState) => runStep('resume', previousState),
    // Lets the held requests continue.
    release: () => runStep('release'),
    // Copies partitions into the snapshot. `part`: those of `__transaction_state`, or the others.
    copy: (folders, part) => runStep('copy', { ...toSnapshotRequest(folders), part }),
    // Completes the snapshot from the copies of all brokers.
    finish: (folders) => runStep('finish', toSnapshotRequest(folders)),
    // Copies the snapshot's logs for the partitions that the node will host.
    receive: (folders) => runStep<DirectoryIdsByReplica>('receive', toSnapshotRequest(folders)),
    replaceTopics: (folders, logLocations, unusedPartitionNames) =>
      runStep('replace-topics', {
        ...toSnapshotRequest(folders),
        places: logLocations,
        unused: unusedPartitionNames,
      }),
    raiseNewPartitionLeaderEpoch: async (epoch) =>
      (await runStep<{ readonly epoch: number }>('first-leader-epoch', { epoch })).epoch,
    // Returns the configs, quotas, ACLs and users that the node had at startup.
    getStartupAdminState: () => runStep<StartupAdminState>('start-state'),
    // Replaces all topics with those that the node was started with.
    empty: (startState, unusedPartitionNames) =>
      runStep('empty', { start: startState, unused: unusedPartitionNames }),
    truncate: async (target, validateOnly) => {
      const request = { ...target, validateOnly };
      const { endOffset } = await runStep<{ readonly endOffset: number }>('truncate', request);
      return endOffset;
    },
    raiseLeaderEpoch: ({ topic, partition }) => runStep('raise-leader-epoch', { topic, partition }),
    // Returns the end offsets of the node's partitions, below which `clear` deletes the records.
    ends: async (brokerIds) =>
      (await runStep<{ readonly ends: readonly PartitionEndOffset[] }>('ends', { brokerIds })).ends,
    clear: (endOffsets) => runStep('clear', { ends: endOffsets }),
    checkpointLogStartOffsets: () => runStep('checkpoint-log-start-offsets'),
    // Removes faults and recorded requests, and resets the clock.
    undo: () => runStep('undo'),
    // Returns the epoch in which the node is the active controller, or -1.
    getActiveControllerEpoch: async () =>
      (await runStep<{ readonly epoch: number }>('active-epoch')).epoch,
    metadataOffset: async () =>
      (await runStep<{ readonly metadataOffset: number }>('metadata-offset')).metadataOffset,
    // Waits until the node has applied the metadata below this offset.
    settle: (metadataOffset) => runStep('settle', { metadataOffset }),
  };
}
