/**
 * Assembles a broker from its parts, and shuts it down.
 *
 * Startup order: check settings, bind ports, open files, replay metadata, recover logs, start coordinators, create topics, serve
 * requests. Shutdown runs in reverse order, and records the clean shutdown last. If a startup step fails, the previous steps are
 * reverted.
 */
import type { BrokerServices } from '../api/context.ts';
import { listAdvertisedApis, HANDLERS } from '../api/table.ts';
import { type Coordinators, type CoordinatorsOptions, startCoordinators, stopCoordinators } from '../host/coordinators.ts';
import { readShareSettings } from '../host/share/share-settings.ts';
import type { TransactionStepName } from '../host/transactions/transaction-steps.ts';
import { summarizeTopicChanges } from '../machine/metadata/metadata-change.ts';
import { FetchSessions, computeSessionSlots } from '../partition/fetch-sessions.ts';
import type { Partition } from '../partition/partition.ts';
import type { RunningBroker as ObservedBroker } from '../lab/broker-access.ts';
import { Interception } from '../lab/interception.ts';
import { getOrAdd } from '../basics/map-entries.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import type { TurnMeter } from '../world/turn-meter.ts';
import { WorkThread } from '../world/work-thread.ts';
import { SecurityProtocol } from '../wire/security-protocol.ts';
import { ERROR_NAMES, ErrorCode } from '../wire/generated/errors.ts';
import { ClientTelemetry } from './laboratory/client-telemetry.ts';
import { checkCompaction, startCompaction } from './storage/compaction.ts';
import { isConnectionLimitConfig } from '../server/connection-limits.ts';
import { checkCordons } from './storage/cordons.ts';
import { createEndpointLookup } from '../server/endpoints.ts';
import type { TopicToCreate } from './settings/environment.ts';
import type { ControllerListener } from './clusters/controller-listener.ts';
import { type Listener, type ListenerAddress, type ListenerConfigs, parseListenerConfigs } from '../server/listener-config.ts';
import { Listeners, type ListenersOptions } from '../server/listeners.ts';
import { nodeServices } from './node-services.ts';
import { producerIdsFrom } from './producer-ids.ts';
import { createBrokerMutationQuota } from '../server/quotas.ts';
import { checkRequirements } from './settings/requirements.ts';
import { checkRoles, foreignListeners, isBroker, isMember, namesSeveralControllers } from './roles.ts';
import type { ListenerSecurity } from '../server/connection.ts';
import { refusedProtocols } from './refused-protocols.ts';
import { layeredDispatches } from './request-layers.ts';
import { ShareParts } from './share-groups.ts';
import { followSchemaValidation } from './registry/schema-validation.ts';
import type { Settings } from './settings/settings.ts';
import type { StorageOptions } from './clusters/cluster-node.ts';
import type { Listening } from './clusters/listening.ts';
import { openStorage, type Storage } from './storage/storage.ts';
import { createTopics, internalTopics, topicsOfOneBroker } from './topics.ts';
import { SlowStop } from './slow-stop.ts';
import { undoAll, type Undo } from './undo.ts';
import { formatPartitionName } from '../wire/topic-name.ts';
import type { ProfileStart, ProfileState } from './like/profile-start.ts';

export interface CompositionOptions extends StorageOptions, Pick<ListenersOptions, 'graceClock'> {
  readonly topics: readonly TopicToCreate[];
  readonly profile?: ProfileStart | undefined;
  /** If set, the broker warns of long turns of the event loop. */
  readonly turnMeter?: TurnMeter | undefined;
  /** If true, a slow stop is a warning. Otherwise it has the level `info`, and stays out of the output of a program's tests. */
  readonly ownsProcess?: boolean | undefined;
  /** Lets tests stop a broker in the middle of a transaction. */
  readonly onTransactionStep?: ((step: TransactionStepName) => void) | undefined;
}

export interface RunningBroker extends ObservedBroker {
  readonly listeners: readonly ListenerAddress[];
  /** The security of each listener, by listener name. PLAINTEXT listeners have no entry. */
  readonly securities: ReadonlyMap<string, ListenerSecurity>;
  readonly profileState?: ProfileState | undefined;
  /** Keeps idle connections and the members of all groups while the clock advances by this time. */
  keepClients(ms: number): void;
  stop(): Promise<void>;
}

const NOWHERE: ListenerAddress = { name: 'CONTROLLER', host: '', port: 0 };

