/**
 * Compares delegation tokens on Apache Kafka and Blumfeld: the responses to several SASL users in every version of every API,
 * authentication with tokens, and the exit codes and output of the tool.
 */
import { join } from 'node:path';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { plainToken } from '../../test/support/sasl-tokens.ts';
import { type Broker, type BrokerName, startBroker } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { loginFile, passwordOf, SCRAM_MODULE, securedDirectory } from './secured-directory.ts';
import { comparableLines } from './tool-output.ts';
import { startToolServer, type ToolServer } from './tool-server.ts';
import { lastAnswer } from '../until.ts';
import { jarsOf } from './java.ts';

const TOOL = 'org.apache.kafka.tools.DelegationTokenCommand';
const USERS = ['alice', 'bob', 'carol'] as const;
type User = (typeof USERS)[number];

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const START_MS = 240_000;
const PATIENCE_MS = 60_000;

const checks = new Checks();

type Answer = Readonly<Record<string, unknown>>;

/** One of the two brokers, with a SASL listener, and the tokens that this broker has returned. */
class Side {
  readonly broker: Broker;
  readonly folder: string;
  readonly address: string;
  readonly #clients = new Map<User, PlainClient>();
  /** The tokens in the order of their creation. */
  readonly tokens: { readonly tokenId: string; readonly hmac: Buffer }[] = [];

  private constructor(broker: Broker, folder: string, address: string) {
    this.broker = broker;
    this.folder = folder;
    this.address = address;
  }

  static async start(name: BrokerName, parent: string, jars: string, more: readonly string[]): Promise<Side> {
    const folder = join(parent, name.replace(' ', '-'));
    const directory = await securedDirectory(folder, USERS, more);
    const broker = await startBroker({ ...directory, patienceMs: START_MS }, name, jars);
    return new Side(broker, folder, directory.forUsers);
  }

  async ask<N extends ApiName>(user: User, name: N, version: number, draft: ApiTypes[N]['requestDraft']): Promise<Answer> {
    const client = this.#clients.get(user) ?? (await this.#login(user));
    const answer: unknown = await client.call(name, draft, version, 'tokens');
    return answer as Answer;
  }

  async #login(user: User): Promise<PlainClient> {
    const client = new PlainClient(address(this.address));
    this.#clients.set(user, client);
    await client.call('saslHandshake', { mechanism: 'PLAIN' }, 1, 'tokens');
    const { errorCode } = await client.call('saslAuthenticate', { authBytes: plainToken(user, passwordOf(user)) }, 2, 'tokens');
    if (errorCode !== 0) throw new Error(`${user} cannot log in: ${errorCode}`);
    return client;
  }

  async stop(): Promise<void> {
    for (const client of this.#clients.values()) client.close();
    await this.broker.stop();
  }
}

interface Question<N extends ApiName = ApiName> {
  readonly title: string;
  readonly user: User;
  readonly name: N;
  readonly version: number;
  readonly draft: (side: Side) => ApiTypes[N]['requestDraft'];
}

const principals = (...names: readonly string[]) => names.map((principalName) => ({ principalType: 'User', principalName }));
const hmacOf = (side: Side, index: number): Buffer => side.tokens[index]?.hmac ?? Buffer.from('none');

function question<N extends ApiName>(
  title: string,
  user: User,
  name: N,
  version: number,
  draft: Question<N>['draft'] | ApiTypes[N]['requestDraft'],
): Question {
  return { title, user, name, version, draft: typeof draft === 'function' ? draft : () => draft };
}

/** There is no authorizer, so every user may describe all tokens. */
const EVERYTHING = question('describe everything', 'alice', 'describeDelegationToken', 3, { owners: null });

