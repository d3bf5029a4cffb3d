/**
 * Brokers that violate a guarantee. They show that the checker detects each violation from the responses to clients.
 *
 * Most of them consist of a correct broker and a proxy in front of it. The proxy cannot distinguish retries from new requests, so
 * connections must not be lost in these tests. The others are Blumfeld with an injected fault.
 */
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { readControlRecord } from '../../src/wire/control-record.ts';
import { writeInt64 } from '../../src/wire/int64.ts';
import {
  BASE_SEQUENCE_POSITION,
  CRC_POSITION,
  PRODUCER_EPOCH_POSITION,
  PRODUCER_ID_POSITION,
  RecordBatch,
} from '../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import type { Chance } from '../apache-kafka/differential/stream/chance.ts';
import type { AnomalyName } from './checker.ts';
import type { Exchange, Layer } from './connection.ts';
import { fetchedBatches } from '../../test/support/fetched-batches.ts';

type Handler<N extends ApiName> = (
  draft: ApiTypes[N]['requestDraft'],
  version: number,
  forward: Exchange,
) => Promise<ApiTypes[N]['response']>;

type Handlers = { readonly [N in ApiName]?: Handler<N> };

/** Returns a proxy that processes some APIs itself, and forwards all other requests. */
const handling =
  (handlers: Handlers): Layer =>
  (forward) =>
  (name, draft, version) => {
    const handler: Handler<typeof name> | undefined = handlers[name];
    return handler === undefined ? forward(name, draft, version) : handler(draft, version, forward);
  };

export interface BrokenBroker {
  readonly promise: string;
  /** The checker must report at least one of these anomalies. The list is empty for a correct broker. */
  readonly shows: readonly AnomalyName[];
  /** If set, creates a proxy in front of a correct broker. */
  layer?(chance: Chance): Layer;
  /** If set, the name of a fault in `broken-blumfeld.ts`. */
  readonly fault?: string;
}

interface Producer {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/**
 * Returns a Produce request with another producer id and sequence number. The request must contain a single batch, as all
 * requests of the test clients do.
 */
function resent(draft: ApiTypes['produce']['requestDraft'], change: (batch: RecordBatch) => Producer & { baseSequence: number }) {
  const topicData = draft.topicData.map((topic) => ({
    ...topic,
    partitionData: topic.partitionData.map((partition) => {
      const records = Buffer.from(partition.records as Buffer);
      const batch = new RecordBatch(records);
      const { producerId, producerEpoch, baseSequence } = change(batch);
      writeInt64(records, Number(producerId), PRODUCER_ID_POSITION);
      records.writeInt16BE(producerEpoch, PRODUCER_EPOCH_POSITION);
      records.writeInt32BE(baseSequence, BASE_SEQUENCE_POSITION);
      records.writeUInt32BE(batch.computeCrc(), CRC_POSITION);
      return { ...partition, records };
    }),
  }));
  return { ...draft, topicData };
}

const logIn = ({ topicData }: ApiTypes['produce']['requestDraft']): string =>
  `${topicData[0]?.name}-${topicData[0]?.partitionData[0]?.index}`;

/** Assigns new sequence numbers to the batches, because the proxy adds some batches and removes others. */
class Sequences {
  private readonly next = new Map<string, number>();

  take(producer: Producer, log: string, count: number): number {
    const key = `${producer.producerId} ${producer.producerEpoch} ${log}`;
    const sequence = this.next.get(key) ?? 0;
    this.next.set(key, sequence + count);
    return sequence;
  }

