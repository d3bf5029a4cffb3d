/** Writes records and creates topics in a cluster of three brokers, and later checks that nothing acknowledged is lost. */
import { pause, until } from '../until.ts';
import { Admin, type Brokers } from './admin.ts';

export interface KillableBrokers extends Brokers {
  kill(id: number): Promise<void>;
  start(id: number): Promise<void>;
}

const TOPIC = 'ledger';
/** Each partition must take this many records while a node is down. */
const WRITES_WITHOUT_NODE = 10;
const WRITE_INTERVAL_MS = 20;

export class Ledger {
  readonly #nodes: KillableBrokers;
  readonly #admin: Admin;
  /** The acknowledged values of each partition, in their order. */
  readonly #written: readonly string[][];
  readonly #topics: string[] = [];

  constructor(nodes: KillableBrokers) {
    this.#nodes = nodes;
    this.#admin = new Admin(nodes);
    this.#written = nodes.brokerIds.map(() => []);
  }

  close(): void {
    this.#admin.close();
  }

  get summary(): string {
    return `${this.#written.flat().length} records and ${this.#topics.length} topics`;
  }

  /** Creates a topic of which each broker leads one partition. */
  async open(): Promise<void> {
    const ids = this.#nodes.brokerIds;
    await until('all brokers', async () => (await this.#admin.brokers()).length === ids.length);
    const assignment = ids.map((_id, index) => [...ids.slice(index), ...ids.slice(0, index)]);
    await this.#admin.create(TOPIC, assignment, { 'min.insync.replicas': '2' });
    await this.add();
  }

  /** Creates a topic, and writes a record to each partition of the ledger. Then waits until all replicas are in sync. */
  async add(): Promise<void> {
    for (const index of this.#written.keys()) await this.#write(this.#admin, index);
    await this.#admin.allInSync();
    await this.#createTopic(this.#nodes.brokerIds);
  }

  /** Kills and restarts one node after another, while a writer for each partition goes on with acks=all. */
  async loseEachNode(): Promise<void> {
    let isOver = false;
    const writers = this.#written.map(async (_values, index) => {
      const admin = new Admin(this.#nodes);
      try {
        for (; !isOver; await pause(WRITE_INTERVAL_MS)) await this.#write(admin, index);
      } finally {
        admin.close();
      }
    });
    const writing = Promise.all(writers);
    try {
      // A writer ends early only with an error, which is the cause of whatever fails next.
      for (const id of this.#nodes.brokerIds) await Promise.race([this.#lose(id), writing]);
    } finally {
      isOver = true;
      await writing;
    }
  }

  /** Describes what was acknowledged and is missing now. A repeated write may have left a record twice. */
  async losses(): Promise<string | undefined> {
    // A new leader shows its records only when its followers have fetched them.
    await this.add();
    const losses: string[] = [];
    for (const [index, written] of this.#written.entries()) {
      const read = [...new Set(await this.#admin.read({ topic: TOPIC, index }))];
      const wrong = written.findIndex((value, i) => read[i] !== value);
      if (wrong >= 0) losses.push(`${TOPIC}-${index} has ${read[wrong] ?? 'nothing'} in place of ${written[wrong]}`);
    }
    const topics = await this.#admin.topics();
    losses.push(...this.#topics.filter((name) => !topics.has(name)).map((name) => `the topic ${name} is gone`));
    return losses.join('\n') || undefined;
  }

  async #lose(id: number): Promise<void> {
    await this.#nodes.kill(id);
    const wanted = this.#written.map(({ length }) => length + WRITES_WITHOUT_NODE);
    await until(`writes without node ${id}`, () => this.#written.every(({ length }, index) => length >= (wanted[index] ?? 0)));
    await this.#createTopic(this.#nodes.brokerIds.filter((other) => other !== id));
    await this.#nodes.start(id);
    await this.#admin.allInSync();
  }

  async #write(admin: Admin, index: number): Promise<void> {
    const written = this.#written[index] ?? [];
    const value = `record ${written.length}`;
    await admin.write({ topic: TOPIC, index }, value);
    written.push(value);
  }

  async #createTopic(replicas: readonly number[]): Promise<void> {
    const topic = `topic-${this.#topics.length}`;
    await this.#admin.create(topic, [replicas]);
    this.#topics.push(topic);
    await this.#admin.write({ topic, index: 0 }, 'first');
    // The broker that the admin asks may learn of the topic after its leader.
    await until(`the topic ${topic}`, async () => (await this.#admin.topics()).has(topic));
  }
}
