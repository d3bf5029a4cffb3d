/**
 * Performs the same actions in share groups on Apache Kafka and on Blumfeld. Compares all stored records field by field: those of
 * the group coordinator, those of the share coordinator, and those in dead-letter queues.
 */
import { join } from 'node:path';
import { address } from '../../test/support/plain-client.ts';
import { type BrokerName, newDirectory, startBroker } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { reasonToDiffer } from './accepted.ts';
import { differences, maskedAnswer } from './differential/compare.ts';
import type { Plain } from './differential/plain.ts';
import { loseRecords, QUEUES } from './share-records/dead-letters.ts';
import { liveAndDie } from './share-records/life.ts';
import { coordinatorRecords, deadLetters, type Places } from './share-records/records.ts';
import { WATCHER } from './share-records/requests.ts';
import { jarsOf } from './java.ts';

const SUITE = 'share-records';
const SETTINGS = [
  // With a single partition, the same coordinator handles all groups. If it knows a topic for one group, it knows the topic for
  // all of them.
  'offsets.topic.num.partitions=1',
  'share.coordinator.state.topic.num.partitions=1',
  'share.coordinator.snapshot.update.records.per.snapshot=3',
  'group.share.min.record.lock.duration.ms=1000',
];

/** Performs all actions on one broker, and stops it. Returns its data directory. */
async function played(name: BrokerName, jars: string, folder: string): Promise<string> {
  const directory = await newDirectory(join(folder, name.replace(' ', '-')), SETTINGS);
  const broker = await startBroker(directory, name, jars);
  const at = address(broker.address);
  try {
    await Promise.all([liveAndDie(at), loseRecords(at)]);
  } finally {
    await broker.stop();
  }
  return directory.dataDirs[0] ?? '';
}

const jars = jarsOf('broker');
const checks = new Checks();
const folder = temporaryFolder(SUITE);

function compare(title: string, kafka: Places = {}, blumfeld: Places = {}): void {
  const shown = (places: Places): Plain =>
    Object.fromEntries(
      Object.entries(places).map(([place, records]) => [place, records.map((record) => maskedAnswer(record.kind, record, ''))]),
    );
  const lines = differences(shown(kafka), shown(blumfeld));
  checks.check(title, reasonToDiffer(SUITE, title) === undefined ? lines.join('\n') || undefined : undefined);
}

try {
  const [kafka, blumfeld] = await Promise.all([played('Apache Kafka', jars, folder), played('Blumfeld', jars, folder)]);
  const theirs = coordinatorRecords(kafka);
  const ours = coordinatorRecords(blumfeld);
  for (const groupId of new Set([...theirs.keys(), ...ours.keys()])) {
    if (groupId !== WATCHER) compare(`records: ${groupId}`, theirs.get(groupId), ours.get(groupId));
  }
  for (const [queue, groupId] of QUEUES)
    compare(`dead letters: ${groupId}`, deadLetters(kafka, queue), deadLetters(blumfeld, queue));
} catch (error) {
  checks.broke('share groups beside Apache Kafka', error);
} finally {
  removeFolder(folder);
}
checks.end();