function questions(): readonly Question[] {
  const created = [1, 2, 3].map((version) =>
    question(`create, version ${version}`, 'alice', 'createDelegationToken', version, {
      renewers: principals('bob'),
      maxLifetimeMs: -1,
    }),
  );
  const create = (title: string, over: Partial<ApiTypes['createDelegationToken']['requestDraft']>): Question =>
    question(`create ${title}`, 'alice', 'createDelegationToken', 3, { renewers: [], maxLifetimeMs: -1, ...over });
  const change = (title: string, user: User, index: number, periodMs: number, version = 2): readonly Question[] => [
    question(`renew ${title}, version ${version}`, user, 'renewDelegationToken', version, (side) => ({
      hmac: hmacOf(side, index),
      renewPeriodMs: periodMs,
    })),
    question(`expire ${title}, version ${version}`, user, 'expireDelegationToken', version, (side) => ({
      hmac: hmacOf(side, index),
      expiryTimePeriodMs: periodMs,
    })),
  ];
  const describe = (user: User, asked: readonly string[] | null, version = 3): Question =>
    question(
      `describe ${asked?.join(' and ') ?? 'all'} as ${user}, version ${version}`,
      user,
      'describeDelegationToken',
      version,
      {
        owners: asked === null ? null : principals(...asked),
      },
    );
  return [
    describe('alice', null),
    ...created,
    create('for a short time', { maxLifetimeMs: 5 * DAY_MS }),
    create('for longer than allowed', { maxLifetimeMs: 50 * DAY_MS }),
    create('for another owner', { ownerPrincipalType: 'User', ownerPrincipalName: 'bob' }),
    create('for a group', { ownerPrincipalType: 'Group', ownerPrincipalName: 'g' }),
    create('for an owner without a name', { ownerPrincipalType: 'User', ownerPrincipalName: '' }),
    create('for an owner without a type', { ownerPrincipalType: null, ownerPrincipalName: 'bob' }),
    create('with a group as renewer', { renewers: [{ principalType: 'Group', principalName: 'g' }] }),
    create('with a name with colons', { renewers: principals('a:b', '') }),
    ...[1, 2].flatMap((version) => change("one's own", 'alice', 0, DAY_MS, version)),
    describe('alice', null),
    ...change('as its renewer', 'bob', 0, 2 * DAY_MS),
    ...change('of somebody else', 'carol', 0, DAY_MS),
    ...change('for nothing', 'alice', 1, 0),
    ...change('that does not exist', 'alice', 99, DAY_MS),
    ...USERS.flatMap((user) => [
      describe(user, null),
      describe(user, ['alice']),
      describe(user, ['bob', 'nobody']),
      describe(user, []),
    ]),
    ...[1, 2].map((version) => describe('alice', null, version)),
    question('expire at once', 'alice', 'expireDelegationToken', 2, (side) => ({
      hmac: hmacOf(side, 2),
      expiryTimePeriodMs: -1,
    })),
    describe('alice', null),
    ...change('that is gone', 'alice', 2, DAY_MS),
    describe('alice', null),
  ];
}

/**
 * Makes a response comparable. Ids are replaced by their position in the order of creation, and times by the number of hours from
 * now, because the two brokers receive the requests one after the other.
 */
function comparable(value: unknown, side: Side, name = ''): unknown {
  if (Buffer.isBuffer(value)) {
    const known = side.tokens.findIndex(({ hmac }) => hmac.equals(value));
    return known < 0 ? `${value.length} bytes` : `HMAC ${known}`;
  }
  if (typeof value === 'bigint') {
    if (!/Timestamp/.test(name) || value <= 0n) return String(value);
    return `in ${Math.round((Number(value) - Date.now()) / HOUR_MS)} hours`;
  }
  if (name === 'tokenId' && value !== '') return `token ${side.tokens.findIndex(({ tokenId }) => tokenId === value)}`;
  if (Array.isArray(value)) {
    const items = value.map((item) => JSON.stringify(comparable(item, side)));
    return name === 'tokens' ? items.toSorted() : items;
  }
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, comparable(item, side, key)]));
}

async function answerOf({ user, name, version, draft }: Question, side: Side): Promise<string> {
  try {
    const answer = await side.ask(user, name, version, draft(side));
    const { tokenId, hmac } = answer;
    if (name === 'createDelegationToken' && typeof tokenId === 'string' && tokenId !== '')
      side.tokens.push({ tokenId, hmac: hmac as Buffer });
    return JSON.stringify(comparable(answer, side), undefined, 1);
  } catch (error) {
    return String(error);
  }
}

const changes = (what: string): boolean => /^(?:--)?(?:create|renew|expire)/.test(what);

/**
 * Waits until Apache Kafka describes the same tokens as Blumfeld, because its controller responds before its brokers have applied
 * the change. Returns the remaining difference, if any.
 */
async function differenceAfter(title: string, kafka: Side, blumfeld: Side): Promise<string | undefined> {
  if (!changes(title)) return undefined;
  const ours = await answerOf(EVERYTHING, blumfeld);
  const theirs = await lastAnswer(
    () => answerOf(EVERYTHING, kafka),
    (answer) => answer === ours,
    PATIENCE_MS,
  );
  return theirs === ours ? undefined : `afterwards Apache Kafka describes ${theirs}\nBlumfeld: ${ours}`;
}

async function compareApis(kafka: Side, blumfeld: Side, settings: string): Promise<void> {
  for (const one of questions()) {
    const theirs = await answerOf(one, kafka);
    const ours = await answerOf(one, blumfeld);
    if (process.env['SHOW'] !== undefined) console.log(`${one.title}: ${theirs}`);
    const difference = theirs === ours ? undefined : `Apache Kafka: ${theirs}\nBlumfeld: ${ours}`;
    checks.check(`${settings}: ${one.title}`, difference ?? (await differenceAfter(one.title, kafka, blumfeld)));
  }
}

