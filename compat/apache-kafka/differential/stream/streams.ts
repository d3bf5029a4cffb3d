/**
 * Runs random streams, a few at a time, until enough requests have been compared. A stream with a difference is repeated. If the
 * difference occurs again, the stream is reduced to the fewest requests that show it. They are printed with the seed, and the run
 * fails. If the difference does not occur again, it is only reported.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SEED } from '../../../../test/support/property.ts';
import { generate, generateAsUser, generateGroups, generateShares, generateTransactions, STREAM_APIS } from './generate.ts';
import { type Brokers, type Difference, Play } from './play.ts';
import type { StreamRequest } from './request.ts';
import { shrink } from './shrink.ts';
import { USERS } from './user-client.ts';

const LENGTH = 120;
const ABREAST = 4;
const SHRUNK = 8;

export interface StreamOptions {
  readonly requests: number;
  readonly seed?: number;
  /** The folder in which reduced streams are saved. */
  readonly keep?: string;
  /** Runs streams about transactions. */
  readonly transactions?: boolean;
  /** Runs streams about consumer groups. */
  readonly groups?: boolean;
  /** Runs streams about share groups. */
  readonly shares?: boolean;
  /** Runs streams of requests by users whose ACLs change. */
  readonly users?: boolean;
  /** The maximum number of different failures to reduce and to print in full. */
  readonly shrunk?: number;
}

let plays = 0;
const replay = async (
  brokers: Brokers,
  requests: readonly StreamRequest[],
  timestamp: number,
  asUser = false,
): Promise<readonly Difference[]> => {
  const user = asUser ? `u${plays % USERS}` : undefined;
  const play = new Play(brokers, `s${process.pid}-${plays++}-`, timestamp, user);
  await play.run(requests);
  return play.differences;
};

/** Contains reduced streams that have failed in the past. */
const KEPT = 'compat/apache-kafka/differential/regressions';

/** Runs every stored stream again. */
export async function playKept(brokers: Brokers): Promise<{ readonly passed: number; readonly failed: number }> {
  let passed = 0;
  let failed = 0;
  for (const file of readdirSync(KEPT).filter((name) => name.endsWith('.json'))) {
    const requests = JSON.parse(readFileSync(join(KEPT, file), 'utf8')) as readonly StreamRequest[];
    const differences = await replay(brokers, requests, Date.now() - 60_000);
    if (differences.length === 0) passed++;
    else failed++;
    for (const { index, lines } of differences)
      console.log(`not ok ${file}, request ${index}\n    ${lines.slice(0, 6).join('\n    ')}`);
  }
  return { passed, failed };
}

export async function playStreams(
  brokers: Brokers,
  o: StreamOptions,
): Promise<{ readonly compared: number; readonly failed: number }> {
  const seed = o.seed ?? SEED;
  const focus = [
    { isSelected: o.transactions, subject: 'transactions', generate: generateTransactions },
    { isSelected: o.groups, subject: 'consumer groups', generate: generateGroups },
    { isSelected: o.shares, subject: 'share groups', generate: generateShares },
  ].find(({ isSelected }) => isSelected === true);
  const special = focus?.generate ?? generate;
  const make = o.users === true ? generateAsUser : special;
  const timestamp = Date.now() - 60_000;
  const began = Date.now();
  const all = `requests to ${STREAM_APIS.length} APIs`;
  const subject = focus === undefined ? all : `requests about ${focus.subject}`;
  const what = o.users === true ? `${all} by users with ACLs` : subject;
  console.log(`random streams of ${what} from seed ${seed}`);
  const found = new Map<string, { readonly difference: Difference; readonly stream: number; times: number }>();
  const asked = new Map<string, number>();
  const streams = Math.ceil(o.requests / LENGTH);
  let compared = 0;
  let next = 0;
  await Promise.all(
    Array.from({ length: ABREAST }, async () => {
      while (next < streams) {
        const stream = next++;
        const requests = make(seed + stream, LENGTH);
        for (const difference of await replay(brokers, requests, timestamp, o.users)) {
          const known = found.get(difference.signature);
          if (known === undefined) found.set(difference.signature, { difference, stream, times: 1 });
          else known.times++;
        }
        compared += requests.length;
        for (const { api, version } of requests) asked.set(`${api} ${version}`, (asked.get(`${api} ${version}`) ?? 0) + 1);
      }
    }),
  );
  console.log(
    `${compared} requests compared, ${asked.size} versions of APIs, ${found.size} kinds of difference, ${Math.round((Date.now() - began) / 1000)} s`,
  );
  const shrunk = o.shrunk ?? SHRUNK;
  let failed = 0;
  for (const [signature, { difference, stream, times }] of found) {
    const requests = make(seed + stream, LENGTH);
    const shows = async (some: readonly StreamRequest[]): Promise<Difference | undefined> =>
      (await replay(brokers, some, timestamp, o.users)).find((one) => one.signature === signature);
    const upTo = requests.slice(0, difference.index + 2);
    const again = failed < shrunk ? await shows(upTo) : difference;
    if (again === undefined) {
      console.log(`passing: seen once and not again, seed ${seed + stream}, request ${difference.index}: ${signature}`);
      continue;
    }
    failed++;
    console.log(
      `not ok stream of seed ${seed + stream}, request ${difference.index}, ${times} times: ${difference.request.api} v${difference.request.version}`,
    );
    for (const line of again.lines.slice(0, 6)) console.log(`    ${line}`);
    if (failed > shrunk) {
      console.log(`    ${JSON.stringify(difference.request)}`);
      continue;
    }
    const least = await shrink(upTo, async (some) => (await shows(some)) !== undefined);
    for (const request of least) console.log(`    ${JSON.stringify(request)}`);
    if (o.keep !== undefined) {
      mkdirSync(o.keep, { recursive: true });
      writeFileSync(
        join(o.keep, `${difference.request.api}-${seed + stream}-${difference.index}.json`),
        `${JSON.stringify(least, null, 1)}\n`,
      );
    }
  }
  return { compared, failed };
}
