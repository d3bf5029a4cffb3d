/**
 * Measures how much CPU time `--like` adds to the requests of current clients. Two brokers, with and without it, get the same
 * requests in alternation. Fails if the difference is clearly more than 3 %.
 */
import { MAIN } from '../../test/support/child-broker.ts';
import { checkAddedCpuTime } from '../bench/cpu-limit.ts';
import { cpuUsEach, loadsOf, withBroker } from '../bench/variants.ts';
import { Checks } from '../checks.ts';

const ROUNDS = 20;
const MOST_GROWTH_PERCENT = 3;
const checks = new Checks();

async function compare(rounds: number): Promise<void> {
  await withBroker({ main: MAIN }, (plain) =>
    withBroker({ main: MAIN, like: 'kafka:2.8' }, async (older) => {
      const [loads, olderLoads] = [plain, older].map(({ connect }) => loadsOf(connect)) as [
        ReturnType<typeof loadsOf>,
        ReturnType<typeof loadsOf>,
      ];
      for (const [i, load] of loads.entries()) {
        const { name, warm, measured } = load;
        const sides = [
          { pid: plain.pid, load, figures: [] as number[] },
          { pid: older.pid, load: olderLoads[i] ?? load, figures: [] as number[] },
        ] as const;
        for (const side of sides) await side.load.run(warm);
        for (let round = 0; round < rounds; round++)
          for (const side of round % 2 === 0 ? sides : sides.toReversed())
            side.figures.push(await cpuUsEach(side.pid, side.load, measured / ROUNDS));
        const percents = sides[1].figures.map((us, round) => 100 * (us / (sides[0].figures[round] ?? Number.NaN) - 1));
        checkAddedCpuTime(checks, `the growth of "${name}"`, percents, MOST_GROWTH_PERCENT);
      }
    }),
  );
}

const [rounds = ROUNDS] = process.argv.slice(2).map(Number);
await compare(rounds);
checks.end();
