/**
 * Compares `produce`, `consume` and `copy` of two builds in alternation: their rate, their CPU time, and the time to their first
 * record. Both use the same broker, which is this build's. Fails if a figure has grown too much.
 * `node build/compat/bench/commands.js BEFORE AFTER`
 * BEFORE and AFTER are the folders of two checkouts, after `make build`.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { MAIN } from '../../test/support/child-broker.ts';
import { startClient } from '../../test/support/client-command.ts';
import { releaseReport } from './release-report.ts';
import { number } from './report.ts';
import { median } from './samples.ts';
import { compared, type Variant, withBroker } from './variants.ts';

const STARTS = 12;
const LOADS = 8;
const RECORDS = 200_000;
/** Some releases read much more slowly in a group. */
const GROUP_RECORDS = 20_000;
/** `copy` reads at most 16 MB/s, which would hide its own speed with larger records. */
const LINE = `${'x'.repeat(39)}\n`;
const PARTITIONS = '4';
/** The unit of the CPU times in /proc. */
const TICK_MS = 10;
/** The report needs figures of which less is better, so it shows the inverse of the rate. */
const TIME = 'time of a record, µs';

interface Measured {
  readonly totalMs: number;
  readonly firstOutputMs: number;
  readonly cpuMs: number;
  readonly stdout: Buffer;
}

/** Returns the user and system time of all child processes that have ended. */
function childrenCpuMs(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]?.split(' ') ?? [];
  return (Number(fields[13]) + Number(fields[14])) * TICK_MS;
}

async function run(main: string, servers: string, args: readonly string[], input = ''): Promise<Measured> {
  const cpuBeforeMs = childrenCpuMs();
  const begun = performance.now();
  const command = startClient(servers, args, input, false, main);
  let firstOutputMs = Number.NaN;
  command.process.stdout?.once('data', () => {
    firstOutputMs = performance.now() - begun;
  });
  const { code, stdout, stderr } = await command.done;
  if (code !== 0) throw new Error(`${main} ${args.join(' ')} ended with ${code}: ${stderr}`);
  return { totalMs: performance.now() - begun, firstOutputMs, cpuMs: childrenCpuMs() - cpuBeforeMs, stdout };
}

async function compare(before: Variant, after: Variant, source: string, target: string): Promise<void> {
  const input = LINE.repeat(RECORDS);
  let groupCount = 0;
  const newGroup = (): string[] => ['--group', `group-${++groupCount}`, '--from', 'beginning'];
  for (const [topic, lines] of [['one', LINE] as const, ['many', input] as const]) {
    await run(MAIN, source, ['topic', 'create', topic, '--partitions', PARTITIONS]);
    await run(MAIN, source, ['produce', topic], lines);
  }
  const copy = (topic: string): string[] => ['copy', '--from', source, '--topic', topic, '--since', 'beginning', '--append'];

  const starts = async ({ main }: Variant) => ({
    'produce: one record, ms': (await run(main, source, ['produce', 'load'], LINE)).totalMs,
    'consume: first record, ms': (await run(main, source, ['consume', 'one'])).firstOutputMs,
    'consume --group: first record, ms': (await run(main, source, ['consume', 'one', '--max', '1', ...newGroup()])).firstOutputMs,
    'copy: one record, ms': (await run(main, target, copy('one'))).totalMs,
  });
  const loads = async ({ main }: Variant) => {
    const figures: Record<string, number> = {};
    const measure = async (name: string, count: number, servers: string, args: readonly string[], lines?: string) => {
      const { totalMs, cpuMs, stdout } = await run(main, servers, args, lines);
      if (args[0] === 'consume' && stdout.length !== count * LINE.length)
        throw new Error(`${main} ${name} printed ${stdout.length / LINE.length} of ${count} records`);
      figures[`${name}: ${TIME}`] = (totalMs * 1000) / count;
      figures[`${name}: CPU time of a record, µs`] = (cpuMs * 1000) / count;
    };
    await measure('produce', RECORDS, source, ['produce', 'load'], input);
    await measure('consume', RECORDS, source, ['consume', 'many']);
    await measure('consume --group', GROUP_RECORDS, source, ['consume', 'many', '--max', String(GROUP_RECORDS), ...newGroup()]);
    await measure('copy', RECORDS, target, copy('many'));
    return figures;
  };

  // The first calls read the files from the disk, and create topics.
  for (const variant of [before, after]) await starts(variant);
  const all = [...(await compared(before, after, STARTS, starts)), ...(await compared(before, after, LOADS, loads))];
  const { text, isTooMuch } = releaseReport(before.main, all);
  console.log(`\n${text}`);
  const rateOf = (figures: readonly number[]): string => number(1e6 / (median(figures) ?? Number.NaN));
  for (const { name, release, current } of all.filter((pairs) => pairs.name.endsWith(`: ${TIME}`)))
    console.log(`${name.replace(TIME, 'records/s')}: ${rateOf(release)}, now ${rateOf(current)}`);
  process.exitCode = isTooMuch ? 1 : 0;
}

const [before, after] = process.argv.slice(2).map((folder) => ({ main: join(folder, 'build/bin/main.cjs') }));
if (before === undefined || after === undefined)
  throw new Error('name the folders of two builds: the earlier one, the later one');
// Node.js 20 would parse these certificates at every start.
process.env['NODE_EXTRA_CA_CERTS'] = '';
await withBroker({ main: MAIN }, (source) =>
  withBroker({ main: MAIN }, async (target) =>
    compare(before, after, `127.0.0.1:${await source.child.port()}`, `127.0.0.1:${await target.child.port()}`),
  ),
);
