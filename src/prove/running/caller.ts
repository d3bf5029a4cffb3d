/**
 * Runs the command of `--caller`, and lets its calls through in portions. A plain loop would
 * otherwise use up all its calls in the first moment in which the service refuses them.
 */
import { sleep } from '../../basics/sleep.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import type { Connection } from '../../world/network.ts';
import { type ForwardedConnection, Forwarder } from './forwarder.ts';
import type { CallerSetup, LaunchedProcess } from '../setup.ts';

const POLL_INTERVAL_MS = 50;
/**
 * A caller whose call is held for this long is suspended with SIGSTOP, so that its own timeout
 * costs it only one call.
 */
const SUSPEND_AFTER_MS = 500;
/**
 * The pause after a suspended caller is resumed, in which it gives up the calls that have timed
 * out.
 */
const RESUME_TIME_MS = 100;

export class Caller {
  readonly #setup: CallerSetup;
  readonly #clock: Clock;
  readonly #forwarder: Forwarder;
  #program: LaunchedProcess | undefined;
  #suspensionTimer: Timer | undefined;
  #isSuspended = false;
  #remainingAdmissions = 0;
  #lastActivityMs = 0;
  #exchangeCount = 0;
  hasEnded = false;

  constructor(setup: CallerSetup, clock: Clock) {
    this.#setup = setup;
    this.#clock = clock;
    this.#forwarder = new Forwarder({
      network: setup.network,
      listenAddress: setup.listenAddress,
      shouldConnectAtOnce: false,
      connectToServer: (connection) => this.#connectWhenListening(connection),
      onCall: (connection) => {
        this.#exchangeCount++;
        this.#markActivity();
        if (this.#remainingAdmissions > 0) this.#remainingAdmissions--;
        else connection.holdCall();
      },
      onResponse: () => this.#markActivity(),
    });
  }

  /**
   * The number of exchanges so far, without those that are being held. An exchange is a call as the
   * forwarder sees it, so a TLS handshake counts, too.
   */
  get spentExchangeCount(): number {
    return this.#exchangeCount - this.#heldCalls.length;
  }

  get #heldCalls(): readonly ForwardedConnection[] {
    return this.#forwarder.connections.filter(
      ({ isCallHeld, isClosed }) => isCallHeld && !isClosed,
    );
  }

  /** The time since the last call or response. */
  get idleMs(): number {
    return this.#clock.monotonic() - this.#lastActivityMs;
  }

  /**
   * Whether the caller has ended, or the admitted calls are answered and its next call is being
   * held.
   */
  get isPortionDone(): boolean {
    return this.hasEnded || (this.#heldCalls.length > 0 && this.#unansweredCalls.length === 0);
  }

  get #unansweredCalls(): readonly ForwardedConnection[] {
    return this.#forwarder.connections.filter(
      ({ isAwaitingResponse, isCallHeld }) => isAwaitingResponse && !isCallHeld,
    );
  }

  async start(): Promise<void> {
    await this.#forwarder.open();
    this.#program = this.#setup.launch();
    void this.#program.exitCodePromise.then(() => {
      this.hasEnded = true;
    });

    this.#markActivity();
    this.#suspendWhileWaiting();
  }

  /** Lets this many exchanges through from now on, and holds the following ones. */
  async admit(exchangeCount: number): Promise<void> {
    const wasSuspended = this.#isSuspended;
    this.#markActivity();
    if (wasSuspended) await sleep(this.#clock, RESUME_TIME_MS);

    const admittedCalls = this.#heldCalls.slice(0, exchangeCount);
    this.#remainingAdmissions = exchangeCount - admittedCalls.length;
    for (const connection of admittedCalls) connection.release();
  }

  /**
   * Closes the connections of calls that the service has got but not answered, because a caller
   * without a timeout would wait for ever.
   */
  cutUnansweredCalls(): void {
    for (const connection of this.#unansweredCalls.filter(({ isCallDelayed }) => !isCallDelayed)) {
      connection.cut();
      this.#markActivity();
    }
  }

  #markActivity(): void {
    this.#lastActivityMs = this.#clock.monotonic();
    this.#setSuspended(false);
  }

  async close(): Promise<void> {
    this.#suspensionTimer?.cancel();
    this.#program?.signal('SIGKILL');
    await this.#program?.exitCodePromise;
    await this.#forwarder.close();
  }

  #suspendWhileWaiting(): void {
    const isWaiting = this.#forwarder.connections.some(({ isCallDelayed }) => isCallDelayed);
    this.#setSuspended(isWaiting && this.idleMs > SUSPEND_AFTER_MS);
    this.#suspensionTimer = this.#clock.after(POLL_INTERVAL_MS, () => this.#suspendWhileWaiting());
  }

  #setSuspended(isSuspended: boolean): void {
    if (isSuspended === this.#isSuspended) return;

    this.#isSuspended = isSuspended;
    this.#program?.signal(isSuspended ? 'SIGSTOP' : 'SIGCONT');
  }

  /**
   * Retries until the service listens, so that a call waits while the service restarts, as it does
   * behind a load balancer.
   */
  async #connectWhenListening(connection: ForwardedConnection): Promise<Connection> {
    const { network, serviceAddress } = this.#setup;
    for (;;) {
      try {
        const server = await network.connectTo(serviceAddress.host, serviceAddress.port);
        this.#markActivity();
        return server;
      } catch (error) {
        await sleep(this.#clock, POLL_INTERVAL_MS);
        if (connection.isClosed) throw error;
      }
    }
  }
}