const STEPS: readonly (readonly [User, string])[] = [
  ['alice', '--create --max-life-time-period -1 --renewer-principal User:bob'],
  ['alice', '--create --max-life-time-period 1000000 --owner-principal User:bob'],
  ['alice', '--create --max-life-time-period -1 --renewer-principal Group:g'],
  ['alice', '--describe'],
  ['carol', '--describe --owner-principal User:alice'],
  ['bob', '--renew --renew-time-period -1 --hmac HMAC'],
  ['carol', '--renew --renew-time-period -1 --hmac HMAC'],
  ['bob', '--expire --expiry-time-period 100000 --hmac HMAC'],
  ['bob', '--expire --expiry-time-period -1 --hmac bm9uZQ=='],
  ['alice', '--expire --expiry-time-period -1 --hmac HMAC'],
  ['alice', '--describe'],
  ['alice', '--renew --renew-time-period -1 --hmac HMAC'],
];

/**
 * Runs Java clients that authenticate with a token. They have the identity of the token's owner, and cannot create further
 * tokens.
 */
async function compareLogins(kafka: Side, blumfeld: Side, tools: ToolServer): Promise<void> {
  for (const [size, password, text] of LOGINS) {
    const run = async (side: Side): Promise<string> => {
      const { tokenId = '', hmac = Buffer.alloc(0) } = side.tokens[3] ?? {};
      const secret = password ?? hmac.toString('base64');
      const login = `${SCRAM_MODULE} username="${tokenId}" password="${secret}" tokenauth="true"`;
      const config = loginFile(side.folder, 'token', `SCRAM-SHA-${size}`, login);
      const args = ['--bootstrap-server', side.address, '--command-config', config, ...text.split(' ')];
      const said = await tools.run(TOOL, args);
      return comparableLines(TOOL, args, said, { ADDRESS: side.address }).toSorted().join('\n');
    };
    const ours = await run(blumfeld);
    const theirs = await run(kafka);
    if (process.env['SHOW'] !== undefined) console.log(theirs);
    const title = `login by token, SCRAM-SHA-${size}${password === undefined ? '' : ', wrong password'}: ${text}`;
    checks.check(title, theirs === ours ? undefined : `Apache Kafka: ${theirs}\nBlumfeld: ${ours}`);
  }
}

const LOGINS: readonly (readonly [string, string | undefined, string])[] = [
  ['256', undefined, '--describe'],
  ['512', undefined, '--create --max-life-time-period -1'],
  ['256', 'wrong', '--describe'],
];

async function compareTool(kafka: Side, blumfeld: Side, tools: ToolServer): Promise<void> {
  for (const [user, text] of STEPS) {
    const run = async (side: Side): Promise<string> => {
      const command = ['--bootstrap-server', side.address, '--command-config', join(side.folder, `${user}.properties`)];
      const args = [...command, ...text.replace('HMAC', hmacOf(side, 0).toString('base64')).split(' ')];
      const said = await tools.run(TOOL, args);
      const ids = Object.fromEntries(
        side.tokens.flatMap(({ tokenId, hmac }, i) => [
          [`ID-${i}`, tokenId],
          [`HMAC-${i}`, hmac.toString('base64')],
        ]),
      );
      const lines = comparableLines(TOOL, args, said, { ...ids, ADDRESS: side.address });
      const timeless = lines.map((line) =>
        line
          .replaceAll(/\d{4}-\d\d-\d\dT\d\d:\d\d/g, 'TIME')
          .replaceAll(/[\w-]{22} [\w+/]{86}==/g, 'ID HMAC')
          .replaceAll(/(tokenId : )\S+/g, '$1ID'),
      );
      return timeless.toSorted().join('\n');
    };
    const ours = await run(blumfeld);
    const theirs = await run(kafka);
    if (process.env['SHOW'] !== undefined) console.log(theirs);
    const difference = theirs === ours ? undefined : `Apache Kafka: ${theirs}\nBlumfeld: ${ours}`;
    checks.check(`tool, as ${user}: ${text}`, difference ?? (await differenceAfter(text, kafka, blumfeld)));
  }
}

async function compare(toolJars: string, brokerJars: string): Promise<void> {
  const folder = temporaryFolder('tokens');
  const tools = startToolServer(toolJars);
  try {
    for (const [settings, more] of [
      ['without a key', []],
      ['with a key', ['delegation.token.secret.key=sesame']],
    ] as const) {
      const parent = join(folder, settings.replaceAll(' ', '-'));
      const [kafka, blumfeld] = await Promise.all(
        (['Apache Kafka', 'Blumfeld'] as const).map((name) => Side.start(name, parent, brokerJars, more)),
      );
      if (kafka === undefined || blumfeld === undefined) throw new Error('two brokers expected');
      try {
        await compareApis(kafka, blumfeld, settings);
        if (more.length > 0) await compareLogins(kafka, blumfeld, tools);
        await compareTool(kafka, blumfeld, tools);
      } finally {
        await Promise.all([kafka.stop(), blumfeld.stop()]);
      }
    }
  } finally {
    await tools.stop();
    removeFolder(folder);
  }
}

await compare(jarsOf('tools'), jarsOf('broker'));
checks.end();
