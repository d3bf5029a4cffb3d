/**
 * Runs a client's program against a broker and evaluates its results, or prints a report of all results.
 *
 *   node build/compat/clients.js run CLIENT COMMAND ...     with a new broker; BOOTSTRAP=HOST:PORT uses an existing one
 *   node build/compat/clients.js report
 *
 * A program gets the address of the broker in BOOTSTRAP, and a prefix for its topics and groups in PREFIX. It prints one line for
 * each scenario of `scenarios.json`: `ok NAME`, `FAIL NAME: why`, or `n/a NAME: why` if the client has no such call. A scenario
 * without a line has failed. `passes.json` lists the scenarios that each client must pass. The run fails if a listed scenario
 * does not pass. It also fails if a scenario passes that is not listed, so that the list only grows. `UPDATE=1` adds such
 * scenarios to the list. Every FAIL fails the run, too. If a client lacks a feature, its program must print `n/a`, and the
 * client's FINDINGS.md must explain it.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { listFolder } from '../packaging/folders.ts';
import { parseBrokerOptions } from '../src/library/options.ts';
import { removeFolder, temporaryFolder } from './temporary-folder.ts';
import { startBlumfeld } from './brokers.ts';
import { endsWithThis } from '../test/support/own-children.ts';

type Verdict = 'ok' | 'FAIL' | 'n/a';

interface Outcome {
  readonly verdict: Verdict;
  readonly why: string;
}

const REPORT = 'build/compat-report';
const PASSES = 'compat/passes.json';
/** Several times as long as the slowest client takes. */
const LONGEST_SECONDS = 480;
/** Without this setting, the broker looks for timed-out transactions only every ten seconds. */
const OVERRIDES = ['transaction.abort.timed.out.transaction.cleanup.interval.ms=500'];

const isWorstCase = parseBrokerOptions({}).worstCase !== undefined;
/** A default Blumfeld has applied a change when it confirms it. With all other brokers, the programs wait for the change. */
const appliesAtOnce = process.env['BOOTSTRAP'] === undefined && !isWorstCase;
const scenarios = Object.keys(JSON.parse(readFileSync('compat/scenarios.json', 'utf8')) as Record<string, string>);
const passes = JSON.parse(readFileSync(PASSES, 'utf8')) as Record<string, string[]>;

/** Runs the program, and reads the result of each scenario from its output. All other lines are only printed. */
async function outcomesOf(command: readonly string[], bootstrap: string): Promise<Map<string, Outcome>> {
  const outcomes = new Map<string, Outcome>();
  const prefix = `compat-${process.pid}-${Date.now().toString(36)}`;
  const [program = '', ...args] = command;
  const child = endsWithThis(
    spawn(program, args, {
      stdio: ['ignore', 'pipe', 'inherit'],
      env: { ...process.env, BOOTSTRAP: bootstrap, PREFIX: prefix, APPLIES_AT_ONCE: appliesAtOnce ? '1' : '' },
    }),
  );
  await once(child, 'spawn');
  const exited = once(child, 'exit') as Promise<[number | null, NodeJS.Signals | null]>;
  const lines = createInterface({ input: child.stdout });
  const timer = setTimeout(() => {
    child.kill('SIGKILL');
    // Closes the output explicitly, because child processes of the client may still keep it open.
    lines.close();
  }, LONGEST_SECONDS * 1000);
  for await (const line of lines) {
    console.log(line);
    const [, verdict, name = '', why = ''] = /^(ok|FAIL|n\/a) ([\w-]+)(?:: (.*))?$/.exec(line) ?? [];
    if (verdict !== undefined && scenarios.includes(name)) outcomes.set(name, { verdict: verdict as Verdict, why });
  }
  const [code, signal] = await exited;
  clearTimeout(timer);
  const end = signal === null ? `exit code ${code}` : `${signal}, after ${LONGEST_SECONDS} s at most`;
  for (const name of scenarios) {
    if (outcomes.has(name)) continue;
    console.log(`FAIL ${name}: not said (${end})`);
    outcomes.set(name, { verdict: 'FAIL', why: `not said (${end})` });
  }
  return outcomes;
}

