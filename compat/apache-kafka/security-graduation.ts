/**
 * Lets Blumfeld and Apache Kafka take over a data directory with users, ACLs and delegation tokens from each other several times,
 * after clean shutdowns and after kills. In each round, the broker must enforce everything that earlier rounds created. It
 * deletes the entries that the previous broker has marked, and adds its own.
 */
import { pbkdf2Sync } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { AclOperation, PermissionType } from '../../src/wire/acl.ts';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { ScramClient } from '../../test/support/sasl-tokens.ts';
import { type BrokerName, type End, FEW_INTERNAL_PARTITIONS, withBroker } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { CLIENT, settled } from './graduation/calls.ts';
import { LASTING } from './graduation/settings.ts';
import { type SecuredDirectory, securedDirectory } from './secured-directory.ts';
import { lastAnswer, until } from '../until.ts';
import { jarsOf } from './java.ts';

/** In the second round, Blumfeld restarts on its own data. */
const ROUNDS: readonly (readonly [owner: BrokerName, end: End])[] = [
  ['Blumfeld', 'stop'],
  ['Blumfeld', 'kill'],
  ['Apache Kafka', 'stop'],
  ['Blumfeld', 'stop'],
  ['Apache Kafka', 'kill'],
  ['Blumfeld', 'stop'],
];

const SETTINGS = [
  ...LASTING,
  ...FEW_INTERNAL_PARTITIONS,
  // Makes both brokers write metadata snapshots, which then contain users, ACLs and tokens.
  'metadata.log.max.record.bytes.between.snapshots=1000',
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
  'delegation.token.secret.key=sesame',
];

const HASHES = { 'SCRAM-SHA-256': ['sha256', 32, 1], 'SCRAM-SHA-512': ['sha512', 64, 2] } as const;
type Mechanism = keyof typeof HASHES;
const MECHANISMS = Object.keys(HASHES) as Mechanism[];
const ITERATIONS = 4096;
const PATIENCE_MS = 20_000;
const TOPIC = 2;
const CLUSTER_OPERATION_DENIED = 29;
const LITERAL = 3;
const PREFIXED = 4;

interface Token {
  readonly tokenId: string;
  readonly hmac: Buffer;
}

/**
 * The user and the token that a round has added. In round N, this user may describe the topic `open-N`, but not `open-N-closed`.
 */
interface Added {
  readonly user: string;
  readonly token: Token;
}

const passwordOf = (user: string): string => `${user},=ü`;
const patienceMsFor = (owner: BrokerName): number => (owner === 'Apache Kafka' ? PATIENCE_MS : 0);
const checks = new Checks();

/**
 * Returns how the result of `read` differs from the expected value, or undefined. Only Apache Kafka is asked again, because it
 * applies changes after the response.
 */
async function differenceFrom(owner: BrokerName, expected: unknown, read: () => Promise<unknown>): Promise<string | undefined> {
  const wanted = JSON.stringify(expected);
  const found = await lastAnswer(
    async () => JSON.stringify(await read()),
    (text) => text === wanted,
    patienceMsFor(owner),
  );
  return found === wanted ? undefined : `is ${found}, was to be ${wanted}`;
}

/** Authenticates a client and calls `work` with it. Returns the error if the authentication fails. */
async function as<T>(
  at: string,
  mechanism: Mechanism,
  user: string,
  password: string,
  work: (client: PlainClient) => Promise<T>,
  extensions = '',
): Promise<T | string | null> {
  const client = new PlainClient(address(at));
  try {
    const scram = new ScramClient(HASHES[mechanism][0], user, password, { extensions });
    await client.call('saslHandshake', { mechanism }, 1, CLIENT);
    const first = await client.call('saslAuthenticate', { authBytes: scram.first }, 2, CLIENT);
    if (first.errorCode !== 0) return first.errorMessage;
    const last = await client.call('saslAuthenticate', { authBytes: scram.final(first.authBytes) }, 2, CLIENT);
    return last.errorCode === 0 ? await work(client) : last.errorMessage;
  } finally {
    client.close();
  }
}

