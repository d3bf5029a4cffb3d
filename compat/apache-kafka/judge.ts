/**
 * Starts Apache Kafka and Blumfeld, and compares their responses.
 * If COMPAT_PART is `ci`, it runs the short form.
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
    // Nothing reads the data again, and Apache Kafka takes long to close thousands of logs.
    await Promise.all([kafka.kill(), blumfeld.stop()]);
    removeFolder(folder);
  }
}

const jars = jarsOf('broker');
const given = process.argv.slice(2);
// The whole form starts new brokers for the streams, because the topics that all cases leave behind slow down each request.
const WHOLE = [
  ['--part', 'cases'],
  ['--part', 'streams'],
];
const SHORT = [['--short', '--requests', '1200']];
const form = process.env['COMPAT_PART'] === 'ci' ? SHORT : WHOLE;

for (const args of given.length > 0 ? [given] : form) {
  const code = await judge(jars, args);
  if (code !== 0) process.exitCode = code;
}
