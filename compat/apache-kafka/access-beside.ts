/**
 * Runs Apache Kafka's tools against Apache Kafka and against Blumfeld, both with an authorizer, and compares exit codes and
 * output. The runs include the tools for ACLs and users, and other tools that are run by users with few permissions.
 */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { FEW_INTERNAL_PARTITIONS, startBroker } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { ACCESS_STEPS } from './access-steps.ts';
import { compareStoreRequests } from './key-store-requests.ts';
import { makeKeyStores, STORE_PASSWORD } from './key-stores.ts';
import { loginFile, PLAIN_MODULE, SCRAM_MODULE, securedDirectory } from './secured-directory.ts';
import { compareSteps } from './step-comparison.ts';
import { startToolServer } from './tool-server.ts';
import { jarsOf } from './java.ts';

const SETTINGS = [
  ...FEW_INTERNAL_PARTITIONS,
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS;User:admin',
];

async function directoryIn(folder: string, stores: string) {
  const ofStores = ['stores', 'any'].flatMap((listener) => [
    `listener.name.${listener}.ssl.keystore.location=${join(folder, 'first.p12')}`,
    `listener.name.${listener}.ssl.keystore.password=${STORE_PASSWORD}`,
  ]);
  const free = ['dn', 'san'].map((what) => `listener.name.any.ssl.allow.${what}.changes=true`);
  const settings = [...SETTINGS, ...ofStores, ...free];
  const directory = await securedDirectory(folder, ['admin', 'alice', 'bob'], settings, ['STORES:SSL', 'ANY:SSL']);
  cpSync(stores, folder, { recursive: true });
  loginFile(folder, 'stranger', 'PLAIN', `${PLAIN_MODULE} username="alice" password="wrong"`);
  loginFile(folder, 'carol', 'SCRAM-SHA-512', `${SCRAM_MODULE} username="carol" password="carol-secret"`);
  return directory;
}

async function compare(toolJars: string, brokerJars: string): Promise<Checks> {
  const checks = new Checks();
  const folder = temporaryFolder('access');
  const stores = join(folder, 'stores');
  await makeKeyStores(stores);
  const kafka = await directoryIn(join(folder, 'kafka'), stores);
  const blumfeld = await directoryIn(join(folder, 'blumfeld'), stores);
  const [theirs, ours] = await Promise.all([
    startBroker(kafka, 'Apache Kafka', brokerJars),
    startBroker(blumfeld, 'Blumfeld', brokerJars),
  ]);
  const tools = startToolServer(toolJars);
  const side = ({ folder, forUsers }: typeof kafka) => ({ address: forUsers, folder });
  const only = process.env['ONLY'] ?? '';
  try {
    const steps = ACCESS_STEPS.filter(({ title }) => title.includes(only));
    await compareSteps(steps, { kafka: side(kafka), blumfeld: side(blumfeld), tools, toolJars }, checks);
    await compareStoreRequests({ broker: theirs, folder: kafka.folder }, { broker: ours, folder: blumfeld.folder }, checks);
  } finally {
    await tools.stop();
    await Promise.all([theirs, ours].map((broker) => broker.stop()));
    removeFolder(folder);
  }
  return checks;
}

(await compare(jarsOf('tools'), jarsOf('broker'))).end();
