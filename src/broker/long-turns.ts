/**
 * Logs a warning if one turn of the event loop has computed for so long that all clients have noticed it.
 *
 * Invariants: only CPU time counts, so a stopped process, a suspended computer and a busy machine cause no warning. There is no
 * timer. The CPU time is read at most ten times a second.
 */
import type { Dispatch } from '../api/dispatching.ts';
import type { ParsedRequestHeader } from '../wire/header.ts';
import type { TurnMeter } from '../world/turn-meter.ts';
import type { Facts, Logger } from '../server/logger.ts';

const LONG_MS = 1000;
const SAMPLE_MS = 100;
const QUIET_MS = 60_000;
const ADVICE = 'Send smaller requests, or report this as a bug';

export interface LongTurnsOptions {
  readonly meter: TurnMeter;
  readonly log: Pick<Logger, 'warn'>;
  /** The APIs of the requests that wait for a response, or got one within this time. */
  activeApis(withinMs: number): Iterable<string>;
}

export class LongTurns {
  readonly stop: () => void;
  readonly #o: LongTurnsOptions;
  #turnAtMs: number;
  #sampledAtMs: number;
  #computedMs: number;
  /** The request whose handler has taken the longest in this turn. */
  #slowest: ParsedRequestHeader | undefined;
  #slowestMs = 0;
  #quietUntilMs = Number.NEGATIVE_INFINITY;
  #unreported = 0;

  constructor(o: LongTurnsOptions) {
    this.#o = o;
    this.#turnAtMs = o.meter.monotonic();
    this.#sampledAtMs = this.#turnAtMs;
    this.#computedMs = o.meter.computedMs();
    this.stop = o.meter.eachTurn(() => this.#endTurn());
  }

  /** Wraps `dispatch` to find the slowest request of each turn. */
  around(dispatch: Dispatch): Dispatch {
    const { meter } = this.#o;
    return (head, connection, isLate) => {
      const startedMs = meter.monotonic();
      const answer = dispatch(head, connection, isLate);
      const tookMs = meter.monotonic() - startedMs;
      if (tookMs > this.#slowestMs) {
        this.#slowest = head;
        this.#slowestMs = tookMs;
      }
      return answer;
    };
  }

  #endTurn(): void {
    const { meter } = this.#o;
    const nowMs = meter.monotonic();
    if (nowMs - this.#sampledAtMs >= SAMPLE_MS) {
      const computedMs = meter.computedMs();
      // Earlier turns may have computed for all the time between the sample and this turn.
      const inTurnMs = computedMs - this.#computedMs - (this.#turnAtMs - this.#sampledAtMs);
      if (inTurnMs >= LONG_MS) this.#report(inTurnMs, nowMs);
      this.#computedMs = computedMs;
      this.#sampledAtMs = nowMs;
    }
    this.#turnAtMs = nowMs;
    this.#slowest = undefined;
    this.#slowestMs = 0;
  }

  #report(computedMs: number, nowMs: number): void {
    if (nowMs < this.#quietUntilMs) {
      this.#unreported++;
      return;
    }
    const facts: Facts = {
      ...this.#suspects(computedMs, nowMs),
      ...(this.#unreported > 0 && { unreported: this.#unreported }),
    };
    this.#o.log.warn(`the event loop computed for ${Math.round(computedMs)} ms and served no other client. ${ADVICE}`, facts);
    this.#quietUntilMs = nowMs + QUIET_MS;
    this.#unreported = 0;
  }

  /** The work of a request that continues in a later turn cannot be told from other work. */
  #suspects(computedMs: number, nowMs: number): Facts {
    const slowest = this.#slowest;
    if (slowest !== undefined && this.#slowestMs >= computedMs / 2)
      return { api: slowest.servedApi.api.name, clientId: slowest.clientId };
    const apis = [...new Set(this.#o.activeApis(nowMs - this.#turnAtMs))].sort();
    return { inProgress: apis.length === 0 ? 'none' : apis.join(',') };
  }
}
