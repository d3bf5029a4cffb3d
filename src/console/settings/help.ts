/**
 * The help text of a setting. It is normally the documentation that the broker returns in
 * DescribeConfigs. For a setting that has no effect in Blumfeld, that text gives only the type and
 * the default, so this file says what the setting does in Apache Kafka.
 */
import { NO_EFFECT_MARKER } from '../../basics/no-effect-marker.ts';

const buildQuotaWindowHelp = (prefix: string, activity: string) => ({
  [`${prefix}.quota.window.num`]: `Sets the number of samples from which the rate of ${activity} is computed`,
  [`${prefix}.quota.window.size.seconds`]: `Sets the length of each sample for the rate of ${activity}`,
});

const buildPurgeIntervalHelp = (apiName: string): string =>
  `Sets how many finished ${apiName} requests may pile up before they are cleared away`;

const buildAssertionClaimHelp = (claimName: string): string =>
  `Sets ${claimName} in the assertion with which the broker gets an OAuth token`;

/**
 * The purpose of each setting. Names with the prefix `log.` or `group.`, which are the broker's
 * defaults for a topic or group setting, also find the entry without that prefix.
 */
const PURPOSE_BY_SETTING: Readonly<Record<string, string>> = {
  'local.retention.bytes':
    'Limits the size that a partition keeps on the local disk with tiered storage; -2 uses retention.bytes',
  'local.retention.ms':
    'Limits how long segments stay on the local disk with tiered storage; -2 uses retention.ms',
  preallocate: 'Reserves the whole size of a new segment on the disk',
  'remote.copy.lag.bytes':
    'Copies a closed segment to tiered storage once this many newer bytes exist, or earlier by remote.copy.lag.ms',
  'remote.copy.lag.ms':
    'Copies a closed segment to tiered storage once its last record is this old, or earlier by remote.copy.lag.bytes',
  'remote.log.copy.disable':
    'Stops copying segments to tiered storage; the copied ones stay readable, and local retention no longer applies',
  'remote.log.delete.on.disable':
    'Permits turning remote.storage.enable off, which deletes the segments in tiered storage',
  'remote.storage.enable': 'Copies the closed segments of the topic to tiered storage',
  'share.assignor.offload.enable':
    'Computes the assignments of share groups in a background thread',
  'streams.assignor.offload.enable':
    'Computes the assignments of streams groups in a background thread',
  'streams.num.warmup.replicas':
    'Limits the number of warm-up tasks that a streams group has at once',
  'alter.config.policy.class.name':
    'Names a Java class that accepts or refuses changes of settings',
  ...buildQuotaWindowHelp('alter.log.dirs.replication', 'moves between log directories'),
  'background.threads': 'Sets the number of threads for background tasks',
  'client.quota.callback.class': 'Names a Java class that decides the quotas of clients',
  'controller.performance.always.log.threshold.ms':
    'Logs each event that takes the controller longer than this',
  'controller.performance.sample.period.ms':
    'Sets how often the controller logs how long its events took',
  'controller.quorum.append.linger.ms':
    'Sets how long the active controller collects records before it writes them',
  'controller.quorum.auto.join.enable': 'Makes a new controller add itself to the voters',
  'controller.socket.timeout.ms':
    'Sets the timeout of the connections between brokers and the controller',
  'create.topic.policy.class.name': 'Names a Java class that accepts or refuses new topics',
  'delete.records.purgatory.purge.interval.requests': buildPurgeIntervalHelp('DeleteRecords'),
  'early.start.listeners':
    'Names the listeners that open before the authorizer has loaded its ACLs',
  'fetch.purgatory.purge.interval.requests': buildPurgeIntervalHelp('Fetch'),
  'follower.fetch.last.tiered.offset.enable':
    'Lets an empty follower skip the records that are already in tiered storage',
  'group.coordinator.append.linger.ms':
    'Sets how long the group coordinator collects records before it writes them',
  'group.coordinator.background.threads':
    'Sets the number of threads for the background work of the group coordinator',
  'group.coordinator.cached.buffer.max.bytes':
    'Limits the buffer that the group coordinator keeps for its next write',
  'group.coordinator.threads': 'Sets the number of threads of the group coordinator',
  'group.share.assignors': 'Names the assignor that distributes partitions in share groups',
  'group.share.dlq.manager.class.name':
    'Names the Java class that writes the dead letters of share groups',
  'group.share.persister.class.name': 'Names the Java class that stores the state of share groups',
  'group.streams.topology.description.plugin.class':
    'Names a Java class that stores the topologies of streams groups',
  'internal.metadata.delete.delay.millis':
    'Delays the removal of deleted files of the metadata log',
  'internal.metadata.max.batch.size.in.bytes': 'Limits the size of a batch in the metadata log',
  'kafka.metrics.polling.interval.secs':
    'Sets how often the classes in kafka.metrics.reporters read the metrics',
  'kafka.metrics.reporters': "Names Java classes that publish the broker's Yammer metrics",
  'log.dir.failure.timeout.ms':
    'Stops a broker that cannot report a failed log directory to the controller within this time',
  'metric.reporters': "Names Java classes that publish the broker's metrics",
  'metrics.num.samples': 'Sets the number of samples from which metrics are computed',
  'metrics.recording.level': 'Sets how detailed the recorded metrics are',
  'metrics.sample.window.ms': 'Sets the length of each sample of the metrics',
  'num.io.threads': 'Sets the number of threads that process requests',
  'num.network.threads':
    'Sets the number of threads that serve the connections of each listener of a broker',
  'num.recovery.threads.per.data.dir':
    'Sets the number of threads for each log directory that recover logs at startup and flush them at shutdown',
  'num.replica.fetchers': 'Sets the number of threads that replicate from each other broker',
  'offsets.load.buffer.size':
    'Sets how many bytes of __consumer_offsets a coordinator loads at once',
  'principal.builder.class': 'Names a Java class that derives the principal of a connection',
  'producer.purgatory.purge.interval.requests': buildPurgeIntervalHelp('Produce'),
  'queued.max.requests': 'Limits the number of requests that wait for a thread',
  'remote.fetch.max.wait.ms': 'Limits how long a Fetch request waits for tiered storage',
  'remote.list.offsets.request.timeout.ms':
    'Limits how long a ListOffsets request waits for tiered storage',
  'remote.log.index.file.cache.total.size.bytes':
    'Limits the disk space for indexes that were read from tiered storage',
  'remote.log.index.file.cache.ttl.ms':
    'Limits how long unused indexes from tiered storage stay on the disk',
  'remote.log.manager.copier.thread.pool.size':
    'Sets the number of threads that copy segments to tiered storage',
  'remote.log.manager.copy.max.bytes.per.second': 'Limits the rate of copies to tiered storage',
  ...buildQuotaWindowHelp('remote.log.manager.copy', 'copies to tiered storage'),
  'remote.log.manager.expiration.thread.pool.size':
    'Sets the number of threads that delete segments in tiered storage',
  'remote.log.manager.fetch.max.bytes.per.second': 'Limits the rate of reads from tiered storage',
  ...buildQuotaWindowHelp('remote.log.manager.fetch', 'reads from tiered storage'),
  'remote.log.manager.follower.thread.pool.size':
    'Sets the number of threads with which followers track tiered storage',
  'remote.log.manager.task.interval.ms':
    'Sets how often the broker copies and deletes segments in tiered storage',
  'remote.log.manager.task.retry.backoff.max.ms':
    'Limits the pause before a failed task of tiered storage is repeated',
  'remote.log.manager.task.retry.backoff.ms':
    'Sets the first pause before a failed task of tiered storage is repeated',
  'remote.log.manager.task.retry.jitter':
    'Varies the pause before a failed task of tiered storage is repeated',
  'remote.log.manager.thread.pool.size':
    'Is the former name of remote.log.manager.follower.thread.pool.size',
  'remote.log.metadata.custom.metadata.max.bytes':
    'Limits the metadata that a plugin of tiered storage adds to a segment',
  'remote.log.metadata.manager.class.name':
    'Names the Java class that keeps the list of segments in tiered storage',
  'remote.log.metadata.manager.class.path':
    'Sets where the class in remote.log.metadata.manager.class.name is found',
  'remote.log.metadata.manager.impl.prefix':
    'Sets the prefix of the settings for the metadata plugin of tiered storage',
  'remote.log.metadata.manager.listener.name':
    'Names the listener to which the metadata plugin of tiered storage connects',
  'remote.log.reader.max.pending.tasks': 'Limits the number of waiting reads from tiered storage',
  'remote.log.reader.threads': 'Sets the number of threads that read from tiered storage',
  'remote.log.storage.manager.class.name':
    'Names the Java class that stores segments in tiered storage',
  'remote.log.storage.manager.class.path':
    'Sets where the class in remote.log.storage.manager.class.name is found',
  'remote.log.storage.manager.impl.prefix':
    'Sets the prefix of the settings for the storage plugin of tiered storage',
  'replica.socket.receive.buffer.bytes':
    "Sets the receive buffer of a follower's connection to its leader",
  'replica.socket.timeout.ms': 'Limits how long a follower waits for a response of its leader',
  'sasl.client.callback.handler.class':
    'Names a Java class that provides the credentials for connections to other brokers',
  'sasl.kerberos.kinit.cmd': 'Names the command that renews Kerberos tickets',
  'sasl.kerberos.min.time.before.relogin': 'Sets the shortest pause between two Kerberos logins',
  'sasl.kerberos.principal.to.local.rules': 'Maps Kerberos principals to user names',
  'sasl.kerberos.service.name': 'Names the Kerberos service as which the broker runs',
  'sasl.kerberos.ticket.renew.jitter': 'Varies the time at which a Kerberos ticket is renewed',
  'sasl.kerberos.ticket.renew.window.factor':
    'Sets the share of its lifetime after which a Kerberos ticket is renewed',
  'sasl.login.callback.handler.class':
    "Names a Java class that provides the credentials for the broker's own login",
  'sasl.login.class': "Names a Java class that performs the broker's own login",
  'sasl.login.connect.timeout.ms':
    'Limits how long the broker waits for a connection to the OAuth provider',
  'sasl.login.read.timeout.ms':
    'Limits how long the broker waits for a response of the OAuth provider',
  'sasl.login.refresh.buffer.seconds':
    "Sets how long before its expiry the broker's own token is renewed at the latest",
  'sasl.login.refresh.min.period.seconds':
    "Sets the shortest pause between two renewals of the broker's own token",
  'sasl.login.refresh.window.factor':
    "Sets the share of its lifetime after which the broker's own token is renewed",
  'sasl.login.refresh.window.jitter': "Varies the time at which the broker's own token is renewed",
  'sasl.login.retry.backoff.max.ms':
    'Limits the pause before a failed login at the OAuth provider is repeated',
  'sasl.login.retry.backoff.ms':
    'Sets the first pause before a failed login at the OAuth provider is repeated',
  'sasl.oauthbearer.assertion.algorithm': buildAssertionClaimHelp('the algorithm of the signature'),
  'sasl.oauthbearer.assertion.claim.aud': buildAssertionClaimHelp('the audience'),
  'sasl.oauthbearer.assertion.claim.exp.seconds': buildAssertionClaimHelp('the lifetime'),
  'sasl.oauthbearer.assertion.claim.iss': buildAssertionClaimHelp('the issuer'),
  'sasl.oauthbearer.assertion.claim.jti.include':
    'Adds a unique id to the assertion with which the broker gets an OAuth token',
  'sasl.oauthbearer.assertion.claim.nbf.seconds':
    'Backdates the start of validity of the assertion with which the broker gets an OAuth token',
  'sasl.oauthbearer.assertion.claim.sub': buildAssertionClaimHelp('the subject'),
  'sasl.oauthbearer.assertion.file':
    'Names a file with the assertion with which the broker gets an OAuth token',
  'sasl.oauthbearer.assertion.private.key.file':
    "Names the file with the key that signs the broker's OAuth assertions",
  'sasl.oauthbearer.assertion.private.key.passphrase':
    "Decrypts the key that signs the broker's OAuth assertions",
  'sasl.oauthbearer.assertion.template.file':
    "Names a file with headers and claims for the broker's OAuth assertions",
  'sasl.oauthbearer.client.credentials.client.id':
    'Sets the client id with which the broker gets an OAuth token',
  'sasl.oauthbearer.client.credentials.client.secret':
    'Sets the secret with which the broker gets an OAuth token',
  'sasl.oauthbearer.jwt.retriever.class':
    "Names the Java class that gets the broker's own OAuth token",
  'sasl.oauthbearer.jwt.validator.class': 'Names the Java class that checks OAuth tokens',
  'sasl.oauthbearer.scope': 'Sets the scope that the broker requests for its own OAuth token',
  'sasl.oauthbearer.token.endpoint.url':
    'Sets the address or the file from which the broker gets its own OAuth token',
  'security.providers': 'Names Java classes that add cryptographic algorithms',
  'server.max.startup.time.ms': 'Stops a node that has not started within this time',
  'share.coordinator.append.linger.ms':
    'Sets how long the share coordinator collects records before it writes them',
  'share.coordinator.cached.buffer.max.bytes':
    'Limits the buffer that the share coordinator keeps for its next write',
  'share.coordinator.load.buffer.size':
    'Sets how many bytes of __share_group_state a coordinator loads at once',
  'share.coordinator.threads': 'Sets the number of threads of the share coordinator',
  'share.fetch.purgatory.purge.interval.requests': buildPurgeIntervalHelp('ShareFetch'),
  'socket.connection.setup.timeout.max.ms':
    'Limits how far the timeout for new connections grows after failures',
  'socket.receive.buffer.bytes':
    'Sets the receive buffer of each accepted connection; -1 leaves it to the operating system',
  'socket.send.buffer.bytes':
    'Sets the send buffer of each accepted connection; -1 leaves it to the operating system',
  'ssl.engine.factory.class': 'Names a Java class that sets up TLS connections',
  'ssl.keymanager.algorithm': "Selects how Java chooses the broker's key for a TLS connection",
  'ssl.protocol':
    "Selects the protocol of Java's TLS context, which limits the newest version of TLS that the broker uses as a client",
  'ssl.provider': 'Selects the Java implementation of TLS',
  'ssl.secure.random.implementation': "Selects Java's source of random numbers for TLS",
  'ssl.trustmanager.algorithm': 'Selects how Java checks the certificates of peers',
  'transaction.state.log.load.buffer.size':
    'Sets how many bytes of __transaction_state a coordinator loads at once',
  'transaction.two.phase.commit.enable':
    'Lets transactions take part in the two-phase commit of another system',
  'unstable.api.versions.enable': 'Offers versions of APIs that are still in development',
  'unstable.feature.versions.enable': 'Allows versions of features that are still in development',
};

export function getSettingHelp({
  name,
  documentation,
}: {
  readonly name: string;
  readonly documentation: string;
}): string {
  if (!documentation.endsWith(NO_EFFECT_MARKER)) return documentation;

  const purpose =
    PURPOSE_BY_SETTING[name] ?? PURPOSE_BY_SETTING[name.replace(/^(?:log|group)\./, '')];
  const purposeSentence = purpose === undefined ? '' : `${purpose}. `;
  return `${purposeSentence}Only Apache Kafka acts on this setting: Blumfeld just checks and shows it.`;
}
