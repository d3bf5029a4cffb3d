/** A node in another process: sends the steps of resets and snapshots to its control interface. */
import { basename } from 'node:path';
import type { PartitionEnd } from '../lab/clearing/clearing.ts';
import type { OpenWrite } from '../lab/snapshots/former-producers.ts';
import type {
  PreResetClientState,
  DirectoryIdsByReplica,
  SnapshotNode,
  StartState,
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
    former: () => runStep<PreResetClientState>('former'),
    listOpenTransactionWrites: async () =>
      (await runStep<{ readonly writes: readonly OpenWrite[] }>('open-writes')).writes,
    resume: (previousState) => runStep('resume', previousState),
    release: () => runStep('release'),
    copy: (folders, part) => runStep('copy', { ...toSnapshotRequest(folders), part }),
    finish: (folders) => runStep('finish', toSnapshotRequest(folders)),
    receive: (folders) => runStep<DirectoryIdsByReplica>('receive', toSnapshotRequest(folders)),
    replaceTopics: (folders, logLocations) =>
      runStep('replace-topics', { ...toSnapshotRequest(folders), places: logLocations }),
    raiseNewPartitionLeaderEpoch: async (epoch) =>
      (await runStep<{ readonly epoch: number }>('first-leader-epoch', { epoch })).epoch,
    startState: () => runStep<StartState>('start-state'),
    empty: (startState, unusedPartitionNames) =>
      runStep('empty', { start: startState, unused: unusedPartitionNames }),
    truncate: async (target, validateOnly) => {
      const request = { ...target, validateOnly };
      const { endOffset } = await runStep<{ readonly endOffset: number }>('truncate', request);
      return endOffset;
    },
    raiseLeaderEpoch: ({ topic, partition }) => runStep('raise-leader-epoch', { topic, partition }),
    ends: async (brokerIds) =>
      (await runStep<{ readonly ends: readonly PartitionEnd[] }>('ends', { brokerIds })).ends,
    clear: (endOffsets) => runStep('clear', { ends: endOffsets }),
    undo: () => runStep('undo'),
    activeEpoch: async () => (await runStep<{ readonly epoch: number }>('active-epoch')).epoch,
    metadataOffset: async () =>
      (await runStep<{ readonly metadataOffset: number }>('metadata-offset')).metadataOffset,
    settle: (metadataOffset) => runStep('settle', { metadataOffset }),
  };
}
