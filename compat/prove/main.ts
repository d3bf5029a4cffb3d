/** Compares what `blumfeld prove` says about each application with the table of mistakes. Right ones survive everything. */
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { Checks } from '../checks.ts';

const TABLE = 'compat/prove/mistakes.json';
const [mode, ...words] = process.argv.slice(2);
const [onlyClient, onlyMistake] = process.env['ONLY']?.split('/') ?? [];
const RUNS = Number(process.env['RUNS'] ?? (mode === 'long' ? 20 : 3));
/** The long check measures no durations, so that several runs may share the processor. */
const ABREAST = 4;
/** These events find every mistake of the table. */
const EVENTS = ['killed', 'session-ends', 'lost-answer', 'record-twice', 'bad-record', 'refused-write', 'more-partitions'];
/** With this mistake, most clients choose their partitions themselves, so that no group has members. */
const MAY_MISS: Readonly<Record<string, readonly string[]>> = { 'dies-of-bad-record': ['session-ends'] };
/** The most time that they may take for a right application, on two busy cores. */
const MOST_SECONDS: Readonly<Record<string, number>> = { java: 200 };
const DEFAULT_SECONDS = 120;
const MS_PER_SECOND = 1000;

/** For each mistake and client, the events that the application never survives. */
type Table = Record<string, Record<string, readonly string[]>>;

interface Outcome {
  readonly event: string;
  readonly verdict: string;
  readonly durationMs: number;
}

interface Proof {
  readonly failed: readonly string[];
  /** The events without a verdict. */
  readonly missed: readonly string[];
  /** The report about the failed events. */
  readonly said: string;
  /** Without the time for other events than those above. */
  readonly seconds: number;
}

async function prove(command: readonly string[], mistake = ''): Promise<Proof> {
  const startedMs = performance.now();
  const only = mistake === '' ? [] : ['--only', EVENTS.join(',')];
  const args = [
    'build/bin/main.cjs',
    'prove',
    '--json',
    ...only,
    '--input',
    'orders=compat/prove/orders.ndjson',
    '--',
    ...command,
  ];
  const program = spawn(process.execPath, args, {
    env: { ...process.env, MISTAKE: mistake },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const [output, errors] = await Promise.all([buffer(program.stdout), buffer(program.stderr)]);
  const lines = output.toString().split('\n').filter(Boolean);
  if (lines.length === 0) throw new Error(errors.toString());
  const outcomes = lines.map((line) => JSON.parse(line) as Outcome);
  const those = (verdict: string): string[] => outcomes.filter((one) => one.verdict === verdict).map(({ event }) => event);
  const others = outcomes.filter(({ event }) => !EVENTS.includes(event));
  const othersMs = others.reduce((sum, { durationMs }) => sum + durationMs, 0);
  return {
    failed: those('failed'),
    missed: [...those('missed'), ...those('not-judged')],
    said: lines.filter((_unused, index) => outcomes[index]?.verdict === 'failed').join('\n'),
    seconds: (performance.now() - startedMs - othersMs) / MS_PER_SECOND,
  };
}

const clients = words
  .join('\n')
  .split('\n--\n')
  .map((text) => text.split('\n'))
  .filter(([name]) => name === (onlyClient ?? name));
const table = JSON.parse(readFileSync(TABLE, 'utf8')) as Table;
const checks = new Checks();

/** A mistake may have further effects by chance, such as another order of records. */
async function checkMistakes([name = '', ...command]: readonly string[]): Promise<void> {
  for (const [mistake, expected] of Object.entries(table)) {
    if (mistake !== (onlyMistake ?? mistake)) continue;
    const { failed, missed: all } = await prove(command, mistake);
    const missed = all.filter((event) => MAY_MISS[mistake]?.includes(event) !== true);
    const known = expected[name] ?? failed;
    const unnoticed = known.filter((event) => !failed.includes(event));
    if (process.env['UPDATE'] !== undefined) expected[name] = known.filter((event) => failed.includes(event));
    const fault = [
      ...(unnoticed.length > 0 ? [`survived ${unnoticed.join(', ')}`] : []),
      ...(missed.length > 0 ? [`no verdict: ${missed.join(', ')}`] : []),
      ...(failed.length === 0 ? ['survived everything'] : []),
    ];
    checks.check(`${name} ${mistake}: ${failed.join(', ')}`, fault.length === 0 ? undefined : fault.join('\n'));
  }
}

if (mode !== 'long') await Promise.all(clients.map(checkMistakes));
if (process.env['UPDATE'] !== undefined) writeFileSync(TABLE, `${JSON.stringify(table, undefined, 2)}\n`);
async function checkRight([name = '', ...command]: readonly string[], run: number): Promise<void> {
  const { failed, missed, said, seconds } = await prove(command);
  const most = MOST_SECONDS[name] ?? DEFAULT_SECONDS;
  const fault = [
    ...(failed.length > 0 ? [said] : []),
    ...(missed.length > 0 ? [`no verdict: ${missed.join(', ')}`] : []),
    ...(seconds > most && mode !== 'long' ? [`took more than ${most} s`] : []),
  ];
  checks.check(`${name}, run ${run}: ${seconds.toFixed(0)} s`, fault.length === 0 ? undefined : fault.join('\n'));
}

for (const client of clients)
  if (mode === 'long') {
    for (let run = 1; run <= RUNS; run += ABREAST)
      await Promise.all(
        Array.from({ length: Math.min(ABREAST, RUNS - run + 1) }, (_unused, index) => checkRight(client, run + index)),
      );
  } else if (onlyMistake === undefined) for (let run = 1; run <= RUNS; run++) await checkRight(client, run);
checks.end();