const topicsOf = async (client: PlainClient): Promise<string[]> =>
  (await client.call('metadata', { topics: null }, 12, CLIENT)).topics.map(({ name }) => name ?? '').toSorted();

async function addUser(admin: PlainClient, user: string): Promise<void> {
  const salt = Buffer.from(`salt of ${user}`);
  const upsertions = MECHANISMS.map((name) => {
    const [hash, sizeInBytes, mechanism] = HASHES[name];
    const saltedPassword = pbkdf2Sync(passwordOf(user), salt, ITERATIONS, sizeInBytes, hash);
    return { name: user, mechanism, iterations: ITERATIONS, salt, saltedPassword };
  });
  for (const one of upsertions) {
    const { results } = await admin.call('alterUserScramCredentials', { deletions: [], upsertions: [one] }, 0, CLIENT);
    if (results[0]?.errorCode !== 0) throw new Error(`${user} cannot be added: ${results[0]?.errorMessage}`);
  }
}

async function addAcls(admin: PlainClient, round: number): Promise<void> {
  const acl = (resourceName: string, resourcePatternType: number, user: string, permissionType: number) => ({
    resourceType: TOPIC,
    resourceName,
    resourcePatternType,
    principal: `User:${user}`,
    host: '*',
    operation: AclOperation.DESCRIBE,
    permissionType,
  });
  const creations = [
    acl(`open-${round}`, PREFIXED, `user-${round}`, PermissionType.ALLOW),
    acl(`open-${round}-closed`, LITERAL, `user-${round}`, PermissionType.DENY),
    acl(`open-`, PREFIXED, `brief-${round}`, PermissionType.ALLOW),
  ];
  const { results } = await admin.call('createAcls', { creations }, 3, CLIENT);
  for (const { errorCode, errorMessage } of results) if (errorCode !== 0) throw new Error(`createAcls: ${errorMessage}`);
}

function addToken(owner: BrokerName, at: string, user: string): Promise<Token> {
  const ask = async (): Promise<Token | undefined> => {
    const answer = await as(at, 'SCRAM-SHA-512', user, passwordOf(user), (client) =>
      client.call('createDelegationToken', { renewers: [], maxLifetimeMs: -1n }, 3, CLIENT),
    );
    return typeof answer === 'object' && answer?.errorCode === 0 ? { tokenId: answer.tokenId, hmac: answer.hmac } : undefined;
  };
  return until(`${user} gets a token`, ask, undefined, patienceMsFor(owner));
}

async function add(owner: BrokerName, admin: PlainClient, at: string, round: number): Promise<Added> {
  const names = [`open-${round}`, `open-${round}-closed`, `shut-${round}`];
  const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }));
  await settled('createTopics', async () => {
    const answer = await admin.call('createTopics', { topics, timeoutMs: 30_000, validateOnly: false }, 7, CLIENT);
    return answer.topics.find(({ errorCode }) => errorCode !== 0 && errorCode !== 36)?.errorCode ?? 0;
  });
  for (const user of [`user-${round}`, `brief-${round}`]) await addUser(admin, user);
  await addAcls(admin, round);
  return { user: `user-${round}`, token: await addToken(owner, at, `user-${round}`) };
}

