/**
 * Advice for users on harm that the broker saw in their clients, such as a consumer that started
 * too late.
 */
import { escapeControlCharacters } from '../../basics/control-characters.ts';
import { getErrorAdvice } from '../../inspect/explain/errors.ts';
import { type Harm, isConsumerStartHarm } from './harm.ts';

export const getErrorRemedy = (error: string): string =>
  getErrorAdvice(error)?.remedy ?? `Retry on ${error}`;

const findLateGroup = (harms: readonly Harm[]): string | undefined =>
  harms
    .filter((harm) => harm.isCertain && isConsumerStartHarm(harm))
    .flatMap(({ groups }) => groups)[0];

/**
 * Shows the call that waits for a late group in each language, because the broker does not know the
 * language of the fixture. Empty if no group was late.
 */
export function formatReadyCalls(harms: readonly Harm[]): readonly string[] {
  const groupId = findLateGroup(harms);
  if (groupId === undefined) return [];

  const quoteGroupId = (quote: string): string =>
    `${quote}${groupId.replaceAll('\\', '\\\\').replaceAll(quote, `\\${quote}`)}${quote}`;
  return [
    `Node.js: waitFor({ group: ${quoteGroupId("'")}, ready: true })`,
    `Python: wait_for(group=${quoteGroupId('"')}, ready=True)`,
    `Java: waitFor(Condition.group(${quoteGroupId('"')}).ready())`,
  ].map(escapeControlCharacters);
}

/**
 * Shows the HTTP request that waits for a late group, because the command of `blumfeld run` may
 * have no fixture. Empty if no group was late.
 */
export const formatReadyRequest = (harms: readonly Harm[]): readonly string[] =>
  findLateGroup(harms) === undefined
    ? []
    : [
        'To wait for a consumer without a fixture: run --control 0, and GET $BLUMFELD_CONTROL/api/wait?group=GROUP&ready=true',
      ];
