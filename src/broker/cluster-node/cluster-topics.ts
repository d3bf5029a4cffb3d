/**
 * Creates the topics that a broker of a cluster was started with. The topics may need more brokers
 * than have joined yet.
 */
import { startDelay, withTimeoutFallback } from '../../world/pause.ts';
import type { Controller, Metadata } from '../../host/metadata/controller.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Clock } from '../../world/clock.ts';
import type { TopicToCreate } from '../settings/environment.ts';
import type { Logger } from '../../server/logger.ts';
import { tryCreateTopics } from '../topics.ts';

/**
 * The longest time that startup waits for other brokers, since brokers may be started one after
 * another.
 */
const TIMEOUT_MS = 10_000;
const RETRY_BACKOFF_MS = 100;
/**
 * How long topic creation waits for registered brokers that are still fenced. Brokers that start
 * together are unfenced within this time. Without the wait, the first broker would lead all
 * partitions.
 */
const JOIN_WINDOW_MS = 3000;

export interface TopicCreationOptions {
  readonly controller: Controller & Metadata;
  readonly clock: Clock;
  readonly log: Logger;
  readonly stopSignal: AbortSignal;
}

/**
 * Creates the missing topics. Resolves when all exist, or after TIMEOUT_MS, while the creation goes
 * on in the background. Rejects with SettingsError if a topic is refused for another reason than
 * too few brokers.
 */
export async function createClusterTopics(
  options: TopicCreationOptions,
  topics: readonly TopicToCreate[],
): Promise<void> {
  if (topics.length === 0) return;

  const { clock, log, stopSignal } = options;
  const creationPromise = createWithEnoughBrokers(options, topics);
  const outcome = await withTimeoutFallback<unknown>(clock, TIMEOUT_MS, creationPromise, 'late');
  if (outcome !== 'late') return;

  const names = topics.map(({ name }) => name).join(', ');
  log.warn(
    `too few brokers have joined for the replicas of some of these topics, which will be created later: ${names}`,
  );
  creationPromise.catch((error: unknown) => {
    if (!stopSignal.aborted) log.error(getErrorMessage(error));
  });
}

async function createWithEnoughBrokers(
  { controller, clock, stopSignal }: TopicCreationOptions,
  topics: readonly TopicToCreate[],
): Promise<void> {
  let missingTopics = topics;
  const joinDeadlineMs = clock.monotonic() + JOIN_WINDOW_MS;
  const shouldWaitForBrokers = (): boolean =>
    clock.monotonic() < joinDeadlineMs &&
    missingTopics.some(({ name }) => !controller.image.topicsByName.has(name)) &&
    [...controller.image.brokers.values()].some(({ fenced }) => fenced);

  while (!stopSignal.aborted) {
    if (shouldWaitForBrokers()) {
      await startDelay(clock, RETRY_BACKOFF_MS, stopSignal).promise;
      continue;
    }

    const failures = await tryCreateTopics(controller, missingTopics);
    const fatalFailure = failures.find(
      ({ errorCode }) => errorCode !== ErrorCode.INVALID_REPLICATION_FACTOR,
    );
    if (fatalFailure !== undefined) throw fatalFailure.toError();

    const failedTopicNames = new Set(failures.map(({ name }) => name));
    missingTopics = missingTopics.filter(({ name }) => failedTopicNames.has(name));
    if (missingTopics.length === 0) return;
    await startDelay(clock, RETRY_BACKOFF_MS, stopSignal).promise;
  }
}
