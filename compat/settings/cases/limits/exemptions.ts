/**
 * Every broker setting with an effect that no case of `limits` covers. The names are written out, so that a new setting is
 * not exempt because of its name.
 */
import type { Suite } from '../../case.ts';

const splitNames = (names: string): string[] => names.trim().split(/\s+/);

export const EXEMPTIONS: Suite['exemptions'] = [
  {
    reason: 'The limit only changes the pace of the log cleaner, and no case compares times.',
    settings: splitNames(`
      log.cleaner.io.max.bytes.per.second log.cleaner.threads`),
  },
  {
    reason: 'The limit bounds moves between the log directories of one broker. test/partition/replica-moves.test.ts reaches it.',
    settings: splitNames(`
      num.replica.alter.log.dirs.threads replica.alter.log.dirs.io.max.bytes.per.second`),
  },
  {
    reason: 'The size decides when the metadata log rolls, and how snapshots are written, sent or deleted. Nobody is refused.',
    settings: splitNames(`
      controller.quorum.fetch.snapshot.max.bytes internal.metadata.log.segment.bytes
      metadata.log.max.record.bytes.between.snapshots metadata.log.segment.bytes metadata.max.retention.bytes`),
  },
  {
    reason: 'The size is the segment.bytes of an internal topic, whose log rolls as in the case of log.segment.bytes.',
    settings: splitNames(`
      offsets.topic.segment.bytes share.coordinator.state.topic.segment.bytes transaction.state.log.segment.bytes`),
  },
  {
    reason: 'The windows only decide when a throttled follower may fetch again, and no case compares times.',
    settings: splitNames(`
      replication.quota.window.num replication.quota.window.size.seconds`),
  },
  {
    reason: 'It bounds the value of a config or of a field in a request, which no load can exhaust.',
    settings: splitNames(`
      delegation.token.max.lifetime.ms group.consumer.max.assignment.interval.ms group.consumer.max.heartbeat.interval.ms
      group.consumer.max.session.timeout.ms group.consumer.min.assignment.interval.ms group.consumer.min.heartbeat.interval.ms
      group.consumer.min.session.timeout.ms group.max.session.timeout.ms group.min.session.timeout.ms
      group.share.max.assignment.interval.ms group.share.max.delivery.count.limit group.share.max.heartbeat.interval.ms
      group.share.max.partition.max.record.locks group.share.max.record.lock.duration.ms group.share.max.session.timeout.ms
      group.share.min.assignment.interval.ms group.share.min.delivery.count.limit group.share.min.heartbeat.interval.ms
      group.share.min.partition.max.record.locks group.share.min.record.lock.duration.ms group.share.min.session.timeout.ms
      group.streams.max.assignment.interval.ms group.streams.max.heartbeat.interval.ms group.streams.max.session.timeout.ms
      group.streams.max.standby.replicas group.streams.max.warmup.replicas group.streams.min.assignment.interval.ms
      group.streams.min.heartbeat.interval.ms group.streams.min.session.timeout.ms group.streams.min.task.offset.interval.ms
      log.message.timestamp.after.max.ms log.message.timestamp.before.max.ms sasl.oauthbearer.clock.skew.seconds
      transaction.max.timeout.ms`),
  },
  {
    reason: 'It is a threshold at which the broker acts, and not a limit that load can exhaust.',
    settings: splitNames(`
      group.streams.acceptable.recovery.lag log.cleaner.min.cleanable.ratio log.flush.interval.messages log.index.interval.bytes
      min.insync.replicas replica.fetch.min.bytes share.coordinator.snapshot.update.records.per.snapshot
      share.coordinator.state.topic.min.isr transaction.state.log.min.isr`),
  },
  {
    reason: 'It is a number of partitions or replicas to create, and bounds nothing.',
    settings: splitNames(`
      default.replication.factor group.streams.num.standby.replicas num.partitions offsets.topic.num.partitions
      offsets.topic.replication.factor share.coordinator.state.topic.num.partitions
      share.coordinator.state.topic.replication.factor transaction.state.log.num.partitions
      transaction.state.log.replication.factor`),
  },
  {
    reason: 'It is a timeout, a delay, an interval or an age, and bounds no memory, connections, sessions, sizes or rates.',
    settings: splitNames(`
      add.partitions.to.txn.retry.backoff.max.ms add.partitions.to.txn.retry.backoff.ms broker.heartbeat.interval.ms
      broker.session.timeout.ms connection.failed.authentication.delay.ms connections.max.reauth.ms
      controller.quorum.election.backoff.max.ms controller.quorum.election.timeout.ms controller.quorum.fetch.timeout.ms
      controller.quorum.request.timeout.ms controller.quorum.retry.backoff.ms delegation.token.expiry.check.interval.ms
      delegation.token.expiry.time.ms group.consumer.assignment.interval.ms group.consumer.heartbeat.interval.ms
      group.consumer.regex.refresh.interval.ms group.consumer.session.timeout.ms group.initial.rebalance.delay.ms
      group.share.assignment.interval.ms group.share.heartbeat.interval.ms group.share.initialize.retry.interval.ms
      group.share.record.lock.duration.ms group.share.session.timeout.ms group.streams.assignment.interval.ms
      group.streams.heartbeat.interval.ms group.streams.initial.rebalance.delay.ms group.streams.session.timeout.ms
      group.streams.task.offset.interval.ms initial.broker.registration.timeout.ms leader.imbalance.check.interval.seconds
      log.cleaner.backoff.ms log.cleaner.delete.retention.ms log.cleaner.max.compaction.lag.ms log.cleaner.min.compaction.lag.ms
      log.flush.interval.ms log.flush.offset.checkpoint.interval.ms log.flush.scheduler.interval.ms
      log.flush.start.offset.checkpoint.interval.ms log.initial.task.delay.ms log.retention.check.interval.ms
      log.retention.hours log.retention.minutes log.retention.ms log.roll.hours log.roll.jitter.hours log.roll.jitter.ms
      log.roll.ms log.segment.delete.delay.ms metadata.log.max.snapshot.interval.ms metadata.log.segment.ms
      metadata.max.idle.interval.ms metadata.max.retention.ms offsets.commit.timeout.ms offsets.retention.check.interval.ms
      offsets.retention.minutes producer.id.expiration.check.interval.ms producer.id.expiration.ms replica.fetch.backoff.ms
      replica.fetch.wait.max.ms replica.high.watermark.checkpoint.interval.ms replica.lag.time.max.ms request.timeout.ms
      sasl.oauthbearer.jwks.endpoint.refresh.ms sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms
      sasl.oauthbearer.jwks.endpoint.retry.backoff.ms share.coordinator.cold.partition.snapshot.interval.ms
      share.coordinator.state.topic.prune.interval.ms share.coordinator.write.timeout.ms socket.connection.setup.timeout.ms
      transaction.abort.timed.out.transaction.cleanup.interval.ms transaction.remove.expired.transaction.cleanup.interval.ms
      transactional.id.expiration.ms unclean.leader.election.interval.ms`),
  },
  {
    reason: 'It configures authentication, encryption or authorization, and bounds nothing.',
    settings: splitNames(`
      authorizer.class.name delegation.token.secret.key sasl.enabled.mechanisms sasl.jaas.config
      sasl.mechanism.controller.protocol sasl.mechanism.inter.broker.protocol sasl.oauthbearer.allow.unverified.audience
      sasl.oauthbearer.allow.unverified.issuer sasl.oauthbearer.expected.audience sasl.oauthbearer.expected.issuer
      sasl.oauthbearer.jwks.endpoint.url sasl.oauthbearer.scope.claim.name sasl.oauthbearer.sub.claim.name
      sasl.server.callback.handler.class security.inter.broker.protocol ssl.allow.dn.changes ssl.allow.san.changes
      ssl.cipher.suites ssl.client.auth ssl.enabled.protocols ssl.endpoint.identification.algorithm ssl.key.password
      ssl.keystore.certificate.chain ssl.keystore.key ssl.keystore.location ssl.keystore.password ssl.keystore.type
      ssl.principal.mapping.rules ssl.truststore.certificates ssl.truststore.location ssl.truststore.password
      ssl.truststore.type`),
  },
  {
    reason: 'It is a name, an address, a switch or a choice, and bounds nothing.',
    settings: splitNames(`
      advertised.listeners auto.create.topics.enable auto.leader.rebalance.enable broker.id broker.rack compression.gzip.level
      compression.lz4.level compression.type compression.zstd.level config.providers controlled.shutdown.enable
      controller.listener.names controller.quorum.bootstrap.servers controller.quorum.voters cordoned.log.dirs
      delete.topic.enable errors.deadletterqueue.auto.create.topics.enable errors.deadletterqueue.topic.name.prefix
      group.consumer.assignor.offload.enable group.consumer.assignors group.consumer.migration.policy
      group.coordinator.rebalance.protocols group.streams.assignors group.streams.rack.aware.assignment.tags
      inter.broker.listener.name listener.security.protocol.map listeners log.cleaner.enable log.cleanup.policy log.dir log.dirs
      log.message.timestamp.type metadata.log.dir node.id offsets.topic.compression.codec process.roles
      remote.log.storage.system.enable replica.selector.class share.coordinator.state.topic.compression.codec
      transaction.partition.verification.enable unclean.leader.election.enable`),
  },
];
