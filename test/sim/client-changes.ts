/** A reader follows a topic that gets its first id, grows and is created again. It has a small limit, for every `acks`. */
import type { ApiResponse, SendRequest } from '../../src/client/kafka.ts';
import { PartitionReader } from '../../src/client/reader/partition-reader.ts';
import { RecordWriter } from '../../src/client/writer/record-writer.ts';
import { ZERO_UUID } from '../../src/wire/uuid.ts';
import { addPartition, createTopic, deleteTopic } from './admin.ts';
import { ClientProcess, type ClientWorld } from './client-world.ts';
import { Client } from './client.ts';
import { demand } from './violation.ts';

const NAME = 'changing';

/** Runs without faults, so that no record may be lost with any `acks`. */
export async function followChanges(world: ClientWorld): Promise<void> {
  const admin = new Client(world, 'changer');
  const process = new ClientProcess(world, 'follower');
  const { kafka, random } = process;
  const create = (count: number) => createTopic(admin, NAME, count, { 'max.message.bytes': `${random.between(200, 600)}` });
  let topic = await create(1);
  const sent: number[] = [];
  const read: number[] = [];
  const { sendToAnyBroker } = kafka;
  const beforeUpgrade: SendRequest = async (name, request) => {
    const answer = await sendToAnyBroker(name, request);
    if (name === 'metadata')
      for (const one of (answer as ApiResponse<'metadata'>).topics) Object.assign(one, { topicId: ZERO_UUID });
    return answer;
  };
  Object.assign(kafka, { sendToAnyBroker: beforeUpgrade });
  const reader = new PartitionReader(kafka, { autoOffsetReset: 'earliest', metadataMaxAgeMs: 100 });
  reader.assign({ topic: NAME, partition: 0 });
  reader.watchForNewPartitions(NAME, 1);
  const reading = async (): Promise<void> => {
    for await (const { records } of reader) read.push(...records.map(({ record }) => Number(String(record.value))));
  };
  void world.supervise(reading());
  for (const change of ['upgrade', random.pick(['growth', 'new topic']), random.pick(['growth', 'new topic']), 'end']) {
    world.model.topics.delete(NAME);
    // A broker that does not know a partition yet would drop its records with acks=0. The delay `leader` adds up to 2 seconds.
    await world.scheduler.sleep(world.plan.worstCase ? 3000 : 1000);
    const writer = await RecordWriter.open(kafka, NAME, { acks: random.pick([0, 1, -1]), isRoundRobin: true });
    for (let left = random.between(1, 40); left > 0; left--)
      writer.write({ key: null, value: Buffer.from(`${sent.push(sent.length + 1)}`.padEnd(30)) }, () => undefined);
    await writer.flush();
    writer.close();
    const state = (): string => `of ${sent.length} records, ${NAME} has returned ${read.join()} before the ${change}`;
    await world.progress(state, () => sent.every((value) => read.includes(value)));
    demand(read.length === sent.length, state);
    if (change === 'upgrade') Object.assign(kafka, { sendToAnyBroker });
    else if (change === 'growth') await addPartition(admin, { topic, index: 0 });
    else await deleteTopic(admin, topic);
    if (change === 'new topic') topic = await create(topic.partitionCount);
    world.count(change);
  }
  reader.close();
  await process.exit();
}
