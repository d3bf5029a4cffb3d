/**
 * Keeps the summary of one node for `blumfeld run`. The file exists from the node's start, and says
 * whether it is final. So a killed node leaves most of what it saw, and the loss of the rest shows.
 */
import { getErrorMessage } from '../../basics/thrown.ts';
import type { RunningBroker } from '../../broker/composition.ts';
import { isClientIdOfOtherBroker } from '../../lab/faults/fetches.ts';
import { startBackgroundTask } from '../../world/node-background-task.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { NodeRandom } from '../../world/node-random.ts';
import { SharedDirectory } from '../../world/node-shared-directory.ts';
import {
  COMMAND_ENDED_FILE,
  type NodeSummary,
  SUMMARY_FORMAT,
  SUMMARY_SUFFIX,
} from './run-directory.ts';

const POLL_INTERVAL_MS = 500;
/** A large summary is saved less often, so that saving takes at most this share of the time. */
const MAX_SAVING_TIME_SHARE = 0.005;

interface SummarizedNode {
  readonly runningBroker: RunningBroker;
  readonly addresses: { readonly bootstrapServers: string };
}

export class NodeSummaryWriter {
  readonly #directory: SharedDirectory;
  readonly #node: SummarizedNode;
  readonly #fileName = `${new NodeRandom().bytes(8).toString('hex')}${SUMMARY_SUFFIX}`;
  readonly #clock = new NodeClock();
  readonly #cancelPolling: () => void;
  #pollsUntilSave = 0;
  #isUsed = false;
  #isFinal = false;
  #hasWarned = false;

  /** Returns undefined if the variable has outlived its run, as in the daemon of a build tool. */
  static open(path: string, node: SummarizedNode): NodeSummaryWriter | undefined {
    const directory = new SharedDirectory(path);
    return directory.exists() ? new NodeSummaryWriter(directory, node) : undefined;
  }

  private constructor(directory: SharedDirectory, node: SummarizedNode) {
    this.#directory = directory;
    this.#node = node;
    this.#cancelPolling = startBackgroundTask({
      intervalMs: POLL_INTERVAL_MS,
      onInterval: () => this.#poll(),
      onExit: () => this.finish(),
    });

    this.attach();
    this.#save();
  }

  /** Call it after each restart of the node. */
  attach(): void {
    const { intercept, services } = this.#node.runningBroker;
    // Only other nodes call a dedicated controller.
    if (!services.image.brokers.has(services.nodeId)) return;

    const removeLayer = intercept(
      (next) => (header, connection, isDuringShutdown) => {
        if (!isClientIdOfOtherBroker(header.clientId, services)) {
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

  /** Call it before the node stops: the errors of a shutdown are not the command's. */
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
    this.#pollsUntilSave = durationMs / MAX_SAVING_TIME_SHARE / POLL_INTERVAL_MS;
  }

  /** Never throws, because a report must not fail the tests. */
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
      isUsed: this.#isUsed,
    };
  }
}
