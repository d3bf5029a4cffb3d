/**
 * Reports an address that stays unreachable, once for each outage. A client that retries would be
 * silent for minutes.
 */
import type { Clock } from '../../world/clock.ts';
import { RETRIABLE_ERRORS } from '../../wire/generated/retriable-errors.ts';
import { ConnectionFailure } from './connection-failure.ts';

/**
 * How long attempts to connect must have failed before this is reported. A client often finds
 * another broker before then.
 */
const REPORT_AFTER_FAILING_MS = 3000;
const REPORT_AFTER_NO_RESPONSE_MS = 5000;

type OutageListener = (address: string, reason: string) => void;

export class OutageReporter {
  readonly #clock: Clock;
  readonly #report: OutageListener;
  /** By address, the time from which a failure is reported. It is infinite after the report. */
  readonly #reportDueAtMsByAddress = new Map<string, number>();
  /** By address, why the last attempt has failed, until that is reported. */
  readonly #failureReasonByAddress = new Map<string, string>();

  constructor(clock: Clock, report: OutageListener) {
    this.#clock = clock;
    this.#report = report;
  }

  /**
   * Watches an attempt to connect, and reports the address if the attempt hangs, or if attempts
   * have been failing for a while. Settles like `attempt`.
   */
  async trackAttempt<T>(address: string, attempt: Promise<T>): Promise<T> {
    if (!this.#reportDueAtMsByAddress.has(address)) {
      this.#reportDueAtMsByAddress.set(address, this.#clock.monotonic() + REPORT_AFTER_FAILING_MS);
    }
    const timer = this.#clock.after(REPORT_AFTER_NO_RESPONSE_MS, () =>
      this.#reportIfDue(address, `no answer within ${REPORT_AFTER_NO_RESPONSE_MS / 1000} s`),
    );

    try {
      const result = await attempt;
      this.#reportDueAtMsByAddress.delete(address);
      this.#failureReasonByAddress.delete(address);
      return result;
    } catch (error) {
      if (error instanceof ConnectionFailure && RETRIABLE_ERRORS.has(error.errorCode)) {
        this.#reportIfDue(address, error.reason);
      }
      throw error;
    } finally {
      timer.cancel();
    }
  }

  /** Reports the address at once if its last attempt has failed and that is not reported yet. */
  reportNow(address: string): void {
    const reason = this.#failureReasonByAddress.get(address);
    if (reason === undefined) return;

    this.#failureReasonByAddress.delete(address);
    this.#reportDueAtMsByAddress.set(address, Infinity);
    this.#report(address, reason);
  }

  #reportIfDue(address: string, reason: string): void {
    const dueAtMs = this.#reportDueAtMsByAddress.get(address) ?? Infinity;
    if (dueAtMs < Infinity) this.#failureReasonByAddress.set(address, reason);
    if (this.#clock.monotonic() >= dueAtMs) this.reportNow(address);
  }
}
