/**
 * Decides whether a fixture may queue for a cluster: one without topics and groups, or one that fixtures have used before. The
 * guard only reads, and refuses a cluster that it cannot see completely. The contents of a used cluster may be those of a running
 * test, so `inventory.ts` examines them once the fixture has the lock.
 */
import { escapeControlCharacters } from '../basics/control-characters.ts';
import { listAcls } from '../admin/acls.ts';
import { formatHostAndPort } from '../basics/host-and-port.ts';
import { formatCountWithNoun } from '../basics/plural.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import type { Address } from '../client/connections/broker-connection.ts';
import type { Kafka } from '../client/kafka.ts';
import { throwOnErrorCode } from '../client/refused.ts';
import { RetryBackoff } from '../client/retries.ts';
import { SettingsError } from '../config/settings-error.ts';
import { Refusal } from '../wire/refusal.ts';
import { notesOf } from './notes.ts';

export type Connect = (brokers: readonly Address[]) => Kafka & { close(): void };

export interface Accepted {
  readonly clusterId: string;
  /** The advertised addresses, all of which the guard has examined. */
  readonly brokers: readonly Address[];
  /** The given addresses that have responded, separated by commas. */
  readonly bootstrapServers: string;
}

interface Seen extends Omit<Accepted, 'bootstrapServers'> {
  readonly address: string;
  readonly isMarked: boolean;
  /** What makes the cluster more than an empty one, in words. */
  readonly contents: readonly string[];
}

const SHOWN_NAMES = 3;
/** A broker that has just started may still be loading its groups. */
const LOADING_MS = 10_000;

export const HIDING_ACLS = 'ACLs, which may hide topics and groups';

/** The note of a used cluster, which permits no deletion. With the cluster id in it, a copy of the quotas marks no other one. */
export const markOf = (clusterId: string): string => `used-${clusterId}`;

/** The fixtures of 1.0.0 delete everything in a cluster with this note. */
export const oldMarkOf = (clusterId: string): string => `mark-${clusterId}`;

/** Examines each given and each advertised address, since they may lead to different clusters. Throws SettingsError. */
export async function accept(given: readonly Address[], connect: Connect): Promise<Accepted> {
  const results = await Promise.allSettled(given.map((address) => seenAt(address, connect)));
  const first = results.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  const failures = results.flatMap((one): unknown[] => (one.status === 'rejected' ? [one.reason] : []));
  // Clients also leave out a bootstrap server that does not run.
  const isDown = (error: unknown): boolean => error instanceof Refusal && error.kind === 'unavailable';
  const [main] = first;
  if (main === undefined || !failures.every(isDown))
    throw new SettingsError(`BLUMFELD_KAFKA names no usable Kafka: ${failures.map(getErrorMessage).join('. ')}`);
  for (const one of first) check(one, main);
  if (main.brokers.length === 0)
    throw new SettingsError(`BLUMFELD_KAFKA names ${main.address}, which lists no broker yet; wait until Kafka has started`);
  const others = main.brokers.filter((broker) => !first.some(({ address }) => address === formatHostAndPort(broker)));
  for (const broker of others) {
    const seen = await seenAt(broker, connect).catch((error: unknown) => {
      const advertised = `BLUMFELD_KAFKA names ${main.address}, which advertises ${formatHostAndPort(broker)}`;
      throw new SettingsError(`${advertised}. ${getErrorMessage(error)}; correct advertised.listeners`);
    });
    check(seen, main);
  }
  return { ...main, bootstrapServers: first.map(({ address }) => address).join(',') };
}

function check({ address, clusterId, isMarked, contents }: Seen, main: Seen): void {
  if (clusterId !== main.clusterId)
    throw new SettingsError(
      `BLUMFELD_KAFKA leads to two clusters, at ${main.address} and ${address}; correct the variable or advertised.listeners`,
    );
  if (isMarked || contents.length === 0) return;
  throw new SettingsError(
    `BLUMFELD_KAFKA leads to ${address}, which is not a throwaway cluster: it has ${escapeControlCharacters(contents.join(' and '))}. ` +
      'Fixtures delete all data, so they have not touched it; start a new, empty Kafka for the tests',
  );
}

async function seenAt(address: Address, connect: Connect): Promise<Seen> {
  const kafka = connect([address]);
  try {
    if (!(await kafka.supportsApi('alterClientQuotas')))
      throw new Refusal('conflict', `${formatHostAndPort(address)} is older than Apache Kafka 2.6, or has no client quotas`);
    const { topics, brokers, clusterId } = await kafka.sendToAnyBroker('metadata', {
      topics: null,
      allowAutoTopicCreation: false,
    });
    const names = topics.filter(({ isInternal }) => !isInternal).map(({ name }) => name ?? '');
    const groups = await new RetryBackoff(kafka, LOADING_MS).run(async () => {
      const answer = await kafka.sendToAnyBroker('listGroups', {});
      throwOnErrorCode(`groups of ${formatHostAndPort(address)}`, 'cannot be listed', answer.errorCode);
      return answer.groups.map(({ groupId }) => groupId);
    });
    const acls = (await listAcls(kafka)) ?? [];
    // Read last, because another fixture may mark the cluster and then create topics.
    const notes = await notesOf(kafka);
    const isMarked = notes.has(markOf(clusterId ?? '')) || notes.has(oldMarkOf(clusterId ?? ''));
    const contents = [...listed(names, 'topic'), ...listed(groups, 'group')];
    if (acls.length > 0) contents.push(HIDING_ACLS);
    return { address: formatHostAndPort(address), clusterId: clusterId ?? '', brokers, isMarked, contents };
  } finally {
    kafka.close();
  }
}

function listed(names: readonly string[], kind: string): readonly string[] {
  if (names.length === 0) return [];
  const more = names.length > SHOWN_NAMES ? ', ...' : '';
  return [`${formatCountWithNoun(names.length, kind)} (${names.toSorted().slice(0, SHOWN_NAMES).join(', ')}${more})`];
}
