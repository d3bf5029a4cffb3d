/**
 * Reads topics as a member of a group, with the client library's consumer. Commits offsets only for records that the caller has
 * written out, also while no further records arrive.
 */
import { Consumer } from '@platformatic/kafka';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { pause, type Pause } from '../../world/pause.ts';
import { Failure, libraryFailure } from './failure.ts';
import { type ConsumerConfigs, consumerConfigs } from './java-configs.ts';
import { installCodecs } from './record-codecs.ts';
import type { TopicRecord } from './record-format.ts';
import { TimeConsumer } from './time-consumer.ts';

export interface GroupReaderOptions {
  readonly group: string;
  readonly topics: readonly string[];
  /** Where to start in partitions without a committed offset. */
  readonly startAt: ConsumerConfigs['startAt'];
  readonly isolationLevel: number;
  /** The interval between commits. With Infinity, nothing is committed. */
  readonly commitMs?: number | undefined;
  /** More options of the client library. */
  readonly library?: ConsumerConfigs['library'];
}

const COMMIT_MS = 1000;
/** An interval of 0 would keep an idle command busy. */
const LEAST_COMMIT_MS = 50;
const MAX_WAIT_MS = 500;
/** The library names topics by their ids, which Fetch has from release 3.1 on. */
const FIRST_FETCH_VERSION = 13;

export class GroupReader {
  readonly #consumer: Consumer;
  readonly #client: KafkaClient;
  readonly #o: GroupReaderOptions;
  readonly #written = new Map<string, { topic: string; partition: number; offset: bigint; leaderEpoch: number }>();
  #stop: () => void = () => undefined;
  #isStopped = false;
  #hasEnded = false;
  #untilCommit: Pause | undefined;

  constructor(client: KafkaClient, o: GroupReaderOptions) {
    const { clientId, brokers, connection, timeoutMs } = client.config;
    this.#client = client;
    this.#o = o;
    const options = {
      ...connection,
      clientId,
      bootstrapBrokers: [...brokers],
      timeout: timeoutMs,
      groupId: o.group,
      isolationLevel: o.isolationLevel,
      maxWaitTime: MAX_WAIT_MS,
      ...(o.library ?? consumerConfigs(new Map()).library),
      autocommit: false,
    };
    const { startAt } = o;
    this.#consumer =
      typeof startAt === 'object' ? new TimeConsumer(options, () => client.clock.now() - startAt.agoMs) : new Consumer(options);
  }

  /** Ends `read` after the current record. */
  stop(): void {
    this.#isStopped = true;
    this.#stop();
  }

  /** Passes records to `write` until it returns false or `stop` is called. Then commits, and leaves the group. Throws Failure. */
  async read(write: (record: TopicRecord) => Promise<boolean>): Promise<void> {
    const committing = this.#commitPeriodically();
    // A failed commit ends the reading, and is thrown below.
    committing.catch(() => this.stop());
    try {
      for await (const one of this.#records()) {
        const wantsMore = await write(one);
        const { topic, partition, record } = one;
        this.#written.set(`${topic}:${partition}`, { topic, partition, offset: BigInt(record.offset + 1), leaderEpoch: -1 });
        if (!wantsMore) break;
      }
    } finally {
      this.#hasEnded = true;
      this.#untilCommit?.end();
      await this.#leaveAfter(committing);
    }
  }

  async #leaveAfter(committing: Promise<void>): Promise<void> {
    try {
      await committing;
    } finally {
      await new Promise<void>((resolve) => this.#consumer.close(true, () => resolve()));
    }
  }

  /** Ends when `read` has ended. */
  async #commitPeriodically(): Promise<void> {
    const { commitMs = COMMIT_MS, group } = this.#o;
    if (commitMs === Infinity) return;
    for (let isLast = false; !isLast; ) {
      this.#untilCommit = pause(this.#client.clock, this.#hasEnded ? 0 : Math.max(commitMs, LEAST_COMMIT_MS));
      await this.#untilCommit.over;
      isLast = this.#hasEnded;
      const offsets = [...this.#written.values()];
      this.#written.clear();
      try {
        if (offsets.length > 0) await this.#consumer.commit({ offsets });
      } catch (error) {
        throw libraryFailure(`Group ${group}`, error);
      }
    }
  }

  async *#records(): AsyncGenerator<TopicRecord> {
    await installCodecs();
    const { group, startAt } = this.#o;
    if (!(await this.#client.takes('fetch', FIRST_FETCH_VERSION)))
      throw new Failure(`This command joins groups only with Apache Kafka 3.1 and later; read without the group ${group}`);
    // Waits until the group has a coordinator, because the library does not wait. In a new cluster, groups have no coordinator at
    // first.
    await this.#client.coordinator(group, 'describeGroups', { groups: [group] });
    try {
      const stream = await this.#consumer.consume({
        topics: [...this.#o.topics],
        mode: 'committed',
        fallbackMode: startAt === 'none' ? 'fail' : startAt === 'earliest' ? 'earliest' : 'latest',
      });
      this.#stop = () => void stream.close();
      if (this.#isStopped) return;
      for await (const { topic, partition, offset, timestamp, key, value, headers } of stream) {
        if (this.#isStopped) break;
        yield {
          topic,
          partition,
          record: {
            offset: Number(offset),
            timestamp: Number(timestamp),
            key: key ?? null,
            value: value ?? null,
            headers: [...headers].map(([name, content]) => ({ key: name.toString(), value: content })),
          },
        };
      }
    } catch (error) {
      throw libraryFailure(`Group ${group}`, error);
    }
  }
}
