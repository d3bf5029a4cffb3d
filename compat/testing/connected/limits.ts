/** The cells that cannot pass, because the client keeps state of its own. */
import { readFileSync } from 'node:fs';
import type { Cell, Result, Way } from './cell.ts';
import type { Role } from './client.ts';

const PAGE = 'docs/testing.md';

interface Limit {
  readonly clients: readonly string[];
  readonly roles: readonly Role[];
  readonly ways: readonly Way[];
  /** The words with which the page names these cells. */
  readonly named: string;
}

const LIMITS: readonly Limit[] = [
  {
    clients: ['streams', 'streams-exactly-once', 'streams-protocol'],
    roles: ['stream-store'],
    ways: ['reset', 'restore'],
    named: 'Kafka Streams with a state store',
  },
  {
    clients: ['franz-go'],
    roles: ['classic-earliest', 'classic-latest', 'consumer-earliest', 'consumer-latest'],
    ways: ['restore'],
    named: 'franz-go may report `ErrDataLoss`',
  },
];

export const limitOf = ({ client, role, way }: Cell): Limit | undefined =>
  LIMITS.find(({ clients, roles, ways }) => clients.includes(client.name) && roles.includes(role) && ways.includes(way));

/** A cell may fail only if the page names it, and the report of the failed test names the client and the remedy. */
export function faultOf(cell: Cell, { failure, report = '' }: Result): string | undefined {
  if (failure === undefined) return undefined;
  const limit = limitOf(cell);
  if (limit === undefined) return `the report: ${report}\n${failure}`;
  if (!readFileSync(PAGE, 'utf8').includes(limit.named)) return `${PAGE} does not name "${limit.named}"`;
  const isHelpful = /\b(?:application|billing)\S* \(/.test(report) && report.includes('clear()');
  return isHelpful ? undefined : `the report does not name the client and clear(): ${report}\n${failure}`;
}
