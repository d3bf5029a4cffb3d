/**
 * Selects suites for compat/run. `queue COMMAND...` prints them for the script, and `list COMMAND...` prints them for people.
 * `left-out BASE` prints the suites that `changed` does not run.
 */
import { type ChangeSelection, changedFiles, readPlan, selectForChange, selectForRelease, type Suite } from './plan.ts';
import { formatEstimate } from './schedule.ts';

/** The values of COMPAT_PART. */
const FORM_BY_COMMAND: Record<string, string> = { ci: 'ci', changed: 'release' };

const plan = readPlan();

const selectSince = (base = 'main'): ChangeSelection => selectForChange(plan, changedFiles(base));
const withReleaseCost = (suite: Suite): Suite => ({ ...suite, ...suite.releaseCost });

function selected(command: string | undefined, argument: string | undefined): readonly Suite[] {
  if (command === undefined) return plan;
  if (command === 'changed') return selectSince(argument).toRun.map(withReleaseCost);
  if (command === 'release') return selectForRelease(plan).map(withReleaseCost);
  if (command !== 'ci' && command !== 'bench') throw new Error(`there is no list ${command}; use ci, changed, release or bench`);

  const suites = plan.filter(({ place, folder }) => place === command && folder === (argument ?? folder));
  if (suites.length === 0) throw new Error(`the list ${command} contains nothing of compat/${argument}`);
  return suites;
}

function printList(suites: readonly Suite[], command: string | undefined): void {
  const column = (seconds: number | undefined): string => String(seconds ?? '?').padStart(5);
  for (const { place, reason, folder, name, seconds, cpuSeconds } of suites) {
    const why = reason === undefined ? '' : `: ${reason}`;
    console.log(`${column(seconds)} s,${column(cpuSeconds)} s of CPU  ${place.padEnd(8)} ${folder} ${name}${why}`);
  }
  const known = suites.flatMap(({ seconds }) => seconds ?? []);
  const sum = known.reduce((a, b) => a + b, 0);
  console.log(`${column(sum)} s together; the duration of ${suites.length - known.length} of ${suites.length} suites is unknown`);
  if (command === 'release') console.log(formatEstimate(suites));
}

function printQueue(suites: readonly Suite[], command = ''): void {
  const form = FORM_BY_COMMAND[command] ?? 'whole';
  for (const { folder, name } of suites) console.log(form, folder, name);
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
  if (output === 'left-out') printLeftOut(selectSince(command));
  else if (output === 'list') printList(selected(command, argument), command);
  else printQueue(selected(command, argument), command);
} catch (error) {
  console.error(`not ok: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 2;
}
