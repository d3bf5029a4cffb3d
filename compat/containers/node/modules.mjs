// The Kafka module of Testcontainers for Node.js, with this image.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { KafkaContainer } from '@testcontainers/kafka';
import { Kafka, logLevel } from 'kafkajs';
import { GenericContainer, Wait } from 'testcontainers';

const PORT = 9093;
const SECURE_PORT = 9096;
/** Podman lists each port that the image exposes as one to publish, and the module waits for all of them. */
const EXPOSED_PORTS = process.env.EXPOSED_PORTS?.split(',').map(Number) ?? [];
const CONTAINER = `blumfeld-modules-${process.pid}`;
const LOGIN = { name: 'app-user', password: 'userPassword' };
const [, , image] = process.argv;
/** The module compares the tag with versions of Confluent's image. From 8 on there is no ZooKeeper. */
const [current, older] = ['8.4.0', '7.4.0'].map((tag) => `${image.replace(/:[^/]*$/, '')}:${tag}`);

async function exchange(servers, security = {}) {
  const kafka = new Kafka({ brokers: [servers], logLevel: logLevel.NOTHING, ...security });
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic: 'greetings', messages: [{ value: 'hello' }] });
  await producer.disconnect();
  const consumer = kafka.consumer({ groupId: 'modules' });
  await consumer.connect();
  await consumer.subscribe({ topic: 'greetings', fromBeginning: true });
  const read = await new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('nothing was read in 30 s')), 30_000);
    consumer.run({ eachMessage: async ({ message }) => (clearTimeout(timer), resolve(String(message.value))) });
  });
  await consumer.disconnect();
  return read;
}

/** A key with a certificate for localhost, as PKCS #12. */
function keystore(passphrase) {
  const folder = mkdtempSync(join(tmpdir(), 'modules-'));
  const [key, certificate, store] = ['key.pem', 'certificate.pem', 'store.pfx'].map((name) => join(folder, name));
  const openssl = (...args) => execFileSync('openssl', args, { stdio: 'ignore' });
  try {
    openssl('req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=localhost', '-keyout', key, '-out', certificate);
    openssl('pkcs12', '-export', '-inkey', key, '-in', certificate, '-out', store, '-passout', `pass:${passphrase}`);
    return { content: readFileSync(store), passphrase };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const saslSsl = (container) =>
  container.withSaslSslListener({
    port: SECURE_PORT,
    sasl: { mechanism: 'SCRAM-SHA-512', user: LOGIN },
    keystore: keystore('serverKeystorePassword'),
  });
const security = {
  ssl: { rejectUnauthorized: false },
  sasl: { mechanism: 'scram-sha-512', username: LOGIN.name, password: LOGIN.password },
};

// The module leaves its container behind if the start fails.
const remove = () => spawnSync('docker', ['rm', '--force', '--volumes', CONTAINER]);
process.on('exit', remove);
process.on('SIGTERM', () => process.exit(1));

for (const [name, container, port, client] of [
  ['KafkaContainer', () => new KafkaContainer(current), PORT],
  ['KafkaContainer with broker id 5', () => new KafkaContainer(current).withEnvironment({ KAFKA_BROKER_ID: '5' }), PORT],
  ['KafkaContainer with SASL_SSL', () => saslSsl(new KafkaContainer(current)), SECURE_PORT, security],
  ['KafkaContainer of an older release with KRaft', () => new KafkaContainer(older).withKraft(), PORT],
  ['KafkaContainer of an older release with ZooKeeper', () => new KafkaContainer(older), PORT],
]) {
  try {
    const started = await container().withName(CONTAINER).withExposedPorts(...EXPOSED_PORTS).start();
    const read = await exchange(`${started.getHost()}:${started.getMappedPort(port)}`, client);
    await started.stop();
    console.log(read === 'hello' ? `ok ${name}` : `FAIL ${name}: read ${read}`);
  } catch (error) {
    console.log(`FAIL ${name}: ${error.message}`);
    remove();
  }
}

if (process.env.SECOND_IMAGE !== undefined) {
  const kafka = await new KafkaContainer(older).start();
  const second = await new GenericContainer(process.env.SECOND_IMAGE).withWaitStrategy(Wait.forLogMessage('ready')).start();
  const read = await exchange(`${kafka.getHost()}:${kafka.getMappedPort(PORT)}`);
  const { output, exitCode } = await second.exec(['sh', '-c', `printf ${read}; exit 3`]);
  await Promise.all([kafka.stop(), second.stop()]);
  console.log(output === 'hello' && exitCode === 3 ? 'ok a second container' : `FAIL a second container: ${exitCode}, ${output}`);
}
