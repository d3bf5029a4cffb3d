/** Measures how much CPU time the live views of the console cost a busy broker. */
import { PARTITIONS, startWatched, TOPIC, type WatchedBroker } from './broker.ts';
import { Load } from './load.ts';
import { pause } from '../until.ts';

const PAIRS = Number(process.env['PAIRS'] ?? 8);
const WINDOW_MS = 3000;
const SETTLE_MS = 500;
const WARM_MS = 8000;
/** The load in records per second. */
const RATE = 5000;

/** Reads `path` while `work` runs. */
type Read = <T>(broker: WatchedBroker, path: string, work: () => Promise<T>) => Promise<T>;

interface CostOptions {
  readonly recordsPerRequest: number;
  /** Default: reads a stream. */
  readonly read?: Read;
  prepare?(broker: WatchedBroker): Promise<void>;
}

/**
 * Measures how much more of a CPU core the broker uses while a client reads `path`, in several pairs of measurements. A busy
 * broker uses one core, so its throughput decreases by this share.
 */
export async function measureCostPercents(
  path: string,
  { recordsPerRequest, read = watched, prepare }: CostOptions,
): Promise<number[]> {
  const broker = await startWatched();
  await prepare?.(broker);
  const load = new Load({ port: broker.port, topic: TOPIC, partitions: PARTITIONS, recordsPerSecond: RATE, recordsPerRequest });
  try {
    await read(broker, path, () => pause(WARM_MS));
    return await measureAddedPercents(broker, (work) => read(broker, path, work));
  } finally {
    load.stop();
    await broker.stop();
  }
}

interface Sampling {
  readonly pairs?: number;
  readonly windowMs?: number;
}

/** Measures the broker's part of a core for one window. `waitForEnd` extends the window until it resolves. */
export type MeasureWindow = (waitForEnd?: () => Promise<unknown>) => Promise<number>;

/** Returns how much more of a core the broker uses while `read` runs `work`, for each pair of measurements. */
export async function measureAddedPercents(
  broker: Pick<WatchedBroker, 'cpuSeconds'>,
  read: (work: MeasureWindow) => Promise<number>,
  { pairs = PAIRS, windowMs = WINDOW_MS }: Sampling = {},
): Promise<number[]> {
  const parts: number[] = [];
  const alone: MeasureWindow = (waitForEnd) => partOfCore(broker, windowMs, waitForEnd);
  for (let pair = 0; pair < pairs; pair++) {
    // Alternates the order of the two measurements, so that other processes on the machine affect both equally.
    const [first, second] = pair % 2 === 0 ? [await alone(), await read(alone)] : [await read(alone), await alone()];
    parts.push(pair % 2 === 0 ? second - first : first - second);
  }
  return parts.map((part) => 100 * part);
}

async function partOfCore(
  broker: Pick<WatchedBroker, 'cpuSeconds'>,
  windowMs: number,
  waitForEnd?: () => Promise<unknown>,
): Promise<number> {
  await pause(SETTLE_MS);
  const cpuSeconds = broker.cpuSeconds();
  const startedMs = performance.now();
  await pause(windowMs);
  await waitForEnd?.();
  return (broker.cpuSeconds() - cpuSeconds) / ((performance.now() - startedMs) / 1000);
}

async function watched<T>({ controlUrl }: WatchedBroker, path: string, work: () => Promise<T>): Promise<T> {
  const ended = new AbortController();
  const response = await fetch(`${controlUrl}/api/${path}`, { signal: ended.signal });
  const read = response.body?.pipeTo(new WritableStream()).catch(() => undefined);
  try {
    return await work();
  } finally {
    ended.abort();
    await read;
  }
}

/** Searches a topic page by page. Begins again at the end. */
export async function searched<T>({ controlUrl }: WatchedBroker, path: string, work: () => Promise<T>): Promise<T> {
  let isOver = false;
  const search = async (): Promise<void> => {
    let next: string | undefined;
    while (!isOver) {
      const response = await fetch(`${controlUrl}/api/${path}${next === undefined ? '' : `&next=${next}`}`);
      if (!response.ok) throw new Error(`the search was refused: ${await response.text()}`);
      ({ next } = (await response.json()) as { readonly next?: string });
    }
  };
  const working = work().finally(() => {
    isOver = true;
  });
  const [result] = await Promise.all([working, search()]);
  return result;
}
