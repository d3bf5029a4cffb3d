/**
 * Starts an empty Apache Kafka for BLUMFELD_KAFKA, prints its address, and kills it when standard input ends. The arguments are a
 * folder for its data, the folder of its jars, and `zookeeper` for a release that needs it.
 */
import { once } from 'node:events';
import { FEW_INTERNAL_PARTITIONS, newDirectory, startApacheKafka } from '../brokers.ts';
import { freePort } from '../free-port.ts';
import { startOlderKafka } from '../older-releases/kafka.ts';

const [folder = '', jars = '', mode] = process.argv.slice(2);
// Like Blumfeld, it would delete records with old timestamps, but the tests cannot know when.
const settings = [
  ...FEW_INTERNAL_PARTITIONS,
  'share.coordinator.state.topic.num.partitions=1',
  'log.initial.task.delay.ms=86400000',
];
const kafka =
  mode === 'zookeeper'
    ? await startOlderKafka(folder, jars, await freePort(), settings)
    : await startApacheKafka(await newDirectory(folder, settings), jars);
console.log(kafka.address);
await once(process.stdin.resume(), 'end');
await kafka.kill();
