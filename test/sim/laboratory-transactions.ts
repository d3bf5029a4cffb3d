/** Transactions that only the laboratory makes possible: those that a reset interrupts, and those with the last epoch. */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { MAX_PRODUCER_EPOCH } from '../../src/wire/special-values.ts';
import type { Client } from './client.ts';
import { findSomePartition, ORDERS } from './laboratory-clients.ts';
import type { Identity } from './transaction-model.ts';
import { demand } from './violation.ts';

interface Producer extends Identity {
  readonly transactionalId: string;
}

const ABORT_TIMEOUT_MS = 20_000;

/** Writes twice with pauses, by the older protocol. A commit after a reset would publish only a part of the transaction. */
export async function commitSlowly(client: Client, resets: { readonly begun: number; readonly done: number }) {
  const { world } = client;
  const producer = await initialize(client, 'slow', 60_000);
  if (producer === undefined || !(await write(client, producer, 0))) return;

  const { begun } = resets;
  const broker = world.brokers[0]?.broker;
  await client.pause(500);
  await write(client, producer, 1);
  await client.pause(200);

  const hasLostRecord = resets.done > begun;
  const ended = await client.ask(producer, 'endTxn', 3, { ...producer, committed: true });
  // Only the memory of the coordinator knows of the reset.
  if (!hasLostRecord || !world.isSingle || world.brokers[0]?.broker !== broker) return;
  demand(ended?.errorCode !== ErrorCode.NONE, () => 'a transaction is committed although a reset has removed its first record');
  world.count('laboratory: transaction interrupted');
}

/** Call it while no fault happens. The abort of the transaction needs a new producer id. */
export async function timeOutWithLastEpoch(client: Client): Promise<void> {
  const { world } = client;
  const producer = await initialize(client, 'worn', 100);
  const coordinator = producer && (await client.find(producer))?.node.broker?.services.transactions;
  if (producer === undefined || coordinator === undefined) return;

  const { transactionalId } = producer;
  const describe = async () => (await coordinator.describe(transactionalId)).description?.transaction;
  const transaction = await describe();
  const producerEpoch = MAX_PRODUCER_EPOCH - 1;
  if (transaction === undefined) return;
  await coordinator.resume(transactionalId, { ...transaction, producerEpoch }, false);
  if (!(await addPartition(client, { ...producer, producerEpoch }, 0))) return;

  const endMs = world.scheduler.nowMs + ABORT_TIMEOUT_MS;
  for (let found = await describe(); found !== undefined && found.state !== 'CompleteAbort'; found = await describe()) {
    demand(world.scheduler.nowMs < endMs, () => `a transaction with the last epoch stays ${found?.state}`);
    await client.pause(200);
  }

  const next = await initialize(client, transactionalId, 100);
  demand(next?.producerId !== producer.producerId, () => `producer id ${next?.producerId} is used beyond its last epoch`);
  world.count('laboratory: last epoch');
}

async function initialize(client: Client, transactionalId: string, transactionTimeoutMs: number): Promise<Producer | undefined> {
  for (let tries = 0; tries < 5; tries++) {
    client.refreshMetadata();
    const node = (await client.find({ transactionalId }))?.node;
    const answer = node && (await client.askNode(node, 'initProducerId', 4, { transactionalId, transactionTimeoutMs }));
    if (answer?.errorCode === ErrorCode.NONE)
      return { transactionalId, producerId: Number(answer.producerId), producerEpoch: answer.producerEpoch };
    await client.pause(100);
  }
  return undefined;
}

async function addPartition(client: Client, producer: Producer, index: number): Promise<boolean> {
  const answer = await client.ask(producer, 'addPartitionsToTxn', 3, {
    v3AndBelowTransactionalId: producer.transactionalId,
    v3AndBelowProducerId: producer.producerId,
    v3AndBelowProducerEpoch: producer.producerEpoch,
    v3AndBelowTopics: [{ name: ORDERS.name, partitions: [index] }],
  });
  return answer?.resultsByTopicV3AndBelow[0]?.resultsByPartition[0]?.partitionErrorCode === ErrorCode.NONE;
}

async function write(client: Client, producer: Producer, baseSequence: number): Promise<boolean> {
  const { name, index, leader } = await findSomePartition(client, ORDERS.name);
  if (leader === undefined || (baseSequence === 0 && !(await addPartition(client, producer, index)))) return false;

  const { transactionalId, ...identity } = producer;
  const record = { key: Buffer.from('key'), value: client.random.bytes(12), timestamp: client.world.scheduler.wallMs() };
  const header = { baseOffset: 0, partitionLeaderEpoch: -1, transactional: true, baseSequence, ...identity };
  const topicData = [{ name, partitionData: [{ index, records: buildBatch({ ...header, records: [record] }) }] }];
  const answer = await client.askNode(leader, 'produce', 8, { transactionalId, acks: -1, timeoutMs: 2000, topicData });
  return answer?.responses[0]?.partitionResponses[0]?.errorCode === ErrorCode.NONE;
}
