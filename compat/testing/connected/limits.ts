/** The cells that cannot pass, because the client keeps state of its own. */
import { readFileSync } from 'node:fs';
import type { Cell, Result, Way } from './cell.ts';
import type { Role } from './client.ts';

const PAGE = 'docs/reference/testing.md';

interface Limit {
  readonly clients: readonly string[];
  readonly roles: readonly Role[];
  readonly ways: readonly Way[];
  /** The words with which the page names these cells. */
  readonly named: string;
  /** If the cells can fail only in one way. */
  readonly symptom?: RegExp;
}

const LIMITS: readonly Limit[] = [
  {
    // On Apache Kafka 4.4, all three also keep their counts after DeleteRecords has emptied input, output and changelog.
    clients: ['streams', 'streams-exactly-once', 'streams-protocol'],
    roles: ['stream-store'],
    ways: ['reset', 'restore'],
    named: 'Kafka Streams with a state store',
  },
  {
    // Its reader retries the former position, and passes on the error if the rebalance cancels one of these attempts.
    clients: ['kafka-go'],
    roles: ['classic-earliest', 'classic-latest'],
    ways: ['reset', 'restore'],
    named: 'kafka-go in a group may return `context canceled`',
    symptom: /got an error: .*(?:context|operation was) canceled/,
  },
];

export const limitOf = ({ client, role, way }: Cell, failure = ''): Limit | undefined =>
  LIMITS.filter(({ symptom }) => symptom?.test(failure) ?? true).find(
    ({ clients, roles, ways }) => clients.includes(client.name) && roles.includes(role) && ways.includes(way),
  );

/** A cell may fail only if the page names it, and the report of the failed test names the client and the remedy. */
export function faultOf(cell: Cell, { failure, report = '' }: Result): string | undefined {
  if (failure === undefined) return undefined;
  const limit = limitOf(cell, failure);
  if (limit === undefined) return `the report: ${report}\n${failure}`;
  if (!readFileSync(PAGE, 'utf8').includes(limit.named)) return `${PAGE} does not name "${limit.named}"`;
  const isHelpful = /\b(?:application|billing)\S* \(/.test(report) && report.includes('clear()');
  return isHelpful ? undefined : `the report does not name the client and clear(): ${report}\n${failure}`;
}