export async function compose(options: CompositionOptions): Promise<RunningBroker> {
  const { settings, world, loggers, olderRelease, worstCase, turnMeter } = options;
  checkRoles(settings);
  checkCompaction(settings);
  checkCordons(settings);
  checkRequirements(settings);
  const configured = parseListenerConfigs(settings);
  for (const warning of foreignListeners(settings, configured)) loggers.getLogger('kafka.network.SocketServer').warn(warning);
  const hasZooKeeper = olderRelease?.hasZooKeeper === true;
  const authorizers =
    settings.string('authorizer.class.name') === ''
      ? undefined
      : (await import('./security/authorization.ts')).authorizersOf(settings, loggers, world.files, hasZooKeeper);
  const hasPeers = isMember(settings) || configured.controller.length > 0;
  const olderCluster = olderRelease !== undefined && hasPeers ? await import('./clusters/older-cluster.ts') : undefined;
  const undo: Undo[] = [];
  try {
    const interception = new Interception(world.clock);
    const listeners = new Listeners({
      network: world.network,
      clock: world.clock,
      graceClock: options.graceClock,
      settings,
      log: loggers.getLogger('kafka.network.SocketServer'),
      interceptor: interception,
      apis: olderRelease && (olderCluster?.withVersionsOfPeers(olderRelease.apis) ?? olderRelease.apis),
    });
    undo.push(() => listeners.stop());
    await listeners.configure(settings);
    const securities = await openSecurity(configured, settings);
    if (isMember(settings) || namesSeveralControllers(settings)) await listeners.refuseConnections();
    const bound: Listener[] = [];
    for (const listener of configured.client) bound.push(await listeners.bind(listener, securities.get(listener.name)));
    const quorum = await openControllerListener(options, configured, securities, undo);
    const addresses = quorum === undefined ? configured : { ...configured, controller: [quorum.bound] };
    const listening = { addresses, bound, controller: quorum, authorizers, refuseClients: () => listeners.refuseConnections() };
    // Until the node has its metadata, it knows no users and no ACLs.
    const tellsClients = authorizers === undefined && bound.every(({ name }) => !securities.has(name));
    const onWaiting = (reason: string | undefined): void => {
      options.onWaiting?.(reason);
      if (tellsClients) listeners.waitReason = reason;
    };
    let slowStop: SlowStop | undefined;
    const reporting = { ...options, onWaiting, onStopStep: (step: string) => slowStop?.begin(step) };
    const { services, metadata, telemetry, leave, elsewhere } = await openServices(reporting, listening, undo);
    const { controller } = services;
    const otherLevels = olderRelease?.buildFeatureLevelsWarning(services.image.features);
    if (otherLevels !== undefined) loggers.getLogger('kafka.server.BrokerServer').warn(otherLevels);
    if (metadata.isOnlyVoter) quorum?.serveAlone(services, metadata, undo);
    if (!isMember(settings) && settings.optional('delegation.token.secret.key')) {
      const { removeExpiredTokens } = await import('./security/delegation-tokens.ts');
      const log = loggers.getLogger('kafka.server.BrokerServer');
      metadata.runWhileActive(() => removeExpiredTokens({ controller: metadata, settings, clock: world.clock, log }));
    }
    followConfigs(services, options, listeners, securities);
    const logDenial = options.profile && (await import('./security/denial-log.ts')).denialLog(services);
    services.authorizer?.onDenial?.((denial) => {
      interception.clientErrors.recordDenial(denial);
      logDenial?.(denial);
    });
    const parts = { services, listeners, securities, interception, turnMeter, hasPeers, undo };
    const { clientDispatch, ownDispatch } = await layeredDispatches(options, parts);
    followSchemaValidation({ services, getInternalDispatch: ownDispatch, remoteBrokers: elsewhere });
    await listeners.reopen();
    const serve = (): void => listeners.serve(clientDispatch(), services.quotas);
    // Followers have to fetch the schemas of a profile. Without them, no client sees the broker before it has the whole profile.
    const hasFollowers = !metadata.isOnlyVoter || services.image.brokers.size > 1;
    if (hasFollowers) serve();
    const { profile } = options;
    const profileState =
      profile &&
      (await (
        await import('./like/profile-start.ts')
      ).startProfile(profile, { services, getInternalDispatch: ownDispatch, remoteBrokers: elsewhere }));
    if (!hasFollowers) serve();
    let isStopped = false;
    if ((!metadata.isOnlyVoter || !isBroker(settings)) && options.topics.length > 0) {
      const { createClusterTopics } = await import('./clusters/cluster-topics.ts');
      const log = loggers.getLogger('kafka.server.BrokerServer');
      await createClusterTopics({ controller, clock: world.clock, log, isStopped: () => isStopped }, options.topics);
    }
    if (isBroker(settings)) worstCase?.start();
    // Leadership moves to other brokers while this broker still serves requests.
    const stop = async (): Promise<void> => {
      isStopped = true;
      worstCase?.suspend();
      const log = loggers.getLogger('kafka.server.BrokerServer');
      const level = options.ownsProcess === true ? 'warn' : 'info';
      const steps = new SlowStop(options.graceClock ?? world.clock, (sentence) => log[level](sentence));
      slowStop = steps;
      try {
        steps.begin('waits for the controller to move its leaderships to other brokers');
        await leave?.();
        steps.begin('finishes pending requests and closes its connections');
        await undoAll(undo);
      } finally {
        steps.end();
      }
    };
    return {
      listeners: isBroker(settings) ? bound : [quorum?.bound ?? NOWHERE],
      connections: () => listeners.connections,
      clientErrors: interception.clientErrors,
      intercept: interception.add.bind(interception),
      services,
      telemetry,
      getInternalDispatch: ownDispatch,
      remoteBrokers: elsewhere,
      securities,
      worstCase,
      profile: profile?.imitation.profile,
      profileState,
      keepClients: (ms) => {
        listeners.keepOpen(ms);
        services.groups.extendMemberSessions(ms, interception.getDisconnectedMemberIds(listeners.connections));
      },
      stop,
    };
  } catch (error) {
    await undoAll(undo);
    throw error;
  }
}

