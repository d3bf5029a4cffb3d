/**
 * Assembles a broker from its parts, and shuts it down.
 *
 * Startup order: check settings, bind ports, open files, replay metadata, recover logs, start
 * coordinators, serve requests. A broker that is the only voter creates its topics before it
 * serves; any other does so afterwards, since the topics may need more brokers. Shutdown runs in
 * reverse order, and records the clean shutdown last. If a startup step fails, the previous steps
 * are reverted.
 */
import { assertNeverRejects } from '../basics/never-rejects.ts';
import type { BrokerServices } from '../api/context.ts';
import { listAdvertisedApis, HANDLERS } from '../api/table.ts';
import {
  type Coordinators,
  type CoordinatorsOptions,
  startCoordinators,
  stopCoordinators,
} from '../host/coordinators.ts';
import { readShareSettings } from '../host/share/share-settings.ts';
import type { TransactionStepName } from '../host/transactions/transaction-steps.ts';
import { summarizeTopicChanges } from '../machine/metadata/metadata-change.ts';
import { FetchSessions, computeSessionSlots } from '../partition/fetch-sessions.ts';
import type { Partition } from '../partition/partition.ts';
import type { RunningBroker as ObservedBroker } from '../lab/broker-access.ts';
import { Interception } from '../lab/interception.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import type { EventLoopMeter } from '../world/turn-meter.ts';
import { WorkThread } from '../world/work-thread.ts';
import { SecurityProtocol } from '../wire/security-protocol.ts';
import { ERROR_NAMES, ErrorCode } from '../wire/generated/errors.ts';
import { ClientTelemetry } from './client-telemetry.ts';
import { checkCompactionSettings, startCompaction } from './storage/compaction.ts';
import { isConnectionLimitConfig } from '../server/connection-limits.ts';
import { checkCordonedLogDirs } from './storage/cordons.ts';
import { createEndpointLookup } from '../server/endpoints.ts';
import type { TopicToCreate } from './settings/environment.ts';
import type { ControllerListener } from './cluster-node/controller-listener.ts';
import {
  type Listener,
  type ListenerAddress,
  type ListenerConfigs,
  getInterBrokerListenerName,
  parseListenerConfigs,
  resolveSecurityProtocol,
} from '../server/listener-config.ts';
import { Listeners, type ListenersOptions } from '../server/listeners.ts';
import { createNodeServices } from './node-services.ts';
import { createProducerIdAllocator } from './producer-ids.ts';
import { createBrokerMutationQuota } from '../server/quotas.ts';
import { checkSettingCombinations } from './settings/requirements.ts';
import {
  checkRoles,
  checkListenerRoles,
  isBroker,
  isBrokerOnly,
  hasMultipleControllers,
} from './roles.ts';
import type { ListenerSecurity } from '../server/connection.ts';
import { createRefusedGroupProtocolLogger } from './refused-protocols.ts';
import { createUnstoredAssignmentLogger } from './unstored-assignments.ts';
import { createRequestDispatchFactories } from './request-layers.ts';
import type { NodeSecurity } from './security/security.ts';
import { LazyShareServices } from './share-groups.ts';
import { watchSchemaValidationConfigs } from './registry/schema-validation.ts';
import type { StorageOptions } from './cluster-node/cluster-node.ts';
import type { NodeListeners } from './cluster-node/listening.ts';
import { openStorage, type Storage } from './storage/storage.ts';
import { createTopics, createInternalTopicCreator, adaptTopicsToSingleBroker } from './topics.ts';
import { runCleanups, type Cleanup } from './cleanup.ts';
import { formatPartitionName } from '../wire/topic-name.ts';
import type { ApplyProfileOptions, ProfileState } from './like/profile-start.ts';

