/** Runs `blumfeld copy` with masks between the two halves of Envelopes.java and of Events.java. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { runClient } from '../../test/support/client-command.ts';
import { SEED } from '../../test/support/property.ts';
import { startBlumfeld } from '../brokers.ts';

export const ENVELOPE_TOPIC = 'envelopes';
export const ENVELOPE_COUNT = 500;

const JVM_FLAGS = ['-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'];

interface JudgedCopy {
  readonly judge: string;
  readonly judgeArgs: readonly string[];
  readonly flagsByTopic: Readonly<Record<string, readonly string[]>>;
}

const except = (...paths: string[]): string[] => paths.flatMap((path) => ['--mask-all-except', path]);

/** Rejects with the judge's reason. `folder` is for the source's data, and `target` is a broker's address. */
async function judgeCopy(classPath: string, folder: string, target: string, { judge, judgeArgs, flagsByTopic }: JudgedCopy) {
  const runJudge = (...args: string[]) =>
    promisify(execFile)('java', [...JVM_FLAGS, '-cp', classPath, judge, ...args, ...judgeArgs], { timeout: 150_000 });

  process.env['BLUMFELD_MASK_KEY'] = String(SEED);
  const source = await startBlumfeld(folder);
  try {
    await runJudge('write', source.address);
    for (const [topic, flags] of Object.entries(flagsByTopic)) {
      const { code, stderr } = await runClient(target, [
        'copy',
        '--from',
        source.address,
        '--topic',
        topic,
        '--since',
        'beginning',
        ...flags,
      ]);
      if (code !== 0) throw new Error(stderr);
    }

    console.log((await runJudge('check', target)).stdout.trim());
    return true;
  } finally {
    await source.stop();
  }
}

export function copyEnvelopesWithMasks(classPath: string, folder: string, target: string): Promise<boolean> {
  console.log(`SEED=${SEED}`);
  const flags = [...except('value.payload.id', 'value.payload.after.id', 'value.payload.op'), '--mask', 'key'];
  const judgeArgs = [ENVELOPE_TOPIC, `${ENVELOPE_COUNT}`, `${SEED}`];
  return judgeCopy(classPath, folder, target, { judge: 'Envelopes', judgeArgs, flagsByTopic: { [ENVELOPE_TOPIC]: flags } });
}

export function copyEventsWithMasks(classPath: string, folder: string, target: string): Promise<boolean> {
  const [command = ''] = /^blumfeld copy .*shop\.orders[^`]*/m.exec(readFileSync('docs/command.md', 'utf8')) ?? [];
  const attributes = ['specversion', 'id', 'source', 'type'];
  const flagsByTopic = {
    'shop.orders': command.match(/--(?:mask\S*|pseudonym) \S+/g)?.flatMap((flag) => flag.split(' ')) ?? [],
    binary: except('header.content-type', 'value.id', ...attributes.map((name) => `header.ce_${name}`)),
    structured: except('header.content-type', 'value.data.id', ...attributes.map((name) => `value.${name}`)),
  };
  return judgeCopy(classPath, folder, target, { judge: 'Events', judgeArgs: [], flagsByTopic });
}
