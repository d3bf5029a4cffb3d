/**
 * Clients authenticate to Apache Kafka and to Blumfeld, with valid and invalid messages. Compares the bytes of all responses,
 * whether the broker closes the connection, and when.
 */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { pbkdf2Sync } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { address, PlainClient, NoAnswer } from '../../test/support/plain-client.ts';
import { ScramClient } from '../../test/support/sasl-tokens.ts';
import { type Broker, type BrokerName, newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { freePort } from '../free-port.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { reasonToDiffer } from './accepted.ts';
import { AUDIENCE, bearerMessage, ISSUER, signedTokens } from './sasl/bearer-tokens.ts';
import { startKeyServer } from './sasl/key-server.ts';
import { type Scenario, SCENARIOS, SCRAM_USER, SESSION_MS, USERS } from './sasl/scenarios.ts';
import { jarsOf } from './java.ts';

const DELAY_MS = 1200;
const ABREAST = 6;
const MODULES = 'org.apache.kafka.common.security';
/** This SCRAM user is deleted during the run. */
const REVOKED = 'erin';
const ALLOWED_URLS = 'org.apache.kafka.sasl.oauthbearer.allowed.urls';
const MECHANISMS = 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512';

interface Side {
  readonly broker: Broker;
  readonly port: number;
  readonly limitedPort: number;
  readonly signedPort: number;
  readonly fetchedPort: number;
}

interface Keys {
  readonly fileUrl: string;
  readonly serverUrl: string;
  /** The path of the key server's CA certificate. */
  readonly trustPath: string;
}

function signedSettings(listener: string, keys: string, options: string): string[] {
  const ofListener = {
    'sasl.jaas.config': `${MODULES}.oauthbearer.OAuthBearerLoginModule required${options};`,
    'sasl.server.callback.handler.class': `${MODULES}.oauthbearer.OAuthBearerValidatorCallbackHandler`,
    'sasl.oauthbearer.jwks.endpoint.url': keys,
    'sasl.oauthbearer.expected.issuer': ISSUER,
    'sasl.oauthbearer.expected.audience': AUDIENCE,
  };
  return [
    `listener.name.${listener}.sasl.enabled.mechanisms=OAUTHBEARER`,
    ...Object.entries(ofListener).map(([config, value]) => `listener.name.${listener}.oauthbearer.${config}=${value}`),
  ];
}

async function start(folder: string, name: BrokerName, jars: string, keys: Keys): Promise<Side> {
  const directory = await newDirectory(join(folder, name.replace(' ', '-')));
  const port = await freePort();
  const limitedPort = await freePort();
  const signedPort = await freePort();
  const fetchedPort = await freePort();
  const allowed = `${ALLOWED_URLS}=${keys.fileUrl},${keys.serverUrl}`;
  const users = Object.entries(USERS).map(([user, password]) => ` user_${user}="${password}"`);
  const lines = ['sasl_plaintext', 'limited'].flatMap((listener) => [
    `listener.name.${listener}.plain.sasl.jaas.config=${MODULES}.plain.PlainLoginModule required${users.join('')};`,
    ...['256', '512'].map(
      (bits) => `listener.name.${listener}.scram-sha-${bits}.sasl.jaas.config=${MODULES}.scram.ScramLoginModule required;`,
    ),
  ]);
  const controller = /CONTROLLER:\/\/\S+/.exec(readFileSync(directory.properties, 'utf8'))?.[0] ?? '';
  appendFileSync(
    directory.properties,
    [
      `listeners=PLAINTEXT://127.0.0.1:${directory.port},SASL_PLAINTEXT://127.0.0.1:${port},LIMITED://127.0.0.1:${limitedPort},SIGNED://127.0.0.1:${signedPort},FETCHED://127.0.0.1:${fetchedPort},${controller}`,
      'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,LIMITED:SASL_PLAINTEXT,SIGNED:SASL_PLAINTEXT,FETCHED:SASL_PLAINTEXT',
      `sasl.enabled.mechanisms=${MECHANISMS}`,
      'listener.name.limited.sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN',
      `listener.name.limited.connections.max.reauth.ms=${SESSION_MS}`,
      `connection.failed.authentication.delay.ms=${DELAY_MS}`,
      ...lines,
      // Blumfeld also supports this system property of Java.
      allowed,
      ...signedSettings('signed', keys.fileUrl, ''),
      ...signedSettings(
        'fetched',
        keys.serverUrl,
        // If any option of the login module is set, Apache Kafka also creates a token for itself on this listener. The token
        // requires a name.
        ` unsecuredLoginStringClaim_sub="broker" ssl.truststore.type="PEM" ssl.truststore.location="${keys.trustPath}"`,
      ),
      '',
    ].join('\n'),
  );
  const broker =
    name === 'Blumfeld' ? await startBlumfeld(directory) : await startApacheKafka(directory, jars, { flags: [`-D${allowed}`] });
  const client = new PlainClient({ host: '127.0.0.1', port: directory.port });
  const { name: user, password, salt, iterations } = SCRAM_USER;
  for (const [mechanism, sizeInBytes, hash] of [
    [1, 32, 'sha256'],
    [2, 64, 'sha512'],
  ] as const) {
    const saltedPassword = pbkdf2Sync(password, salt, iterations, sizeInBytes, hash);
    const upsertions = [user, REVOKED].map((name) => ({ name, mechanism, iterations, salt, saltedPassword }));
    await client.call('alterUserScramCredentials', { deletions: [], upsertions }, 0, 'sasl');
  }
  client.close();
  return { broker, port, limitedPort, signedPort, fetchedPort };
}

/** Replaces values that differ between the brokers: server nonces, ports, cluster ids, and the list of APIs in ApiVersions. */
function masked(answer: Buffer, port: number): string {
  const portBytes = Buffer.alloc(4);
  portBytes.writeInt32BE(port);

  // The port is replaced before the escapes, because one of its bytes can be a backslash.
  return answer
    .subarray(0, answer.length > 300 ? 6 : answer.length)
    .toString('latin1')
    .replaceAll(portBytes.toString('latin1'), '<port>')
    .replaceAll(/.?r=client-nonce[0-9a-z]+/g, '<nonces>')
    .replaceAll(/v=[A-Za-z0-9+/]+=*/g, 'v=<signature>')
    .replaceAll(/[^ -~]/g, (byte) => `\\${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)
    .replace(/(?<=\\17)[\w-]{22}/, '<cluster>');
}

async function talk(side: Side, { lines, isLimited, isSigned, isFetched, answers = 1 }: Scenario): Promise<string[]> {
  let port = side.port;
  if (isFetched === true) port = side.fetchedPort;
  else if (isSigned === true) port = side.signedPort;
  else if (isLimited === true) port = side.limitedPort;
  const client = new PlainClient({ host: '127.0.0.1', port }, 4 * DELAY_MS);
  const heard: string[] = [];
  let last: Buffer = Buffer.alloc(0);
  const hear = async (): Promise<void> => {
    const begun = performance.now();
    const when = (): string => (performance.now() - begun > DELAY_MS - 50 ? 'late' : 'at once');
    try {
      last = await client.next();
      heard.push(`${when()}: ${masked(last, port)}`);
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      heard.push(`${error.message === 'silence' ? 'later' : when()}: ${error.message}`);
      throw error;
    }
  };
  try {
    for (const line of lines) {
      if ('pauseMs' in line) {
        await pause(line.pauseMs);
        continue;
      }
      client.send(typeof line === 'function' ? line(last) : line);
      for (let n = 0; n < answers; n++) await hear();
    }
    // The broker must also close the connections that it rejects late.
    if (heard.some((one) => one.startsWith('late'))) await hear();
  } catch (error) {
    if (!(error instanceof NoAnswer)) heard.push(String(error));
  } finally {
    client.close();
  }
  return heard;
}

/** Authenticates with SCRAM-SHA-512, possibly on a connection that is already authenticated. Returns the last response. */
async function login(client: PlainClient): Promise<string> {
  const scram = new ScramClient('sha512', REVOKED, SCRAM_USER.password);
  await client.call('saslHandshake', { mechanism: 'SCRAM-SHA-512' }, 1, 'sasl');
  const first = await client.call('saslAuthenticate', { authBytes: scram.first }, 2, 'sasl');
  if (first.errorCode !== 0) return `${first.errorCode} ${first.errorMessage} at once`;
  const { errorCode, errorMessage } = await client.call(
    'saslAuthenticate',
    { authBytes: scram.final(first.authBytes) },
    2,
    'sasl',
  );
  return `${errorCode} ${errorMessage}`;
}

/** Deletes a user who is connected. Returns the responses that this user gets afterwards. */
async function revoke({ broker, port, limitedPort }: Side): Promise<string[]> {
  const open = (to: number): PlainClient => new PlainClient({ host: '127.0.0.1', port: to }, 4 * DELAY_MS);
  const connected = open(port);
  const limited = open(limitedPort);
  const admin = new PlainClient(address(broker.address));
  const heard = [await login(connected), await login(limited)];
  const deletions = [{ name: REVOKED, mechanism: 2 }];
  const { results } = await admin.call('alterUserScramCredentials', { deletions, upsertions: [] }, 0, 'sasl');
  if (results[0]?.errorCode !== 0) throw new Error(`${REVOKED} cannot be deleted: ${results[0]?.errorMessage}`);
  let again = '0 ';
  while (again.startsWith('0 ')) {
    const stranger = open(port);
    again = await login(stranger);
    stranger.close();
  }
  heard.push(again);
  const { brokers } = await connected.call('metadata', { topics: [] }, 12, 'sasl');
  heard.push(`${brokers.length} brokers`, await login(limited));
  for (const client of [connected, limited, admin]) client.close();
  return heard;
}

/** Authenticates with `jwt`. Returns the lifetime of the session in minutes. */
async function sessionAt(port: number, jwt: string): Promise<number> {
  const client = new PlainClient({ host: '127.0.0.1', port });
  await client.call('saslHandshake', { mechanism: 'OAUTHBEARER' }, 1, 'sasl');
  const { sessionLifetimeMs } = await client.call('saslAuthenticate', { authBytes: bearerMessage(jwt) }, 2, 'sasl');
  client.close();
  return Math.ceil(Number(sessionLifetimeMs) / 60_000);
}

const checks = new Checks();

async function difference(one: Scenario, kafka: Side, blumfeld: Side): Promise<string | undefined> {
  const [expected, found] = await Promise.all([talk(kafka, one), talk(blumfeld, one)]);
  if (process.env['SHOW_ANSWERS'] !== undefined) console.log(one.name, expected);
  const isSame = JSON.stringify(expected) === JSON.stringify(found) || reasonToDiffer('sasl', one.name) !== undefined;
  return isSame ? undefined : `Apache Kafka ${expected.join('\n  ')}\nBlumfeld     ${found.join('\n  ')}`;
}

async function main(jars: string): Promise<void> {
  const folder = temporaryFolder('sasl');
  const { keySet, scenarios, valid } = signedTokens();
  const keys = join(folder, 'keys.json');
  writeFileSync(keys, keySet);
  const trustPath = join(folder, 'trust.pem');
  const keyServer = await startKeyServer(keySet, trustPath);
  const places: Keys = { fileUrl: pathToFileURL(keys).href, serverUrl: keyServer.url, trustPath };
  const kafka = await start(folder, 'Apache Kafka', jars, places);
  const blumfeld = await start(folder, 'Blumfeld', jars, places);
  // These requests also make both brokers load the keys, so that no later response is delayed by that.
  const ports = [kafka, blumfeld].flatMap(({ signedPort, fetchedPort }) => [signedPort, fetchedPort]);
  const sessions = await Promise.all(ports.map((port) => sessionAt(port, valid)));
  checks.check('sessions end with their token', sessions.every((minutes) => minutes === 60) ? undefined : sessions.join());
  const only = process.env['ONLY'] ?? '';
  const waiting = [...SCENARIOS, ...scenarios].filter(({ name }) => name.includes(only));
  const different: Scenario[] = [];
  const work = async (): Promise<void> => {
    for (let one = waiting.shift(); one !== undefined; one = waiting.shift()) {
      if ((await difference(one, kafka, blumfeld)) === undefined) checks.check(one.name, undefined);
      else different.push(one);
    }
  };
  await Promise.all(Array.from({ length: ABREAST }, work));
  // On a busy machine, the times can differ. Alone, only real differences remain.
  for (const one of different) checks.check(one.name, await difference(one, kafka, blumfeld));
  const [expected, found] = await Promise.all([revoke(kafka), revoke(blumfeld)]);
  const isSame = JSON.stringify(expected) === JSON.stringify(found);
  checks.check(
    'a user that is deleted while it is connected',
    isSame ? undefined : `Apache Kafka ${expected.join('\n  ')}\nBlumfeld     ${found.join('\n  ')}`,
  );
  await Promise.all([kafka.broker.stop(), blumfeld.broker.stop()]);
  await keyServer.stop();
  removeFolder(folder);
  checks.end();
}

await main(jarsOf('broker'));