export interface ComposeBrokerOptions
  extends StorageOptions,
    Pick<ListenersOptions, 'shutdownGraceClock'> {
  readonly topics: readonly TopicToCreate[];
  /**
   * A profile to apply at startup: the description of another cluster, whose topics, configs and
   * schemas the broker copies.
   */
  readonly profile?: ApplyProfileOptions | undefined;
  /** If set, the broker warns of long turns of the event loop. */
  readonly eventLoopMeter?: EventLoopMeter | undefined;
  /**
   * Called at the steps of a transaction in the coordinator, so that tests can stop the broker in
   * the middle of one.
   */
  readonly onTransactionStep?: ((step: TransactionStepName) => void) | undefined;
}

export interface RunningBroker extends ObservedBroker {
  readonly listeners: readonly ListenerAddress[];
  /** The security of each listener, by listener name. PLAINTEXT listeners have no entry. */
  readonly securities: ReadonlyMap<string, ListenerSecurity>;
  readonly profileState?: ProfileState | undefined;
  /**
   * Extends the idle timeouts of connections and the sessions of group members by `ms`, so that
   * they survive when the clock is advanced by that time.
   */
  extendClientTimeouts(ms: number): void;
  /** Shuts the broker down. `onStep` is called with a description of each step that may wait. */
  stop(onStep?: (step: string) => void): Promise<void>;
}

const UNBOUND_LISTENER: ListenerAddress = { name: 'CONTROLLER', host: '', port: 0 };

