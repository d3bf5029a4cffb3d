/** Creates the topics that a broker of a cluster was started with. The topics may need more brokers than have joined yet. */
import { within } from '../../world/pause.ts';
import { sleep } from '../../basics/sleep.ts';
import type { Controller, Metadata } from '../../host/metadata/controller.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Clock } from '../../world/clock.ts';
import type { TopicToCreate } from '../settings/environment.ts';
import type { Logger } from '../../server/logger.ts';
import { createPossible } from '../topics.ts';

/** The longest time that startup waits for other brokers, since brokers may be started one after another. */
const TIMEOUT_MS = 10_000;
const RETRY_MS = 100;
/** Brokers that start together are unfenced within this time. If the first broker did not wait, it would lead all partitions. */
const JOIN_MS = 3000;

export interface TopicCreationOptions {
  readonly controller: Controller & Metadata;
  readonly clock: Clock;
  readonly log: Logger;
  readonly isStopped: () => boolean;
}

/** Resolves when all topics exist, or after TIMEOUT_MS. Rejects with SettingsError if more brokers would not help. */
export async function createClusterTopics(options: TopicCreationOptions, topics: readonly TopicToCreate[]): Promise<void> {
  if (topics.length === 0) return;
  const { clock, log } = options;
  const created = createWithEnoughBrokers(options, topics);
  if ((await within<unknown>(clock, TIMEOUT_MS, created, 'late')) !== 'late') return;
  const names = topics.map(({ name }) => name).join(', ');
  log.warn(`too few brokers have joined for the replicas of some of these topics, which will be created later: ${names}`);
  created.catch((error: unknown) => log.error(getErrorMessage(error)));
}

async function createWithEnoughBrokers(
  { controller, clock, isStopped }: TopicCreationOptions,
  topics: readonly TopicToCreate[],
): Promise<void> {
  let missing = topics;
  const joinedAtMs = clock.monotonic() + JOIN_MS;
  const isEarly = (): boolean =>
    clock.monotonic() < joinedAtMs &&
    missing.some(({ name }) => !controller.image.topicsByName.has(name)) &&
    [...controller.image.brokers.values()].some(({ fenced }) => fenced);
  for (;;) {
    while (isEarly() && !isStopped()) await sleep(clock, RETRY_MS);
    const refused = await createPossible(controller, missing);
    const final = refused.find(({ errorCode }) => errorCode !== ErrorCode.INVALID_REPLICATION_FACTOR);
    if (final !== undefined) throw final.error();
    const names = new Set(refused.map(({ name }) => name));
    missing = missing.filter(({ name }) => names.has(name));
    if (missing.length === 0 || isStopped()) return;
    await sleep(clock, RETRY_MS);
  }
}
