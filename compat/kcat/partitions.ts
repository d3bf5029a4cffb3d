/** kcat judges the partitions that `blumfeld produce` chooses for random keys. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { useCommandBroker } from '../../test/support/command-broker.ts';

const SEED = process.env['SEED'] ?? '1';
const KEY_COUNT = 1000;

/** Any bytes except the two separators, with one character for each. */
const KEYS = Array.from({ length: KEY_COUNT }, (_unused, index) => {
  const bytes = createHash('sha512').update(`${SEED} ${index}`).digest();
  return `${index}-${bytes.toString('latin1', 0, index % 64).replaceAll(/[\n:]/g, '')}`;
});
const buildLines = (suffix: string): Buffer => Buffer.from(KEYS.map((key) => `${key}${suffix}\n`).join(''), 'latin1');

describe(`blumfeld produce beside kcat (SEED=${SEED})`, () => {
  const { getBroker, run, runQuietly } = useCommandBroker();

  async function runKcat(args: readonly string[], input?: Buffer): Promise<string> {
    const result = promisify(execFile)('kcat', ['-b', getBroker().bootstrapServers, ...args], { encoding: 'latin1' });
    result.child.stdin?.end(input);
    return (await result).stdout;
  }

  for (const partitionCount of [4, 7, 30])
    it(`writes records and tombstones where kcat has put their keys, in ${partitionCount} partitions`, async () => {
      const topic = `keys-${partitionCount}`;
      await runQuietly(`topic create ${topic}:${partitionCount}`);
      await runKcat(['-P', '-t', topic, '-K', ':'], buildLines(':1'));
      // Compaction would remove the records that this test compares.
      const { stderr } = await run(`produce ${topic} --raw --tombstone`, buildLines(''));
      expect(stderr).to.match(/^[^\n]*cleanup\.policy=delete[^\n]*\n$/);
      await runQuietly(`produce ${topic} --raw --partitioner librdkafka --key-separator :`, buildLines(':22'));

      const lines = (await runKcat(['-C', '-e', '-t', topic, '-f', '%S:%p %k\\n'])).split('\n');
      const listPlaces = (valueLength: number): string[] =>
        lines
          .filter((line) => line.startsWith(`${valueLength}:`))
          .map((line) => line.slice(line.indexOf(':')))
          .toSorted();
      expect(listPlaces(1)).to.have.length(KEY_COUNT);
      expect(listPlaces(-1)).to.deep.equal(listPlaces(1));
      expect(listPlaces(2)).to.deep.equal(listPlaces(1));
    });
});
