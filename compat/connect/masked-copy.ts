/** Runs `blumfeld copy` with masks between the two halves of Envelopes.java. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { runClient } from '../../test/support/client-command.ts';
import { SEED } from '../../test/support/property.ts';
import { startBlumfeld } from '../brokers.ts';

export const ENVELOPE_TOPIC = 'envelopes';
export const ENVELOPE_COUNT = 500;

const JVM_FLAGS = ['-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'];

/** Rejects with the judge's reason. `folder` is for the source's data, and `target` is a broker's address. */
export async function copyEnvelopesWithMasks(classPath: string, folder: string, target: string): Promise<boolean> {
  const runJudge = (...args: string[]) =>
    promisify(execFile)(
      'java',
      [...JVM_FLAGS, '-cp', classPath, 'Envelopes', ...args, ENVELOPE_TOPIC, `${ENVELOPE_COUNT}`, `${SEED}`],
      { timeout: 150_000 },
    );

  console.log(`SEED=${SEED}`);
  process.env['BLUMFELD_MASK_KEY'] = String(SEED);
  const source = await startBlumfeld(folder);
  try {
    await runJudge('write', source.address);
    const masks = ['value.payload.id', 'value.payload.after.id'].flatMap((path) => ['--mask-all-except', path]);
    const copy = await runClient(target, [
      'copy',
      '--from',
      source.address,
      '--topic',
      ENVELOPE_TOPIC,
      '--since',
      'beginning',
      ...masks,
    ]);
    if (!copy.stdout.includes(`Copied ${ENVELOPE_COUNT} records`)) throw new Error(copy.stderr);

    console.log((await runJudge('check', target)).stdout.trim());
    return copy.stderr.includes('names in value.schema stay readable');
  } finally {
    await source.stop();
  }
}
