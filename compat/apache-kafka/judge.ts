/**
 * Starts Apache Kafka and Blumfeld, and compares their responses.
 * `node build/compat/apache-kafka/judge.js [ARGUMENTS OF differential/main]`
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { startApacheKafka, startBlumfeld } from '../brokers.ts';
import { jarsOf } from './java.ts';

const COMPARE = fileURLToPath(new URL('differential/main.js', import.meta.url));

async function judge(jars: string, more: readonly string[]): Promise<number> {
  const folder = temporaryFolder('judge');
  const [kafka, blumfeld] = await Promise.all([
    startApacheKafka(join(folder, 'kafka'), jars),
    startBlumfeld(join(folder, 'blumfeld'), ['node.id=1']),
  ]);
  try {
    const child = spawn(process.execPath, [COMPARE, '--kafka', kafka.address, '--blumfeld', blumfeld.address, ...more], {
      stdio: 'inherit',
    });
    const [code] = (await once(child, 'exit')) as [number | null];
    return code ?? 1;
  } finally {
    await Promise.all([kafka.stop(), blumfeld.stop()]);
    removeFolder(folder);
  }
}

const jars = jarsOf('broker');
const more = process.argv.slice(2);
process.exitCode = await judge(jars, more);