export async function composeBroker(options: ComposeBrokerOptions): Promise<RunningBroker> {
  const { settings, world, loggers, olderRelease, worstCase, eventLoopMeter } = options;
  checkRoles(settings);
  checkCompactionSettings(settings);
  checkCordonedLogDirs(settings);
  checkSettingCombinations(settings);

  const configuredListeners = parseListenerConfigs(settings);
  checkListenerRoles(settings, configuredListeners);

  const hasZooKeeper = olderRelease?.hasZooKeeper === true;
  const hasAuthorizer = settings.string('authorizer.class.name') !== '';
  const authorizationModule = hasAuthorizer
    ? await import('./security/authorization.ts')
    : undefined;
  const authorizerFactory = authorizationModule?.createAuthorizerFactory(
    settings,
    loggers,
    world.files,
    hasZooKeeper,
    options.profile?.loadedProfile.restrictAuthorizer,
  );

  const hasPeers = isBrokerOnly(settings) || configuredListeners.controllerListeners.length > 0;
  const olderClusterModule =
    olderRelease !== undefined && hasPeers
      ? await import('./cluster-node/older-cluster.ts')
      : undefined;

  const cleanups: Cleanup[] = [];
  try {
    // Lets test tools observe and alter requests, for example to inject faults.
    const interception = new Interception(world.clock);
    const listeners = new Listeners({
      network: world.network,
      clock: world.clock,
      shutdownGraceClock: options.shutdownGraceClock,
      settings,
      log: loggers.getLogger('kafka.network.SocketServer'),
      interceptor: interception,
      apis: olderRelease?.withLaterApis(
        olderClusterModule?.withInterBrokerVersions(olderRelease.apis) ?? olderRelease.apis,
      ),
    });
    cleanups.push(() => listeners.stop());
    await listeners.configure(settings);

    const security = await loadSecurity(configuredListeners, options, hasPeers);
    if (security !== undefined) cleanups.push(() => security.stop());
    const securityByListener: SecurityByListener = security?.securityByListener ?? new Map();
    if (isBrokerOnly(settings) || hasMultipleControllers(settings)) {
      await listeners.refuseConnections();
    }

    const clientListeners: Listener[] = [];
    for (const listener of configuredListeners.clientListeners) {
      clientListeners.push(await listeners.bind(listener, securityByListener.get(listener.name)));
    }

    const controllerListener = await openControllerListener(
      options,
      configuredListeners,
      securityByListener,
      cleanups,
    );

    const listenerConfigs =
      controllerListener === undefined
        ? configuredListeners
        : { ...configuredListeners, controllerListeners: [controllerListener.boundListener] };
    const nodeListeners: NodeListeners = {
      listenerConfigs,
      clientListeners,
      controllerListener,
      authorizerFactory,
      refuseClientsUntilReady: () => listeners.refuseConnections(),
    };

    // Clients learn why the node waits only if it has no authorizer and no secured client listener.
    // Until it has its metadata, the node knows no users and no ACLs to check them against.
    const canRevealWaitReason =
      authorizerFactory === undefined &&
      clientListeners.every(({ name }) => !securityByListener.has(name));
    const onWaiting = (reason: string | undefined): void => {
      options.onControllerWaitReason?.(reason);
      if (canRevealWaitReason) listeners.waitReason = reason;
    };

    let onStopStep: StorageOptions['onStopStep'];
    const optionsWithCallbacks = {
      ...options,
      security,
      onControllerWaitReason: onWaiting,
      onStopStep: (step: string) => onStopStep?.(step),
    };

    const { services, metadata, telemetry, runControlledShutdown, remoteBrokers } =
      await openServices(optionsWithCallbacks, nodeListeners, cleanups);
    const { controller } = services;

    const featureLevelsWarning = olderRelease?.buildFeatureLevelsWarning(services.image.features);
    if (featureLevelsWarning !== undefined) {
      loggers.getLogger('kafka.server.BrokerServer').warn(featureLevelsWarning);
    }

    if (metadata.isOnlyVoter) controllerListener?.serveAsSoleVoter(services, metadata, cleanups);
    if (!isBrokerOnly(settings) && settings.optional('delegation.token.secret.key')) {
      const { scheduleExpiredTokenRemoval } = await import('./security/delegation-tokens.ts');
      const log = loggers.getLogger('kafka.server.BrokerServer');
      metadata.runWhileActive(() =>
        scheduleExpiredTokenRemoval({ controller: metadata, settings, clock: world.clock, log }),
      );
    }

    watchListenerConfigs(services, options, listeners);
    const denialLogModule = options.profile && (await import('./security/denial-log.ts'));
    const logDenial = denialLogModule?.createDenialLogger(services);
    services.authorizer?.onDenial?.((denial) => {
      interception.clientErrors.recordDenial(denial);
      logDenial?.(denial);
    });

    const dependencies = {
      services,
      listeners,
      interception,
      eventLoopMeter,
      hasPeers,
      cleanups,
    };
    const { createClientDispatch, getInternalDispatch } = await createRequestDispatchFactories(
      { ...options, security },
      dependencies,
    );
    watchSchemaValidationConfigs({ services, getInternalDispatch, remoteBrokers });

    // Under `--worst-case`, load the observer that reports how the injected faults have affected
    // clients. It runs even if no requests are recorded.
    const harmModule = worstCase && (await import('../lab/harm/harm-observer.ts'));

    await listeners.reopen();
    const serve = (): void => listeners.serve(createClientDispatch(), services.quotas);
    // A broker of a cluster serves at once, because its followers have to replicate the schemas
    // that the profile (the description of an imitated cluster) brings. A single broker serves only
    // after it has applied the whole profile, so that no client sees a part of it.
    const hasFollowers = !metadata.isOnlyVoter || services.image.brokers.size > 1;
    if (hasFollowers) serve();

    const { profile } = options;
    let profileState: ProfileState | undefined;
    if (profile !== undefined) {
      const { applyProfile } = await import('./like/profile-start.ts');
      profileState = await applyProfile(profile, { services, getInternalDispatch, remoteBrokers });
    }
    if (!hasFollowers) serve();

    const stopController = new AbortController();
    // A broker that is the only voter has created its topics in `openServices`.
    const hasCreatedTopics = metadata.isOnlyVoter && isBroker(settings);
    if (!hasCreatedTopics && options.topics.length > 0) {
      const { createClusterTopics } = await import('./cluster-node/cluster-topics.ts');
      const log = loggers.getLogger('kafka.server.BrokerServer');
      await createClusterTopics(
        { controller, clock: world.clock, log, stopSignal: stopController.signal },
        options.topics,
      );
    }
    if (isBroker(settings)) worstCase?.start();

    // Leadership moves to other brokers while this broker still serves requests.
    const stop: RunningBroker['stop'] = async (onStep) => {
      stopController.abort();
      worstCase?.suspend();

      onStopStep = onStep;
      onStep?.('waits for the controller to move its leaderships to other brokers');
      await runControlledShutdown?.();
      onStep?.('finishes pending requests and closes its connections');
      await runCleanups(cleanups);
    };

    const runningBroker: RunningBroker = {
      listeners: isBroker(settings)
        ? clientListeners
        : [controllerListener?.boundListener ?? UNBOUND_LISTENER],
      listConnections: () => listeners.connections,
      clientErrors: interception.clientErrors,
      intercept: interception.add.bind(interception),
      services,
      telemetry,
      getInternalDispatch,
      remoteBrokers,
      securities: securityByListener,
      worstCase,
      profile: profile?.loadedProfile.profile,
      profileState,
      extendClientTimeouts: (ms) => {
        listeners.extendIdleTimeouts(ms);
        services.groups.extendMemberSessions(
          ms,
          interception.getDisconnectedMemberIds(listeners.connections),
        );
      },
      stop,
    };
    harmModule?.observeHarms(runningBroker);
    return runningBroker;
  } catch (error) {
    await runCleanups(cleanups);
    throw error;
  }
}

