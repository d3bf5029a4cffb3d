/**
 * The files in BLUMFELD_REPORT_DIR. `blumfeld run` creates this directory, and each node that inherits
 * the variable keeps a summary there, whichever process or language has started the node.
 */
import type { HarmObservations } from '../../lab/harm/observations.ts';
import type { RequestedTopic } from '../../lab/needs-and-risks/client-requests.ts';
import type { ReviewNotes } from '../../lab/needs-and-risks/review-observer.ts';

/** A fixture creates this file if it uses the Kafka in BLUMFELD_KAFKA. */
export const OTHER_KAFKA_FILE = 'other-kafka';
/**
 * If this file exists, the nodes also record which ACLs their clients need, and which risks they
 * take.
 */
export const REVIEW_REQUESTED_FILE = 'review';
/**
 * `blumfeld run` creates this file when its command has ended. Nodes that still run then write
 * their final summary.
 */
export const COMMAND_ENDED_FILE = 'ended';

export const SUMMARY_SUFFIX = '.json';
/**
 * The version of the summary's format, since `blumfeld run` and a fixture may come from different
 * releases. Raise it for any change other than a new optional member.
 */
export const SUMMARY_FORMAT = 1;

export interface NodeSetup {
  /**
   * `checked`: the profile of `blumfeld check`, under which the broker refuses nothing. `strict`:
   * any other profile, under which the broker refuses what the profile's cluster would.
   */
  readonly profile: 'checked' | 'strict' | 'none';
  /** The names of the topics that the broker's options create. */
  readonly topics: readonly string[];
  /**
   * The same topics with their partitions and configs. A fixture of release 1.3 omits this member
   * and `like`.
   */
  readonly requestedTopics?: readonly RequestedTopic[];
  /** The imitated release. */
  readonly like?: string | undefined;
  /**
   * True if the node applies `--test-name`. A fixture of a release before 1.5 omits this member,
   * and ignores that flag.
   */
  readonly appliesTestNames?: boolean;
}

export interface NodeSummary {
  readonly format: number;
  readonly pid: number;
  readonly bootstrapServers: string;
  /** By the machine's clock. */
  readonly savedAtMs: number;
  /** False until the node stops or the command ends, and so for good after `kill -9`. */
  readonly isFinal: boolean;
  /** Whether a client or the control interface has used the node. */
  readonly isUsed: boolean;
  readonly setup?: NodeSetup | undefined;
  readonly harmObservations: HarmObservations;
  readonly reviewNotes?: ReviewNotes | undefined;
}

/**
 * The file name begins with a key of the cluster, because the summaries of its brokers are
 * evaluated together: one broker may store what another has refused.
 */
export const buildSummaryFileName = (clusterKey: string, nodeKey: string): string =>
  `${clusterKey}-${nodeKey}${SUMMARY_SUFFIX}`;

export const clusterKeyOf = (fileName: string): string => fileName.split('-')[0] ?? '';
