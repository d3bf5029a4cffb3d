/** Creates the same topics, ACLs and SCRAM users on both brokers. */
import { pbkdf2Sync, randomBytes } from 'node:crypto';
import type { PlainClient } from '../../test/support/plain-client.ts';
import { PAYMENTS } from './certificates.ts';

const CLIENT_ID = 'setup';
const ITERATIONS = 4096;
const HASHES = { 1: 'sha256', 2: 'sha512' } as const;
const HASH_BYTES = { sha256: 32, sha512: 64 } as const;
const MECHANISMS = [1, 2] as const;

/** Users for both SCRAM mechanisms. Carol is deleted before the clients connect. */
export const SCRAM_USERS = { alice: 'alice-scram', carol: 'carol-scram' } as const;

const TOPIC = 2;
const GROUP = 3;
const LITERAL = 3;
const PREFIXED = 4;
const READ = 3;
const WRITE = 4;
const ALLOW = 3;

/** The ACLs of the principals. No ACL allows access to the topic and the group named `closed`. */
const ACCESS = [
  [TOPIC, 'open-', PREFIXED, READ],
  [TOPIC, 'open-', PREFIXED, WRITE],
  [TOPIC, 'read-only', LITERAL, READ],
  [GROUP, 'open-', PREFIXED, READ],
] as const;

export const CLOSED = 'closed';
export const READ_ONLY = 'read-only';

function demand(what: string, results: readonly { errorCode: number; errorMessage?: string | null }[]): void {
  const refused = results.find(({ errorCode }) => errorCode !== 0);
  if (refused !== undefined) throw new Error(`${what}: ${refused.errorCode} ${refused.errorMessage ?? ''}`);
}

export async function createTopics(client: PlainClient, names: readonly string[]): Promise<void> {
  const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }));
  demand('createTopics', (await client.call('createTopics', { topics }, 5, CLIENT_ID)).topics);
}

export async function createAcls(client: PlainClient): Promise<void> {
  const creations = ['User:alice', `User:${PAYMENTS}`].flatMap((principal) =>
    ACCESS.map(([resourceType, resourceName, resourcePatternType, operation]) => ({
      resourceType,
      resourceName,
      resourcePatternType,
      principal,
      host: '*',
      operation,
      permissionType: ALLOW,
    })),
  );
  demand('createAcls', (await client.call('createAcls', { creations }, 3, CLIENT_ID)).results);
}

/** Creates the users with several requests, because a request may contain each user only once. */
export async function createUsers(client: PlainClient): Promise<void> {
  for (const mechanism of MECHANISMS) {
    const upsertions = Object.entries(SCRAM_USERS).map(([name, password]) => {
      const salt = randomBytes(24);
      const hash = HASHES[mechanism];
      const saltedPassword = pbkdf2Sync(password, salt, ITERATIONS, HASH_BYTES[hash], hash);
      return { name, mechanism, iterations: ITERATIONS, salt, saltedPassword };
    });
    demand('createUsers', (await client.call('alterUserScramCredentials', { deletions: [], upsertions }, 0, CLIENT_ID)).results);
  }
}

export async function deleteUser(client: PlainClient, name: keyof typeof SCRAM_USERS): Promise<void> {
  for (const mechanism of MECHANISMS) {
    const deletions = [{ name, mechanism }];
    demand('deleteUser', (await client.call('alterUserScramCredentials', { deletions, upsertions: [] }, 0, CLIENT_ID)).results);
  }
}