type SecurityByListener = RunningBroker['securities'];

async function loadSecurity(
  { clientListeners, controllerListeners }: ListenerConfigs,
  options: ComposeBrokerOptions,
  hasPeers: boolean,
): Promise<NodeSecurity | undefined> {
  const { settings } = options;
  const securedListeners = [...clientListeners, ...controllerListeners].filter(
    ({ securityProtocol }) => securityProtocol !== SecurityProtocol.PLAINTEXT,
  );
  const isSecured = (name: string): boolean =>
    resolveSecurityProtocol(name.toUpperCase(), settings) !== SecurityProtocol.PLAINTEXT;
  const calledNames = [
    getInterBrokerListenerName(settings),
    ...settings.list('controller.listener.names'),
  ];
  if (securedListeners.length === 0 && !(hasPeers && calledNames.some(isSecured))) return undefined;

  const securityModule = await import('./security/security.ts');
  return new securityModule.NodeSecurity(securedListeners, options);
}

/**
 * Opens the listener at which other nodes join. Its code is loaded only if other nodes may join.
 */
async function openControllerListener(
  options: ComposeBrokerOptions,
  { controllerListeners: [listener] }: ListenerConfigs,
  securityByListener: SecurityByListener,
  cleanups: Cleanup[],
): Promise<ControllerListener | undefined> {
  const { settings, loggers } = options;
  if (listener === undefined || isBrokerOnly(settings)) return undefined;

  const { ControllerListener: ControllerListenerClass } = await import(
    './cluster-node/controller-listener.ts'
  );
  try {
    return await ControllerListenerClass.open(
      options,
      listener,
      securityByListener.get(listener.name),
      cleanups,
    );
  } catch (error) {
    if (!isBroker(settings) || hasMultipleControllers(settings)) throw error;

    // The only voter can serve clients without its controller listener.
    loggers
      .getLogger('kafka.network.SocketServer')
      .warn(`no other broker can join: ${getErrorMessage(error)}`);
    return undefined;
  }
}

function watchListenerConfigs(
  { controller, image, configs }: BrokerServices,
  { loggers }: ComposeBrokerOptions,
  listeners: Listeners,
): void {
  const log = loggers.getLogger('kafka.network.SocketServer');

  const applyConnectionLimits = (): void => {
    listeners
      .configure(configs)
      .catch((error: unknown) => log.error('connection limits are unchanged', { error }));
  };

  const limitRates = (): void => {
    listeners
      .configureRateQuotas(image.clientQuotas.values())
      .catch((error: unknown) => log.error('connection rates are not limited', { error }));
  };

  applyConnectionLimits();
  if (image.clientQuotas.size > 0) limitRates();

  controller.onChange((changes) => {
    const haveLimitsChanged = changes.some(
      (change) => change.kind === 'configsChanged' && change.names.some(isConnectionLimitConfig),
    );
    if (haveLimitsChanged) applyConnectionLimits();
    if (changes.some(({ kind }) => kind === 'clientQuotasChanged')) limitRates();
  });
}

