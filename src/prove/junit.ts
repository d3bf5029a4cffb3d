/** Writes the result of a proof as a JUnit report, with one test for each event. */
import type { Outcome } from './proof.ts';
import { costOf, detailsOf, type Proof } from './report.ts';

const MS_PER_SECOND = 1000;

type Reported = Pick<Proof, 'outcomes' | 'isKnown'> & { readonly baseline: Pick<Proof['baseline'], 'notes'> };

export function junitOf(name: string, { baseline, outcomes, isKnown }: Reported): string {
  const isFailure = (one: Outcome): boolean => one.verdict === 'failed' && !isKnown(one);
  const isSkipped = (one: Outcome): boolean => one.verdict === 'missed' || (one.verdict === 'failed' && isKnown(one));
  const total = outcomes.reduce((sum, { durationMs }) => sum + durationMs, 0);
  const cases = outcomes.map((one) => {
    const start = `  <testcase classname="${escaped(name)}" name="${one.event}" time="${secondsOf(one.durationMs)}"`;
    const result = resultOf(one, isKnown(one));
    return result === '' ? `${start}/>` : `${start}>${result}</testcase>`;
  });
  const counts = `tests="${outcomes.length}" failures="${outcomes.filter(isFailure).length}" skipped="${outcomes.filter(isSkipped).length}"`;
  const errors = outcomes.filter(({ verdict }) => verdict === 'not-judged').length;
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuite name="blumfeld prove" ${counts} time="${secondsOf(total)}" errors="${errors}">`,
    ...cases,
    ...(baseline.notes.length === 0 ? [] : [`  ${noted(baseline.notes)}`]),
    '</testsuite>\n',
  ].join('\n');
}

const secondsOf = (durationMs: number): string => (durationMs / MS_PER_SECOND).toFixed(3);

function resultOf(one: Outcome, isKnown: boolean): string {
  const { verdict, note, compared } = one;
  if (verdict === 'missed') return '<skipped message="no effect"/>';
  if (verdict === 'not-judged') return `<error message="${escaped(`not judged: ${note}`)}"/>`;
  if (verdict !== 'failed')
    return noted([...(compared === undefined ? [] : [`compared: ${compared}`]), ...(note === undefined ? [] : [note])]);
  if (isKnown) return '<skipped message="known"/>';
  return `<failure message="${escaped(costOf(one))}">${escaped(detailsOf(one).join('\n'))}</failure>`;
}

const noted = (notes: readonly string[]): string =>
  notes.length === 0 ? '' : `<system-out>${escaped(notes.join('\n'))}</system-out>`;

const ENTITIES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', '\n': '&#10;' };

/** XML has no way to write most control characters, and no lone surrogates. */
const escaped = (text: string): string =>
  text
    .replaceAll(/\p{Surrogate}|[^\P{Cc}\t\n\r]|[\ufffe\uffff]/gu, '\uFFFD')
    .replaceAll(/[&<>"\n]/g, (character) => ENTITIES[character] ?? character);
