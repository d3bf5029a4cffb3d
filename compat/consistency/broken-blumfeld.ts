/**
 * Runs the `blumfeld` command with a fault that a proxy in front of the broker could not simulate. The published package does not
 * contain this code.
 * `BLUMFELD_FAULT=NAME node build/compat/consistency/broken-blumfeld.js start ...`
 */
import { TransactionMarkers } from '../../src/host/transactions/transaction-markers.ts';
import { METADATA_TOPIC_ID } from '../../src/log/directories/metadata-topic.ts';
import { ProducerAppendInfo } from '../../src/log/producers/producer-append.ts';
import { ProducerEntry } from '../../src/log/producers/producer-entry.ts';
import { Partition } from '../../src/partition/partition.ts';
import { Peer } from '../../src/client/connections/peer.ts';
import type { ApiTypes } from '../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { Chance } from '../apache-kafka/differential/stream/chance.ts';

const chance = new Chance(1);

const FAULTS: Readonly<Record<string, () => void>> = {
  /** The coordinator does not write the marker to a partition, but continues as if it had done so. */
  'drops-markers'() {
    const { write } = TransactionMarkers.prototype;
    TransactionMarkers.prototype.write = function (topic, index, end) {
      const isDropped = !topic.startsWith('__') && chance.often(0.02);
      return isDropped ? Promise.resolve(ErrorCode.NONE) : write.call(this, topic, index, end);
    };
  },
  /** Like `drops-markers`, but for all markers that end a transaction's offset commits. */
  'drops-offset-markers'() {
    const { write } = TransactionMarkers.prototype;
    TransactionMarkers.prototype.write = function (topic, index, end) {
      return topic === '__consumer_offsets' ? Promise.resolve(ErrorCode.NONE) : write.call(this, topic, index, end);
    };
  },
  /** The leader acknowledges records before its followers have replicated them. */
  'acknowledges-early'() {
    Partition.prototype.onCommitted = Partition.prototype.onWritten;
  },
  /**
   * A follower does not send its last leader epoch in fetch requests. The leader can then not tell the follower where their logs
   * diverge, so the follower does not truncate its log.
   */
  'keeps-its-tail'() {
    const { request } = Peer.prototype;
    const withoutEpoch = <P>(partition: P): P => ({ ...partition, lastFetchedEpoch: -1 });
    const withoutEpochs = (draft: ApiTypes['fetch']['requestDraft']): ApiTypes['fetch']['requestDraft'] => ({
      ...draft,
      topics: draft.topics.map((topic) => ({
        ...topic,
        partitions: topic.topicId === METADATA_TOPIC_ID ? topic.partitions : topic.partitions.map(withoutEpoch),
      })),
    });
    Peer.prototype.request = function (name, draft, o) {
      return request.call(this, name, name === 'fetch' && 'maxWaitMs' in draft ? withoutEpochs(draft) : draft, o) as never;
    };
  },
  /** The broker does not recognize duplicate batches, and appends them again. */
  'forgets-sequences'() {
    ProducerEntry.prototype.findDuplicateBatch = () => undefined;
    const { add } = ProducerAppendInfo.prototype;
    // A batch after a known gap skips the check of its sequence number.
    ProducerAppendInfo.prototype.add = function (batch, transactionVersion) {
      return add.call(this, batch, transactionVersion, true);
    };
  },
};

const put = FAULTS[process.env['BLUMFELD_FAULT'] ?? ''];
if (put === undefined) throw new Error(`BLUMFELD_FAULT must be one of ${Object.keys(FAULTS).join(', ')}`);
put();
await import('../../src/cli/main.ts');
