/**
 * Tests serializers with the schema registry of a running broker.
 *
 *   node build/compat/schemas/main.js PROGRAMS
 *
 * `suites` builds PROGRAMS. Each program gets the URL of the registry in REGISTRY, and a prefix for
 * its subjects in PREFIX. It prints `ok NAME`, `FAIL NAME: why` or `n/a NAME: why` for each scenario. The last line of the output
 * is `N passed, N failed`.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { Broker } from '../../src/library/broker.ts';
import { endsWithThis } from '../../test/support/own-children.ts';
import { Checks } from '../checks.ts';

const SCENARIOS: Readonly<Record<string, string>> = {
  avro: 'writes and reads a record in Avro',
  json: 'writes and reads a record with a JSON schema',
  protobuf: 'writes and reads a Protobuf message',
  'avro-reference': 'writes and reads a record that contains a referenced Avro type',
  'json-reference': 'writes and reads a record that contains a referenced JSON schema',
  'protobuf-reference': 'writes and reads a message that contains an imported one',
  evolution: 'reads an old record with the new version of its schema',
  refused: 'gets status 409 for a schema that cannot read older records',
};
const LONGEST_MS = 120_000;

async function play(checks: Checks, name: string, command: readonly string[], registry: string): Promise<void> {
  const [program = '', ...args] = command;
  const env = { ...process.env, REGISTRY: registry, PREFIX: name };
  const child = endsWithThis(spawn(program, args, { env, stdio: ['ignore', 'pipe', 'inherit'], timeout: LONGEST_MS }));
  const exited = once(child, 'exit');
  const results = new Map<string, string>();
  for await (const line of createInterface({ input: child.stdout })) {
    const [, result, scenario = '', why = ''] = /^(ok|FAIL|n\/a) ([\w-]+)(?:: (.*))?$/.exec(line) ?? [];
    if (result === 'ok') results.set(scenario, result);
    else if (result !== undefined) results.set(scenario, result === 'FAIL' ? `FAIL ${why}` : `n/a: ${why}`);
  }
  await exited;
  for (const [scenario, what] of Object.entries(SCENARIOS)) {
    const result = results.get(scenario) ?? 'FAIL without a result';
    if (result.startsWith('n/a')) console.log(`n/a ${name} ${what}${result.slice('n/a'.length)}`);
    else checks.check(`${name} ${what}`, result === 'ok' ? undefined : result);
  }
}

const checks = new Checks();
const broker = await Broker.start({ schemaRegistry: true });
try {
  const programs = (process.argv[2] ?? '').split('\n').map((line) => line.split(' '));
  const wanted = programs.filter(([name]) => (process.env['ONLY'] ?? name) === name);
  await Promise.all(wanted.map(([name = '', ...command]) => play(checks, name, command, broker.schemaRegistryUrl ?? '')));
} finally {
  await broker.stop();
}
checks.end();
