/** Runs a broker in this process with a simulated disk, network and clock. Requests pass through its connections. */
import { setTimeout } from 'node:timers/promises';
import { Broker, type BrokerOptions } from '../../src/library/broker.ts';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import type { FakeFiles } from '../sim/fake-files.ts';
import { FakeNetwork } from '../sim/fake-network.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import { requestFrame, responseIn } from '../support/requests.ts';

export const DATA = '/data';
const PORT = 9092;
/** Simulated work ends within this many turns of the event loop, because it never waits for real time. */
const PATIENCE_TURNS = 4000;
/** The broker imports some code on first use, and the real disk can take longer than all these turns. */
const PATIENCE_MS = 20_000;

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

class Hangs extends Error {
  override readonly name = 'Hangs';
}

/** Throws Hangs with this message if `isDone` stays false. */
export async function waitUntil(isDone: () => boolean, message: string, patienceMs = PATIENCE_MS): Promise<void> {
  for (let turns = 0; turns < PATIENCE_TURNS; turns++) {
    if (isDone()) return;
    await turn();
  }

  const deadlineMs = performance.now() + patienceMs;
  while (!isDone()) {
    if (performance.now() > deadlineMs) throw new Hangs(message);
    await setTimeout(1);
  }
}

/** Returns the result of `work`, or throws Hangs if `work` does not settle. */
export async function within<T>(work: Promise<T>, what: string, patienceMs?: number): Promise<T> {
  let settled = false;
  const mark = (): void => void (settled = true);
  work.then(mark, mark);
  await waitUntil(() => settled, `${what} hangs`, patienceMs);
  return work;
}

export class SmallWorld {
  readonly clock: VirtualClock;
  readonly network = new FakeNetwork();
  /** The error lines in the broker's log. */
  readonly errors: string[] = [];
  readonly warnings: string[] = [];
  readonly fatal: Error[] = [];
  readonly files: FakeFiles;
  readonly #random: SeededRandom;
  #broker: Broker | undefined;

  constructor(files: FakeFiles, seed: number, nowMs = 1_700_000_000_000) {
    this.clock = new VirtualClock(nowMs);
    this.files = files;
    this.#random = new SeededRandom(seed);
  }

  get broker(): Broker {
    if (this.#broker === undefined) throw new Error('the broker is not running');
    return this.#broker;
  }

  /** `dataDir` may name several directories, separated by commas. */
  async start(
    settings: Readonly<Record<string, string>>,
    { dataDir = DATA, onTransactionStep }: Pick<BrokerOptions, 'dataDir' | 'onTransactionStep'> = {},
  ): Promise<void> {
    const error = (sentence: string, facts?: Readonly<Record<string, unknown>>): void => {
      const cause = facts?.['error'];
      this.errors.push(cause instanceof Error ? `${sentence}: ${cause.stack}` : sentence);
    };
    const ignore = (): void => undefined;
    const { clock, files, network } = this;
    this.#broker = await within(
      Broker.start({
        port: PORT,
        ...(settings['log.dirs'] === undefined ? { dataDir } : {}),
        settings,
        world: { clock, files, network, random: this.#random },
        log: { error, warn: (sentence) => void this.warnings.push(sentence), info: ignore, debug: ignore },
        onFatal: (reason) => void this.fatal.push(reason),
        onTransactionStep,
      }),
      'the start',
    );
  }

  /** The response; undefined if the connection is closed instead. */
  async ask<N extends ApiName>(
    name: N,
    version: number,
    draft: ApiTypes[N]['requestDraft'],
    editFrame = (frame: Buffer): Buffer => frame,
  ): Promise<ApiTypes[N]['response'] | undefined> {
    const client = this.network.connect(PORT);
    client.connection.write([editFrame(requestFrame(name, version, 1, draft))]);
    let bytes: Buffer = Buffer.alloc(0);
    const isAnswered = (): boolean => {
      bytes = Buffer.concat([bytes, client.take()]);
      return bytes.length >= 4 && bytes.length >= 4 + bytes.readInt32BE(0);
    };
    await waitUntil(() => isAnswered() || client.closed, `${name} version ${version} is not answered`);
    if (!isAnswered()) return undefined;

    client.connection.destroy();
    return responseIn(name, version, bytes.subarray(4, 4 + bytes.readInt32BE(0)));
  }

  async stop(): Promise<void> {
    const broker = this.#broker;
    this.#broker = undefined;
    if (broker === undefined) return;
    // Advances the clock past the grace period of the shutdown.
    const stopped = broker.stop();
    stopped.catch(() => undefined);
    for (let i = 0; i < 10; i++) await turn();
    await this.clock.advance(5000);
    await within(stopped, 'the stop');
  }
}
