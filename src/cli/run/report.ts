/**
 * Builds the report of `blumfeld run` from the summary file that each node has written. The report
 * lists harms: problems that the brokers saw clients have, such as refused requests or skipped
 * records.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import { type Harm, type HarmFindings, mergeHarmFindings } from '../../lab/harm/harm.ts';
import { judgeHarms } from '../../lab/harm/judge.ts';
import { buildReview, mergeReviews, type Review } from '../../lab/needs-and-risks/review.ts';
import { needsLoneApplication } from '../../lab/needs-and-risks/risks.ts';
import {
  clusterKeyOf,
  type NodeSummary,
  OTHER_KAFKA_FILE,
} from '../../library/run/run-directory.ts';
import type { RunOptions } from './options.ts';
import { type RunReleaseUse, RunReleaseUseCollector } from './releases/use.ts';
import { listSummaryFiles, readSummary, type RunDirectories } from './summaries.ts';

export interface RunReport extends HarmFindings {
  /**
   * The ACLs that the clients needed, and the risks in their behaviour. Empty without `--report`.
   */
  readonly review: Review;
  /** What the clients have used of the protocol. Empty without `--report`. */
  readonly releaseUse?: RunReleaseUse;
  /**
   * True with `--testcontainers`. The report then suggests no request to the HTTP control API,
   * because the brokers that replace containers have none.
   */
  readonly hasContainers?: boolean;
}

const MAX_LISTED_BROKERS = 2;
/** Reviews are merged in batches of this size, because each merge minimizes all ACLs again. */
const MAX_UNMERGED_REVIEWS = 100;
/**
 * The harms that no later request can undo. They stay certain even if a broker's last requests are
 * unknown.
 */
const IRREVERSIBLE_HARM_KINDS: readonly Harm['kind'][] = ['refusal', 'skipped-records'];

export function buildRunReport(
  directories: RunDirectories,
  options?: RunOptions,
  isIncluded: (summary: NodeSummary) => boolean = () => true,
): RunReport {
  let findings = mergeHarmFindings([]);
  let reviews: Review[] = [];
  const releaseUseCollector = new RunReleaseUseCollector();
  const gaps = new Set(listMissingSources(directories));
  const unfinishedBrokers: string[] = [];

  for (const directory of [directories.runBrokers, directories.fixtures]) {
    // Read the summaries of one cluster at a time, because a run may start thousands of clusters.
    for (const fileNames of Map.groupBy(listSummaryFiles(directory), clusterKeyOf).values()) {
      const summaries = fileNames.flatMap((fileName) => {
        const { summary, problem } = readSummary(directory, fileName);
        if (problem !== undefined) gaps.add(`a broker is missing, because ${problem}`);
        return summary ?? [];
      });
      if (!summaries.some(isIncluded)) continue;

      const unfinishedSummaries = summaries.filter(({ isFinal }) => !isFinal);
      unfinishedBrokers.push(...unfinishedSummaries.map(formatLastSave));

      const isComplete = unfinishedSummaries.length === 0 && summaries.length === fileNames.length;
      findings = mergeHarmFindings([findings, judgeCluster(summaries, isComplete)]);

      const notes = summaries.flatMap(({ reviewNotes }) => reviewNotes ?? []);
      for (const nodeNotes of notes) releaseUseCollector.add(nodeNotes);

      const review = buildReview(notes);
      reviews.push({
        ...review,
        risks: review.risks.filter((risk) => !needsLoneApplication(risk)),
      });
      if (reviews.length > MAX_UNMERGED_REVIEWS) reviews = [mergeReviews(reviews)];
    }
  }

  if (unfinishedBrokers.length > 0) {
    const countText = formatCountWithNoun(unfinishedBrokers.length, 'broker was', 'brokers were');
    const brokerList = formatTruncatedList(unfinishedBrokers, MAX_LISTED_BROKERS);
    gaps.add(`${countText} killed or blocked; nothing is known of ${brokerList}`);
  }
  return {
    harms: findings.harms,
    gaps: [...gaps, ...findings.gaps, ...releaseUseCollector.gaps],
    review: mergeReviews(reviews),
    releaseUse: releaseUseCollector.getUse(),
    hasContainers: options?.furtherImages !== undefined,
  };
}

function listMissingSources({ runBrokers, fixtures }: RunDirectories): string[] {
  const gaps: string[] = [];
  if (!fixtures.exists() || !runBrokers.exists()) {
    gaps.push(`the brokers' summaries were deleted during the run; keep ${fixtures.path}`);
  }
  if (fixtures.hasFile(OTHER_KAFKA_FILE)) {
    gaps.push('fixtures used the Kafka in BLUMFELD_KAFKA, whose requests Blumfeld does not see');
  }
  return gaps;
}

function judgeCluster(summaries: readonly NodeSummary[], isComplete: boolean): HarmFindings {
  const findings = judgeHarms(summaries.map(({ harmObservations }) => harmObservations));
  if (isComplete) return findings;

  // A summary is missing or unfinished, so the other harms become uncertain: the client may have
  // succeeded in a request that was not recorded.
  const harms = findings.harms.map((harm) =>
    IRREVERSIBLE_HARM_KINDS.includes(harm.kind) ? harm : { ...harm, isCertain: false },
  );
  return { ...findings, harms };
}

const formatLastSave = ({ bootstrapServers, savedAtMs }: NodeSummary): string =>
  `${bootstrapServers} after ${new Date(savedAtMs).toTimeString().slice(0, 'hh:mm:ss'.length)}`;
