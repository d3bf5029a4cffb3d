/** A node in another process: sends the steps of resets and snapshots to its control interface. */
import { basename } from 'node:path';
import type { PartitionEnd } from '../lab/clearing/clearing.ts';
import type { OpenWrite } from '../lab/snapshots/former-producers.ts';
import type { PreResetClientState, DirectoryIdsByReplica, SnapshotNode, StartState } from '../lab/snapshots/node-snapshots.ts';
import type { Actor } from './acting.ts';
import { NODE_OPERATIONS } from './operations/nodes.ts';
import { operationRouter } from './routing.ts';

const routeOf = operationRouter(NODE_OPERATIONS);

/** Its functions reject with a Failure. */
export function nodeElsewhere(actor: Actor, signal?: AbortSignal): SnapshotNode {
  const ask = async <T = undefined>(step: string, body: object = {}): Promise<T> => {
    const { route: operation, parameters } = routeOf('POST', `/api/node/${step}`.split('/'));
    const input = { parameters, body, signal: signal ?? new AbortController().signal, accept: undefined };
    return (await actor.act(operation, input)) as T;
  };
  /** The node finds the folder by the name of the snapshot. */
  const nameOf = ([folder = '']: readonly string[]) => ({ snapshot: basename(folder) });
  return {
    id: actor.id,
    hold: (isReplaced) => ask('hold', { isReplaced }),
    former: () => ask<PreResetClientState>('former'),
    openWrites: async () => (await ask<{ readonly writes: readonly OpenWrite[] }>('open-writes')).writes,
    resume: (former) => ask('resume', former),
    release: () => ask('release'),
    copy: (folders, part) => ask('copy', { ...nameOf(folders), part }),
    finish: (folders) => ask('finish', nameOf(folders)),
    receive: (folders) => ask<DirectoryIdsByReplica>('receive', nameOf(folders)),
    replaceTopics: (folders, places) => ask('replace-topics', { ...nameOf(folders), places }),
    raiseFirstLeaderEpoch: async (epoch) => (await ask<{ readonly epoch: number }>('first-leader-epoch', { epoch })).epoch,
    startState: () => ask<StartState>('start-state'),
    empty: (start, unused) => ask('empty', { start, unused }),
    truncate: async (place, validateOnly) =>
      (await ask<{ readonly endOffset: number }>('truncate', { ...place, validateOnly })).endOffset,
    raiseLeaderEpoch: ({ topic, partition }) => ask('raise-leader-epoch', { topic, partition }),
    ends: async (brokerIds) => (await ask<{ readonly ends: readonly PartitionEnd[] }>('ends', { brokerIds })).ends,
    clear: (ends) => ask('clear', { ends }),
    undo: () => ask('undo'),
    activeEpoch: async () => (await ask<{ readonly epoch: number }>('active-epoch')).epoch,
    metadataOffset: async () => (await ask<{ readonly metadataOffset: number }>('metadata-offset')).metadataOffset,
    settle: (metadataOffset) => ask('settle', { metadataOffset }),
  };
}
