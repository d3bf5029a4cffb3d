/**
 * The files in BLUMFELD_RUN_DIR. `blumfeld run` creates this directory, and each node that inherits
 * the variable keeps a summary there, whichever process or language has started the node.
 */

/** A fixture creates this file if it uses the Kafka in BLUMFELD_KAFKA. */
export const OTHER_KAFKA_FILE = 'other-kafka';
/** Asks the nodes that still run for their final summary. */
export const COMMAND_ENDED_FILE = 'ended';

export const SUMMARY_SUFFIX = '.json';
/** The command and a fixture may come from different releases. Raise it with each change. */
export const SUMMARY_FORMAT = 1;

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
}
