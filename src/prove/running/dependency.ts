/**
 * A service of `--dependency`, such as a database, which the application calls through a forwarder.
 */
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { type ForwardedConnection, Forwarder, isListening } from './forwarder.ts';
import type { StrikeFault } from '../events/strike.ts';
import type { DependencyRoute } from '../setup.ts';

interface CallFault {
  readonly callNumber: number;
  readonly holdsResponse: boolean;
  heldConnection?: ForwardedConnection;
}

export class Dependency {
  readonly #route: DependencyRoute;
  readonly #forwarder: Forwarder;
  readonly #faults = new Set<CallFault>();
  readonly #lastCallNumberByConnection = new WeakMap<ForwardedConnection, number>();
  callCount = 0;
  /** The calls that one input record has caused, if this run has measured them. */
  callCountPerRecord: number | undefined;

  constructor(route: DependencyRoute) {
    const { network, listenAddress, serviceAddress } = route;
    this.#route = route;
    this.#forwarder = new Forwarder({
      network,
      listenAddress,
      shouldConnectAtOnce: true,
      connectToServer: () => network.connectTo(serviceAddress.host, serviceAddress.port),
      onCall: (connection) => {
        this.callCount++;
        this.#lastCallNumberByConnection.set(connection, this.callCount);
        if (this.#assignDueFault(connection, false)) connection.holdCall();
      },
      onResponse: (connection) => {
        if (this.#assignDueFault(connection, true)) connection.holdResponse();
      },
    });
  }

  get name(): string {
    return this.#route.name;
  }

  /**
   * Starts to forward the application's calls. Throws an Error if the service cannot be reached.
   */
  async open(signal: AbortSignal): Promise<void> {
    const { network, serviceAddress } = this.#route;
    if (!(await isListening(network, serviceAddress, signal))) {
      throw new Error(
        `--dependency ${this.name}: ${formatHostAndPort(serviceAddress)} accepts no connection; start that service first`,
      );
    }
    await this.#forwarder.open();
  }

  close(): Promise<void> {
    return this.#forwarder.close();
  }

  async stayAwayWhile(wait: () => Promise<void>): Promise<void> {
    await this.#forwarder.close();
    await wait();
    await this.#forwarder.open();
  }

  /**
   * Installs a fault that holds a later call, or its response. `callNumber` counts from the next
   * call, which is 1.
   */
  installFault(callNumber: number, holdsResponse: boolean): StrikeFault {
    const fault: CallFault = { callNumber: this.callCount + callNumber, holdsResponse };
    this.#faults.add(fault);

    return {
      isHit: () => fault.heldConnection !== undefined,
      release: () => fault.heldConnection?.release(),
      remove: () => {
        this.#faults.delete(fault);
        fault.heldConnection?.release();
      },
    };
  }

  cutHeldConnections(): void {
    for (const { heldConnection } of this.#faults) heldConnection?.cut();
  }

  /**
   * Assigns a fault that is due to the connection, and returns whether there was one. A call after
   * the planned one counts, too, because the planned call may have had no response.
   */
  #assignDueFault(connection: ForwardedConnection, isResponse: boolean): boolean {
    const lastCallNumber = this.#lastCallNumberByConnection.get(connection) ?? 0;
    const dueFault = [...this.#faults].find(
      ({ callNumber, holdsResponse, heldConnection }) =>
        heldConnection === undefined &&
        holdsResponse === isResponse &&
        callNumber <= lastCallNumber,
    );
    if (dueFault === undefined) return false;

    dueFault.heldConnection = connection;
    return true;
  }
}
