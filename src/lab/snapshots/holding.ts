/**
 * Holds the requests of clients while the state of a broker changes: each request sees the old state or the new one.
 *
 * The change also waits for the work that earlier requests have begun, so a handler whose work continues in a later turn has to
 * pass it to `partitions.track`.
 */
import { ControllerUnavailable } from '../../host/metadata/controller.ts';
import { MetadataLog } from '../../host/metadata/metadata-log.ts';
import type { Partition } from '../../partition/partition.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { Refusal } from '../../wire/refusal.ts';
import { giveWay } from '../../world/slices.ts';
import type { RunningBroker } from '../broker-access.ts';
import { requestOf } from '../decoding.ts';
import { isOfBroker, isOtherBroker } from '../faults/fetches.ts';
import { gate } from '../gate.ts';
import { rememberIds } from './former-topic-ids.ts';

export interface Hold {
  /** Resolves when earlier requests have changed the metadata, and all accepted records are on disk. */
  readonly ready: Promise<unknown>;
  /** Lets the held requests continue. May be called repeatedly. */
  readonly release: () => void;
}

/** Earlier requests continue. `isReplaced`: the topics will be replaced by others. */
export function holdRequests(running: RunningBroker, isReplaced: boolean): Hold {
  const { layer, open } = gate((head) => isOfFollower(head) || isConnectingBroker(head, running));
  const remove = running.intercept(layer);
  const endings = [open, remove];
  if (running.worstCase !== undefined) endings.push(running.worstCase.suspend());
  const earlier = [...running.connections()];
  const ready = allWritten(running).then(() => {
    if (!isReplaced) return;
    endings.push(rememberIds(running));
    // The waiting records of a producer that has left belong to the old topics.
    for (const connection of earlier) if (connection.hasLeft) connection.destroy();
  });
  return {
    ready,
    release: () => {
      for (const end of endings.splice(0).reverse()) end();
    },
  };
}

/** Requests of followers are not held, because records that coordinators write during the change have to be replicated. */
const isOfFollower = (head: ParsedRequestHeader): boolean =>
  (head.servedApi.name === 'fetch' || head.servedApi.name === 'offsetForLeaderEpoch') && isOfBroker(head, requestOf(head));

/** A follower needs a new connection if the leader of a new partition led none of its partitions before. */
const isConnectingBroker = ({ servedApi, clientId }: ParsedRequestHeader, { services }: RunningBroker): boolean =>
  ['apiVersions', 'saslHandshake', 'saslAuthenticate'].includes(servedApi.name) && isOtherBroker(clientId ?? '', services);

async function allWritten({ services: { partitions, clock, controller } }: RunningBroker): Promise<void> {
  while (partitions.pendingWork.size > 0) {
    await Promise.allSettled(partitions.pendingWork);
    // The work may have started further work.
    await giveWay(clock);
  }
  // The reply to a decision waits for all earlier ones.
  if (controller instanceof MetadataLog) await controller.decide(() => ({ records: [], reply: null }));
  else await controller.waitForAbandonedRequests?.().catch(refuse);
  await Promise.all(Array.from(partitions.listAll(), written));
}

function refuse(error: unknown): never {
  if (!(error instanceof ControllerUnavailable)) throw error;
  throw new Refusal('conflict', `an earlier request may still change the metadata: ${error.message}; try again`);
}

/** Producers get the response to their last write before the partition is deleted. */
const written = (partition: Partition): Promise<void> =>
  new Promise((resolve) => {
    if (partition.failure === ErrorCode.NONE) partition.onWritten(partition.log.logEndOffset, () => resolve());
    else resolve();
  });
