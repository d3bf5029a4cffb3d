/**
 * Compares a random cluster of Apache Kafka with a Blumfeld that has its profile.
 * `node build/compat/profile/main.js RELEASE JARS BROKERS`
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { groupBy } from '../../src/basics/grouped-by.ts';
import { runCommand } from '../../test/support/child-broker.ts';
import { Chance } from '../apache-kafka/differential/stream/chance.ts';
import { PASSWORD } from '../apache-kafka/differential/stream/user-client.ts';
import { loginFile, PLAIN_MODULE } from '../apache-kafka/secured-directory.ts';
import { Checks } from '../checks.ts';
import { ADMIN, APPLICATION, PREFIXES, randomCluster, USERS } from './random-cluster.ts';
import { administer, startRealCluster } from './real-cluster.ts';
import { Side } from './side.ts';
import { isOfApplication, play, randomSteps, type Step } from './steps.ts';

const [release = '', jars = '', brokers = '1'] = process.argv.slice(2);
const { SEED = 1, STEPS = 600 } = process.env;
const chance = new Chance(Number(SEED) * 100 + Math.round(Number(release) * 10));
const cluster = randomCluster(release, Number(brokers), chance);
const steps = randomSteps(cluster, Number(STEPS), chance);
const checks = new Checks();

type Members = Readonly<Record<string, unknown>>;
type ProfileJson = Members & Partial<Record<'settings' | 'topics' | 'unknown', Members>>;
type Answers = ReadonlyMap<Step, readonly string[]>;

/** The members in which the profile of a Blumfeld may differ from the one with which it has started. */
const ACCEPTED = [
  // A single broker keeps one replica.
  { path: /^(?:brokers|topics\..*\.replicationFactor)$/, applies: (side: Side) => side.servers.length < cluster.brokers },
  // `blumfeld cluster` has a dedicated controller, whose settings no broker shows.
  { path: /^unknown\.controllers$/, applies: (side: Side) => side.servers.length > 1 },
  // These releases show that such a setting is set, and Blumfeld does not. The gap then has another text.
  { path: /^unknown\.settings\.(?:super\.users|allow\.everyone\..*)$/, applies: () => release !== '4.4' },
];

const checkNone = (name: string, faults: readonly string[]): void =>
  checks.check(name, faults.length === 0 ? undefined : faults.join('\n'));

async function profileOf({ servers }: Side, user: string, folder: string): Promise<ProfileJson> {
  const login = loginFile(folder, user, 'PLAIN', `${PLAIN_MODULE} username="${user}" password="${PASSWORD}"`);
  const { code, stdout, stderr } = await runCommand(['profile', '--bootstrap-server', servers.join(), '--command-config', login])
    .ended;
  if (code !== 0) throw new Error(`blumfeld profile ended with ${code}: ${stderr}`);
  return JSON.parse(stdout) as ProfileJson;
}

/** The values of a JSON document by their paths. */
function leavesOf(value: unknown, path: readonly string[] = []): (readonly [string, string])[] {
  if (typeof value !== 'object' || value === null) return [[path.join('.'), String(value)]];
  return Object.entries(value).flatMap(([name, inner]) => leavesOf(inner, [...path, name]));
}

function profileDifferences(first: ProfileJson, second: ProfileJson, side: Side): readonly string[] {
  const theirs = new Map(leavesOf(first));
  const own = new Map(leavesOf(second));
  return [...new Set([...theirs.keys(), ...own.keys()])]
    .filter((path) => theirs.get(path) !== own.get(path) && !ACCEPTED.some((one) => one.path.test(path) && one.applies(side)))
    .map((path) => `${path}: Apache Kafka ${theirs.get(path)}, Blumfeld ${own.get(path)}`);
}

/** Returns one line for each kind of difference. Stops after `most` steps with a difference. */
async function answerDifferences(expected: Answers, side: Side, most = Infinity): Promise<readonly string[]> {
  const found: { readonly step: Step; readonly kind: string }[] = [];
  for (const [step, theirs] of expected) {
    const own = await play(step, cluster, side);
    const index = (own.length > theirs.length ? own : theirs).findIndex((_line, at) => own[at] !== theirs[at]);
    if (index >= 0) found.push({ step, kind: `${step.act.name}: Apache Kafka [${theirs[index]}], Blumfeld [${own[index]}]` });
    if (found.length >= most) break;
  }
  return Array.from(
    groupBy(found, ({ kind }) => kind),
    ([kind, all]) => `${all.length} times ${kind}, first ${JSON.stringify(all[0]?.step)}`,
  );
}

