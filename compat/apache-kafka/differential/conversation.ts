/**
 * Runs a case in one version against one broker. Collects the responses to compare, and sends set-up requests whose responses are
 * not compared.
 */
import { clientOf, servedVersions } from './versions.ts';
import { plain, type Plain } from './plain.ts';
import { type Address, type PlainClient, NoAnswer } from '../../../test/support/plain-client.ts';
import { fit } from './fit.ts';
import { LATE_VIEW_ERRORS, unexpectedErrorsIn } from '../failures.ts';
import type { ApiName, ApiTypes } from '../../../src/wire/generated/apis.ts';
import { buildBatch, type BatchDraft } from '../../../src/wire/record-batch-builder.ts';
import { until } from '../../until.ts';

export interface Entry {
  readonly api: string;
  readonly answer: Plain;
}

export interface Topic {
  readonly name: string;
  readonly topicId: string;
}

interface CallOptions {
  readonly version?: number;
  /** If set, the request uses an additional connection with this name. */
  readonly on?: string;
  /** If true, the response is not compared. */
  readonly quiet?: boolean;
}

/** Settings for a whole run. All records have the same base timestamp, so that both brokers receive the same bytes. */
export interface Run {
  readonly prefix: string;
  readonly timestamp: number;
  /** The newest API versions that clients use at the current feature levels. */
  readonly newest?: Readonly<Partial<Record<ApiName, number>>>;
}

/** The newest version that the clients of this run use. */
export function newestVersion({ newest }: Run, api: ApiName): number {
  return Math.min(servedVersions(api).max, newest?.[api] ?? Number.POSITIVE_INFINITY);
}

export class Conversation {
  readonly transcript: Entry[] = [];
  /** The errors in responses that are not compared, as `api: NAME`. A repeated request would otherwise hide them. */
  readonly quietErrors = new Set<string>();
  private readonly connections = new Map<string, PlainClient>();
  private readonly to: Address;
  readonly run: Run;
  private readonly api: ApiName;
  readonly version: number;
  private readonly label: string;

  constructor(to: Address, run: Run, api: ApiName, version: number, label: string) {
    this.to = to;
    this.run = run;
    this.api = api;
    this.version = version;
    this.label = label;
  }

  /**
   * Sends a request for the API that is being tested in the current version, and requests for all other APIs in the newest
   * version. Removes fields that do not exist in that version.
   */
  async call<N extends ApiName>(
    api: N,
    draft: ApiTypes[N]['requestDraft'],
    options: CallOptions = {},
  ): Promise<ApiTypes[N]['response']> {
    const version = options.version ?? (api === this.api ? this.version : newestVersion(this.run, api));
    try {
      const answer = await this.connection(options.on ?? 'first').call(api, fit(api, draft, version), version, 'differential');
      if (options.quiet === true) for (const error of unexpectedErrorsIn(answer)) this.quietErrors.add(`${api}: ${error}`);
      else this.transcript.push({ api, answer: plain(answer) });
      return answer;
    } catch (error) {
      if (error instanceof NoAnswer) this.transcript.push({ api, answer: error.message });
      throw error;
    }
  }

  /** Returns the connection with this name. Opens it if necessary, with `patienceMs` as the timeout of its responses. */
  connection(name: string, patienceMs?: number): PlainClient {
    const open = this.connections.get(name) ?? clientOf(this.to, patienceMs);
    this.connections.set(name, open);
    return open;
  }

  /** Adds a value that is not a response to the comparison. */
  note(what: string, value: unknown): void {
    this.transcript.push({ api: what, answer: plain(value) });
  }

  /** Returns a name that no other case or version uses. */
  name(what: string): string {
    return `${this.run.prefix}-${this.label}-${this.version}-${what}`;
  }

  /** Creates a topic, and waits until all of its partitions have a leader. */
  async topic(what: string, numPartitions = 1, configs: Record<string, string> = {}): Promise<Topic> {
    const name = this.name(what);
    const entries = Object.entries(configs).map(([key, value]) => ({ name: key, value }));
    await this.quiet('createTopics', {
      topics: [{ name, numPartitions, replicationFactor: 1, assignments: [], configs: entries }],
      timeoutMs: 10_000,
    });
    const partitions = Array.from({ length: numPartitions }, (_, partitionIndex) => ({ partitionIndex, timestamp: -1 }));
    await this.settle('listOffsets', { replicaId: -1, topics: [{ name, partitions }] }, (answer) =>
      answer.topics.flatMap((topic) => topic.partitions.map((one) => one.errorCode)),
    );
    const metadata = await this.quiet('metadata', { topics: [{ name }], allowAutoTopicCreation: false });
    const topicId = metadata.topics[0]?.topicId;
    if (topicId === undefined) throw new Error(`no topic id for ${name}`);
    return { name, topicId };
  }

  /** Returns a new group id, after its coordinator is ready. */
  async group(what: string): Promise<string> {
    const groupId = this.name(what);
    await this.coordinator(0, groupId);
    await this.settle('offsetFetch', { groupId, topics: null, groups: [{ groupId, topics: null }] }, (answer) => [
      answer.errorCode,
      ...answer.groups.map((one) => one.errorCode),
    ]);
    return groupId;
  }

  /** Waits until the group (type 0) or the transactional id (type 1) has a coordinator. */
  async coordinator(keyType: number, key: string): Promise<void> {
    await this.settle('findCoordinator', { keyType, key, coordinatorKeys: [key] }, (answer) => [
      answer.errorCode,
      ...answer.coordinators.map((one) => one.errorCode),
    ]);
  }

  /** Encodes a batch. The timestamps of its records are one millisecond apart. */
  batch(values: readonly (string | null)[], more: Partial<BatchDraft> = {}): Buffer {
    const records = values.map((value, i) => ({
      key: Buffer.from(`k${i}`),
      value: value === null ? null : Buffer.from(value),
      timestamp: this.run.timestamp + i,
    }));
    return buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records, ...more });
  }

  /** Produces records in the newest version, without comparing the response. */
  async append(topic: Topic, records: Buffer, partition = 0): Promise<void> {
    await this.quiet('produce', {
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name: topic.name, topicId: topic.topicId, partitionData: [{ index: partition, records }] }],
    });
  }

  quiet<N extends ApiName>(api: N, draft: ApiTypes[N]['requestDraft']): Promise<ApiTypes[N]['response']> {
    return this.call(api, draft, { quiet: true, version: newestVersion(this.run, api) });
  }

  /** Repeats a request until the response contains no retriable error. */
  async settle<N extends ApiName>(
    api: N,
    draft: ApiTypes[N]['requestDraft'],
    errors: (answer: ApiTypes[N]['response']) => readonly number[],
  ): Promise<void> {
    await this.until(`${api} without a retriable error`, async () => {
      const answer = await this.quiet(api, draft);
      return !errors(answer).some((code) => LATE_VIEW_ERRORS.has(code));
    });
  }

  /** Repeats a request until `isSo` returns true, because brokers apply some changes only after they have responded. */
  async until(what: string, isSo: () => Promise<boolean>): Promise<void> {
    await until(what, isSo);
  }

  close(): void {
    for (const connection of this.connections.values()) connection.close();
  }
}
