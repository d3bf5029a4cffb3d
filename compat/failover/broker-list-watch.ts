/**
 * Finds in librdkafka's debug log that a client has removed all its brokers after a Metadata response without any, and has not
 * bootstrapped again. Such a client connects to nobody, so no broker can help it: see compat/consistency/FINDINGS.md.
 */

type ClientType = 'producer' | 'consumer';

type State = 'has brokers' | 'was told of none' | 'has removed all';

const LINE_PATTERN = /^%\d\|[\d.]+\|(\w+)\|rdkafka#(producer|consumer)-\d+\| (.*)$/;
const RESPONSE_PATTERN = /: (\d+) brokers, \d+ topics$/;

export class BrokerListWatch {
  readonly #states = new Map<string, State>();

  /** Takes the next line of a program that has at most one producer and one consumer at a time. */
  take(line: string): void {
    const [, facility, type = '', text = ''] = LINE_PATTERN.exec(line) ?? [];
    const brokerCount = facility === 'METADATA' ? RESPONSE_PATTERN.exec(text)?.[1] : undefined;
    const state = this.#states.get(type) ?? 'has brokers';

    if (facility === 'REBOOTSTRAP' || Number(brokerCount) > 0) this.#states.set(type, 'has brokers');
    else if (state === 'has brokers' && brokerCount === '0') this.#states.set(type, 'was told of none');
    else if (state === 'was told of none' && text.includes('Sending TERMINATE to')) this.#states.set(type, 'has removed all');
  }

  /** A healthy client is in this state for some milliseconds, so ask only about one that has stopped. */
  hasForgottenAll(type: ClientType): boolean {
    return this.#states.get(type) === 'has removed all';
  }
}

/** `undone` says what each client has left undone. That is a fault, unless the same client has forgotten all brokers. */
export function judgeStops(
  watch: BrokerListWatch,
  undone: Readonly<Record<ClientType, readonly string[]>>,
): { faults: string[]; unchecked: string[] } {
  const faults: string[] = [];
  const unchecked: string[] = [];
  for (const type of ['producer', 'consumer'] as const) {
    if (!watch.hasForgottenAll(type)) faults.push(...undone[type]);
    else if (undone[type].length > 0)
      unchecked.push(`its ${type} has forgotten all brokers after a Metadata response without any: ${undone[type].join('; ')}`);
  }
  return { faults, unchecked };
}