type Securities = RunningBroker['securities'];

async function openSecurity({ client, controller }: ListenerConfigs, settings: Settings): Promise<Securities> {
  const secured = [...client, ...controller].filter(({ securityProtocol }) => securityProtocol !== SecurityProtocol.PLAINTEXT);
  if (secured.length === 0) return new Map();
  const { securityOf } = await import('./security/security.ts');
  return new Map(secured.map((listener) => [listener.name, securityOf(listener, settings)]));
}

/** Opens the listener at which other nodes join. Its code is loaded only if other nodes may join. */
async function openControllerListener(
  options: CompositionOptions,
  { controller: [listener] }: ListenerConfigs,
  securities: Securities,
  undo: Undo[],
): Promise<ControllerListener | undefined> {
  const { settings, loggers } = options;
  if (listener === undefined || isMember(settings)) return undefined;
  const { ControllerListener: Loaded } = await import('./clusters/controller-listener.ts');
  try {
    return await Loaded.open(options, listener, securities.get(listener.name), undo);
  } catch (error) {
    if (!isBroker(settings) || namesSeveralControllers(settings)) throw error;
    // The only voter can serve clients without its controller listener.
    loggers.getLogger('kafka.network.SocketServer').warn(`no other broker can join: ${getErrorMessage(error)}`);
    return undefined;
  }
}

function followConfigs(
  { controller, image, configs }: BrokerServices,
  { loggers }: CompositionOptions,
  listeners: Listeners,
  securities: Securities,
): void {
  const log = loggers.getLogger('kafka.network.SocketServer');
  const configure = (): void => {
    listeners.configure(configs).catch((error: unknown) => log.error('connection limits are unchanged', { error }));
  };
  const limitRates = (): void => {
    listeners
      .limitRates(image.clientQuotas.values())
      .catch((error: unknown) => log.error('connection rates are not limited', { error }));
  };
  const secure = (): void => securities.forEach(({ tls }) => tls?.configure(configs));
  configure();
  secure();
  if (image.clientQuotas.size > 0) limitRates();
  controller.onChange((changes) => {
    if (changes.some((change) => change.kind === 'configsChanged' && change.names.some(isConnectionLimitConfig))) configure();
    if (changes.some(({ kind }) => kind === 'configsChanged')) secure();
    if (changes.some(({ kind }) => kind === 'clientQuotasChanged')) limitRates();
  });
}