/** Compares the results with passes.json. Returns the number of passed scenarios and the number of differences. */
function judge(client: string, outcomes: ReadonlyMap<string, Outcome>): { passed: number; failed: number } {
  const owed = new Set(passes[client]);
  const passing = scenarios.filter((name) => outcomes.get(name)?.verdict === 'ok');
  const failing = scenarios.filter((name) => outcomes.get(name)?.verdict === 'FAIL');
  const lost = scenarios.filter((name) => owed.has(name) && outcomes.get(name)?.verdict === 'n/a');
  const gained = passing.filter((name) => !owed.has(name));
  for (const name of lost) console.log(`not ok ${client} ${name}: it passed before, and is not asked for now`);
  if (gained.length > 0 && process.env['UPDATE'] !== '1') {
    console.log(`not ok ${client} passes ${gained.join(', ')}: add it to compat/passes.json (UPDATE=1 does)`);
  } else if (gained.length > 0) {
    passes[client] = scenarios.filter((name) => owed.has(name) || gained.includes(name));
    const lines = Object.keys(passes)
      .sort()
      .map((name) => `  ${JSON.stringify(name)}: [${(passes[name] ?? []).map((one) => JSON.stringify(one)).join(', ')}]`);
    writeFileSync(PASSES, `{\n${lines.join(',\n')}\n}\n`);
    gained.length = 0;
  }
  return { passed: passing.length, failed: failing.length + lost.length + gained.length };
}

async function run(client: string, command: readonly string[]): Promise<{ passed: number; failed: number }> {
  const given = process.env['BOOTSTRAP'];
  const folder = temporaryFolder('compat');
  const broker = given === undefined ? await startBlumfeld(folder, OVERRIDES) : undefined;
  try {
    const outcomes = await outcomesOf(command, given ?? broker?.address ?? '');
    mkdirSync(REPORT, { recursive: true });
    // The table shows the default mode.
    if (!isWorstCase) writeFileSync(join(REPORT, `${client}.json`), JSON.stringify(Object.fromEntries(outcomes)));
    return judge(client, outcomes);
  } finally {
    await broker?.stop();
    removeFolder(folder);
  }
}

/**
 * Prints a table with a row for each scenario and a column for each client. Below it are the reasons for failures and for missing
 * features.
 */
function report(): void {
  const clients = [
    ...new Set([
      ...Object.keys(passes),
      ...(existsSync(REPORT) ? listFolder(REPORT) : []).map((file) => file.replace(/\.json$/, '')),
    ]),
  ].sort();
  const said = new Map(
    clients.map((client) => {
      const file = join(REPORT, `${client}.json`);
      return [client, existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Record<string, Outcome>) : {}];
    }),
  );
  const row = (cells: readonly string[]) => `| ${cells.join(' | ')} |`;
  console.log(row(['scenario', ...clients]));
  console.log(row(['---', ...clients.map(() => '---')]));
  for (const name of scenarios)
    console.log(row([name, ...clients.map((client) => said.get(client)?.[name]?.verdict ?? 'not run')]));
  for (const client of clients) {
    for (const [name, { verdict, why }] of Object.entries(said.get(client) ?? {})) {
      if (verdict !== 'ok') console.log(`${client}: ${verdict} ${name}: ${why}`);
    }
  }
}

const [verb, client, ...command] = process.argv.slice(2);
if (verb === 'run' && client !== undefined) {
  const { passed, failed } = await run(client, command);
  console.log(`${passed} passed, ${failed} failed`);
  process.exitCode = failed > 0 ? 1 : 0;
} else if (verb === 'report') report();
else throw new Error('usage: clients.js run CLIENT COMMAND ... | clients.js report');
