/**
 * Sends random values of other serializers through `blumfeld produce` and `consume`. Each argument is a judge.
 * `JUDGE write SEED COUNT` prints a line for each value: the format, the bytes in base64 and the JSON, separated by tabs. `JUDGE
 * check SEED COUNT` reads Blumfeld's JSON for those bytes and Blumfeld's bytes for that JSON, and prints `ok` or the difference.
 */
import { Broker } from '../../src/library/broker.ts';
import { SEED } from '../../test/support/property.ts';
import { Checks } from '../checks.ts';
import { bytesIn, commandLines, judgeLines } from './programs.ts';

const COUNT = 500;

interface Value {
  readonly format: string;
  readonly base64: string;
  /** Empty if the format can only be read. */
  readonly json: string;
}

const checks = new Checks();

/** Returns the line for the judge for each value. */
async function converted(format: string, values: readonly Value[]): Promise<ReadonlyMap<Value, string>> {
  await using broker = await Broker.start({ port: 0, topics: { values: 1 } });
  const flags = ['values', '--json', '--value-format', format];
  const input = values.flatMap(({ base64, json }) => {
    const asBytes = `{"value":{"base64":"${base64}"}}\n`;
    return [asBytes, json === '' ? asBytes : `{"decoded":{"value":${json}}}\n`];
  });
  await commandLines(broker.bootstrapServers, ['produce', ...flags], input.join(''));
  const lines = await commandLines(broker.bootstrapServers, ['consume', ...flags]);
  return new Map(
    values.map((value, index) => {
      const [theirs = '', ours = ''] = lines.slice(2 * index);
      const decoded = /,"decoded":\{"value":(.*)\}\}$/s.exec(theirs)?.[1];
      return [value, `${decoded}\t${bytesIn(ours, 'value').toString('base64')}\n`];
    }),
  );
}

async function judged(judge: string): Promise<void> {
  const args = [String(SEED), String(COUNT)];
  const values = (await judgeLines(judge, ['write', ...args])).map((line): Value => {
    const [format = '', base64 = '', json = ''] = line.split('\t');
    return { format, base64, json };
  });
  const formats = new Set(values.map(({ format }) => format));
  const answers = new Map<Value, string>();
  for (const format of formats) {
    const own = values.filter((value) => value.format === format);
    for (const [value, line] of await converted(format, own)) answers.set(value, line);
  }
  const verdicts = await judgeLines(judge, ['check', ...args], values.map((value) => answers.get(value)).join(''));
  for (const format of formats) {
    const own = verdicts.filter((_, index) => values[index]?.format === format);
    const faults = own.length === COUNT ? own.filter((verdict) => verdict !== 'ok') : [`${own.length} values were judged`];
    checks.check(`${COUNT} values in ${format}`, faults.length === 0 ? undefined : faults.join('\n'));
  }
}

console.log(`SEED=${SEED}`);
for (const judge of process.argv.slice(2)) await judged(judge).catch((error: unknown) => checks.broke('a judge', error));
checks.end();