/** Resolves with the log of the Blumfeld. */
async function withBlumfeld(
  command: string,
  profile: ProfileJson | undefined,
  parent: string,
  work: (side: Side) => Promise<void>,
): Promise<string> {
  const folder = mkdtempSync(join(parent, 'blumfeld-'));
  const file = join(folder, 'profile.json');
  if (profile !== undefined) writeFileSync(file, JSON.stringify(profile));
  const users = USERS.flatMap((user) => ['--user', `${user}:${PASSWORD}`]);
  const places = ['--port', '0', '--no-control', '--data-dir', join(folder, 'data')];
  const child = runCommand([command, ...places, '--like', profile === undefined ? `kafka:${release}` : file, ...users]);
  const side = new Side(/ready on (\S+),/.exec(await child.ready)?.[1]?.split(',') ?? []);
  try {
    await work(await side.open());
  } finally {
    side.close();
    child.process.kill('SIGTERM');
  }
  return (await child.ended).stderr;
}

async function observeApacheKafka(folder: string) {
  const running = await startRealCluster(cluster, jars, join(folder, 'kafka'));
  const side = new Side(running.servers);
  try {
    await administer(cluster, await side.open());
    const whole = await profileOf(side, ADMIN, folder);
    const partial = await profileOf(side, APPLICATION, folder);
    const answers = new Map<Step, readonly string[]>();
    for (const step of steps) answers.set(step, await play(step, cluster, side));
    return { whole, partial, answers };
  } finally {
    side.close();
    await running.end();
  }
}

async function compareWhole(read: ProfileJson, answers: Answers, folder: string): Promise<void> {
  const unnamed = Object.keys(cluster.hidden).filter((name) => read.unknown?.[`settings.${name}`] === undefined);
  checkNone('the profile names the hidden settings as gaps', unnamed);
  const profile = { ...read, settings: { ...read.settings, ...cluster.hidden } };
  for (const command of cluster.brokers > 1 ? ['start', 'cluster'] : ['start'])
    await withBlumfeld(command, profile, folder, async (side) => {
      checkNone(`blumfeld ${command} has the same profile`, profileDifferences(read, await profileOf(side, ADMIN, folder), side));
      checkNone(`blumfeld ${command} gives the same answers`, await answerDifferences(answers, side));
    });
  const lacking = {
    'the profile': undefined,
    'its settings': { ...profile, settings: cluster.hidden },
    'its ACLs': { ...profile, acls: undefined, settings: read.settings ?? {} },
  };
  for (const [what, rest] of Object.entries(lacking))
    await withBlumfeld('start', rest, folder, async (side) => {
      const [first] = await answerDifferences(answers, side, 1);
      checks.check(`without ${what}, an answer differs`, first === undefined ? 'all answers are the same' : undefined);
    });
}

async function comparePartial(profile: ProfileJson, answers: Answers, folder: string): Promise<void> {
  const missing = cluster.topics.filter(({ name }) => name.startsWith(PREFIXES[0]) && profile.topics?.[name] === undefined);
  checkNone(
    "the application's profile has its topics",
    missing.map(({ name }) => name),
  );
  const own = new Map([...answers].filter(([step]) => isOfApplication(step)));
  const log = await withBlumfeld('start', profile, folder, async (side) => {
    const differences = own.size === 0 ? ['there is no such step; raise STEPS'] : await answerDifferences(own, side);
    checkNone(`it gives the same answers to the application's ${own.size} batches`, differences);
  });
  checks.check(
    'the start says that its ACLs are unknown',
    log.includes('rights are NOT checked') ? undefined : `the log is: ${log}`,
  );
}

console.log(`-- SEED=${SEED}: ${cluster.settings.map(({ name, value }) => `${name}=${value}`).join(' ')}`);
await checks.inFolder('the comparison', async (folder) => {
  const { whole, partial, answers } = await observeApacheKafka(folder);
  const lines = [...answers.values()].flat();
  const codes = groupBy(
    lines.flatMap((line) => /: ([A-Z_]+)$/.exec(line)?.[1] ?? []),
    (code) => code,
  );
  console.log(`-- ${lines.length} answers: ${Array.from(codes, ([code, { length }]) => `${length} ${code}`).join(', ')}`);
  await compareWhole(whole, answers, folder);
  await comparePartial(partial, answers, folder);
});
checks.end();