async function openServices(
  options: ComposeBrokerOptions,
  nodeListeners: NodeListeners,
  cleanups: Cleanup[],
) {
  const { world, settings, loggers, olderRelease } = options;
  const { clock, random } = world;

  const storage = await openStorage(options, nodeListeners, cleanups);
  const { directories, metadata, controller, partitions, configs } = storage;
  const { image, nodeId, brokerEpoch } = controller;

  const authorizer = nodeListeners.authorizerFactory?.getLiveAuthorizer(metadata, directories);
  const baseServices = createNodeServices(options, {
    clusterId: directories.clusterId,
    controller,
    authorizer,
  });

  const nextProducerId = createProducerIdAllocator(() =>
    partitions.trackPendingWork(
      controller.submit('allocateProducerIds', { brokerId: nodeId, brokerEpoch }),
    ),
  );
  const createTopicUntracked = createInternalTopicCreator(
    controller,
    loggers.getLogger('org.apache.kafka.server.DefaultAutoTopicCreationManager'),
    createBrokerMutationQuota(baseServices.quotas, nodeId, clock),
  );
  const createInternalTopic: typeof createTopicUntracked = (topic) =>
    partitions.trackPendingWork(createTopicUntracked(topic));

  const coordinatorsLog = loggers.getLogger(COORDINATOR_LOGGER_NAME);
  const onLoadFailure = ({ name }: Partition, error: unknown): void =>
    coordinatorsLog.error(`the groups or transactions in ${name} cannot be loaded`, { error });
  const { remoteBrokers, runControlledShutdown } = storage;
  const shareGroups = new LazyShareServices({
    clock,
    settings,
    configs,
    controller,
    partitions,
    remoteBrokers,
    createInternalTopic,
    onLoadFailure,
    onDeadLetterFailure: (_groupId, reason) =>
      loggers.getLogger('kafka.server.BrokerServer').error(reason),
    // The first write to a new dead-letter topic often needs a retry, so retries are logged as
    // info.
    onDeadLetterRetry: (message) => loggers.getLogger('kafka.server.BrokerServer').info(message),
  });

  const dependencies = {
    ...storage,
    shareState: shareGroups.getPersister,
    createInternalTopic,
    onLoadFailure,
    nextProducerId,
  };
  const coordinators = startBrokerCoordinators(options, dependencies);
  cleanups.push(() => stopCoordinators(coordinators));
  cleanups.push(() => {
    options.onStopStep?.('stops its coordinators');
    return shareGroups.stop();
  });

  if (isBroker(settings) && metadata.isOnlyVoter) {
    await createTopics(
      controller,
      adaptTopicsToSingleBroker(options.topics, loggers.getLogger('kafka.server.BrokerServer')),
    );
  }

  const log = loggers.getLogger('org.apache.kafka.storage.internals.log.LogCleaner');
  const compaction = startCompaction({
    world,
    settings,
    directories: directories.logDirs,
    log,
    configs,
  });
  cleanups.push(() => {
    options.onStopStep?.('waits for the log cleaner');
    return compaction.stop();
  });

  const fetchSessions = new FetchSessions({
    clock,
    random,
    image,
    slots: computeSessionSlots(settings.int('max.incremental.fetch.session.cache.slots')),
    // Before Kafka 3.0, even a partition returned without records moves to the end of its session.
    rotatesEmptyPartitions: olderRelease?.behaviourFlags.movesEmptyPartitions,
  });
  cleanups.push(() => fetchSessions.stop());

  controller.onChange((changes) => {
    if (changes.some(({ kind }) => kind === 'configsChanged')) compaction.reconfigure();
    if (changes.some(({ kind }) => kind === 'topicDeleted')) {
      fetchSessions.scheduleAbandonedSessionCheck();
    }
  });

  const rack = settings.optional('broker.rack');
  const telemetry = new ClientTelemetry(clock, () => services);
  const threadsByKind = new Map<string, WorkThread<unknown, unknown>>();
  cleanups.push(() => threadsByKind.forEach((thread) => thread.end()));

  const services: BrokerServices = {
    ...baseServices,
    configs,
    controllers: () => [],
    schemas: {},
    partitions,
    logDirectories: directories.logDirs,
    fetchSessions,
    ...coordinators,
    shareCoordinator: shareGroups.getCoordinator,
    getShareStateTopic: () => readShareSettings(settings).topic,
    shareState: shareGroups.getPersister,
    sharePartitions: shareGroups.getPartitions,
    findShareSession: shareGroups.findSession,
    nextProducerId,
    endpointOf: createEndpointLookup({
      nodeId,
      rack,
      image,
      advertisedByListener: nodeListeners.listenerConfigs.advertisedByListener,
    }),
    getWorkerThread: <Work, Result>(kind: string) => {
      const thread = threadsByKind.getOrInsertComputed(
        kind,
        () => new WorkThread(kind, world.threads, clock),
      );
      return thread as WorkThread<Work, Result>;
    },
    clientMetrics: () => telemetry.load(),
    advertisedApis: telemetry.createAdvertisedApisGetter(
      olderRelease?.advertisedApis ?? listAdvertisedApis(HANDLERS),
    ),
  };

  return { services, metadata, telemetry, runControlledShutdown, remoteBrokers };
}

