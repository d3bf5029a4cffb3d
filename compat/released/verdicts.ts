/** Compares the results of released tests, and the changelog, with the list of corrections. */
import type { Correction } from './corrections.ts';

export interface Result {
  readonly name: string;
  /** Undefined if the test has passed. */
  readonly fault: string | undefined;
}

const LIST = 'compat/released/corrections.ts';

export const correctedIn = (file: string, corrections: readonly Correction[]): string[] =>
  corrections.flatMap(({ tests }) => tests).filter((name) => name.startsWith(`${file}: `));

/** A test that expects a corrected result has to fail, and every other test has to pass. */
export function verdictsOfFile(file: string, results: readonly Result[], corrections: readonly Correction[]): Result[] {
  const corrected = correctedIn(file, corrections);
  const named = results.map(({ name, fault }) => ({ name: `${file}: ${name}`, fault }));
  const failed = new Set(named.filter(({ fault }) => fault !== undefined).map(({ name }) => name));
  return [
    ...named.filter(({ name }) => !corrected.includes(name)),
    ...corrected.map((name) => ({
      name: `${name} (corrected)`,
      fault: failed.has(name) ? undefined : `this test passes or has not run: remove it from ${LIST}`,
    })),
  ];
}

/** Each new row under "When you update" names its wrong result, and each correction has such a row. */
export function verdictsOfChangelog(released: string, current: string, corrections: readonly Correction[]): Result[] {
  const rows = listNewRows(released, current);
  const steps = rows.map(([ifYou]) => ifYou);
  return [
    verdictOf(
      'each new row of "When you update" names a wrong result',
      rows.filter(([, , wrongResult]) => !wrongResult).map(([ifYou = '']) => ifYou),
      'keep the released behaviour, or name the wrong result and who says so in a third cell',
    ),
    verdictOf(
      'each correction has a new row in "When you update"',
      corrections.flatMap(({ ifYou }) => (ifYou === null || steps.includes(ifYou) ? [] : ifYou)),
      `add the row to CHANGELOG.md, or remove the entry from ${LIST}`,
    ),
  ];
}

/** No suite would notice a correction for a file that it does not run. */
export function verdictOfNames(files: readonly string[], corrections: readonly Correction[]): Result {
  const known = files.flatMap((file) => correctedIn(file, corrections));
  const unknown = corrections.flatMap(({ tests }) => tests).filter((name) => !known.includes(name));
  return verdictOf('each correction names files that a suite runs', unknown, `correct the name in ${LIST}`);
}

function verdictOf(name: string, wrong: readonly string[], remedy: string): Result {
  return { name, fault: wrong.length === 0 ? undefined : wrong.map((one) => `"${one}": ${remedy}`).join('\n') };
}

/** Returns the cells of each row above the section of the last release. A line outside the tables counts as one cell. */
function listNewRows(released: string, current: string): string[][] {
  const releasedHeading = /^## .*\n/m.exec(released)?.[0] ?? '';
  const [newText = ''] = current.split(releasedHeading);
  return newText
    .split(/^#{1,3} /m)
    .filter((section) => section.startsWith('When you update'))
    .flatMap((section) => section.split('\n').slice(1))
    .filter((line) => !/^(?:$|#### |\| if you \||\|-)/.test(line))
    .map((line) => line.replace(/^\|/, '').split(/(?<!\\)\|/))
    .map((cells) => cells.map((cell) => cell.trim()));
}
