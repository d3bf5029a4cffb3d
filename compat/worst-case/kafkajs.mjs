// The programs of kafkajs. client.ts describes the input and the output.
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';

const PATIENCE_MS = 60_000;

function check(isTrue, failure) {
  if (!isTrue) throw new Error(failure);
}

async function retried(work) {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await sleep(100);
    }
  }
}

const once = (work) => work();

async function createTopic(admin, topic) {
  await admin.createTopics({ topics: [{ topic }], waitForLeaders: false });
  await retried(() => admin.fetchTopicMetadata({ topics: [topic] }));
}

const send = (producer, topic, value, acks = -1) => producer.send({ topic, acks, messages: [{ value }] });

async function writeAfterRun({ admin, connect, name, isCareless }, write) {
  await createTopic(admin, name);
  const consumer = await connect('consumer', { groupId: name, maxWaitTimeInMs: 500 });
  const fetched = new Promise((resolve) => consumer.on(consumer.events.FETCH, resolve));
  const values = [];
  await retried(() => consumer.subscribe({ topic: name, fromBeginning: !isCareless }));
  // Otherwise another race comes first: the leader of a new topic drops records with acks=0.
  await retried(() => admin.fetchTopicOffsets(name));

  await consumer.run({ eachMessage: async ({ message }) => void values.push(String(message.value)) });
  await write('first');

  // A later record proves that the first one is skipped, and not only late.
  await fetched;
  await retried(async () => {
    await write('later');
    check(values.length > 0, 'no record has arrived');
  });
  check(values[0] === 'first', 'the consumer has skipped the record');
}

/** Resolves when the consumer has a record of each producer, so that no race of their start remains. */
async function startConsumer({ admin, connect, name }, producers, onBatch) {
  await createTopic(admin, name);
  for (const producer of producers) await retried(() => send(producer, name, 'start'));

  const consumer = await connect('consumer', { groupId: name, maxWaitTimeInMs: 500 });
  let recordCount = 0;
  await retried(() => consumer.subscribe({ topic: name, fromBeginning: true }));
  await consumer.run({
    autoCommit: false,
    eachBatch: async ({ batch }) => {
      recordCount += batch.messages.length;
      onBatch(batch.messages.map(({ value }) => String(value)));
    },
  });
  await retried(() => check(recordCount >= producers.length, 'the consumer has not started'));
}

const PROGRAMS = {
  async 'create-topics'({ admin, name }) {
    check(await admin.createTopics({ topics: [{ topic: name }] }), 'no topic was created');
  },

  async 'transactions-back-to-back'({ admin, connect, name, isCareless }) {
    await createTopic(admin, name);
    const producer = await connect('producer', { transactionalId: name, idempotent: true, maxInFlightRequests: 1 });
    for (const offset of ['1', '2']) {
      const transaction = await producer.transaction();
      const offsets = { consumerGroupId: name, topics: [{ topic: name, partitions: [{ partition: 0, offset }] }] };
      // The first call may meet another race: kafkajs does not retry NOT_COORDINATOR here.
      await (isCareless && offset === '2' ? once : retried)(() => transaction.sendOffsets(offsets));
      await send(transaction, name, offset);
      await transaction.commit();
    }
  },

  async 'send-after-run'(context) {
    const producer = await context.connect('producer');
    await writeAfterRun(context, (value) => send(producer, context.name, value, context.acks));
  },

  async 'transaction-after-run'(context) {
    const producer = await context.connect('producer', { transactionalId: context.name, idempotent: true, maxInFlightRequests: 1 });
    let transaction = await producer.transaction();
    await writeAfterRun(context, async (value) => {
      await send(transaction, context.name, value);
      await transaction.commit();
      transaction = await producer.transaction();
    });
  },

  async 'reply-before-acknowledgement'(context) {
    const { connect, name, isCareless, acks } = context;
    const requester = await connect('producer');
    const responder = await connect('producer');
    let isExpected = !isCareless;
    let wasExpected;
    await startConsumer(context, [requester, responder], (values) => {
      if (values.includes('request')) send(responder, name, 'reply', acks).catch(() => undefined);
      if (values.includes('reply')) wasExpected = isExpected;
    });

    await send(requester, name, 'request', acks);
    isExpected = true;
    await retried(() => check(wasExpected !== undefined, 'no reply has arrived'));
    check(wasExpected, 'nobody expected the reply');
  },

  async 'two-writes-in-one-fetch'(context) {
    const { connect, name, isCareless, acks } = context;
    const producer = await connect('producer');
    const batches = [];
    await startConsumer(context, [producer], (values) => batches.push(values));

    await send(producer, name, 'first', acks);
    await sleep(100);
    await send(producer, name, 'second', acks);
    await retried(() => check(batches.flat().includes('second'), 'the second record has not arrived'));
    const handledValues = batches.flatMap((values) => (isCareless ? values[0] : values));
    check(handledValues.includes('second'), 'the second record is dropped');
  },

  async 'acks-0-to-new-topic'({ admin, connect, name, isCareless }) {
    const producer = await connect('producer');
    await createTopic(admin, name);
    await send(producer, name, 'first', isCareless ? 0 : -1);
    const [{ baseOffset }] = await retried(() => send(producer, name, 'later'));
    check(baseOffset !== '0', 'the record is lost');
  },

  async 'subscribe-to-missing-topic'({ connect, name, isCareless }) {
    const consumer = await connect('consumer', { groupId: name });
    await (isCareless ? once : retried)(() => consumer.subscribe({ topic: name }));
  },
};

async function run(program, variant, name, bootstrap, acks) {
  const kafka = new kafkajs.Kafka({
    clientId: name,
    brokers: bootstrap.split(','),
    connectionTimeout: PATIENCE_MS,
    logLevel: kafkajs.logLevel.NOTHING,
  });
  const clients = [];
  const connect = async (kind, options) => {
    const client = kafka[kind](options);
    clients.push(client);
    await client.connect();
    return client;
  };
  try {
    await PROGRAMS[program]({ admin: await connect('admin'), connect, name, acks, isCareless: variant === 'careless' });
    return 'ok';
  } catch (error) {
    return `${error.type ?? error.name}: ${error.message}`;
  } finally {
    await Promise.all(clients.map((client) => client.disconnect()));
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const [program, variant, name, bootstrap, acks] = line.split(' ');
  void run(program, variant, name, bootstrap, Number(acks)).then((result) => console.log(name, result));
}
