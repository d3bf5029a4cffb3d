/**
 * Sends random requests for all APIs and versions to a broker in a separate process. Half of the requests are damaged. APIs that
 * would stop the broker are excluded. The broker may reject requests and close connections, but it must continue to run, log no
 * unexpected errors, and keep its data.
 *
 * An error ends the run. The report contains the complete frames that were sent before the error. Errors never end this process
 * itself.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { APIS_WITH_ALL_VERSIONS } from '../../src/api/older/codecs.ts';
import { parseOlderRelease } from '../../src/api/older/release.ts';
import { HANDLERS } from '../../src/api/table.ts';
import { APIS, type Api, type ApiName } from '../../src/wire/generated/apis.ts';
import { getRequestHeaderVersion } from '../../src/wire/generated/header-versions.ts';
import { writeRequestHeader } from '../../src/wire/generated/request-header.ts';
import { getServedApi } from '../../src/wire/header.ts';
import { Writer } from '../../src/wire/writer.ts';
import { Victim } from '../../test/hostile/victim.ts';
import { SeededRandom } from '../../test/sim/seeded-random.ts';
import { NoAnswer } from '../../test/support/plain-client.ts';
import { apiSchemas, type Schema } from '../../test/support/protocol-data.ts';
import { FrameClient } from './frame-client.ts';
import { Grammar, mutated } from './grammar.ts';
import { patiently, Silence } from './patience.ts';

const TOPICS = ['fuzz-a', 'fuzz-b', 'fuzz-c'];
const LOOK_EVERY = 500;
const LOOK_EVERY_MS = 2000;
const LANES = 4;
const MAX_RESIDENT_BYTES = 900 * 1024 * 1024;
const MOST_FINDINGS = 5;
const MOST_RECENT = 50;
/**
 * An additional limit that prevents the run from hanging. It is much longer than the real timeout, which counts only the broker's
 * own time.
 */
const UNTIL_SILENCE_IS_TOLD_MS = 3_600_000;

export interface Outcome {
  readonly requests: number;
  readonly findings: readonly string[];
}

interface Target {
  readonly name: ApiName;
  readonly api: Api;
  readonly schema: Schema;
  readonly versions: readonly number[];
}

/**
 * These APIs are excluded because they work as specified: a broker that is unregistered leads no partitions, and clients that
 * exceed a quota are throttled.
 */
const ENDS_SERVICE: ReadonlySet<ApiName> = new Set(['unregisterBroker', 'alterClientQuotas']);

/** All APIs and versions that the broker serves, or those of an older release that it imitates. */
function targets(like: string | undefined): Target[] {
  const older = like === undefined ? undefined : parseOlderRelease(like).apis;
  const schemas = new Map(apiSchemas().map((schema) => [schema.key, schema]));
  const names = (Object.keys(HANDLERS) as ApiName[]).filter((name) => !ENDS_SERVICE.has(name));
  return names.flatMap((name) => {
    const api = (older === undefined ? APIS : APIS_WITH_ALL_VERSIONS)[name] as unknown as Api;
    const served = older === undefined ? getServedApi(api.key) : older.get(api.key);
    const schema = schemas.get(api.key)?.request;
    if (HANDLERS[name] === null || served === undefined || schema === undefined) return [];
    const versions = Array.from({ length: served.maxVersion - served.minVersion + 1 }, (_, i) => served.minVersion + i);
    return [{ name, api, schema, versions }];
  });
}

