/**
 * Runs the same cases against Apache Kafka and Blumfeld, and compares the responses field by field.
 *
 * `node build/compat/apache-kafka/differential/main.js --kafka HOST:PORT [--blumfeld HOST:PORT] [--only TEXT] [--show]
 * [--part cases|streams] [--short] [--requests N]`. If there is no `--blumfeld`, only checks that the cases are valid. Each check
 * is a case in one version, a stored stream, or a request in a random stream. SEED replays random streams. `--only` disables
 * them. `--short` runs each case in one version. The last line is `N passed, N failed`.
 */
import { randomBytes } from 'node:crypto';
import { parseArgs } from 'node:util';
import type { Case } from './case.ts';
import { CONFIG_CASES } from './cases/configs.ts';
import { CONSUMER_GROUP_CASES } from './cases/consumer-groups.ts';
import { changeLevels, FEATURE_CASES, type Updates } from './cases/features.ts';
import { FRAME_CASES } from './cases/frames.ts';
import { GROUP_CASES } from './cases/groups.ts';
import { LOGGER_CASES } from './cases/loggers.ts';
import { QUORUM_CASES } from './cases/quorum.ts';
import { QUOTA_CASES } from './cases/quotas.ts';
import { RECORD_CASES } from './cases/records.ts';
import { SHARE_GROUP_CASES } from './cases/share-groups.ts';
import { TIMEOUT_CASES } from './cases/timeouts.ts';
import { TOPIC_CASES } from './cases/topics.ts';
import { TRANSACTION_CASES } from './cases/transactions.ts';
import { faultsOfCase, runCase } from './outcome.ts';
import { USER_CASES } from './cases/users.ts';
import { type Address, address } from '../../../test/support/plain-client.ts';
import { seedOfTree } from '../../../test/support/seed.ts';
import { Conversation, newestVersion, type Run } from './conversation.ts';
import type { Brokers } from './stream/play.ts';
import { playKept, playStreams } from './stream/streams.ts';
import { warmUp } from './warm-up.ts';

const CASES: readonly Case[] = [
  ...FRAME_CASES,
  ...TOPIC_CASES,
  ...TIMEOUT_CASES,
  ...CONFIG_CASES,
  ...LOGGER_CASES,
  ...RECORD_CASES,
  ...GROUP_CASES,
  ...CONSUMER_GROUP_CASES,
  ...SHARE_GROUP_CASES,
  ...TRANSACTION_CASES,
  ...FEATURE_CASES,
  ...QUORUM_CASES,
  ...USER_CASES,
  ...QUOTA_CASES,
];

const { values: options } = parseArgs({
  options: {
    kafka: { type: 'string' },
    blumfeld: { type: 'string' },
    only: { type: 'string' },
    part: { type: 'string' },
    short: { type: 'boolean', default: false },
    requests: { type: 'string', default: '10000' },
    lines: { type: 'string', default: '12' },
    show: { type: 'boolean', default: false },
  },
});

interface Level {
  readonly update: Updates[0];
  /** The API versions that clients use at this feature level. */
  readonly newest: NonNullable<Run['newest']>;
}

/**
 * The levels of transaction.version at which the cases about transactions run again. At level 1, clients use the newest API
 * versions, as they do at level 2.
 */
const TRANSACTION_LEVELS: readonly Level[] = [
  { update: ['transaction.version', 1, 2], newest: {} },
  { update: ['transaction.version', 0, 2], newest: { produce: 11, addPartitionsToTxn: 3, endTxn: 4, txnOffsetCommit: 4 } },
];
const HIGHEST_LEVEL: Updates[0] = ['transaction.version', 2];

async function changeLevel(to: Address, run: Run, level: Updates[0]): Promise<void> {
  const x = new Conversation(to, run, 'updateFeatures', 2, 'levels');
  try {
    await changeLevels(x, [level]);
  } finally {
    x.close();
  }
}

interface Check {
  readonly one: Case;
  readonly version: number;
  readonly label: string;
  /** If set, the case runs at this feature level instead of the default. */
  readonly level?: Level;
}

const nameOf = (level?: Level): string => (level === undefined ? '' : ` at ${level.update[0]} ${level.update[1]}`);

/** The number of cases that run at the same time. They are independent, and mostly wait for responses. */
const ABREAST = 8;

