/**
 * Warns if the tests never reached the broker of `blumfeld run`, because they may then pass without
 * what its flags ask for.
 */
import { OTHER_KAFKA_FILE } from '../../library/run/run-directory.ts';
import { IneffectiveFlag } from '../framework/ineffective-flags.ts';
import type { Trait } from '../../library/description/declaration.ts';
import {
  type Entry,
  getFlagName,
  hasTrait,
  type OptionName,
} from '../../library/description/description.ts';
import { listSummaryFiles, readSummary, type RunDirectories } from './summaries.ts';

const isGiven = (entries: readonly Entry[], name: OptionName): boolean =>
  entries.some(({ option }) => option === name);

function formatFlagsWithTrait(entries: readonly Entry[], trait: Trait): string {
  const flags = entries
    .filter(({ option }) => hasTrait(option, trait))
    .map(({ option }) => `--${getFlagName(option)}`);
  return [...new Set(flags)].toSorted().join(', ');
}

/** Whether the tests can reach only their containers, and not the broker of `run`. */
export const hasOnlyContainers = (entries: readonly Entry[]): boolean =>
  isGiven(entries, 'testcontainers') &&
  !entries.some(({ option }) => hasTrait(option, 'reachesBroker'));

export function refuseFlagsOfUnreachableBroker(entries: readonly Entry[]): void {
  // The control interface has a port of its own.
  const entry = entries.find(
    ({ option }) => option !== 'control' && hasTrait(option, 'notForContainers'),
  );
  if (entry === undefined || !hasOnlyContainers(entries)) return;

  const { kind, name } = entry.origin;
  throw new IneffectiveFlag(
    getFlagName(entry.option),
    `on the containers of --testcontainers, which have their own variables; leave ${kind === 'flag' ? 'it' : name} out, or add --env or --port for a further broker`,
  );
}

export function findUnappliedFlagsWarning(entries: readonly Entry[]): string | undefined {
  const flagList = formatFlagsWithTrait(entries, 'notForContainers');
  if (flagList === '' || !isGiven(entries, 'testcontainers')) return undefined;
  return `${flagList} applied only to the broker of --env and --port, and to no container`;
}

/** Lists the usual reasons why no client has connected, each with its remedy. */
function listUsualCauses(addressVariables: readonly string[], entries: readonly Entry[]): string[] {
  const cacheCause =
    'If a build tool took the results from its cache, use gradle cleanTest test --no-build-cache, or go test -count=1.';
  if (isGiven(entries, 'testcontainers')) return [cacheCause];

  return [
    'If the tests start Kafka with Testcontainers, add --testcontainers.',
    `If the tests do not read ${addressVariables.join(' or ')}, name their variable with --env.`,
    isGiven(entries, 'port')
      ? 'If the tests start Kafka themselves with Docker Compose, turn that step off.'
      : 'If they use a fixed port, stop any other broker there, and name the port with --port.',
    "If they use Spring's @EmbeddedKafka, which starts its own broker, replace it with @EmbeddedBlumfeld.",
    cacheCause,
  ];
}

export function findUnusedBrokerWarning(
  { runBrokers, fixtures }: RunDirectories,
  addressVariables: readonly string[],
  entries: readonly Entry[],
): string | undefined {
  const summaries = listSummaryFiles(runBrokers).map(
    (fileName) => readSummary(runBrokers, fileName).summary,
  );
  const isKnownToBeUnused =
    summaries.length > 0 && summaries.every((summary) => summary?.isFinal && !summary.isUsed);
  if (!isKnownToBeUnused) return undefined;

  if (listSummaryFiles(fixtures).length === 0 && !fixtures.hasFile(OTHER_KAFKA_FILE)) {
    const causes = listUsualCauses(addressVariables, entries);
    return `no Kafka client used the broker, and no fixture started one. ${causes.join(' ')}`;
  }

  const flagList = formatFlagsWithTrait(entries, 'notForFixtures');
  if (flagList === '') return undefined;
  return `${flagList} had no effect, because the tests used only fixtures; set the fixtures' own options`;
}
