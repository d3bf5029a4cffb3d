/** Parses metrics in Prometheus's text format, and is as strict as Prometheus. */
import type { Broker } from '../../src/library/broker.ts';

export interface Sample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

const COMMENT = /^# (?:HELP [a-zA-Z_:][\w:]* .*|TYPE [a-zA-Z_:][\w:]* (?:counter|gauge|summary|untyped))$/;
const SAMPLE = /^([a-zA-Z_:][\w:]*)(?:\{((?:[a-zA-Z_]\w*="(?:[^"\\]|\\[\\n"])*",?)*)\})? (\S+)$/;
const LABEL = /([a-zA-Z_]\w*)="((?:[^"\\]|\\[\\n"])*)"/g;

const UNESCAPED: Readonly<Record<string, string>> = { n: '\n', '"': '"', '\\': '\\' };

export function samplesOf(text: string): readonly Sample[] {
  if (!text.endsWith('\n')) throw new Error('the last line does not end');
  const seen = new Set<string>();
  return text
    .split('\n')
    .slice(0, -1)
    .flatMap((line) => {
      if (COMMENT.test(line)) return [];
      const match = SAMPLE.exec(line);
      if (match === null) throw new Error(`no sample: ${line}`);
      const [, name = '', labels = '', value = ''] = match;
      const series = `${name}{${labels}}`;
      if (seen.has(series)) throw new Error(`twice: ${line}`);
      seen.add(series);
      const pairs = [...labels.matchAll(LABEL)].map(([, key = '', escaped = '']): [string, string] => [
        key,
        escaped.replaceAll(/\\(.)/g, (_all, letter: string) => UNESCAPED[letter] ?? ''),
      ]);
      return [{ name, labels: Object.fromEntries(pairs), value: Number(value.replace('Inf', 'Infinity')) }];
    });
}

export async function scrapeText(broker: Broker, accept?: string): Promise<string> {
  const { chunks } = await (await broker.laboratory).scrape(accept);
  return [...chunks].join('');
}

export const scrape = async (broker: Broker): Promise<readonly Sample[]> => samplesOf(await scrapeText(broker));

/** Returns the value of the sample with this name and at least these labels. There must be exactly one. */
export function valueOf(samples: readonly Sample[], name: string, labels: Readonly<Record<string, string>> = {}): number {
  const found = samples.filter(
    (sample) => sample.name === name && Object.entries(labels).every(([label, value]) => sample.labels[label] === value),
  );
  if (found.length !== 1) throw new Error(`${found.length} samples of ${name} ${JSON.stringify(labels)}`);
  return found[0]?.value ?? Number.NaN;
}
