/** Generates docs/reference/errors.md from the advice of `explain`. */
import { readFileSync } from 'node:fs';
import { getErrorAdvice } from '../../src/inspect/explain/errors.ts';
import { withPart } from './generated-part.ts';

interface KafkaError {
  readonly name: string;
  readonly exception: string | null;
}

/** Markdown would show `__consumer_offsets and __transaction_state` in bold. */
const escaped = (text: string): string => text.replaceAll(/[*<]|\b_+/g, (marks) => marks.replaceAll(/./g, '\\$&'));

function sectionOf({ name, exception }: KafkaError): string[] {
  const advice = getErrorAdvice(name);
  return advice === undefined ? [] : [`## ${name}, ${exception}`, escaped(`${advice.cause}. ${advice.remedy}.`)];
}

export function withErrors(document: string): string {
  const errors = JSON.parse(readFileSync('protocol/errors.json', 'utf8')) as KafkaError[];
  const sorted = errors.toSorted((one, other) => (one.name < other.name ? -1 : 1));
  return withPart(document, 'errors', sorted.flatMap(sectionOf).join('\n\n'));
}