async function openServices(options: CompositionOptions, listening: Listening, undo: Undo[]) {
  const { world, settings, loggers, olderRelease } = options;
  const { clock, random } = world;
  const storage = await openStorage(options, listening, undo);
  const { directories, metadata, controller, partitions, configs } = storage;
  const { image, nodeId, brokerEpoch } = controller;
  const authorizer = listening.authorizers?.following(metadata, directories);
  const ofNode = nodeServices(options, { clusterId: directories.clusterId, controller, authorizer });
  const nextProducerId = producerIdsFrom(() =>
    partitions.track(controller.submit('allocateProducerIds', { brokerId: nodeId, brokerEpoch })),
  );
  const createInternal = internalTopics(
    controller,
    loggers.getLogger('org.apache.kafka.server.DefaultAutoTopicCreationManager'),
    createBrokerMutationQuota(ofNode.quotas, nodeId, clock),
  );
  const createInternalTopic: typeof createInternal = (topic) => partitions.track(createInternal(topic));
  const coordinatorsLog = loggers.getLogger(COORDINATORS);
  const onLoadFailure = ({ name }: Partition, error: unknown): void =>
    coordinatorsLog.error(`the groups or transactions in ${name} cannot be loaded`, { error });
  const { elsewhere, leave } = storage;
  const shareGroups = new ShareParts({
    clock,
    settings,
    configs,
    controller,
    partitions,
    elsewhere,
    createInternalTopic,
    onLoadFailure,
    onLost: (_groupId, reason) => loggers.getLogger('kafka.server.BrokerServer').error(reason),
  });
  const parts = { ...storage, shareState: shareGroups.state, createInternalTopic, onLoadFailure, nextProducerId };
  const coordinators = coordinatorsOver(options, parts);
  undo.push(() => stopCoordinators(coordinators));
  undo.push(() => shareGroups.stop());
  if (isBroker(settings) && metadata.isOnlyVoter)
    await createTopics(controller, topicsOfOneBroker(options.topics, loggers.getLogger('kafka.server.BrokerServer')));
  const log = loggers.getLogger('org.apache.kafka.storage.internals.log.LogCleaner');
  const compaction = startCompaction({ world, settings, directories: directories.all, log, configs });
  undo.push(() => compaction.stop());
  const fetchSessions = new FetchSessions({
    clock,
    random,
    image,
    slots: computeSessionSlots(settings.int('max.incremental.fetch.session.cache.slots')),
    rotatesEmptyPartitions: olderRelease?.behaviour.movesEmptyPartitions,
  });
  undo.push(() => fetchSessions.stop());
  controller.onChange((changes) => {
    if (changes.some(({ kind }) => kind === 'configsChanged')) compaction.reconfigure();
    if (changes.some(({ kind }) => kind === 'topicDeleted')) fetchSessions.scheduleAbandonedSessionCheck();
  });

  const rack = settings.optional('broker.rack');
  const telemetry = new ClientTelemetry(clock, () => services);
  const threads = new Map<string, WorkThread<unknown, unknown>>();
  undo.push(() => threads.forEach((thread) => thread.end()));
  const services: BrokerServices = {
    ...ofNode,
    configs,
    getControllerEndpoints: () => [],
    schemas: {},
    partitions,
    logDirectories: directories.all,
    fetchSessions,
    ...coordinators,
    loadShareCoordinator: shareGroups.coordinator,
    shareStateTopic: () => readShareSettings(settings).topic,
    loadSharePersister: shareGroups.state,
    loadSharePartitions: shareGroups.partitions,
    nextProducerId,
    endpointOf: createEndpointLookup({ nodeId, rack, image, advertisedByListener: listening.addresses.advertisedByListener }),
    getWorkerThread: <Work, Result>(kind: string) =>
      getOrAdd(threads, kind, () => new WorkThread(kind, world.threads, clock)) as WorkThread<Work, Result>,
    loadClientMetrics: () => telemetry.load(),
    advertisedApis: telemetry.advertising(olderRelease?.advertisedApis ?? listAdvertisedApis(HANDLERS)),
  };
  return { services, metadata, telemetry, leave, elsewhere };
}

const COORDINATORS = 'org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime';

type CoordinatorParts = Storage &
  Pick<CoordinatorsOptions, 'shareState' | 'createInternalTopic' | 'onLoadFailure' | 'nextProducerId'>;

function coordinatorsOver(
  { world, settings, loggers, olderRelease, onTransactionStep }: CompositionOptions,
  { controller, partitions, configs, elsewhere, ...parts }: CoordinatorParts,
): Coordinators {
  const { image } = controller;
  const markers = loggers.getLogger('kafka.coordinator.transaction.TransactionMarkerChannelManager');
  const coordinators = startCoordinators({
    ...parts,
    clock: world.clock,
    random: world.random,
    settings,
    configs,
    image,
    partitions,
    threads: world.threads,
    remoteBrokers: elsewhere,
    verifiesTransactions: () => configs.boolean('transaction.partition.verification.enable'),
    olderReleaseBehaviour: olderRelease?.behaviour,
    onRefusedProtocol: refusedProtocols(image, loggers.getLogger(COORDINATORS), olderRelease),
    onFenced: (transactionalId, topic, index, error) => {
      // A former coordinator writes markers until it learns of its successor, which completes the transaction. The producer
      // epoch is checked first, so its error may have the same cause. Otherwise it means that the transaction cannot end.
      const level = error === ErrorCode.TRANSACTION_COORDINATOR_FENCED ? 'info' : 'warn';
      markers[level](
        `${formatPartitionName(topic, index)} refuses the transaction marker of ${transactionalId}: ${ERROR_NAMES.get(error) ?? error}`,
      );
    },
    onStep: onTransactionStep,
  });
  controller.onChange((changes) => {
    const change = summarizeTopicChanges(changes);
    if (change === undefined) return;
    coordinators.groups.onTopicsChanged(change);
    // Before Apache Kafka 4, coordinators also delete all empty groups without offsets when a topic is deleted.
    if (olderRelease?.behaviour.hasFormerCoordinator && change.deletedTopics.length > 0) void coordinators.groups.expire();
  });
  return coordinators;
}
