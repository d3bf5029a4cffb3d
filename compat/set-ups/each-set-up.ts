/** Runs a check for each set-up that ONLY selects. */
import type { Checks } from '../checks.ts';
import type { SetUp } from './set-up.ts';

export async function checkEachSetUp(
  allSetUps: readonly SetUp[],
  checks: Checks,
  check: (setUp: SetUp, folder: string) => Promise<void>,
): Promise<void> {
  const selection = process.env['ONLY'] ?? '';
  const setUps = allSetUps.filter(({ name }) => name.includes(selection));
  if (setUps.length === 0) throw new Error(`no set-up has "${selection}" in its name`);

  // Brokers delay their answers to wrong logins, so two set-ups run at once.
  const queue = setUps.values();
  const workers = Array.from({ length: 2 }, async () => {
    for (const setUp of queue) await checks.inFolder(setUp.name, (folder) => check(setUp, folder));
  });
  await Promise.all(workers);
}
