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

/** Each new row under "When you update" needs a correction, and each correction a new row. */
export function verdictsOfChangelog(released: string, current: string, corrections: readonly Correction[]): Result[] {
  const added = stepsOf(current);
  // A new row may begin like an old one, so each old row is removed once.
  for (const step of stepsOf(released)) if (added.includes(step)) added.splice(added.indexOf(step), 1);
  const listed = corrections.map(({ ifYou }) => ifYou);
  return [
    verdictOf(
      'each new row of "When you update" is a correction',
      added.filter((step) => !listed.includes(step)),
      `keep the released behaviour, or name its wrong result in ${LIST}`,
    ),
    verdictOf(
      'each correction has a new row in "When you update"',
      listed.filter((step) => !added.includes(step)),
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

/** The first cell of each row. A line outside the table counts as a whole. */
function stepsOf(changelog: string): string[] {
  return changelog
    .split(/^#+ /m)
    .filter((section) => section.startsWith('When you update'))
    .flatMap((section) => section.split('\n').slice(1))
    .map((line) => (/^\|(.*?)(?<!\\)\|/.exec(line)?.[1] ?? line).trim())
    .filter((step) => !/^(?:if you|-*)$/.test(step));
}
