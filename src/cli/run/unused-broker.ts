/** Tests that never reach the broker of `blumfeld run` may pass without what its flags ask for. */
import { OTHER_KAFKA_FILE } from '../../library/run/run-directory.ts';
import type { RUN_FLAGS } from './options.ts';
import { listSummaryFiles, readSummary, type RunDirectories } from './summaries.ts';

/** They change what tests meet, but no variable passes them on to fixtures. */
const RUN_BROKER_ONLY_FLAGS: readonly (keyof typeof RUN_FLAGS)[] = [
  'brokers',
  'controllers',
  'kafka-defaults',
  'like-production',
  'override',
  'schema',
  'tls',
  'topic',
  'user',
];

export function findUnusedBrokerWarning(
  { runBrokers, fixtures }: RunDirectories,
  addressVariables: readonly string[],
  givenFlagNames: readonly string[],
): string | undefined {
  const summaries = listSummaryFiles(runBrokers).map(
    (fileName) => readSummary(runBrokers, fileName).summary,
  );
  const isKnownToBeUnused =
    summaries.length > 0 && summaries.every((summary) => summary?.isFinal && !summary.isUsed);
  if (!isKnownToBeUnused) return undefined;

  if (listSummaryFiles(fixtures).length === 0 && !fixtures.hasFile(OTHER_KAFKA_FILE)) {
    return (
      'no Kafka client used the broker, and no fixture started one; if the tests do not read ' +
      `${addressVariables.join(' or ')}, name their variable with --env, or their port with --port`
    );
  }

  const unusedFlags = RUN_BROKER_ONLY_FLAGS.filter((name) => givenFlagNames.includes(name));
  if (unusedFlags.length === 0) return undefined;

  const flagList = unusedFlags.map((name) => `--${name}`).join(', ');
  return `${flagList} had no effect, because the tests used only fixtures; set the fixtures' own options`;
}