/** Returns the header and body of a random request, or undefined if the random values cannot be encoded. */
function contentOf({ api, schema }: Target, version: number, grammar: Grammar, correlationId: number): Buffer | undefined {
  const w = new Writer();
  const header = { requestApiKey: api.key, requestApiVersion: version, correlationId, clientId: 'fuzz' };
  writeRequestHeader(w, header, getRequestHeaderVersion(api.key, version));
  try {
    api.writeRequest(w, grammar.request(schema, version), version);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
  return w.concat();
}

async function idsOf(victim: Victim): Promise<string[]> {
  const { topics } = await victim.ask('metadata', 10, { topics: TOPICS.map((name) => ({ name })) });
  return topics.map(({ topicId }) => topicId);
}

/**
 * Sends the stored frames first, and then new ones until the time is over. After an error, saves the last frames in `folder`. The
 * broker imitates the release `like`, if it is set.
 */
export async function fuzzRequests(
  seed: number,
  seconds: number,
  known: readonly Buffer[],
  folder: string,
  like?: string,
): Promise<Outcome> {
  const victim = await Victim.start({
    like,
    settings: { 'offsets.topic.num.partitions': '2' },
    topics: TOPICS,
    patienceMs: UNTIL_SILENCE_IS_TOLD_MS,
  });
  const run = new RequestFuzzer(victim, seed, { like });
  await run.replay(known);
  await run.until(performance.now() + seconds * 1000);
  // If the broker hangs, it may also ignore SIGTERM, so SIGKILL is used.
  const { code, stderr } = await victim.stop(run.isSilent ? 'SIGKILL' : 'SIGTERM');
  if (code !== 0 && !run.isSilent) run.found(`the broker ended with ${code}: ${stderr.slice(0, 2000)}`);
  run.keepFrames(folder);
  return { requests: run.requests, findings: run.findings };
}

/** Matches the warnings that a client's own mistake causes: a bad request, version or batch, or a config without effect. */
const CLIENT_MISTAKE =
  /^\S+ warn (?:closing a connection: |a client with \S+ was refused: |refused records of client |.* in Blumfeld$)/;

interface FuzzerOptions {
  /** The timeout for a response, which counts only the broker's own time. */
  readonly patienceMs?: number;
  /** The release that the broker imitates. */
  readonly like?: string | undefined;
}

export class RequestFuzzer {
  readonly findings: string[] = [];
  requests = 0;
  isSilent = false;
  readonly #victim: Victim;
  readonly #seed: number;
  readonly #o: FuzzerOptions;
  /** The last frames that were sent, the newest at the end. */
  readonly #recent: string[] = [];

  constructor(victim: Victim, seed: number, options: FuzzerOptions = {}) {
    this.#victim = victim;
    this.#seed = seed;
    this.#o = options;
    victim.onUnexpected(CLIENT_MISTAKE, (line) => this.found(`the broker logs: ${line}`));
  }

  found(what: string): void {
    if (this.findings.length < MOST_FINDINGS) this.findings.push(`${what}\nseed ${this.#seed}, after ${this.requests} requests`);
  }

  /** Saves the frames that were sent before an error, in the format of regressions.txt. Returns the path. */
  keepFrames(folder: string): void {
    if (this.findings.length === 0) return;
    mkdirSync(folder, { recursive: true });
    const file = join(folder, `requests-${this.#seed}.txt`);
    writeFileSync(file, `${this.#recent.join('\n')}\n`);
    this.findings.push(`the last ${this.#recent.length} frames are in ${file}, newest at the end`);
  }

  async #send(client: FrameClient, frame: Buffer, expectsAnswer: boolean): Promise<void> {
    this.requests++;
    this.#recent.push(frame.toString('hex'));
    if (this.#recent.length > MOST_RECENT) this.#recent.shift();
    await client.exchange(frame, expectsAnswer);
  }

  /** Runs requests that must succeed even while the fuzzer is active. Reports a failure as an error. */
  async #whole(what: () => Promise<void>): Promise<void> {
    try {
      await patiently(this.#victim, what(), this.#o.patienceMs);
    } catch (error) {
      const { name, message, stack } = error as Error;
      if (error instanceof Silence) this.isSilent = true;
      const isExpected = error instanceof Silence || error instanceof NoAnswer || name === 'AssertionError';
      this.found(isExpected ? `${name}: ${message}` : String(stack));
    }
  }

  async #serves(): Promise<void> {
    await this.#whole(() => this.#victim.serves());
  }

  async replay(frames: readonly Buffer[]): Promise<void> {
    const client = new FrameClient(this.#victim.address);
    for (const frame of frames) await this.#send(client, frame, false);
    client.close();
    await this.#serves();
  }

  /** Sends requests until the time `endMs`, or until there is an error. */
  async until(endMs: number): Promise<void> {
    let topicIds: string[] = [];
    await this.#whole(async () => {
      topicIds = await idsOf(this.#victim);
    });
    const isOver = (): boolean => performance.now() >= endMs || this.findings.length > 0;
    const random = new SeededRandom(this.#seed);
    const all = targets(this.#o.like);
    const lane = async (): Promise<void> => {
      const own = random.fork();
      const grammar = new Grammar(own, { topics: TOPICS, topicIds });
      const client = new FrameClient(this.#victim.address);
      while (!isOver()) {
        const target = own.pick(all);
        const version = own.pick(target.versions);
        const content = contentOf(target, version, grammar, own.below(1000));
        if (content === undefined) continue;
        const damaged = own.oneIn(2);
        await this.#send(client, damaged ? mutated(content, own) : content, !damaged);
      }
      client.close();
    };
    await Promise.all([this.#look(isOver), ...Array.from({ length: LANES }, lane)]);
    if (this.findings.length === 0) await this.#serves();
  }

  async #look(isOver: () => boolean): Promise<void> {
    let at = 0;
    let beforeMs = 0;
    while (!isOver()) {
      await new Promise((resolve) => setTimeout(resolve, 100));
      if (this.requests < at && performance.now() < beforeMs) continue;
      at = this.requests + LOOK_EVERY;
      beforeMs = performance.now() + LOOK_EVERY_MS;
      await this.#serves();
      const resident = this.#victim.rssBytes();
      if (resident > MAX_RESIDENT_BYTES) this.found(`${Math.round(resident / 1024 / 1024)} MiB resident`);
    }
  }
}
