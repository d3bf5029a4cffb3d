/** Finds out which voters of the quorum run, while this node starts, stops, or has no leader. */
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { Peer } from '../../client/connections/peer.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import type { ListedVoter } from '../../host/quorum/quorum-service.ts';
import { pause } from '../../world/pause.ts';
import { parseListenerConfigs } from '../../server/listener-config.ts';
import { controllerAddresses, listedVoters } from '../roles.ts';
import type { StorageOptions } from './cluster-node.ts';
import { controllerConnectionOptions, unlessGone } from './peers.ts';

export interface OtherVoter extends ListedVoter {
  readonly peer: Peer;
}

/** Nodes that start together have found each other within this time. */
const REMINDER_CHECK_MS = 3000;
/** An unchanged reminder is logged again after this many checks. */
const CHECKS_PER_REMINDER = 10;
/** The time between two checks of a node that stops. */
const CHECK_MS = 100;

export const isMajority = (count: number, voters: readonly unknown[]): boolean => 2 * count > voters.length;

export const shownVoters = (voters: readonly ListedVoter[]): string =>
  voters.map((voter) => `${voter.id < 0 ? '' : `${voter.id}@`}${formatHostAndPort(voter)}`).join(', ');

/** The voters first wait for their silent leader, and then for up to twice the election timeout. */
export const electionMsOf = (settings: StorageOptions['settings']): number =>
  settings.int('controller.quorum.fetch.timeout.ms') + 2 * settings.int('controller.quorum.election.timeout.ms');

/** The controllers in the settings. Bootstrap servers have the id -1. */
export const configuredVoters = (settings: StorageOptions['settings']): readonly ListedVoter[] =>
  controllerAddresses(settings).map((address) => ({ id: -1, ...address }));

/** Names the missing voters and the remedy. Undefined if the others are a majority. */
export function lostMajority(voters: readonly ListedVoter[], missing: readonly ListedVoter[]): string | undefined {
  const needed = (voters.length >> 1) + 1 - (voters.length - missing.length);
  if (needed <= 0) return undefined;
  if (voters.length === 1) return `the controller ${shownVoters(missing)} does not answer; start it, or check the network`;
  return `no majority of the ${voters.length} controllers answers; missing: ${shownVoters(missing)}; start ${needed} of them, or check the network`;
}

export function votersOf(metadata: MetadataLog): readonly ListedVoter[] {
  return metadata
    .voters()
    .flatMap(({ voterId, endpoints }) => endpoints.slice(0, 1).map(({ host, port }) => ({ id: voterId, host, port })));
}

/** The connections close when `use` has finished. */
export async function withOtherVoters<T>(
  options: StorageOptions,
  voters: readonly ListedVoter[],
  use: (others: readonly OtherVoter[]) => Promise<T>,
): Promise<T> {
  const { settings } = options;
  const timeoutMs = settings.int('controller.quorum.request.timeout.ms');
  const connection = {
    ...(await controllerConnectionOptions(options)),
    requestTimeoutMs: timeoutMs,
    connectTimeoutMs: timeoutMs,
  };
  const others = voters
    .filter(({ id }) => id !== settings.int('node.id'))
    .map((voter) => ({ ...voter, peer: new Peer({ ...connection, address: voter }) }));
  try {
    return await use(others);
  } finally {
    for (const { peer } of others) peer.close();
  }
}

export async function silentAmong(others: readonly OtherVoter[]): Promise<readonly OtherVoter[]> {
  const request = { clientSoftwareName: '', clientSoftwareVersion: '' };
  const answers = await Promise.all(others.map(({ peer }) => unlessGone(peer.request('apiVersions', request, { version: 0 }))));
  return others.filter((_voter, index) => answers[index] === undefined);
}