/** Checks the permissions of the user that `round` has added. The user authenticates by password and by token. */
async function verify(owner: BrokerName, at: string, { user, token }: Added, round: number, title: string): Promise<void> {
  const seen = [`open-${round}`];
  for (const mechanism of MECHANISMS) {
    const login = (password: string) => () => as(at, mechanism, user, password, topicsOf);
    const found = await differenceFrom(owner, seen, login(passwordOf(user)));
    checks.check(`${title}: ${user} logs in by ${mechanism}, and sees one of three topics`, found);
    const byToken = () => as(at, mechanism, token.tokenId, token.hmac.toString('base64'), topicsOf, ',tokenauth=true');
    checks.check(`${title}: so does its token`, await differenceFrom(owner, seen, byToken));
    const refusal = `Authentication failed during authentication due to invalid credentials with SASL mechanism ${mechanism}`;
    checks.check(`${title}: a wrong password is refused`, await differenceFrom(owner, refusal, login('x')));
  }
  const create = async (client: PlainClient): Promise<number | undefined> => {
    const topics = [{ name: 'another', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    const answer = await client.call('createTopics', { topics, timeoutMs: 30_000, validateOnly: false }, 7, CLIENT);
    return answer.topics[0]?.errorCode;
  };
  const created = () => as(at, 'SCRAM-SHA-256', user, passwordOf(user), create);
  checks.check(`${title}: ${user} may not create topics`, await differenceFrom(owner, CLUSTER_OPERATION_DENIED, created));
}

/** Returns everything that an administrator can read. */
async function factsOf(admin: PlainClient): Promise<unknown> {
  const anything = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
  const filter = { ...anything, resourceNameFilter: null, principalFilter: null, hostFilter: null };
  const { resources } = await admin.call('describeAcls', filter, 3, CLIENT);
  const users = await admin.call('describeUserScramCredentials', { users: null }, 0, CLIENT);
  return [
    resources.flatMap(({ acls, ...resource }) => acls.map((acl) => JSON.stringify({ ...resource, ...acl }))).toSorted(),
    users.results
      .flatMap(({ user, credentialInfos }) => credentialInfos.map((info) => JSON.stringify({ user, ...info })))
      .toSorted(),
  ];
}

/** Deletes the entries that are marked `brief`. Each broker does this with the entries of the previous one. */
async function removeBrief(admin: PlainClient, round: number): Promise<void> {
  const deletions = MECHANISMS.map((name) => ({ name: `brief-${round}`, mechanism: HASHES[name][2] }));
  for (const one of deletions) {
    const { results } = await admin.call('alterUserScramCredentials', { deletions: [one], upsertions: [] }, 0, CLIENT);
    if (results[0]?.errorCode !== 0) throw new Error(`${one.name} cannot be removed: ${results[0]?.errorMessage}`);
  }
  const anything = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
  const ofUser = { ...anything, resourceNameFilter: null, hostFilter: null, principalFilter: `User:brief-${round}` };
  const { filterResults } = await admin.call('deleteAcls', { filters: [ofUser] }, 3, CLIENT);
  const removed = filterResults[0]?.matchingAcls.length;
  if (removed !== 1) throw new Error(`${removed} ACLs of brief-${round} were removed, not 1`);
}

const snapshotsIn = (dataDir: string): number =>
  readdirSync(join(dataDir, '__cluster_metadata-0')).filter((name) => name.endsWith('.checkpoint')).length;

async function graduate(jars: string, directory: SecuredDirectory): Promise<void> {
  const all: Added[] = [];
  let before: unknown;
  let came = '';
  for (const [round, [owner, end]] of ROUNDS.entries()) {
    const work = async (admin: PlainClient): Promise<void> => {
      const title = `${owner} after ${came}`;
      if (round > 0) {
        checks.check(`${title}: all ACLs and users are there`, await differenceFrom(owner, before, () => factsOf(admin)));
        for (const [index, added] of all.entries()) await verify(owner, directory.forUsers, added, index, title);
        await removeBrief(admin, round - 1);
        const refused = () =>
          as(directory.forUsers, 'SCRAM-SHA-256', `brief-${round - 1}`, passwordOf(`brief-${round - 1}`), topicsOf);
        const isGone = async (): Promise<boolean> => String(await refused()).startsWith('Authentication failed');
        checks.check(`${title}: a user that it removes cannot log in`, await differenceFrom(owner, true, isGone));
      }
      const added = await add(owner, admin, directory.forUsers, round);
      await verify(owner, directory.forUsers, added, round, `${owner} itself`);
      all.push(added);
      before = await factsOf(admin);
    };
    await withBroker(directory, owner, jars, work, end);
    came = end === 'stop' ? `a clean stop of ${owner}` : `a kill -9 of ${owner}`;
  }
  const snapshots = directory.dataDirs.map(snapshotsIn)[0] ?? 0;
  checks.check('there were metadata snapshots', snapshots > 1 ? undefined : `there are ${snapshots}`);
}

const jars = jarsOf('broker');
await checks.inFolder('the directory is handed over', async (folder) => {
  await graduate(jars, await securedDirectory(folder, [], SETTINGS));
});
checks.end();
