/** Prints a profile for version control: sorted, with one line for each config, ACL and quota. */
import { compareStrings } from '../basics/compare-texts.ts';
import { FORMAT_VERSION } from './format.ts';
import type { Profile } from './profile.ts';

/** The items of a list, each printed already. */
class Lines extends Set<string> {}

export function profileText({
  release,
  features,
  brokers,
  settings,
  topicPattern,
  topics,
  acls,
  quotas,
  schemas,
  unknown,
}: Profile): string {
  const linesOf = (items: readonly object[]): Lines => new Lines(items.map(inOneLine).sort(compareStrings));
  const members = {
    version: FORMAT_VERSION,
    unknown,
    release,
    features,
    brokers,
    settings,
    topicPattern,
    topics,
    acls: acls && linesOf(acls),
    quotas: quotas.length === 0 ? undefined : linesOf(quotas),
    schemas,
  };
  // PowerShell's `>` decodes the output of a program with the console's code page, which would damage other characters.
  return `${inLines(members, '')}\n`.replaceAll(/[^\n -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

const isEmpty = (value: unknown): boolean =>
  value === undefined || (value instanceof Map && value.size === 0) || (Array.isArray(value) && value.length === 0);

function membersOf(value: object, print: (member: unknown) => string): string[] {
  const entries =
    value instanceof Map ? [...(value as Map<string, unknown>)].sort(([a], [b]) => compareStrings(a, b)) : Object.entries(value);
  return entries.filter(([, member]) => !isEmpty(member)).map(([name, member]) => `${JSON.stringify(name)}: ${print(member)}`);
}

export const inOneLine = (value: unknown): string =>
  typeof value === 'object' && value !== null ? `{ ${membersOf(value, inOneLine).join(', ')} }` : JSON.stringify(value);

function inLines(value: unknown, indent: string): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const inner = (member: unknown): string => inLines(member, `${indent}  `);
  const block = (lines: readonly string[]): string =>
    lines.length === 0 ? '' : `\n${indent}  ${lines.join(`,\n${indent}  `)}\n${indent}`;
  if (value instanceof Lines) return `[${block([...value])}]`;
  return Array.isArray(value) ? `[${block(value.map(inner))}]` : `{${block(membersOf(value, inner))}}`;
}
