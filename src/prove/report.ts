/** Writes the result of a proof for people, and as one JSON value for each event. */
import { counted } from '../basics/plural.ts';
import { firstNames, shortened } from '../basics/shortened.ts';
import type { OutputRecord } from './comparison.ts';
import type { Baseline } from './baseline.ts';
import type { Outcome } from './proof.ts';

const SHOWN_TOPICS = 5;
const NAME_WIDTH = 17;
const MS_PER_SECOND = 1000;

export interface Proof {
  readonly baseline: Baseline;
  readonly outcomes: readonly Outcome[];
  readonly totalMs: number;
  /** Whether the user has accepted this fault. */
  isKnown(outcome: Outcome): boolean;
  /** The command that repeats only this event. */
  again(event: string): string;
}

export function reportOf({ baseline, outcomes, totalMs, isKnown, again }: Proof): string {
  const { expected, notes } = baseline;
  const those = (verdict: Outcome['verdict']): readonly Outcome[] => outcomes.filter((one) => one.verdict === verdict);
  const namesOf = (some: readonly Outcome[]): string => some.map(({ event }) => event).join('  ');
  const failed = those('failed').filter((one) => !isKnown(one));
  const lines = [
    '',
    `${writtenIn(expected.outputs)}, ${counted(outcomes.length, 'event')}, ${Math.round(totalMs / MS_PER_SECOND)} s`,
    '',
    ...row('survived', namesOf(those('survived'))),
    ...those('twice').flatMap((one) => row('twice', `${summaryOf(one)}   fine for at-least-once`)),
    ...row('no effect', namesOf(those('missed')), 'the application did nothing that they could hit'),
    ...those('failed').flatMap((one) => row(isKnown(one) ? 'known' : 'FAILED', summaryOf(one))),
    ...notes.flatMap((note) => row('note', note)),
    ...outcomes.flatMap(({ event, note, verdict }) =>
      note === undefined || verdict === 'failed' ? [] : row('note', `${event}: ${note}`),
    ),
    ...failed.flatMap((one) => ['', ...detailsOf(one), `  Again: ${again(one.event)}`]),
  ];
  return `${lines.join('\n')}\n`;
}

const row = (name: string, text: string, remark?: string): string[] =>
  text === '' ? [] : [`  ${name.padEnd(11)}${text}${remark === undefined ? '' : `   ${remark}`}`];

function writtenIn(outputs: readonly OutputRecord[]): string {
  const topics = [...new Set(outputs.map(({ topic }) => topic))];
  if (topics.length === 0) return 'No records written';
  return `${counted(outputs.length, 'record')} to ${firstNames(topics, SHOWN_TOPICS, 'more topics')}`;
}

/** One line while the proof runs. */
export const lineOf = (one: Outcome): string => `${(one.durationMs / MS_PER_SECOND).toFixed(1).padStart(5)} s  ${summaryOf(one)}`;

/** The event and what it has cost. */
const summaryOf = (one: Outcome): string => `${one.event.padEnd(NAME_WIDTH)}${costOf(one)}`;

export function costOf({ verdict, note, lost, doubled, wrong, order, stuck }: Outcome): string {
  const left = [...(stuck?.values() ?? [])].reduce((sum, lag) => sum + lag, 0);
  const costs = [
    ...(lost.length > 0 ? [`${lost.length} lost`] : []),
    ...(wrong.length > 0 ? [`${wrong.length} wrong`] : []),
    ...(order.length > 0 ? [`${order.length} out of order`] : []),
    ...(doubled.length > 0 ? [`${doubled.length} twice`] : []),
    ...(left > 0 ? [`${counted(left, 'input record')} never processed`] : []),
  ];
  if (verdict === 'survived') return verdict;
  if (verdict === 'missed') return 'no effect';
  return costs.length > 0 ? costs.join(', ') : (note ?? 'stuck');
}

export function detailsOf(one: Outcome): string[] {
  const { event, about, note, evidence, lost, wrong, order, doubled, stuck, exits, remedy, printed } = one;
  const left = [...(stuck ?? [])].filter(([, lag]) => lag > 0).map(([place, lag]) => `${lag} of ${place}`);
  const found = wrong.map((each) => each.found);
  return [
    `${event}: ${about}.`,
    ...evidence.map((text) => `  ${text}`),
    ...sample('missing', lost),
    ...sample('wrong', found),
    ...sample('out of order', order),
    ...sample('twice', doubled),
    ...(left.length === 0 ? [] : [`  never processed: ${left.join(', ')}`]),
    ...(note === undefined ? [] : [`  ${note}`]),
    ...(exits.length === 0
      ? []
      : [
          `  The application ended with exit code ${exits.join(', then ')}. It printed:`,
          ...printed.map((text) => `    ${short(text)}`),
        ]),
    ...(remedy === undefined ? [] : [`  ${remedy}`]),
  ];
}

function sample(name: string, records: readonly OutputRecord[]): string[] {
  const [first] = records;
  if (first === undefined) return [];
  const more = records.length > 1 ? ` and ${records.length - 1} more` : '';
  return [`  ${name}: ${short(`${first.topic} ${first.key ?? ''} ${first.value ?? 'null'}`)}${more}`];
}

const MOST_CHARACTERS = 200;
const short = (text: string): string => shortened(text, MOST_CHARACTERS, '...');

/** `notes`: those of the baseline, so that each value tells everything. */
export const jsonOf = ({ struck, stuck, printed: _printed, ...one }: Outcome, notes: readonly string[]): string =>
  JSON.stringify({ ...one, struck: struck ?? null, stuck: stuck === undefined ? null : Object.fromEntries(stuck), notes });
