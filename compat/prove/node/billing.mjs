// Bills orders. FORM and MISTAKE select one of the programs in ../README.md.
import { randomUUID } from 'node:crypto';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka, logLevel, Partitioners } from 'kafkajs';

const { FORM: form = 'service', MISTAKE: mistake, KAFKA_BOOTSTRAP_SERVERS: servers, BLUMFELD_RUN_DIR: folder } = process.env;
const has = (...mistakes) => mistakes.includes(mistake);
const groupId = 'billing';
const retry = { initialRetryTime: 50, retries: 10 };
const kafka = new Kafka({ clientId: 'billing', brokers: servers.split(','), logLevel: logLevel.ERROR, retry });
const consumer = kafka.consumer({ groupId, heartbeatInterval: 500, maxWaitTimeInMs: 250, readUncommitted: has('reads-uncommitted') });
const producerWith = (options) => kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner, retry, ...options });
const producer = producerWith({ idempotent: !has('acks-one', 'not-idempotent') });
const admin = kafka.admin();

/** Returns undefined if the record is no order. */
function orderIn({ value }) {
  try {
    return JSON.parse(value.toString());
  } catch (error) {
    if (has('dies-of-bad-record') || (has('dies-of-tombstone') && value === null)) throw error;
    return undefined;
  }
}

const inMemory = new Set();

function store({ id, product, sum }) {
  const row = `order,${id},${product},${sum}${has('counts-twice', 'inserts-twice') ? `.${randomUUID()}` : ''}`;
  if (has('total-in-memory')) inMemory.add(row);
  else writeFileSync(join(folder, row), '');
}

function totalOf(product) {
  const rows = (has('total-in-memory') ? [...inMemory] : readdirSync(folder)).map((name) => name.split(/[,.]/));
  return rows.filter((row) => row[2] === product).reduce((total, row) => total + Number(row[3]), 0);
}

async function insert(order) {
  if (has('marks-first')) {
    const mark = join(folder, `seen-${order.id}`);
    if (existsSync(mark)) return;
    writeFileSync(mark, '');
  }
  await sleep(30);
  store(order);
}

const unfinished = [];

async function write(sender, topic, key, value) {
  const send = () => sender.send({ topic, acks: has('acks-one') ? 1 : -1, messages: [{ key, value }] });
  const sent = has('skips-after-retries') ? send().catch(send).catch(send).catch(console.error) : send();
  if (has('not-awaited', 'no-flush')) unfinished.push(sent.catch(console.error));
  else await (has('ignores-errors') ? sent.catch(console.error) : sent);
}

let queue = Promise.resolve();

async function handle(message, sender) {
  const order = orderIn(message);
  if (order === undefined) {
    if (form !== 'sink' && message.value !== null) await write(sender, 'dead-orders', message.key, message.value);
    return;
  }
  if (form === 'sink') {
    queue = queue.then(() => insert(order));
    if (!has('commits-on-timer')) await queue;
    return;
  }
  const { id, customer, product, sum } = order;
  await write(sender, 'invoices', customer, JSON.stringify({ invoice: `I-${id}`, sum, written: Date.now() }));
  if (form === 'transactional') return;
  store(order);
  // Another instance may have written a newer total before this one arrived.
  for (let written, total; (total = totalOf(product)) !== written; written = total)
    await write(sender, 'totals', product, JSON.stringify({ total }));
}

const after = ({ offset }) => String(Number(offset) + 1);
const offsetsAfter = ({ topic, partition, messages }) => ({
  topics: [{ topic, partitions: [{ partition, offset: after(messages.at(-1)) }] }],
});

// kafkajs sends no generation with the offsets of a transaction. So each partition has its own transactional id, which fences
// the former owner. Only after that is the committed offset final.
const owners = new Map();
consumer.on(consumer.events.GROUP_JOIN, () => {
  for (const one of owners.values()) void one.disconnect();
  owners.clear();
});

async function committedOffsetOf(partition) {
  const [topic] = await admin.fetchOffsets({ groupId });
  return Number(topic?.partitions.find((one) => one.partition === partition)?.offset ?? 0);
}

async function transact({ batch, resolveOffset }) {
  const { partition, messages } = batch;
  const isNew = !owners.has(partition);
  if (isNew) {
    owners.set(partition, producerWith({ transactionalId: `billing-${partition}`, idempotent: true }));
    await owners.get(partition).connect();
  }
  const transaction = await owners.get(partition).transaction();
  try {
    const committed = isNew ? await committedOffsetOf(partition) : 0;
    const left = messages.filter(({ offset }) => Number(offset) >= committed);
    for (const message of left) await handle(message, transaction);
    if (left.length > 0 && !has('offsets-outside'))
      await transaction.sendOffsets({ consumerGroupId: groupId, ...offsetsAfter(batch) });
    await transaction.commit();
  } catch (error) {
    await Promise.race([Promise.allSettled([(async () => transaction.abort())()]), sleep(2000)]);
    throw error;
  }
  resolveOffset(messages.at(-1).offset);
}

const handedOver = new Map();
if (has('commits-on-timer')) setInterval(() => consumer.commitOffsets([...handedOver.values()]).catch(console.error), 1000).unref();

async function work({ batch, resolveOffset, isRunning, commitOffsetsIfNecessary }) {
  const { topic, partition, messages } = batch;
  if (has('commits-first')) await commitOffsetsIfNecessary(offsetsAfter(batch));
  const isDropped = has('drops-batch') && messages.some((message) => orderIn(message) === undefined);
  for (const message of messages) {
    if (!isRunning()) break;
    if (!isDropped) await handle(message, producer);
    resolveOffset(message.offset);
    handedOver.set(partition, { topic, partition, offset: after(message) });
  }
}

async function fail(error) {
  console.error(error);
  while (has('stays-alive')) await sleep(60_000);
  process.exit(1);
}

consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || fail(payload.error));
process.on('SIGTERM', async () => {
  await consumer.disconnect();
  if (!has('no-flush')) await Promise.all(unfinished);
  process.exit();
});

if (form === 'service') await producer.connect();
if (form === 'transactional') await admin.connect();
await consumer.connect();
await consumer.subscribe({ topic: 'orders', fromBeginning: !has('starts-at-end') });
await consumer.run({
  autoCommit: form === 'transactional' ? has('offsets-outside') : !has('commits-on-timer'),
  eachBatchAutoResolve: has('leaves-batch'),
  eachBatch: (payload) => (form === 'transactional' ? transact : work)(payload).catch(fail),
});
