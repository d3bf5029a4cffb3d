/** Logs in at a SASL listener in each way that a release offers, with right and wrong credentials, and notes the responses. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { APIS_WITH_ALL_VERSIONS } from '../../src/api/older/codecs.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { type Address, NoAnswer, PlainClient } from '../../test/support/plain-client.ts';
import { plainToken, ScramClient } from '../../test/support/sasl-tokens.ts';
import { until } from '../until.ts';

export const USER = { name: 'alice', password: 'wonderland' } as const;
const HASHES = { PLAIN: undefined, 'SCRAM-SHA-256': 'sha256', 'SCRAM-SHA-512': 'sha512' } as const;
type Mechanism = keyof typeof HASHES;
const MECHANISMS = Object.keys(HASHES) as Mechanism[];
const CREDENTIALS = {
  'the right password': USER,
  'a wrong password': { ...USER, password: 'wrong' },
  'an unknown user': { ...USER, name: 'carol' },
} as const;
const CLIENT_ID = 'logins';
const PATIENCE_MS = 60_000;
const MODULES = 'org.apache.kafka.common.security';

/** Only `USER` may describe this topic, so the response to Metadata shows the principal of a connection. */
export const TOPIC_OF_USER = 'of-alice';
export const ENABLED_MECHANISMS = `sasl.enabled.mechanisms=${MECHANISMS.join()}`;

/**
 * Writes a JAAS file, since releases before 1.1 have no `sasl.jaas.config` for listeners. Returns the flag that names it. Apache
 * Kafka ignores the user of SCRAM in this file.
 */
export function writeJaasFile(folder: string): string {
  const path = join(folder, 'jaas.conf');
  const modules = ['plain.PlainLoginModule', 'scram.ScramLoginModule'].map(
    (name) => `${MODULES}.${name} required user_${USER.name}="${USER.password}";`,
  );
  writeFileSync(path, `KafkaServer {\n${modules.join('\n')}\n};\n`);
  return `-Djava.security.auth.login.config=${path}`;
}

interface Login {
  readonly mechanism: Mechanism;
  /** The version of SaslAuthenticate; undefined for raw tokens after version 0 of SaslHandshake. */
  readonly version: number | undefined;
  readonly name: string;
  readonly password: string;
}

/** Runs `talk` on a new connection. Returns what it has noted, and whether the broker has closed the connection. */
async function heardAt(at: Address, talk: (client: PlainClient, heard: unknown[]) => Promise<unknown>): Promise<unknown[]> {
  const client = new PlainClient(at, PATIENCE_MS, APIS_WITH_ALL_VERSIONS);
  const heard: unknown[] = [];
  try {
    await talk(client, heard);
  } catch (error) {
    if (!(error instanceof NoAnswer)) throw error;
    heard.push(error.message);
  } finally {
    client.close();
  }
  return heard;
}

async function handshake(client: PlainClient, mechanism: string, version: number): Promise<unknown> {
  const { errorCode, mechanisms } = await client.call('saslHandshake', { mechanism }, version, CLIENT_ID);
  // Apache Kafka lists them in the order of a hash set.
  return { errorCode, mechanisms: mechanisms.toSorted() };
}

async function errorOfTopic(client: PlainClient): Promise<number | undefined> {
  const request = { topics: [{ name: TOPIC_OF_USER }], allowAutoTopicCreation: false };
  return (await client.call('metadata', request, 4, CLIENT_ID)).topics[0]?.errorCode;
}

const logIn = (at: Address, { mechanism, version, name, password }: Login): Promise<unknown[]> =>
  heardAt(at, async (client, heard) => {
    const send = async (token: Buffer): Promise<Buffer> => {
      if (version === undefined) return client.exchange(token);
      const response = await client.call('saslAuthenticate', { authBytes: token }, version, CLIENT_ID);
      const { errorCode, errorMessage, sessionLifetimeMs, authBytes } = response;
      heard.push({ errorCode, errorMessage, sessionLifetimeMs: Number(sessionLifetimeMs) });
      // After an error, the broker has to close the connection.
      return errorCode === ErrorCode.NONE ? authBytes : client.next();
    };
    heard.push(await handshake(client, mechanism, version === undefined ? 0 : 1));
    const hash = HASHES[mechanism];
    if (hash === undefined) heard.push({ tokenBytes: (await send(plainToken(name, password))).length });
    else {
      const scram = new ScramClient(hash, name, password);
      heard.push({ isSigned: scram.isMet(await send(scram.final(await send(scram.first)))) });
    }
    heard.push(await errorOfTopic(client));
  });

/** Returns the responses by the name of the case. The user and its topic must exist, or be about to. */
export async function loginsAt(at: Address): Promise<Map<string, unknown>> {
  const client = new PlainClient(at, PATIENCE_MS, APIS_WITH_ALL_VERSIONS);
  const { apiKeys } = await client.call('apiVersions', {}, 0, CLIENT_ID).finally(() => client.close());
  const versionsOf = (name: 'saslHandshake' | 'saslAuthenticate'): number[] => {
    const newest = apiKeys.find(({ apiKey }) => apiKey === APIS_WITH_ALL_VERSIONS[name].key)?.maxVersion ?? -1;
    return Array.from({ length: newest + 1 }, (_unused, version) => version);
  };
  const handshakes = versionsOf('saslHandshake');
  const authentications = versionsOf('saslAuthenticate');
  const results = new Map<string, unknown>([['the versions of SASL requests', [handshakes, authentications]]]);
  for (const mechanism of MECHANISMS) {
    await until(
      `${USER.name} logs in with ${mechanism} and sees ${TOPIC_OF_USER}`,
      () => logIn(at, { mechanism, version: undefined, ...USER }),
      (heard) => heard.at(-1) === ErrorCode.NONE,
      PATIENCE_MS,
    );
    for (const [what, credentials] of Object.entries(CREDENTIALS)) {
      const logins = [undefined, ...authentications].map((version) => logIn(at, { mechanism, version, ...credentials }));
      results.set(`${mechanism} with ${what}`, await Promise.all(logins));
    }
  }
  const refusals = handshakes.map((version) =>
    heardAt(at, async (stranger, heard) => {
      heard.push(await handshake(stranger, 'GSSAPI', version));
      await stranger.next();
    }),
  );
  results.set('a mechanism that is not enabled', await Promise.all(refusals));
  results.set('Metadata without a login', await heardAt(at, errorOfTopic));
  return results;
}
