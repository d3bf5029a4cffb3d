/**
 * Selects suites for compat/run. `queue COMMAND...` prints them for the script, and `list COMMAND...` prints them for people.
 * `turn` prints the name of CI's turn, and `left-out BASE` the suites that `changed` does not run.
 */
import { seedOfTree } from '../test/support/seed.ts';
import { type ChangeSelection, changedFiles, readPlan, selectForChange, selectForRelease, type Suite } from './plan.ts';
import { formatEstimate } from './schedule.ts';

const plan = readPlan();
const turns = [...new Set(plan.flatMap(({ place }) => /^turn:(.+)/.exec(place)?.[1] ?? []))];

const suitesIn = (place: string): readonly Suite[] => plan.filter((suite) => suite.place === place);
const selectSince = (base = 'main'): ChangeSelection => selectForChange(plan, changedFiles(base));
const withReleaseCost = (suite: Suite): Suite => ({ ...suite, ...suite.releaseCost });

function turnOfCi(): string | undefined {
  const named = process.env['TURN'] ?? '';
  return named === '' ? turns[seedOfTree() % turns.length] : named;
}

function turn(name = ''): readonly Suite[] {
  if (!turns.includes(name)) throw new Error(`there is no turn ${name}; the turns are: ${turns.join(' ')}`);
  return suitesIn(`turn:${name}`);
}

function selected(command: string | undefined, argument: string | undefined): readonly Suite[] {
  const fixed = suitesIn('fixed');
  if (command === undefined) return plan;
  if (command === 'turn') return turn(argument);
  if (command === 'changed') return selectSince(argument).toRun.map(withReleaseCost);
  if (command === 'release') return selectForRelease(plan).map(withReleaseCost);
  // The turn begins after the suites that compare timing, and before the short ones.
  if (command === 'ci') return fixed.toSpliced(Math.floor(fixed.length / 3), 0, ...turn(turnOfCi()));
  if (command !== 'fixed') throw new Error(`there is no list ${command}; use fixed, turn, ci, release or changed`);
  const suites = fixed.filter(({ folder }) => folder === (argument ?? folder));
  if (suites.length === 0) throw new Error(`the fixed part contains nothing of compat/${argument}`);
  return suites;
}

function printList(suites: readonly Suite[], command: string | undefined): void {
  const column = (seconds: number | undefined): string => String(seconds ?? '?').padStart(5);
  for (const { place, reason, folder, name, seconds, cpuSeconds } of suites) {
    const why = reason === undefined ? '' : `: ${reason}`;
    console.log(`${column(seconds)} s,${column(cpuSeconds)} s of CPU  ${place.padEnd(20)} ${folder} ${name}${why}`);
  }
  const known = suites.flatMap(({ seconds }) => seconds ?? []);
  const sum = known.reduce((a, b) => a + b, 0);
  console.log(`${column(sum)} s together; the duration of ${suites.length - known.length} of ${suites.length} suites is unknown`);
  if (command === 'release') console.log(formatEstimate(suites));
}

function printQueue(suites: readonly Suite[], isReleaseForm: boolean): void {
  for (const { place, folder, name } of suites) console.log(isReleaseForm ? 'release' : place.split(':')[0], folder, name);
}

function printLeftOut({ leftToCi, leftToRelease, unknownFiles }: ChangeSelection): void {
  if (unknownFiles.length > 0)
    console.log(`No line \`paths\` of compat/plan.txt matches ${unknownFiles.join(', ')}, so the changes need every suite.`);

  const describe = (command: string, suites: readonly Suite[]): string[] =>
    suites.length === 0 ? [] : [`Left to \`${command}\`: ${suites.map(({ id }) => id).join(' ')}.`];

  const sentences = [...describe('.ci/run', leftToCi), ...describe('compat/run release', leftToRelease)];
  if (sentences.length > 0) console.log(sentences.join(' '));
}

try {
  const [output, command, argument] = process.argv.slice(2);
  if (output === 'turn') console.log(turnOfCi());
  else if (output === 'left-out') printLeftOut(selectSince(command));
  else if (output === 'list') printList(selected(command, argument), command);
  else printQueue(selected(command, argument), command === 'changed');
} catch (error) {
  console.error(`not ok: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 2;
}
