/** Checks that each released command has a released test that ran. */
import type { Result } from './verdicts.ts';

/** This flag is a product of its own. */
const TESTCONTAINERS = '--testcontainers';

/** No test in the release's test/ starts these commands. An entry has to go as soon as a release has such a test. */
export const UNTESTED_COMMANDS: readonly string[] = [
  'kafka-broker-api-versions',
  'kafka-delete-records',
  'kafka-groups',
  'kafka-log-dirs',
];

/** `surface` is the release's list of commands and flags. `processes` has the arguments of each started process. */
export function verdictsOfCommands(
  surface: string,
  processes: readonly (readonly string[])[],
  untested: readonly string[],
): Result[] {
  const commands = new Set([...(surface.match(/^\w\S*/gm) ?? []), TESTCONTAINERS]);
  const started = new Set(processes.flatMap(commandsIn));

  return [...commands].map((command) =>
    untested.includes(command)
      ? {
          name: `the release has no test of ${command}`,
          fault: started.has(command) ? 'a test has started it: remove it from compat/released/commands.ts' : undefined,
        }
      : {
          name: `a released test of ${command} has run`,
          fault: started.has(command) ? undefined : 'no test has started it: see why its tests are left out',
        },
  );
}

function commandsIn(args: readonly string[]): string[] {
  const mainIndex = args.findIndex((word) => word.endsWith('main.cjs'));
  if (mainIndex < 0 || args.includes('--help')) return [];
  return args.slice(mainIndex + 1).filter((word, index) => index === 0 || word === TESTCONTAINERS);
}
