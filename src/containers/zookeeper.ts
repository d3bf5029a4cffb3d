/**
 * Imitates what tests expect of a broker with ZooKeeper: its log lines, the tools' `--zookeeper`,
 * and changing `advertised.listeners` with kafka-configs.
 */
import { createUnsupportedError } from './failures.ts';

export interface ZooKeeperBroker {
  readonly nodeId: number;
  findPlaintextPort(): number | undefined;
}

/**
 * Lines for the container's log. Testcontainers libraries wait for the words in quotes, which the
 * real ZooKeeper and controller log when they are ready.
 */
export const ZOOKEEPER_READY_LINE =
  'Blumfeld needs no ZooKeeper, which would now log "Creating new log file"\n';
export const LISTENERS_CHANGED_LINE =
  'advertised.listeners has changed; a controller would log "Checking need to trigger auto leader balancing"\n';

/**
 * Returns the new `advertised.listeners`, if these arguments of kafka-configs change only that
 * config of this broker.
 */
export function findNewAdvertisedListeners(
  args: readonly string[],
  nodeId: number,
): string | undefined {
  const line = ` ${args.join(' ')} `;
  const requiredParts = ['--alter', '--entity-type brokers', `--entity-name ${nodeId}`];
  if (!requiredParts.every((part) => line.includes(` ${part} `))) return undefined;
  if (line.includes('--delete-config')) return undefined;

  return / --add-config advertised\.listeners=\[([^\]]+)\] /.exec(line)?.[1];
}

/**
 * Replaces `--zookeeper` by `--bootstrap-server` with the broker's PLAINTEXT listener. Only that
 * listener will do, because a tool that asks ZooKeeper has no login for the broker.
 */
export function replaceZooKeeperFlag(
  args: readonly string[],
  broker: ZooKeeperBroker | undefined,
): readonly string[] {
  const index = args.findIndex((arg) => /^--zookeeper(?:=|$)/.test(arg));
  if (index === -1 || broker === undefined) return args;

  const plaintextPort = broker.findPlaintextPort();
  if (plaintextPort === undefined) {
    throw createUnsupportedError('serve --zookeeper for a broker without a PLAINTEXT listener');
  }

  const wordCount = args[index] === '--zookeeper' ? 2 : 1;
  return args.toSpliced(index, wordCount, '--bootstrap-server', `localhost:${plaintextPort}`);
}
