/**
 * Finds the damaged logs that do not prevent Apache Kafka from starting. A single log can prevent the startup with the whole
 * directory. Therefore this code excludes logs and tries again, beginning with those that Apache Kafka's error message names, and
 * then by bisection.
 */
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Directory } from '../../brokers.ts';
import { told } from './damage.ts';
import { type Case, linesSaid, type Views, viewsOf } from './views.ts';

/** The maximum number of logs that are excluded by name before the bisection begins. */
const NAMED = 6;

const nameOf = ({ topic, partition }: Case): string => `${topic}-${partition}`;

/** Returns the message of Apache Kafka's fatal error, and those of its causes. */
function lastWords(said: readonly string[]): string[] {
  const first = said.findIndex((line) =>
    / ERROR (?:There was an error in one of the threads|Encountered \w+(?: \w+)? fault)/.test(line),
  );
  if (first < 0) return [];
  const end = said.findIndex((line, i) => i > first && line.startsWith('['));
  return said.slice(first, end < 0 ? said.length : end).filter((line) => !/^\s/.test(line));
}

/** Returns the log that caused the fatal error, if the message names one. */
function culpritOf(words: readonly string[], cases: readonly Case[]): Case | undefined {
  return cases.find((one) => {
    const names = [`/${nameOf(one)}/`, `partition=${nameOf(one)},`, `partition=${nameOf(one)}]`];
    return words.some((line) => names.some((name) => line.includes(name)));
  });
}

/** Creates the directory with damage only in the logs `damaged`. All other logs are copies of partition 0 of their topic. */
function layOut(data: string, from: string, all: readonly Case[], damaged: readonly Case[]): void {
  rmSync(data, { recursive: true, force: true });
  cpSync(from, data, { recursive: true });
  for (const one of all) {
    if (one.damage === undefined || damaged.includes(one)) continue;
    const log = join(data, nameOf(one));
    rmSync(log, { recursive: true });
    cpSync(join(from, `${one.topic}-0`), log, { recursive: true });
  }
}

/**
 * Returns what clients of Apache Kafka see of the logs in the directory `from`. Uses copies of the directory at `data`. The
 * result is missing for logs that prevent Apache Kafka from starting.
 */
export async function viewsOfApacheKafka(
  place: Directory,
  jars: string,
  from: string,
  data: string,
  all: readonly Case[],
): Promise<Views> {
  let named = 0;
  const open = async (cases: readonly Case[]): Promise<Views> => {
    layOut(data, from, all, cases);
    try {
      return await viewsOf(place, 'Apache Kafka', jars, data, cases);
    } catch (error) {
      const damaged = cases.filter(({ damage }) => damage !== undefined);
      if (damaged.length === 0) throw error;
      const words = lastWords(linesSaid(place));
      const why = words[1] ?? words[0] ?? String(error);
      let culprit = damaged[0];
      if (damaged.length !== 1) culprit = named++ < NAMED ? culpritOf(words, damaged) : undefined;
      if (culprit?.damage === undefined) {
        console.log(`# Apache Kafka does not start with one of ${damaged.length} logs, and does not name it: ${why}`);
        const middle = cases.length >> 1;
        return new Map([...(await open(cases.slice(0, middle))), ...(await open(cases.slice(middle)))]);
      }
      console.log(`# Apache Kafka does not start with ${nameOf(culprit)}, ${told(culprit.damage)}: ${why}`);
      return open(cases.filter((one) => one !== culprit));
    }
  };
  return open(all);
}
