/**
 * Saves a summary of what one node has observed, for the report of `blumfeld run`. The file is
 * rewritten periodically from the node's start on, and says whether it is final. So a killed node
 * leaves most of what it saw, and the reader can tell that the rest is missing.
 */
import { getErrorMessage } from '../../basics/thrown.ts';
import type { RunningBroker } from '../../broker/composition.ts';
import { isClientIdOfOtherBroker } from '../../lab/faults/fetches.ts';
import { CLUSTER_CLIENT_ID } from '../../lab/needs-and-risks/own-clients.ts';
import { observeHarms } from '../../lab/harm/harm-observer.ts';
import type { ReviewObserver } from '../../lab/needs-and-risks/review-observer.ts';
import { startBackgroundTask } from '../../world/node/node-background-task.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import { SharedDirectory } from '../../world/node/node-shared-directory.ts';
import type { BrokerSources } from '../options.ts';
import {
  buildSummaryFileName,
  COMMAND_ENDED_FILE,
  type NodeSetup,
  type NodeSummary,
  REVIEW_REQUESTED_FILE,
  SUMMARY_FORMAT,
} from './run-directory.ts';

const POLL_INTERVAL_MS = 500;
/** A large summary is saved less often, so that saving takes at most this share of the time. */
const MAX_SAVING_TIME_SHARE = 0.005;
/**
 * Caps the interval between saves, because on a busy machine the measured duration of a save is far
 * too high.
 */
const MAX_SAVE_INTERVAL_MS = 10_000;
/**
 * Only this many bytes of the cluster id go into a file name, to stay within the limits of file
 * systems.
 */
const MAX_CLUSTER_KEY_BYTES = 40;

interface SummarizedNode {
  readonly runningBroker: RunningBroker;
  readonly addresses: { readonly bootstrapServers: string };
}

type SummaryWriterFactory = (node: SummarizedNode) => NodeSummaryWriter | undefined;

/**
 * Returns a function that creates the writer for a node; undefined if the directory `path` is gone.
 * BLUMFELD_REPORT_DIR can outlive its run, as in the daemon of a build tool.
 */
export async function loadSummaryWriterFactory(
  path: string,
  options?: BrokerSources,
): Promise<SummaryWriterFactory | undefined> {
  const directory = new SharedDirectory(path);
  if (!directory.exists()) return undefined;

  const reviewModule = directory.hasFile(REVIEW_REQUESTED_FILE)
    ? await import('../../lab/needs-and-risks/review-observer.ts')
    : undefined;

  return (node) => {
    const { image, nodeId } = node.runningBroker.services;
    // A dedicated controller writes no summary, because it gets only requests that the brokers have
    // already seen.
    if (!image.brokers.has(nodeId)) return undefined;

    const reviewObserver = reviewModule && new reviewModule.ReviewObserver(new NodeClock());
    return new NodeSummaryWriter(
      directory,
      node,
      reviewObserver,
      options && describeSetup(options),
    );
  };
}

function describeSetup(options: BrokerSources): NodeSetup {
  const { imitation, like, topics, topicsOfCluster = [] } = options;
  const requestedTopics = [...topics, ...topicsOfCluster].map(({ name, partitions, configs }) => ({
    name,
    partitions,
    configs,
  }));

  const setup = { topics: requestedTopics.map(({ name }) => name), requestedTopics, like };
  if (imitation === undefined) return { profile: 'none', ...setup };
  return { profile: imitation.isChecked ? 'checked' : 'strict', ...setup };
}

function chooseFileName({ services, remoteBrokers }: RunningBroker): string {
  const nodeKey = new NodeRandom().bytes(8).toString('hex');
  // A single broker gets a cluster key of its own, because single brokers are unrelated even if
  // their tests give them the same cluster id.
  if (remoteBrokers === undefined) return buildSummaryFileName(nodeKey, nodeKey);

  const clusterKey = Buffer.from(services.clusterId).toString('hex', 0, MAX_CLUSTER_KEY_BYTES);
  return buildSummaryFileName(clusterKey, nodeKey);
}

