/**
 * Starts an empty Apache Kafka for BLUMFELD_KAFKA, prints its address, and kills it when standard input ends. The arguments are a
 * folder for its data, and the folder of its jars.
 */
import { once } from 'node:events';
import { FEW_INTERNAL_PARTITIONS, newDirectory, startApacheKafka } from '../brokers.ts';

const [folder = '', jars = ''] = process.argv.slice(2);
// Like Blumfeld, it would delete records with old timestamps, but the tests cannot know when.
const settings = [
  ...FEW_INTERNAL_PARTITIONS,
  'share.coordinator.state.topic.num.partitions=1',
  'log.initial.task.delay.ms=86400000',
];
const kafka = await startApacheKafka(await newDirectory(folder, settings), jars);
console.log(kafka.address);
await once(process.stdin.resume(), 'end');
await kafka.kill();
