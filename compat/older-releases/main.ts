/**
 * Starts an older release of Apache Kafka, and Blumfeld with `--like`, and compares them: first the conversions between message
 * formats, then former rules of groups and configs, the responses to random requests, and secured clusters.
 * `LIKE=kafka:2.8 node build/compat/older-releases/main.js JARS`. If GOLDEN is set, writes some of the conversions to this file.
 */
import { join } from 'node:path';
import { address } from '../../test/support/plain-client.ts';
import { startBlumfeld } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { freePort } from '../free-port.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { playStreams } from '../apache-kafka/differential/stream/streams.ts';
import { warmUp } from '../apache-kafka/differential/warm-up.ts';
import { compareClusters } from './clusters.ts';
import { compareFormerRules } from './former-rules.ts';
import { DELETES_TOPICS, startOlderKafka } from './kafka.ts';
import { compareConversions } from './message-formats.ts';

const { GOLDEN, LIKE, REQUESTS = 2000 } = process.env;

async function compare(jars: string, like: string): Promise<void> {
  const folder = temporaryFolder('older-releases');
  const checks = new Checks();
  const [kafka, blumfeld] = await Promise.all([
    startOlderKafka(join(folder, 'kafka'), jars, await freePort()),
    startBlumfeld(join(folder, 'blumfeld'), ['node.id=1', DELETES_TOPICS], { BLUMFELD_LIKE: like }),
  ]);
  try {
    await compareConversions(address(kafka.address), like, checks, GOLDEN);
    const brokers = { kafka: address(kafka.address), blumfeld: address(blumfeld.address) };
    const run = { prefix: `w${process.pid}`, timestamp: Date.now() };
    await Promise.all([brokers.kafka, brokers.blumfeld].map((broker) => warmUp(broker, run)));
    await compareFormerRules(brokers, checks);
    const { failed } = await playStreams(brokers, { requests: Number(REQUESTS) });
    checks.check('random requests', failed === 0 ? undefined : `${failed} kinds of difference`);
  } catch (error) {
    checks.broke('the comparison', error);
  } finally {
    // Nothing reads the data again, and a clean shutdown takes seconds.
    await Promise.all([kafka.kill(), blumfeld.stop()]);
  }
  await compareClusters(folder, jars, like, checks);
  removeFolder(folder);
  checks.end();
}

const [jars] = process.argv.slice(2);
if (jars === undefined || LIKE === undefined) throw new Error('set LIKE to a release, and name the folder of its jars');
await compare(jars, LIKE);
