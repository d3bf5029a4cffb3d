/** The controller listener, where other brokers register and fetch the metadata log, and the controller's periodic tasks. */
import { CONTROLLER_GUARDS, guardedHandlers } from '../../api/access/table.ts';
import { CONTROLLER_HANDLERS } from '../../api/controller-table.ts';
import type { Services } from '../../api/context.ts';
import { advertisedApis } from '../../api/table.ts';
import { unmappedAddress } from '../../basics/java-address.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { QuorumServer } from '../../host/metadata/quorum-server.ts';
import type { ListenerEndpoint } from '../../machine/metadata/broker-image.ts';
import { CONTROLLER_APIS } from '../../wire/generated/release.ts';
import { servedApis } from '../../wire/header.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import type { Files } from '../../world/files.ts';
import type { Network } from '../../world/network.ts';
import { type Dispatch, dispatchTo, type MutableConnection } from '../dispatch.ts';
import { answerForwarded } from './forwarding.ts';
import { registeredEndpoints } from '../connections/endpoints.ts';
import { type Listener, listenerConfigs } from '../connections/listener-config.ts';
import { Listeners } from '../connections/listeners.ts';
import type { Logger } from '../logger.ts';
import type { ListenerSecurity } from '../security/security.ts';
import type { Settings } from '../settings/settings.ts';
import type { Undo } from '../undo.ts';

export interface ControllerListenerOptions {
  readonly files: Files;
  readonly clock: Clock;
  readonly network: Network;
  readonly settings: Settings;
  readonly log: Logger;
}

/** The port is bound before the metadata is opened, since the quorum's voters record contains the port. */
export class ControllerListener {
  readonly #o: ControllerListenerOptions;
  readonly #listeners: Listeners;
  readonly bound: Listener;
  readonly #timers = new Set<Timer>();
  #stopped: Promise<void> | undefined;

  private constructor(o: ControllerListenerOptions, listeners: Listeners, bound: Listener) {
    this.#o = o;
    this.#listeners = listeners;
    this.bound = bound;
  }

  static async open(
    o: ControllerListenerOptions,
    listener: Listener,
    security: ListenerSecurity | undefined,
    undo: Undo[],
  ): Promise<ControllerListener> {
    const { network, clock, settings, log } = o;
    const listeners = new Listeners({ network, clock, settings, log, apis: servedApis(CONTROLLER_APIS) });
    const opened = new ControllerListener(o, listeners, await listeners.bind(listener, security));
    undo.push(() => opened.#stop());
    return opened;
  }

  #stop(): Promise<void> {
    this.#stopped ??= this.#listeners.stop();
    return this.#stopped;
  }

  /** Lets other brokers join. Returns the server of the metadata log. */
  serve(services: Services, controller: MetadataLog, undo: Undo[]): QuorumServer {
    const { files, clock } = this.#o;
    const { log, nodeId, leaderEpoch } = controller;
    const quorum = new QuorumServer({ files, clock, log, nodeId, leaderEpoch });
    controller.onCommitted(() => quorum.committed());
    const apis = servedApis(CONTROLLER_APIS);
    const ranges = advertisedApis(CONTROLLER_HANDLERS, apis);
    const { name } = this.bound;
    const { advertised } = listenerConfigs(this.#o.settings);
    const [endpoint] = registeredEndpoints([this.bound], advertised) as [ListenerEndpoint];
    // If the listener is bound to a wildcard address, each broker gets the address to which it connected.
    const controllers: Services['controllers'] = ({ localHost }) => [
      { nodeId, host: advertised.get(name)?.host || unmappedAddress(localHost), port: endpoint.port, rack: null },
    ];
    const here: Services = { ...services, isControllerListener: true, quorum, controllers, advertisedApis: () => ranges };
    const handlers =
      services.authorizer === undefined ? CONTROLLER_HANDLERS : guardedHandlers(CONTROLLER_HANDLERS, CONTROLLER_GUARDS);
    const { olderRelease } = services;
    const older = olderRelease && dispatchTo(olderRelease.handlers(handlers), here);
    const dispatch: Dispatch = dispatchTo(handlers, {
      ...here,
      answerForwarded: (data, by, connection) =>
        answerForwarded(older ?? dispatch, data, by, olderRelease?.forwardedApis ?? apis, connection as MutableConnection),
    });
    this.#listeners.serve(dispatch);
    this.#o.log.info(`other brokers may join at ${endpoint.host}:${endpoint.port} (listener ${name})`);
    // This fails only if the node stops or its disk fails, which is reported elsewhere.
    controller.submit('registerController', { controllerId: nodeId, endpoints: [endpoint] }).catch(() => undefined);
    this.#fenceSilent(controller);
    this.#electLeaders(controller);
    // Close the listener before the metadata log, or brokers would get errors from the closed log.
    undo.push(() => {
      quorum.stop();
      for (const timer of this.#timers) timer.cancel();
      return this.#stop();
    });
    return quorum;
  }

  /** Checks twice per heartbeat interval, so that a broker is fenced soon after its session has expired. */
  #fenceSilent(controller: MetadataLog): void {
    const { settings, log } = this.#o;
    const intervalMs = Math.max(1, settings.int('broker.heartbeat.interval.ms') / 2);
    const sessionMs = settings.int('broker.session.timeout.ms');
    this.#again(intervalMs, async (lateMs) => {
      // If the controller itself has stalled, it first processes the heartbeats that have arrived meanwhile.
      if (lateMs > sessionMs / 4) return;
      for (;;) {
        const { fenced: brokerId } = await controller.submit('fenceStaleBroker', null);
        if (brokerId === undefined) return;
        log.warn(
          `broker ${brokerId} has sent no heartbeat for its session timeout and is fenced: other brokers lead its partitions`,
        );
      }
    });
  }

  #electLeaders(controller: MetadataLog): void {
    const { settings } = this.#o;
    const uncleanMs = settings.long('unclean.leader.election.interval.ms');
    this.#again(uncleanMs, () => controller.submit('electUncleanLeaders', null));
    if (!settings.boolean('auto.leader.rebalance.enable')) return;
    this.#again(settings.long('leader.imbalance.check.interval.seconds') * 1000, () => controller.submit('balanceLeaders', null));
  }

  /** Runs `run` periodically until it rejects, which means that the controller has stopped. */
  #again(intervalMs: number, run: (lateMs: number) => Promise<unknown>): void {
    const { clock } = this.#o;
    const dueMs = clock.monotonic() + intervalMs;
    const timer = clock.after(intervalMs, () => {
      this.#timers.delete(timer);
      run(clock.monotonic() - dueMs).then(
        () => this.#again(intervalMs, run),
        () => undefined,
      );
    });
    this.#timers.add(timer);
  }
}
