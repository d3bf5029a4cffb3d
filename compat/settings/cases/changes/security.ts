/** The dynamic settings of TLS and SASL. */
import { readdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { connect, type TLSSocket } from 'node:tls';
import { type CertificateWithKey, createCertificate } from '../../../../src/security/auto/certificates.ts';
import { ConfigResourceType } from '../../../../src/wire/config-resource.ts';
import { PlainClient } from '../../../../test/support/plain-client.ts';
import { ask, batchOf, errorOfProduce, produceRequestOf } from '../../../cluster/calls.ts';
import { freePort } from '../../../free-port.ts';
import type { Nodes, Shape } from '../../../nodes.ts';
import { until } from '../../../until.ts';
import type { Case, CaseContext, Suite } from '../../case.ts';
import { alterConfigs, type Configs, createTopic, nameError } from './change.ts';
import { startLoad } from './load.ts';

const DAY_MS = 24 * 60 * 60 * 1000;
const VALIDITY = { notBeforeMs: Date.now() - DAY_MS, notAfterMs: Date.now() + 100 * DAY_MS };
const HOST = '127.0.0.1';
const PROTOCOLS = { BETWEEN: 'SASL_SSL', TEXTS: 'SSL', FILES: 'SSL', LOGINS: 'SASL_PLAINTEXT' };
type ListenerName = keyof typeof PROTOCOLS;

/** An ApiVersions request. With TLS 1.3, only a response shows that the listener has accepted the client's certificate. */
const FIRST_REQUEST = Buffer.from([0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0]);

const createCa = (CN: string): CertificateWithKey => createCertificate({ subject: [{ CN }], isAuthority: true, ...VALIDITY });
const issue = (issuer: CertificateWithKey): CertificateWithKey =>
  createCertificate({ subject: [{ CN: 'node' }], hosts: [HOST], issuer, ...VALIDITY });
const OLD_CA = createCa('old CA');
const NEW_CA = createCa('new CA');
const OLD_KEY = issue(OLD_CA);
const NEW_KEY = issue(NEW_CA);

const portsByListener = new Map<string, number>();
const addressOf = (id: number, name: ListenerName) => ({ host: HOST, port: portsByListener.get(`${name}${id}`) ?? 0 });

function writeStore(folder: string, name: string, ...parts: readonly string[]): string {
  const path = join(folder, `${name}.pem`);
  writeFileSync(path, parts.join(''));
  return path;
}

const withPrefix = (name: ListenerName, configs: Configs): Configs =>
  Object.fromEntries(Object.entries(configs).map(([key, value]) => [`listener.name.${name.toLowerCase()}.${key}`, value]));

const buildTexts = ({ certificate, key }: CertificateWithKey, ca: CertificateWithKey): Configs =>
  withPrefix('TEXTS', {
    'ssl.keystore.certificate.chain': certificate,
    'ssl.keystore.key': key,
    'ssl.truststore.certificates': ca.certificate,
  });

const buildJaas = (users: string): string =>
  `org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="secret" ${users};`;

async function prepare(folder: string): Promise<Partial<Shape>> {
  const names = Object.keys(PROTOCOLS) as ListenerName[];
  for (const id of [1, 2, 3]) for (const name of names) portsByListener.set(`${name}${id}`, await freePort());

  const trustStore = { 'ssl.truststore.location': writeStore(folder, 'old-ca', OLD_CA.certificate) };
  const keyStore = (name: string) => ({ 'ssl.keystore.location': writeStore(folder, name, OLD_KEY.key, OLD_KEY.certificate) });
  const configs = {
    ...withPrefix('BETWEEN', {
      ...keyStore('old-key'),
      ...trustStore,
      'plain.sasl.jaas.config': buildJaas('user_node="secret"'),
    }),
    ...withPrefix('FILES', { ...keyStore('overwritten'), ...trustStore }),
    ...withPrefix('LOGINS', {
      'plain.sasl.jaas.config': buildJaas('user_node="secret"'),
      'scram-sha-256.sasl.jaas.config': 'org.apache.kafka.common.security.scram.ScramLoginModule required;',
    }),
    ...buildTexts(OLD_KEY, OLD_CA),
  };

  return {
    settingsOf: ({ id, port, controllerPort }) => {
      const listeners = [`PLAINTEXT://${HOST}:${port}`, ...names.map((name) => `${name}://${HOST}:${addressOf(id, name).port}`)];
      if (controllerPort !== undefined) listeners.push(`CONTROLLER://${HOST}:${controllerPort}`);
      const lines = Object.entries(configs).map(([name, value]) => `${name}=${value.replaceAll('\n', String.raw`\n`)}`);
      return [`listeners=${listeners.join()}`, ...lines];
    },
  };
}

/** Resolves with what `describe` says about a new connection to broker 2, or with `refused`. */
function probeTls(name: ListenerName, describe: (socket: TLSSocket) => string, client?: CertificateWithKey): Promise<string> {
  return new Promise((resolveAnswer) => {
    // The probe reports the certificate, whoever has issued it.
    const socket = connect({ ...addressOf(2, name), cert: client?.certificate, key: client?.key, rejectUnauthorized: false });
    socket.write(FIRST_REQUEST);
    socket.on('error', () => undefined);
    socket.on('close', () => resolveAnswer('refused'));
    socket.once('data', () => {
      resolveAnswer(describe(socket));
      socket.destroy();
    });
  });
}

const nameIssuer = (socket: TLSSocket): string => String(socket.getPeerCertificate().issuer.CN);
const admit = (): string => 'admitted';

async function logIn(user: string): Promise<{ mechanisms: string; error: string }> {
  const client = new PlainClient(addressOf(2, 'LOGINS'));
  try {
    const { mechanisms } = await client.call('saslHandshake', { mechanism: 'PLAIN' }, 1, 'probe');
    const { errorCode } = await client.call('saslAuthenticate', { authBytes: Buffer.from(`\0${user}\0secret`) }, 1, 'probe');
    return { mechanisms: mechanisms.toSorted().join(), error: nameError(errorCode) };
  } finally {
    client.close();
  }
}

const alter = (nodes: Nodes, id: number, configs: Configs): Promise<string> =>
  alterConfigs(nodes, ConfigResourceType.BROKER, String(id), Object.entries(configs), nodes.addressOf(id));

/** The error of a write that needs both brokers. */
async function replicate(nodes: Nodes, leaderId: number, followerId: number): Promise<string> {
  const topic = await createTopic(nodes, [leaderId, followerId]);
  const request = produceRequestOf(topic, batchOf(10), 15_000);
  const write = async (): Promise<string> => nameError(errorOfProduce(await ask(nodes, leaderId, 'produce', request, 9)));
  const error = await until(`broker ${leaderId} leads ${topic}`, write, (name) => name !== 'NOT_LEADER_OR_FOLLOWER');
  return error === 'NONE' ? 'replicated' : 'not replicated';
}

/** At its start, Apache Kafka reads dynamic configs only from a snapshot. */
async function waitForSnapshot(nodes: Nodes): Promise<void> {
  if (nodes.kindOf(2) === 'Blumfeld') return;

  const folder = join(nodes.directoryOf(2).dataDirs[0] ?? '', '__cluster_metadata-0');
  const listSnapshots = (): string[] => readdirSync(folder).filter((name) => name.endsWith('.checkpoint'));
  const oldSnapshots = listSnapshots();
  await until('broker 2 has new snapshots', () => listSnapshots().filter((name) => !oldSnapshots.includes(name)).length > 1);
}

const underLoad =
  (run: Case['run']): Case['run'] =>
  async (context) => {
    const load = await startLoad(context.nodes);
    try {
      await run(context);
    } finally {
      await load.stop();
    }
    context.answer('acknowledged records that are lost', await load.countLost());
  };

async function probeListeners({ answer }: CaseContext, when: string): Promise<void> {
  answer(`the issuer of a certificate in PEM text, ${when}`, await probeTls('TEXTS', nameIssuer));
  answer(`a client of the new CA, ${when}`, await probeTls('TEXTS', admit, NEW_KEY));
  answer(`a client of the old CA, ${when}`, await probeTls('TEXTS', admit, OLD_KEY));
  answer(`the protocol, ${when}`, await probeTls('TEXTS', (socket) => socket.getProtocol() ?? ''));
  const hasChosenSuite = (socket: TLSSocket): string => String(socket.getCipher().name.includes('CHACHA20'));
  answer(`the cipher is ChaCha20, ${when}`, await probeTls('TEXTS', hasChosenSuite));
  answer(`the issuer of a certificate in a file, ${when}`, await probeTls('FILES', nameIssuer, OLD_KEY));
  answer(`a client without a certificate, ${when}`, await probeTls('FILES', admit));
  answer(`the mechanisms, ${when}`, (await logIn('node')).mechanisms);
  answer(`a new user, ${when}`, (await logIn('new')).error);
}

const LISTENER_CHANGES: Case = {
  name: 'the stores and other settings of listeners',
  covers: [
    ...['type', 'location', 'password', 'certificate.chain', 'key'].map((name) => `ssl.keystore.${name}`),
    ...['type', 'location', 'password', 'certificates'].map((name) => `ssl.truststore.${name}`),
    'ssl.key.password',
    'ssl.client.auth',
    'ssl.cipher.suites',
    'ssl.enabled.protocols',
    'sasl.enabled.mechanisms',
    'sasl.jaas.config',
  ],
  differences: [
    ...[
      'the protocol, after the change',
      'the cipher is ChaCha20, after the change',
      'a client without a certificate, after the change',
      'a client without a certificate, after a restart',
    ].map((question) => ({
      question,
      reason: 'Blumfeld applies `ssl.client.auth`, `ssl.cipher.suites` and `ssl.enabled.protocols` at once, and at every start.',
    })),
  ],
  run: underLoad(async (context) => {
    const { nodes, folder, answer } = context;
    await probeListeners(context, 'before');

    const location = withPrefix('FILES', { 'ssl.keystore.location': join(folder, 'overwritten.pem') });
    await alter(nodes, 2, location);
    writeStore(folder, 'overwritten', NEW_KEY.key, NEW_KEY.certificate);
    await alterConfigs(nodes, ConfigResourceType.BROKER, '', [['log.cleaner.threads', '2']]);
    answer('the issuer in an overwritten file, after another change', await probeTls('FILES', nameIssuer));
    answer('set its location again', await alter(nodes, 2, location));
    answer('the issuer in an overwritten file, after that', await probeTls('FILES', nameIssuer));
    writeStore(folder, 'overwritten', 'damaged');
    answer('set the location of a damaged file again', await alter(nodes, 2, location));
    answer('the issuer of a damaged file', await probeTls('FILES', nameIssuer));
    writeStore(folder, 'overwritten', NEW_KEY.key, NEW_KEY.certificate);

    const keyStore = { 'ssl.keystore.type': 'PKCS12', 'ssl.keystore.location': resolve('test/fixtures/stores/keytool.p12') };
    const trustStore = { 'ssl.truststore.type': 'JKS', 'ssl.truststore.location': resolve('test/fixtures/stores/trust.jks') };
    const changes: Readonly<Record<string, Configs>> = {
      'PEM texts': buildTexts(NEW_KEY, NEW_CA),
      'a wrong key store password': withPrefix('FILES', { ...keyStore, 'ssl.keystore.password': 'wrong12' }),
      'a wrong key password': withPrefix('FILES', {
        ...keyStore,
        'ssl.keystore.password': 'secret1',
        'ssl.key.password': 'wrong12',
      }),
      'a wrong trust store password': withPrefix('FILES', { ...trustStore, 'ssl.truststore.password': 'wrong12' }),
      'a key store of another type': withPrefix('FILES', { ...keyStore, 'ssl.keystore.password': 'secret1' }),
      'the protocols and ciphers': {
        'ssl.enabled.protocols': 'TLSv1.2',
        'ssl.cipher.suites': 'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256',
      },
      'the mechanisms': { 'sasl.enabled.mechanisms': 'PLAIN' },
      'the users of a listener': withPrefix('LOGINS', {
        'plain.sasl.jaas.config': buildJaas('user_node="secret" user_new="secret"'),
      }),
      'the client authentication of a listener': withPrefix('FILES', { 'ssl.client.auth': 'required' }),
    };
    for (const [what, configs] of Object.entries(changes)) answer(`set ${what}`, await alter(nodes, 2, configs));
    await probeListeners(context, 'after the change');

    await waitForSnapshot(nodes);
    await context.restart(2);
    await probeListeners(context, 'after a restart');
  }),
};

const CA_CHANGE: Case = {
  name: 'a new CA between the brokers',
  covers: ['ssl.keystore.location', 'ssl.truststore.location'],
  differences: [{ question: 'the follower after its restart', reason: 'Blumfeld starts with the dynamic stores.' }],
  run: underLoad(async ({ nodes, folder, answer, restart }) => {
    const setStore = (store: string, name: string, ...parts: string[]): Configs =>
      withPrefix('BETWEEN', { [`ssl.${store}.location`]: writeStore(folder, name, ...parts) });
    const bothCas = setStore('truststore', 'both-cas', OLD_CA.certificate, NEW_CA.certificate);
    const newKey = setStore('keystore', 'new-key', NEW_KEY.key, NEW_KEY.certificate);
    const newCa = setStore('truststore', 'new-ca', NEW_CA.certificate);

    answer('set the new key first', await alter(nodes, 3, newKey));
    answer('set the new CA first', await alter(nodes, 3, newCa));
    answer('set both CAs and the new key at once', await alter(nodes, 3, { ...bothCas, ...newKey }));
    for (const [what, configs] of Object.entries({ 'both CAs': bothCas, 'the new key': newKey, 'the new CA': newCa })) {
      const errors = await Promise.all(nodes.ids.map((id) => alter(nodes, id, configs)));
      answer(`set ${what} on all brokers`, errors.join());
    }
    answer('a new connection', await replicate(nodes, 3, 1));

    await restart(3);
    answer('the follower after its restart', await replicate(nodes, 1, 3));
  }),
};

export const SECURITY_CHANGES: Suite = {
  clusters: [
    {
      name: 'security',
      settings: [
        `listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,${Object.entries(PROTOCOLS)
          .map((entry) => entry.join(':'))
          .join()}`,
        'inter.broker.listener.name=BETWEEN',
        'sasl.mechanism.inter.broker.protocol=PLAIN',
        'sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256',
        'ssl.keystore.type=PEM',
        'ssl.truststore.type=PEM',
        'listener.name.between.sasl.enabled.mechanisms=PLAIN',
        'listener.name.between.ssl.client.auth=required',
        'listener.name.texts.ssl.client.auth=requested',
        'listener.name.files.ssl.allow.dn.changes=true',
        'listener.name.files.ssl.allow.san.changes=true',
        'broker.heartbeat.interval.ms=500',
        'metadata.log.max.snapshot.interval.ms=2000',
      ],
      prepare,
      cases: [LISTENER_CHANGES, CA_CHANGE],
    },
  ],
  exemptions: [
    {
      settings: ['sasl.mechanism.inter.broker.protocol', 'ssl.endpoint.identification.algorithm'],
      reason: 'Apache Kafka applies them whenever it starts a fetcher thread. Blumfeld applies them when it starts.',
    },
  ],
};
