/**
 * Logs a warning if one turn of the event loop has computed for so long that all clients have
 * noticed it.
 *
 * Invariants: only CPU time counts, so a stopped process, a suspended computer and a busy machine
 * cause no warning. There is no timer. The CPU time is read at most ten times a second.
 */
import type { Dispatch } from '../api/dispatching.ts';
import type { ParsedRequestHeader } from '../wire/header.ts';
import type { EventLoopMeter } from '../world/turn-meter.ts';
import type { Facts, Logger } from '../server/logger.ts';

const STALL_THRESHOLD_MS = 1000;
const SAMPLE_INTERVAL_MS = 100;
const MIN_WARNING_INTERVAL_MS = 60_000;
const ADVICE = 'Send smaller requests, or report this as a bug';

export interface EventLoopStallMonitorOptions {
  readonly meter: EventLoopMeter;
  readonly log: Pick<Logger, 'warn'>;
  /** The APIs of the requests that wait for a response, or got one within this time. */
  listActiveApis(withinMs: number): Iterable<string>;
}

export class EventLoopStallMonitor {
  readonly stop: () => void;
  readonly #options: EventLoopStallMonitorOptions;
  #turnStartMs: number;
  #sampledAtMs: number;
  #sampledCpuTimeMs: number;
  /** The request whose handler has taken the longest in this turn. */
  #slowestRequest: ParsedRequestHeader | undefined;
  #slowestMs = 0;
  #suppressedUntilMs = Number.NEGATIVE_INFINITY;
  #suppressedCount = 0;

  constructor(options: EventLoopStallMonitorOptions) {
    this.#options = options;
    this.#turnStartMs = options.meter.monotonic();
    this.#sampledAtMs = this.#turnStartMs;
    this.#sampledCpuTimeMs = options.meter.getCpuTimeMs();
    this.stop = options.meter.onEachTurn(() => this.#endTurn());
  }

  /** Wraps `dispatch` to find the slowest request of each turn. */
  wrapDispatch(dispatch: Dispatch): Dispatch {
    const { meter } = this.#options;
    return (header, connection, isDuringShutdown) => {
      const startedMs = meter.monotonic();
      const response = dispatch(header, connection, isDuringShutdown);

      const elapsedMs = meter.monotonic() - startedMs;
      if (elapsedMs > this.#slowestMs) {
        this.#slowestRequest = header;
        this.#slowestMs = elapsedMs;
      }
      return response;
    };
  }

  #endTurn(): void {
    const { meter } = this.#options;
    const nowMs = meter.monotonic();

    if (nowMs - this.#sampledAtMs >= SAMPLE_INTERVAL_MS) {
      const cpuTimeMs = meter.getCpuTimeMs();
      // The CPU time since the last sample includes earlier turns. Subtract their whole duration,
      // since they may have computed all the time.
      const earlierTurnsMs = this.#turnStartMs - this.#sampledAtMs;
      const turnCpuTimeMs = cpuTimeMs - this.#sampledCpuTimeMs - earlierTurnsMs;
      if (turnCpuTimeMs >= STALL_THRESHOLD_MS) this.#report(turnCpuTimeMs, nowMs);

      this.#sampledCpuTimeMs = cpuTimeMs;
      this.#sampledAtMs = nowMs;
    }

    this.#turnStartMs = nowMs;
    this.#slowestRequest = undefined;
    this.#slowestMs = 0;
  }

  #report(cpuTimeMs: number, nowMs: number): void {
    if (nowMs < this.#suppressedUntilMs) {
      this.#suppressedCount++;
      return;
    }

    const logFields: Facts = {
      ...this.#describeLikelyCause(cpuTimeMs, nowMs),
      ...(this.#suppressedCount > 0 && { unreported: this.#suppressedCount }),
    };
    this.#options.log.warn(
      `the event loop computed for ${Math.round(cpuTimeMs)} ms and served no other client. ${ADVICE}`,
      logFields,
    );

    this.#suppressedUntilMs = nowMs + MIN_WARNING_INTERVAL_MS;
    this.#suppressedCount = 0;
  }

  /**
   * Names the slowest request if its handler took at least half of the turn's CPU time. Otherwise
   * lists the active APIs, because the work of a request that continues in a later turn cannot be
   * told from other work.
   */
  #describeLikelyCause(cpuTimeMs: number, nowMs: number): Facts {
    const slowestRequest = this.#slowestRequest;
    if (slowestRequest !== undefined && this.#slowestMs >= cpuTimeMs / 2) {
      return { api: slowestRequest.servedApi.api.name, clientId: slowestRequest.clientId };
    }

    const apis = [...new Set(this.#options.listActiveApis(nowMs - this.#turnStartMs))].sort();
    return { inProgress: apis.length === 0 ? 'none' : apis.join(',') };
  }
}
