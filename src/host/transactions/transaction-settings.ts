/**
 * The broker configs of the transaction coordinator. Source: Kafka's broker configs of the same
 * names.
 */
import type { ConfigReader } from '../../config/reader.ts';
import { TRANSACTION_TOPIC } from '../../wire/topic-name.ts';

export type TransactionSettings = ReturnType<typeof readTransactionSettings>;

export function readTransactionSettings(settings: ConfigReader) {
  return {
    transactionalIdExpirationMs: settings.int('transactional.id.expiration.ms'),
    removeExpiredIntervalMs: settings.int(
      'transaction.remove.expired.transaction.cleanup.interval.ms',
    ),
    abortTimedOutIntervalMs: settings.int(
      'transaction.abort.timed.out.transaction.cleanup.interval.ms',
    ),
    maxTimeoutMs: settings.int('transaction.max.timeout.ms'),
    requestTimeoutMs: settings.int('request.timeout.ms'),
    topic: {
      name: TRANSACTION_TOPIC,
      partitions: settings.int('transaction.state.log.num.partitions'),
      replicationFactor: settings.int('transaction.state.log.replication.factor'),
      configs: {
        'unclean.leader.election.enable': 'false',
        'compression.type': 'uncompressed',
        'cleanup.policy': 'compact',
        'min.insync.replicas': String(settings.int('transaction.state.log.min.isr')),
        'segment.bytes': String(settings.int('transaction.state.log.segment.bytes')),
      },
    },
  };
}
