/**
 * Connects a node's metadata log to the other nodes of its quorum. A node that is the only voter
 * does not load this file.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { toFeatureRangeList, type ListenerEndpoint } from '../../machine/metadata/broker-image.ts';
import { SUPPORTED_FEATURES } from '../../machine/metadata/features.ts';
import { supportsControllerRegistration } from '../../machine/metadata/record-versions.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { randomUuid } from '../../wire/uuid.ts';
import type { QuorumDriver } from '../quorum/quorum-driver.ts';
import { type QuorumConnectionOptions, QuorumNetwork } from '../quorum/quorum-network.ts';
import { ControllerChannel } from './controller-channel.ts';
import type { MetadataLog } from './metadata-log.ts';

/**
 * How long a controller waits before it repeats a registration that has not reached the active
 * controller. It does not repeat it if the registration appears in its image meanwhile.
 */
const REGISTRATION_RETRY_MS = 100;
const REGISTRATION_TIMEOUT_MS = 5000;

/**
 * Lets this node fetch from the quorum's leader and, as a voter, take part in elections, until the
 * log is stopped. Returns a channel to the leader, which may be this node.
 */
export function joinQuorum(
  { quorum }: MetadataLog,
  connections: QuorumConnectionOptions,
): ControllerChannel {
  const channel = new ControllerChannel(connections);
  QuorumNetwork.getOrCreate(quorum).join(connections);
  assertNeverRejects(trackLeaderAddress(quorum, channel));
  return channel;
}

async function trackLeaderAddress(quorum: QuorumDriver, channel: ControllerChannel): Promise<void> {
  while (!quorum.isStopped) {
    const knownAddress = quorum.leaderAddress;
    channel.setLeader(knownAddress);

    await quorum.conditionWaiters.waitUntil(() => {
      const currentAddress = quorum.leaderAddress;
      return (
        quorum.isStopped ||
        currentAddress?.host !== knownAddress?.host ||
        currentAddress?.port !== knownAddress?.port
      );
    });
  }

  channel.stop();
}

/** Keeps this controller registered (KIP-919), until the returned function is called. */
export function keepControllerRegistered(
  metadata: MetadataLog,
  channel: ControllerChannel,
  listeners: readonly ListenerEndpoint[],
): () => void {
  const { quorum } = metadata;
  keepRegistered(metadata, channel, listeners).catch((error: unknown) => quorum.fail(error));
  return () => {
    channel.stop();
    quorum.conditionWaiters.recheckAll();
  };
}

async function keepRegistered(
  { quorum, image, nodeId: controllerId }: MetadataLog,
  channel: ControllerChannel,
  listeners: readonly ListenerEndpoint[],
): Promise<void> {
  const incarnationId = randomUuid(quorum.options.random);
  const request = {
    controllerId,
    incarnationId,
    zkMigrationReady: false,
    listeners,
    features: toFeatureRangeList(SUPPORTED_FEATURES),
  };

  const isStopped = (): boolean => quorum.isStopped || channel.isStopped;
  const isUnregistered = (): boolean =>
    supportsControllerRegistration(image) &&
    image.controllers.get(controllerId)?.incarnationId !== incarnationId;

  for (;;) {
    await quorum.conditionWaiters.waitUntil(
      () => isStopped() || (isUnregistered() && quorum.leaderAddress !== undefined),
    );
    if (isStopped()) return;

    const response = await channel.requestFromLeader((peer) =>
      peer.request('controllerRegistration', request),
    );

    const isRetriable = response === undefined || response.errorCode === ErrorCode.NOT_CONTROLLER;
    await quorum.conditionWaiters.waitUntil(
      () => isStopped() || !isUnregistered(),
      isRetriable ? REGISTRATION_RETRY_MS : REGISTRATION_TIMEOUT_MS,
    );
  }
}