async function main(): Promise<void> {
  const kafka = options.kafka === undefined ? undefined : address(options.kafka);
  const blumfeld = options.blumfeld === undefined ? undefined : address(options.blumfeld);
  const [first, second] = kafka === undefined ? [blumfeld, undefined] : [kafka, blumfeld];
  if (first === undefined) throw new Error('name a broker: --kafka HOST:PORT, --blumfeld HOST:PORT, or both');
  const run: Run = { prefix: `d${randomBytes(3).toString('hex')}`, timestamp: Date.now() - 60_000 };
  const only = options.only ?? '';
  const { part } = options;
  if (part !== undefined && part !== 'cases' && part !== 'streams') throw new Error(`--part is ${part}: give cases or streams`);
  // The tree chooses the versions, so that a failure repeats while it is mended, and other commits check other versions.
  const rotation = options.short ? seedOfTree() : undefined;
  if (rotation !== undefined)
    console.log('Short form: each case runs in only one of its versions, which the committed tree selects.');
  let passed = 0;
  let failed = 0;
  await Promise.all([first, second].map(async (broker) => broker !== undefined && (await warmUp(broker, run))));

  const check = async ({ one, version, label, level }: Check): Promise<void> => {
    const playing: Run = level === undefined ? run : { ...run, newest: level.newest };
    const title = `${one.api}: ${one.name}`;
    const [expected, actual] = await Promise.all([
      runCase(first, playing, one, version, label),
      second === undefined ? undefined : runCase(second, playing, one, version, label),
    ]);
    if (options.show) console.log(`${title} v${version}: ${JSON.stringify(expected.answers)}`);
    const found = faultsOfCase(one, expected, actual ?? expected);
    if (found.length === 0) {
      passed++;
      return;
    }
    failed++;
    console.log(`not ok ${title}, version ${version}${nameOf(level)}`);
    const shown = Number(options.lines);
    for (const line of found.slice(0, shown)) console.log(`    ${line.replaceAll(`${run.prefix}-`, '')}`);
    if (found.length > shown) console.log(`    and ${found.length - shown} more`);
  };

  const checksOf = (cases: readonly Case[], level?: Level): readonly Check[] =>
    cases.flatMap((one, index) => {
      const to = Math.min(one.to, newestVersion({ ...run, ...(level === undefined ? {} : { newest: level.newest }) }, one.api));
      const count = `${one.api}: ${one.name}${nameOf(level)}`.includes(only) ? Math.max(0, to - one.from + 1) : 0;
      const label = `${level === undefined ? '' : `tv${level.update[1]}-`}${index}`;
      const checks = Array.from({ length: count }, (_, i) => ({ one, version: one.from + i, label, ...(level && { level }) }));
      return rotation === undefined ? checks : checks.filter((_, i) => i === (rotation + index) % count);
    });
  const checkAll = async (waiting: readonly Check[]): Promise<void> => {
    const next = waiting.filter(({ one }) => one.alone !== true).values();
    await Promise.all(
      Array.from({ length: ABREAST }, async () => {
        for (const one of next) await check(one);
      }),
    );
    for (const one of waiting) if (one.one.alone === true) await check(one);
  };
  const changeAll = (update: Updates[0]): Promise<unknown> =>
    Promise.all([first, second].map(async (broker) => broker !== undefined && (await changeLevel(broker, run, update))));
  if (part !== 'streams') {
    await checkAll(checksOf(CASES));
    for (const level of TRANSACTION_LEVELS) {
      const checks = checksOf(TRANSACTION_CASES, level);
      if (checks.length === 0) continue;
      await changeAll(level.update);
      await checkAll(checks);
    }
    if (TRANSACTION_LEVELS.some((level) => checksOf(TRANSACTION_CASES, level).length > 0)) await changeAll(HIGHEST_LEVEL);
  }
  if (second !== undefined && only === '' && part !== 'cases') {
    const brokers: Brokers = { kafka: first, blumfeld: second };
    const kept = await playKept(brokers);
    const streams = await playStreams(brokers, { requests: Number(options.requests) });
    const transactions = await playStreams(brokers, { requests: Number(options.requests) / 2, transactions: true });
    const shares = await playStreams(brokers, { requests: Number(options.requests) / 5, shares: true });
    passed += kept.passed + streams.compared + transactions.compared + shares.compared;
    failed += kept.failed + streams.failed + transactions.failed + shares.failed;
  }
  console.log(`${passed} passed, ${failed} failed`);
  process.exitCode = failed === 0 ? 0 : 1;
}

await main();