export class NodeSummaryWriter {
  readonly #directory: SharedDirectory;
  readonly #node: SummarizedNode;
  readonly #fileName: string;
  readonly #reviewObserver: ReviewObserver | undefined;
  readonly #setup: NodeSetup | undefined;
  readonly #clock = new NodeClock();
  readonly #cancelPolling: () => void;
  #pollsUntilSave = 0;
  #isUsed = false;
  #isFinal = false;
  #hasWarned = false;

  constructor(
    directory: SharedDirectory,
    node: SummarizedNode,
    reviewObserver: ReviewObserver | undefined,
    setup: NodeSetup | undefined,
  ) {
    this.#setup = setup;
    this.#directory = directory;
    this.#node = node;
    this.#fileName = chooseFileName(node.runningBroker);
    this.#reviewObserver = reviewObserver;
    this.#cancelPolling = startBackgroundTask({
      intervalMs: POLL_INTERVAL_MS,
      onInterval: () => this.#poll(),
      onExit: () => this.finish(),
    });

    this.attach();
    this.#save();
  }

  /** Starts to observe the node's running broker. Call it again after each restart of the node. */
  attach(): void {
    const { runningBroker } = this.#node;
    observeHarms(runningBroker);
    this.#reviewObserver?.observe(runningBroker);

    const { services } = runningBroker;
    const removeLayer = runningBroker.intercept(
      (next) => (header, connection, isDuringShutdown) => {
        const { clientId } = header;
        if (clientId !== CLUSTER_CLIENT_ID && !isClientIdOfOtherBroker(clientId, services)) {
          this.markUsed();
          removeLayer();
        }
        return next(header, connection, isDuringShutdown);
      },
      true,
    );
  }

  markUsed(): void {
    this.#isUsed = true;
  }

  /**
   * Saves the final summary. Call it before the node stops, so that errors of the shutdown are not
   * blamed on the command under test.
   */
  finish(): void {
    if (this.#isFinal) return;

    this.#isFinal = true;
    this.#cancelPolling();
    this.#save();
  }

  #poll(): void {
    if (this.#directory.hasFile(COMMAND_ENDED_FILE) || !this.#directory.exists()) {
      return this.finish();
    }

    this.#pollsUntilSave--;
    if (this.#pollsUntilSave > 0) return;

    const startMs = this.#clock.monotonic();
    this.#save();
    const durationMs = this.#clock.monotonic() - startMs;
    const saveIntervalMs = Math.min(durationMs / MAX_SAVING_TIME_SHARE, MAX_SAVE_INTERVAL_MS);
    this.#pollsUntilSave = saveIntervalMs / POLL_INTERVAL_MS;
  }

  /** Writes the summary file. Never throws, because a report must not fail the tests. */
  #save(): void {
    try {
      this.#directory.replaceFile(this.#fileName, JSON.stringify(this.#summarize()));
    } catch (error) {
      if (this.#hasWarned || !this.#directory.exists()) return;

      this.#hasWarned = true;
      process.stderr.write(
        `blumfeld: the report of run may lack the broker at ${this.#node.addresses.bootstrapServers}: ${getErrorMessage(error)}\n`,
      );
    }
  }

  #summarize(): NodeSummary {
    return {
      format: SUMMARY_FORMAT,
      pid: process.pid,
      bootstrapServers: this.#node.addresses.bootstrapServers,
      savedAtMs: this.#clock.now(),
      isFinal: this.#isFinal,
      // A malformed request may never reach the layer that notices clients.
      isUsed:
        this.#isUsed ||
        this.#node.runningBroker.clientErrors.recentErrors.some(
          ({ mistake }) => mistake !== undefined,
        ),
      setup: this.#setup,
      harmObservations: observeHarms(this.#node.runningBroker).collectRun(),
      reviewNotes: this.#reviewObserver?.getNotes(),
    };
  }
}
