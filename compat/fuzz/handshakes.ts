/**
 * Fuzzes TLS and SASL handshakes. The clients know the password or not, and send valid messages that are damaged, repeated, out
 * of order or split. The TLS messages come from a real client, and are damaged on their way to the broker.
 *
 * Clients without the password must not receive any data. The broker must continue to run, log only why it rejects clients, and
 * release its memory at the end.
 */
import { pbkdf2Sync } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createCertificate, type CertificateWithKey } from '../../src/security/auto/certificates.ts';
import { Victim } from '../../test/hostile/victim.ts';
import { SeededRandom } from '../../test/sim/seeded-random.ts';
import { requestFrame } from '../../test/support/requests.ts';
import { plainToken, ScramClient } from '../../test/support/sasl-tokens.ts';
import { freePort } from '../free-port.ts';
import { mutated } from './grammar.ts';
import { patiently } from './patience.ts';
import type { Outcome } from './requests.ts';
import { Stranger } from './stranger.ts';

const LANES = 16;
const LOOK_EVERY = 500;
const MOST_RECENT = 50;
const MOST_WITHOUT_LOGIN = 3000;
const DAY_MS = 24 * 60 * 60 * 1000;
const VALID_MS = 365 * DAY_MS;
const PASSWORD = 'known';
/** Matches the log lines that are allowed: the reasons why clients were rejected. */
const REFUSAL = /^\S+ warn /;
/** Every broker in these tests has this topic. */
const STORED = 'kept';

const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'] as const;
const PROTOCOLS = ['SASL_PLAINTEXT', 'SASL_SSL', 'SSL'] as const;
type Protocol = (typeof PROTOCOLS)[number];

const METADATA = requestFrame('metadata', 12, 4, { topics: null });
const VERSIONS = requestFrame('apiVersions', 3, 1, { clientSoftwareName: 'fuzz', clientSoftwareVersion: '1' });

function framed(content: Buffer): Buffer {
  const size = Buffer.alloc(4);
  size.writeInt32BE(content.length);
  return Buffer.concat([size, content]);
}

function bearerToken(subject: string, expiresAtMs: number): Buffer {
  const encoded = [{ alg: 'none' }, { sub: subject, exp: Math.floor(expiresAtMs / 1000) }].map((part) =>
    Buffer.from(JSON.stringify(part)).toString('base64url'),
  );
  return Buffer.from(`n,,\u0001auth=Bearer ${encoded.join('.')}.\u0001\u0001`);
}

/** Returns the challenge of the SCRAM server in a response. */
const challengeIn = (answer: Buffer): Buffer =>
  Buffer.from(/r=[^,]+,s=[\w+/=]+,i=\d+/.exec(answer.toString('latin1'))?.[0] ?? 'r=x,s=x,i=1');

/** Sends a client's messages to a SASL listener. Returns true if the authentication may succeed. */
async function logIn(stranger: Stranger, random: SeededRandom): Promise<boolean> {
  const password = random.oneIn(2) ? PASSWORD : 'guessed';
  const say = async (right: Buffer): Promise<Buffer> => {
    if (random.oneIn(20)) return Buffer.alloc(0);
    const answer = await stranger.exchange(random.oneIn(6) ? mutated(right, random) : right, random);
    return random.oneIn(20) ? stranger.exchange(right, random) : answer;
  };
  const mechanism = random.pick(MECHANISMS);
  const version = random.below(2);
  const token = (authBytes: Buffer): Promise<Buffer> => {
    const damaged = random.oneIn(6) ? mutated(authBytes, random) : authBytes;
    return say(version === 0 ? framed(damaged) : requestFrame('saslAuthenticate', random.below(3), 3, { authBytes: damaged }));
  };
  if (random.oneIn(2)) await say(VERSIONS);
  await say(requestFrame('saslHandshake', version, 2, { mechanism }));
  if (mechanism === 'PLAIN') await token(plainToken('alice', password));
  else if (mechanism === 'OAUTHBEARER') await token(bearerToken('alice', Date.now() + DAY_MS));
  else {
    const client = new ScramClient(mechanism === 'SCRAM-SHA-256' ? 'sha256' : 'sha512', 'alice', password);
    await token(client.final(challengeIn(await token(client.first))));
  }
  // Any client may authenticate with OAUTHBEARER, because the tokens here need no signature.
  return password === PASSWORD || mechanism === 'OAUTHBEARER';
}

async function storeCredentials(victim: Victim): Promise<void> {
  const salt = Buffer.from('salt');
  for (const [mechanism, hash, size] of [
    [1, 'sha256', 32],
    [2, 'sha512', 64],
  ] as const) {
    const saltedPassword = pbkdf2Sync(PASSWORD, salt, 4096, size, hash);
    const upsertions = [{ name: 'alice', mechanism, iterations: 4096, salt, saltedPassword }];
    const { results } = await victim.ask('alterUserScramCredentials', 0, { deletions: [], upsertions });
    if (results[0]?.errorCode !== 0) throw new Error(`no credentials for alice: ${results[0]?.errorMessage}`);
  }
}