  renumbered(draft: ApiTypes['produce']['requestDraft'], producer?: Producer) {
    return resent(draft, (batch) => {
      const by = producer ?? { producerId: BigInt(batch.producerId), producerEpoch: batch.producerEpoch };
      return { ...by, baseSequence: this.take(by, logIn(draft), batch.count) };
    });
  }
}

function appendsTwice(chance: Chance): Layer {
  const sequences = new Sequences();
  return handling({
    async produce(draft, version, forward) {
      const first = forward('produce', sequences.renumbered(draft), version);
      if (chance.often(0.02)) await Promise.all([first, forward('produce', sequences.renumbered(draft), version)]);
      return first;
    },
  });
}

/** The proxy does not forward some batches, but acknowledges them nevertheless: it returns the previous response again. */
function acknowledgesOnly(chance: Chance): Layer {
  const sequences = new Sequences();
  let lastAnswer: ApiTypes['produce']['response'] | undefined;
  return handling({
    async produce(draft, version, forward) {
      if (lastAnswer !== undefined && chance.often(0.02)) return lastAnswer;
      lastAnswer = await forward('produce', sequences.renumbered(draft), version);
      return lastAnswer;
    },
  });
}

/** If a producer is fenced, the proxy lets it continue as if it still owned the transactional id. */
function fencesNobody(): Layer {
  const sequences = new Sequences();
  const current = new Map<string, Producer>();
  const of = (transactionalId: string | null): Producer | undefined => current.get(transactionalId ?? '');
  return handling({
    async initProducerId(draft, version, forward) {
      const answer = await forward('initProducerId', { ...draft, producerId: -1, producerEpoch: -1 }, version);
      if (answer.errorCode === 0) current.set(draft.transactionalId ?? '', answer);
      return answer;
    },
    async endTxn(draft, version, forward) {
      const answer = await forward('endTxn', { ...draft, ...of(draft.transactionalId) }, version);
      if (answer.errorCode === 0 && version >= 5) current.set(draft.transactionalId, answer);
      return answer;
    },
    produce: (draft, version, forward) =>
      forward('produce', sequences.renumbered(draft, of(draft.transactionalId ?? null)), version),
    addPartitionsToTxn(draft, version, forward) {
      const { producerId, producerEpoch } = of(draft.v3AndBelowTransactionalId ?? '') ?? { producerId: -1n, producerEpoch: -1 };
      return forward(
        'addPartitionsToTxn',
        { ...draft, v3AndBelowProducerId: producerId, v3AndBelowProducerEpoch: producerEpoch },
        version,
      );
    },
    addOffsetsToTxn: (draft, version, forward) => forward('addOffsetsToTxn', { ...draft, ...of(draft.transactionalId) }, version),
    txnOffsetCommit: (draft, version, forward) => forward('txnOffsetCommit', { ...draft, ...of(draft.transactionalId) }, version),
  });
}

type FetchedPartition = ApiTypes['fetch']['response']['responses'][number]['partitions'][number];

const answering = (change: (partition: FetchedPartition) => FetchedPartition): Layer =>
  handling({
    async fetch(draft, version, forward) {
      const answer = await forward('fetch', draft, version);
      return { ...answer, responses: answer.responses.map((one) => ({ ...one, partitions: one.partitions.map(change) })) };
    },
  });

const isAbortMarker = (batch: RecordBatch): boolean => {
  const [record] = batch.isControl ? decodeBatchRecords(batch) : [];
  return (
    record !== undefined &&
    record.key !== null &&
    record.value !== null &&
    readControlRecord(record.key, record.value)?.kind === 'Abort'
  );
};

function withoutAbortMarkers(partition: FetchedPartition): FetchedPartition {
  const records = partition.records ?? Buffer.alloc(0);
  const kept = fetchedBatches(records).filter((batch) => !isAbortMarker(batch));
  return { ...partition, records: Buffer.concat(kept.map(({ bytes }) => bytes)) };
}

const ending = (change: (committed: boolean) => boolean): Layer =>
  handling({ endTxn: (draft, version, forward) => forward('endTxn', { ...draft, committed: change(draft.committed) }, version) });

/** The proxy commits the group offset immediately, even if the transaction is aborted later. */
const offsetsAtOnce: Layer = handling({
  async txnOffsetCommit(draft, _version, forward) {
    const answer = await forward(
      'offsetCommit',
      { groupId: draft.groupId, generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null, topics: draft.topics },
      8,
    );
    return { throttleTimeMs: 0, topics: answer.topics };
  },
});

const forgetsOffsets = (chance: Chance): Layer =>
  handling({
    async txnOffsetCommit(draft, version, forward) {
      if (chance.often(0.5)) return forward('txnOffsetCommit', draft, version);
      const topics = draft.topics.map(({ name, partitions }) => ({
        name: name ?? '',
        topicId: '',
        partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: 0 })),
      }));
      return { throttleTimeMs: 0, topics };
    },
  });

const asking = (change: (draft: ApiTypes['fetch']['requestDraft']) => ApiTypes['fetch']['requestDraft']): Layer =>
  handling({ fetch: (draft, version, forward) => forward('fetch', change(draft), version) });

const later = (draft: ApiTypes['fetch']['requestDraft'], by: number): ApiTypes['fetch']['requestDraft'] => ({
  ...draft,
  topics: draft.topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((one) => ({ ...one, fetchOffset: BigInt(one.fetchOffset) + BigInt(by) })),
  })),
});

/** A later offset may be beyond the end of a short log. The error would end the round without a history. */
const skipsRecords = (chance: Chance): Layer =>
  handling({
    async fetch(draft, version, forward) {
      const skipping = chance.often(0.05) ? await forward('fetch', later(draft, 3), version) : undefined;
      return skipping?.responses[0]?.partitions[0]?.errorCode === 0 ? skipping : forward('fetch', draft, version);
    },
  });

/** The first entry is a correct broker behind a proxy that changes nothing. */
export const BROKEN_BROKERS: readonly BrokenBroker[] = [
  { promise: 'keeps every promise', shows: [], layer: () => (forward) => forward },
  { promise: 'drops the markers of aborts', shows: ['lost-write', 'skipped-poll'], layer: () => answering(withoutAbortMarkers) },
  { promise: 'appends some batches twice', shows: ['duplicate'], layer: appendsTwice },
  { promise: 'fences nobody', shows: ['processed-twice', 'aborted-read', 'write-cycle'], layer: fencesNobody },
  {
    promise: 'forgets which transactions were aborted',
    shows: ['aborted-read'],
    layer: () => answering((partition) => ({ ...partition, abortedTransactions: [] })),
  },
  {
    promise: 'shows what is not committed',
    shows: ['early-read'],
    layer: () => asking((draft) => ({ ...draft, isolationLevel: 0 })),
  },
  { promise: 'acknowledges without appending', shows: ['lost-write'], layer: acknowledgesOnly },
  { promise: 'commits what is to be aborted', shows: ['aborted-read'], layer: () => ending(() => true) },
  {
    promise: 'aborts what is to be committed',
    shows: ['lost-write'],
    layer: (chance) => ending((committed) => committed && !chance.often(0.1)),
  },
  { promise: 'moves offsets before the commit', shows: ['skipped-offsets'], layer: () => offsetsAtOnce },
  { promise: 'forgets offsets of transactions', shows: ['processed-twice', 'lost-offset'], layer: forgetsOffsets },
  { promise: 'answers from a later offset', shows: ['skipped-poll'], layer: skipsRecords },
  {
    promise: 'takes some markers for written',
    shows: ['hanging-transaction', 'aborted-read', 'torn-transaction', 'lost-write'],
    fault: 'drops-markers',
  },
  { promise: 'writes no markers for offset commits', shows: ['hanging-transaction'], fault: 'drops-offset-markers' },
  { promise: 'appends again what is sent again', shows: ['duplicate'], fault: 'forgets-sequences' },
];
