/**
 * Warns if the tests never reached the broker of `blumfeld run`, because they may then pass without
 * what its flags ask for.
 */
import { OTHER_KAFKA_FILE } from '../../library/run/run-directory.ts';
import { IneffectiveFlag } from '../framework/ineffective-flags.ts';
import type { RUN_FLAGS } from './options.ts';
import { listSummaryFiles, readSummary, type RunDirectories } from './summaries.ts';

/**
 * Flags that change only the broker of `run`. No variable passes them on to the brokers that the
 * tests start themselves (fixtures).
 */
const RUN_BROKER_ONLY_FLAGS: readonly (keyof typeof RUN_FLAGS)[] = [
  'brokers',
  'controllers',
  'kafka-defaults',
  'override',
  'schema',
  'tls',
  'topic',
  'user',
];

/**
 * Flags that do not apply to containers, because a container has one broker, with the listeners of
 * its own variables.
 */
const FLAGS_NOT_FOR_CONTAINERS: readonly (keyof typeof RUN_FLAGS)[] = [
  'brokers',
  'controllers',
  'control',
  'for-containers',
  'tls',
  'user',
];

/** Refuses flags for the broker of `run` if the tests can reach only their containers. */
export function refuseFlagsOfUnreachableBroker(
  givenFlagNames: readonly string[],
  placeByLabel?: ReadonlyMap<string, string>,
): void {
  const isGiven = (name: string): boolean => givenFlagNames.includes(name);
  if (!isGiven('testcontainers') || ['env', 'port', 'for-containers'].some(isGiven)) return;

  // The control interface has a port of its own.
  const name = FLAGS_NOT_FOR_CONTAINERS.find((flag) => flag !== 'control' && isGiven(flag));
  if (name === undefined) return;

  const place = placeByLabel?.get(`--${name}`);
  throw new IneffectiveFlag(
    name,
    `on the containers of --testcontainers, which have their own variables; leave ${place ?? 'it'} out, or add --env or --port for a further broker`,
  );
}

export function findUnappliedFlagsWarning(givenFlagNames: readonly string[]): string | undefined {
  const names = FLAGS_NOT_FOR_CONTAINERS.filter((name) => givenFlagNames.includes(name));
  if (names.length === 0 || !givenFlagNames.includes('testcontainers')) return undefined;

  const flagList = names.map((name) => `--${name}`).join(', ');
  return `${flagList} applied only to the broker of --env and --port, and to no container`;
}

/** Lists the usual reasons why no client has connected, each with its remedy. */
function listUsualCauses(
  addressVariables: readonly string[],
  givenFlagNames: readonly string[],
): string[] {
  const cacheCause =
    'If a build tool took the results from its cache, use gradle cleanTest test --no-build-cache, or go test -count=1.';
  if (givenFlagNames.includes('testcontainers')) return [cacheCause];

  return [
    'If the tests start Kafka with Testcontainers, add --testcontainers.',
    `If the tests do not read ${addressVariables.join(' or ')}, name their variable with --env.`,
    givenFlagNames.includes('port')
      ? 'If the tests start Kafka themselves with Docker Compose, turn that step off.'
      : 'If they use a fixed port, stop any other broker there, and name the port with --port.',
    cacheCause,
  ];
}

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
    const causes = listUsualCauses(addressVariables, givenFlagNames);
    return `no Kafka client used the broker, and no fixture started one. ${causes.join(' ')}`;
  }

  const unusedFlags = RUN_BROKER_ONLY_FLAGS.filter((name) => givenFlagNames.includes(name));
  if (unusedFlags.length === 0) return undefined;

  const flagList = unusedFlags.map((name) => `--${name}`).join(', ');
  return `${flagList} had no effect, because the tests used only fixtures; set the fixtures' own options`;
}