interface Started {
  readonly victim: Victim;
  readonly ports: ReadonlyMap<Protocol, number>;
  /** Client certificates. The broker trusts only some of them. */
  readonly identities: readonly CertificateWithKey[];
}

async function start(): Promise<Started> {
  const ports = new Map<Protocol, number>();
  for (const protocol of PROTOCOLS) ports.set(protocol, await freePort());
  const times = { notBeforeMs: Date.now() - DAY_MS, notAfterMs: Date.now() + VALID_MS };
  const own = createCertificate({ subject: [{ CN: 'broker' }], hosts: ['localhost'], ...times });
  const { certificate, key } = own;
  const jaas = (module: string, options = ''): string => `org.apache.kafka.common.security.${module} required${options};`;
  const mechanisms = PROTOCOLS.filter((protocol) => protocol !== 'SSL').flatMap((protocol): [string, string][] => {
    const prefix = `listener.name.${protocol.toLowerCase()}`;
    return [
      [`${prefix}.plain.sasl.jaas.config`, jaas('plain.PlainLoginModule', ` user_alice="${PASSWORD}"`)],
      [`${prefix}.scram-sha-256.sasl.jaas.config`, jaas('scram.ScramLoginModule')],
      [`${prefix}.scram-sha-512.sasl.jaas.config`, jaas('scram.ScramLoginModule')],
      [`${prefix}.oauthbearer.sasl.jaas.config`, jaas('oauthbearer.OAuthBearerLoginModule')],
    ];
  });
  const victim = await Victim.start({
    settings: {
      listeners: ['PLAINTEXT://127.0.0.1:0', ...[...ports].map(([name, port]) => `${name}://127.0.0.1:${port}`)].join(),
      'sasl.enabled.mechanisms': MECHANISMS.join(),
      'ssl.keystore.certificate.chain': certificate,
      'ssl.keystore.key': key,
      'ssl.truststore.certificates': certificate,
      'ssl.client.auth': 'requested',
      'connection.failed.authentication.delay.ms': '1',
      ...Object.fromEntries(mechanisms),
    },
  });
  await storeCredentials(victim);
  return { victim, ports, identities: [own, createCertificate({ subject: [{ CN: 'nobody' }], ...times })] };
}

/** Runs until the time is over or there is an error. After an error, saves the last messages in `folder`. */
export async function fuzzHandshakes(seed: number, seconds: number, folder: string): Promise<Outcome> {
  const { victim, ports, identities } = await start();
  const findings: string[] = [];
  const recent: string[] = [];
  let handshakes = 0;
  let logins = 0;
  let lookAt = LOOK_EVERY;
  const found = (what: string): void => void findings.push(`${what}\nseed ${seed}, after ${handshakes} handshakes`);
  victim.onUnexpected(REFUSAL, (line) => found(`the broker logs: ${line}`));
  const whole = async (what: () => Promise<void>): Promise<void> => {
    await patiently(victim, what()).catch((error: unknown) => found(String(error)));
  };
  const endMs = performance.now() + seconds * 1000;
  // Few handshakes lead to a login, and a busy machine may not reach the first one in time.
  const needsLogin = (): boolean => logins === 0 && handshakes < MOST_WITHOUT_LOGIN;
  const isOver = (): boolean => (performance.now() >= endMs && !needsLogin()) || findings.length > 0;

  const one = async (random: SeededRandom): Promise<void> => {
    const protocol = random.pick(PROTOCOLS);
    const port = ports.get(protocol) ?? 0;
    const stranger =
      protocol === 'SASL_PLAINTEXT' ? Stranger.plain(port) : Stranger.secured(port, random.fork(), random.pick(identities));
    try {
      const mayEnter = protocol === 'SSL' || (await logIn(stranger, random));
      const isIn = (await stranger.exchange(METADATA, random)).includes(STORED);
      if (isIn && !mayEnter) found('a client without the password received topic names');
      if (isIn) logins++;
    } finally {
      stranger.close();
    }
    handshakes++;
    recent.push(`${protocol} ${stranger.sent.map((bytes) => bytes.toString('hex')).join(' ')}`);
    if (recent.length > MOST_RECENT) recent.shift();
  };
  const random = new SeededRandom(seed);
  const lane = async (): Promise<void> => {
    const own = random.fork();
    while (!isOver()) {
      await one(own.fork());
      if (handshakes < lookAt) continue;
      lookAt = handshakes + LOOK_EVERY;
      await whole(() => victim.serves());
    }
  };
  await Promise.all(Array.from({ length: LANES }, lane));
  if (findings.length === 0) await whole(() => victim.isUnharmed());
  if (findings.length === 0 && logins === 0) found('no login succeeded, so no authenticated request was tested');
  const { code, stderr } = await victim.stop(findings.length === 0 ? 'SIGTERM' : 'SIGKILL');
  if (code !== 0 && findings.length === 0) found(`the broker ended with ${code}: ${stderr.slice(-2000)}`);
  if (findings.length > 0) {
    mkdirSync(folder, { recursive: true });
    const file = join(folder, `handshakes-${seed}.txt`);
    writeFileSync(file, `${recent.join('\n')}\n`);
    findings.push(`the last ${recent.length} handshakes are in ${file}, newest at the end`);
  }
  return { requests: handshakes, findings };
}
