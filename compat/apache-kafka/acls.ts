/**
 * Sends random requests of users with random ACLs to Apache Kafka and Blumfeld, and compares the responses. The ACLs change
 * during the run.
 * `node build/compat/apache-kafka/acls.js [REQUESTS]`
 * The output contains the seed, and SEED replays the run. The last line is `N passed, N failed`.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { address } from '../../test/support/plain-client.ts';
import { type Directory, FEW_INTERNAL_PARTITIONS, newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { freePort } from '../free-port.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { playStreams } from './differential/stream/streams.ts';
import { PASSWORD, USERS } from './differential/stream/user-client.ts';
import { warmUp } from './differential/warm-up.ts';
import { jarsOf } from './java.ts';

const users = Array.from({ length: USERS }, (_, i) => `user_u${i}="${PASSWORD}"`).join(' ');
const SETTINGS = [
  ...FEW_INTERNAL_PARTITIONS,
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
  'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
  `listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required ${users};`,
];

/** Administrators connect to the listener PLAINTEXT and are super users. Other users authenticate on a separate listener. */
async function directoryIn(folder: string): Promise<{ readonly directory: Directory; readonly forUsers: string }> {
  const directory = await newDirectory(folder, SETTINGS);
  const forUsers = `127.0.0.1:${await freePort()}`;
  const text = readFileSync(directory.properties, 'utf8');
  writeFileSync(directory.properties, text.replace('listeners=', `listeners=SASL_PLAINTEXT://${forUsers},`));
  return { directory, forUsers };
}

async function main(jars: string, requests: number): Promise<number> {
  const folder = temporaryFolder('acls');
  const first = await directoryIn(join(folder, 'kafka'));
  const second = await directoryIn(join(folder, 'blumfeld'));
  const [kafka, blumfeld] = await Promise.all([startApacheKafka(first.directory, jars), startBlumfeld(second.directory)]);
  try {
    const brokers = { kafka: address(kafka.address), blumfeld: address(blumfeld.address) };
    const run = { prefix: `a${process.pid}`, timestamp: Date.now() };
    await Promise.all([brokers.kafka, brokers.blumfeld].map((broker) => warmUp(broker, run)));
    const forUsers = { kafka: address(first.forUsers), blumfeld: address(second.forUsers) };
    const { compared, failed } = await playStreams({ ...brokers, forUsers }, { requests, users: true });
    console.log(`${compared} passed, ${failed} failed`);
    return failed === 0 ? 0 : 1;
  } finally {
    await Promise.all([kafka.stop(), blumfeld.stop()]);
    removeFolder(folder);
  }
}

const jars = jarsOf('broker');
const [requests = '1500'] = process.argv.slice(2);
process.exitCode = await main(jars, Number(requests));
