/**
 * Runs a Kafka Streams program against a broker, once with each group protocol. If the program prints the line `kill the broker`,
 * the broker is killed and restarted. The program then receives a line.
 * `node build/compat/streams/main.js COMMAND ...`
 * By default, the broker is Blumfeld. APACHE_KAFKA=JARS starts Apache Kafka instead, and BOOTSTRAP uses an existing broker.
 * PROTOCOL selects a single protocol. The last line is `N passed, N failed`.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { endsWithThis } from '../../test/support/own-children.ts';
import { type CrashingBroker, startedIn } from './crashing-broker.ts';

const PROTOCOLS = ['classic', 'streams'];

async function counted(
  command: readonly string[],
  broker: CrashingBroker,
  protocol: string,
): Promise<{ passed: number; failed: number }> {
  const [program = '', ...args] = command;
  const prefix = `${protocol}-${process.pid}-${Date.now().toString(36)}`;
  const env = { ...process.env, BOOTSTRAP: broker.address, PREFIX: prefix, PROTOCOL: protocol };
  const child = endsWithThis(spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'], env }));
  await once(child, 'spawn');
  const exited = once(child, 'exit') as Promise<[number | null]>;
  let passed = 0;
  let failed = 0;
  for await (const line of createInterface({ input: child.stdout })) {
    if (line === 'kill the broker') {
      await broker.crash();
      child.stdin.write('it is there again\n');
      continue;
    }
    console.log(line);
    if (line.startsWith('ok ')) passed++;
    if (line.startsWith('not ok ')) failed++;
  }
  const [code] = await exited;
  return { passed, failed: code === 0 || failed > 0 ? failed : 1 };
}

const folder = temporaryFolder('streams');
const broker = await startedIn(folder);
try {
  let passed = 0;
  let failed = 0;
  for (const protocol of process.env['PROTOCOL']?.split(',') ?? PROTOCOLS) {
    const counts = await counted(process.argv.slice(2), broker, protocol);
    passed += counts.passed;
    failed += counts.failed;
  }
  console.log(`${passed} passed, ${failed} failed`);
  process.exitCode = failed === 0 ? 0 : 1;
} finally {
  await broker.stop();
  removeFolder(folder);
}