const COORDINATOR_LOGGER_NAME = 'org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime';

type CoordinatorDependencies = Storage &
  Pick<
    CoordinatorsOptions,
    'shareState' | 'createInternalTopic' | 'onLoadFailure' | 'nextProducerId'
  >;

function startBrokerCoordinators(
  { world, settings, loggers, olderRelease, onTransactionStep }: ComposeBrokerOptions,
  { controller, partitions, configs, remoteBrokers, ...dependencies }: CoordinatorDependencies,
): Coordinators {
  const { image } = controller;
  const markerLog = loggers.getLogger(
    'kafka.coordinator.transaction.TransactionMarkerChannelManager',
  );

  const coordinators = startCoordinators({
    ...dependencies,
    clock: world.clock,
    random: world.random,
    settings,
    configs,
    image,
    partitions,
    threads: world.threads,
    remoteBrokers,
    verifiesTransactions: () => configs.boolean('transaction.partition.verification.enable'),
    olderReleaseBehaviour: olderRelease?.behaviourFlags,
    onDisabledGroupProtocol: createRefusedGroupProtocolLogger(
      image,
      loggers.getLogger(COORDINATOR_LOGGER_NAME),
      olderRelease,
    ),
    onAssignmentNotStored: createUnstoredAssignmentLogger(
      loggers.getLogger(COORDINATOR_LOGGER_NAME),
      world.clock,
    ),
    onFenced: (transactionalId, topic, index, error) => {
      // TRANSACTION_COORDINATOR_FENCED is harmless: a former coordinator writes markers until it
      // learns of its successor, which completes the transaction. An error about the producer epoch
      // may have the same cause, since that epoch is checked first. But it can also mean that the
      // transaction cannot end, so it is a warning.
      const level = error === ErrorCode.TRANSACTION_COORDINATOR_FENCED ? 'info' : 'warn';
      const partitionName = formatPartitionName(topic, index);
      const errorName = ERROR_NAMES.get(error) ?? error;
      markerLog[level](
        `${partitionName} refuses the transaction marker of ${transactionalId}: ${errorName}`,
      );
    },
    onStep: onTransactionStep,
  });

  controller.onChange(async (changes) => {
    const change = summarizeTopicChanges(changes);
    if (change === undefined) return;

    await coordinators.groups.onTopicsChanged(change);
    // Before Apache Kafka 4, coordinators also delete all empty groups without offsets when a topic
    // is deleted.
    if (olderRelease?.behaviourFlags.hasFormerCoordinator && change.deletedTopics.length > 0) {
      assertNeverRejects(coordinators.groups.expire());
    }
  });
  return coordinators;
}