/** Calls `check` after each pause, until `work` has settled or `check` returns true. */
async function checkWhile(
  { world: { clock } }: StorageOptions,
  work: Promise<unknown>,
  pauseMs: number,
  check: (isOver: () => boolean) => Promise<boolean>,
): Promise<void> {
  let isOver = false;
  const over = work.then(
    () => (isOver = true),
    () => (isOver = true),
  );
  for (;;) {
    const pausing = pause(clock.steady, pauseMs);
    await Promise.race([over, pausing.over]);
    pausing.end();
    if (isOver || (await Promise.race([over, check(() => isOver)]))) return;
  }
}

/** Logs the reminder from time to time, until `work` has settled. */
export async function remindWhile<T>(
  options: StorageOptions,
  work: Promise<T>,
  reminder: () => string | Promise<string>,
): Promise<T> {
  let said: string | undefined;
  let checks = 0;
  await checkWhile(options, work, REMINDER_CHECK_MS, async (isOver) => {
    const sentence = [await reminder(), ...wrongOwnPort(options)].join('. ');
    if (isOver()) return true;
    options.onWaiting?.(sentence);
    if (checks++ % CHECKS_PER_REMINDER === 0 || sentence !== said)
      options.loggers.getLogger('kafka.server.BrokerServer').warn(sentence);
    said = sentence;
    return false;
  });
  if (said !== undefined) options.onWaiting?.(undefined);
  return work;
}

/** Only a hint for a node that waits, since a container may publish its listener on another port. */
function wrongOwnPort({ settings }: StorageOptions): readonly string[] {
  const listed = listedVoters(settings).find(({ id }) => id === settings.int('node.id'));
  const [listener] = parseListenerConfigs(settings).controller;
  if (listed === undefined || listener === undefined || listed.port === listener.port) return [];
  return [
    `controller.quorum.voters has port ${listed.port} for node.id=${listed.id}, but this node's listener ${listener.name} has port ${listener.port}: check both settings`,
  ];
}

/** Waits without a time limit until this node has the committed metadata, and logs which voters are missing. */
export function waitForLeader(options: StorageOptions, metadata: MetadataLog): Promise<void> {
  const voters = votersOf(metadata);
  const reminder = async (others: readonly OtherVoter[]): Promise<string> => {
    if (voters.length === 0) {
      const servers = options.settings.list('controller.quorum.bootstrap.servers').join();
      return `this controller is no voter, and waits for the leader of the quorum at ${servers}: start its voters; for a new cluster, stop the controllers, empty their data directories, and run \`blumfeld kafka-storage format --config FILE --cluster-id CLUSTER_ID --initial-controllers VOTERS\` for each`;
    }
    const silent = await silentAmong(others);
    const names = shownVoters(silent);
    if (!isMajority(voters.length - silent.length, voters))
      return `waiting for a majority of the ${voters.length} controllers: no answer from ${names}; start them, or correct their addresses`;
    const founder = silent.filter(({ id }) => id === metadata.quorum.state.legacyLeaderId);
    if (founder.length > 0)
      return `waiting for the controller ${shownVoters(founder)}: a new or upgraded cluster elects its first leader only with this node, which may have data of an earlier release; start it`;
    const answers = silent.length === 0 ? 'all of them answer' : `no answer from ${names}`;
    return `waiting for the controllers to elect a leader: ${answers}; check that they are upgraded, have the same cluster id and voters, have different node ids, and have the permission CLUSTER_ACTION`;
  };
  return withOtherVoters(options, voters, (others) => remindWhile(options, metadata.waitUntilCaughtUp(), () => reminder(others)));
}

/** Waits for `work`, which needs an active controller, but only while a majority of the voters runs. */
export function whileMajorityRuns(options: StorageOptions, voters: readonly ListedVoter[], work: Promise<void>): Promise<void> {
  return withOtherVoters(options, voters, (others) => {
    const isLost = async (): Promise<boolean> => !isMajority(voters.length - (await silentAmong(others)).length, voters);
    return checkWhile(options, work, CHECK_MS, isLost);
  });
}
