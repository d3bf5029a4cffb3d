/** A simulated cluster in which Blumfeld's own client runs, in processes that have their own clock and network. */
import { KafkaClient } from '../../src/client/kafka-client.ts';
import type { Partition } from '../../src/partition/partition.ts';
import { plainAnswers } from '../../src/security/sasl-client.ts';
import { Reader } from '../../src/wire/reader.ts';
import { recordsOf } from '../../src/wire/record.ts';
import { OFFSETS_TOPIC } from '../../src/wire/topic-name.ts';
import { StoredLog, type StoredRecord } from './client-log.ts';
import { COORDINATOR_SETTINGS } from './cluster-transactions.ts';
import { ClusterWorld, clockError, type Endpoint, portOf } from './cluster-world.ts';
import type { PartitionModel } from './partition-model.ts';
import { ProcessNetwork } from './process-network.ts';
import { SimulatedClock } from './scheduler.ts';
import type { SeededRandom } from './seeded-random.ts';
import { batchesBetween } from './transaction-log.ts';
import { demand } from './violation.ts';

export const TOPIC = 'orders';
export const CLIENT_ID = 'simulated';
export const SESSION_TIMEOUT_MS = 6000;
export const HEARTBEAT_INTERVAL_MS = 500;

const FIRST_CLIENT = 200;
/** The port of a broker's SASL listener is this much higher than the port of its other listener. */
const SASL_PORTS = 1000;
const USER = { username: 'alice', password: 'secret' };
const SASL_SESSION_MS = 3000;
/** Shorter than some faults, so that a broker may process a request after the client has given up on it. */
const TIMEOUTS = { requestTimeoutMs: 4000, connectTimeoutMs: 2000, timeoutMs: 30_000 };
const LAST_OFFSET_COMMIT_KEY = 1;
/** Longer than all request timeouts, session timeouts and rebalances that can follow the last fault. */
const PROGRESS_TIMEOUT_MS = 120_000;

const SETTINGS = {
  ...COORDINATOR_SETTINGS,
  'group.initial.rebalance.delay.ms': '100',
  'group.consumer.min.heartbeat.interval.ms': `${HEARTBEAT_INTERVAL_MS}`,
  'group.consumer.heartbeat.interval.ms': `${HEARTBEAT_INTERVAL_MS}`,
  'group.consumer.min.session.timeout.ms': `${SESSION_TIMEOUT_MS}`,
  'group.consumer.session.timeout.ms': `${SESSION_TIMEOUT_MS}`,
  'log.cleaner.backoff.ms': '500',
  'log.cleaner.dedupe.buffer.size': '2000000',
  'quota.window.num': '2',
};

export interface Commit {
  readonly group: string;
  readonly log: StoredLog;
  readonly offset: number;
}

export class ClientWorld extends ClusterWorld {
  /** The partitions of the topic, by index. */
  readonly logs: StoredLog[] = [];
  readonly processes: ClientProcess[] = [];
  readonly usesSasl: boolean;
  onStored: (log: StoredLog, record: StoredRecord) => void = () => undefined;
  onCommit: (commit: Commit) => void = () => undefined;
  private readonly isCompacted: boolean;
  /** For each partition of __consumer_offsets, the offset up to which its commits were reported. */
  private readonly commitsSeenTo = new Map<string, number>();

  constructor(seed: number, o: { readonly usesSasl: boolean; readonly isCompacted: boolean; readonly showTrace: boolean }) {
    super(seed, SETTINGS, o.showTrace);
    this.usesSasl = o.usesSasl;
    this.isCompacted = o.isCompacted;
  }

  protected override settingsOf(id: number): Readonly<Record<string, string>> {
    if (!this.usesSasl || this.controllers.some((node) => node.id === id)) return {};
    const login = 'org.apache.kafka.common.security.plain.PlainLoginModule';
    return {
      listeners: `PLAINTEXT://127.0.0.1:${portOf(id)},SASL_PLAINTEXT://127.0.0.1:${portOf(id) + SASL_PORTS}`,
      'sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.sasl_plaintext.plain.sasl.jaas.config': `${login} required user_${USER.username}="${USER.password}";`,
      'connections.max.reauth.ms': `${SASL_SESSION_MS}`,
    };
  }

  protected override audited(replicas: Iterable<Partition>): Iterable<Partition> {
    return this.isCompacted ? [...replicas].filter(({ topic }) => topic !== TOPIC) : replicas;
  }

  topicCreated(partitions: readonly PartitionModel[]): void {
    this.logs.push(...partitions.map((model) => new StoredLog(model, this.isCompacted)));
  }

  logOf(partition: number): StoredLog {
    const log = this.logs[partition];
    demand(log !== undefined, () => `${TOPIC} has no partition ${partition}`);
    return log;
  }

  override check(): void {
    super.check();
    for (const replica of this.replicas()) {
      if (replica.failure !== 0) continue;
      if (replica.topic === OFFSETS_TOPIC) this.followCommits(replica);
      const log = replica.topic === TOPIC ? this.logs[replica.log.partition] : undefined;
      if (log !== undefined) for (const record of log.follow(replica)) this.onStored(log, record);
    }
  }

  private followCommits({ name, log, highWatermark }: Partition): void {
    const seenTo = this.commitsSeenTo.get(name) ?? 0;
    if (highWatermark <= seenTo) return;
    this.commitsSeenTo.set(name, highWatermark);
    for (const batch of batchesBetween(log, seenTo, highWatermark)) {
      // Only the simulation's transactional producers commit offsets in transactions.
      if (batch.isTransactional) continue;
      for (const { key, value } of recordsOf(batch)) {
        if (key === null || value === null || key.readInt16BE(0) > LAST_OFFSET_COMMIT_KEY) continue;
        const fields = new Reader(key, 2);
        const group = fields.string();
        fields.string();
        this.onCommit({ group, log: this.logOf(fields.int32()), offset: Number(value.readBigInt64BE(2)) });
      }
    }
  }

  /** Waits for something that must happen once the faults have ended. */
  async progress(what: () => string, isDone: () => boolean): Promise<void> {
    const endMs = this.scheduler.nowMs + PROGRESS_TIMEOUT_MS;
    await this.until(() => {
      demand(this.scheduler.nowMs < endMs, () => `no progress after the last fault: ${what()}`);
      return isDone();
    });
  }
}

export class ClientProcess implements Endpoint {
  readonly world: ClientWorld;
  readonly name: string;
  readonly id: number;
  readonly port: number;
  readonly random: SeededRandom;
  readonly clock: SimulatedClock;
  readonly kafka: KafkaClient;
  private readonly network: ProcessNetwork;
  private readonly portsAbove: number;

  constructor(world: ClientWorld, name: string) {
    this.world = world;
    this.name = name;
    this.id = FIRST_CLIENT + world.processes.length;
    this.port = portOf(this.id);
    this.random = world.random.fork();
    this.clock = new SimulatedClock(world.scheduler, this.random, clockError(this.random));
    this.portsAbove = world.usesSasl ? SASL_PORTS : 0;
    const ways = {
      reaches: (port: number) => this.clock.isRunning && world.reaches(this.id, port - this.portsAbove),
      whenDelivering: (port: number) => world.whenDelivering(this.id, port - this.portsAbove),
    };
    this.network = new ProcessNetwork(world.network, this.port, ways, world.callers);
    const brokers = world.brokers.map(({ port }) => ({ host: '127.0.0.1', port: port + this.portsAbove }));
    const login = world.usesSasl ? { mechanism: 'PLAIN', begin: () => plainAnswers(USER) } : undefined;
    const config = { ...TIMEOUTS, clientId: CLIENT_ID, brokers, others: new Map(), login };
    this.kafka = new KafkaClient(config, { network: this.network, clock: this.clock, random: this.random.fork() });
    world.processes.push(this);
    this.note('starts');
  }

  note(what: string): void {
    this.world.trace.record(this.world.scheduler.nowMs, `--- ${this.name} (${this.id}) ${what}`);
  }

  cut(port: number): void {
    this.network.cut(port + this.portsAbove);
  }

  silence(port: number, isSilent: boolean): void {
    this.network.silence(port + this.portsAbove, isSilent);
  }

  /** The broker gets the requests of the open connections late, even after the client has repeated them on a new one. */
  stall(port: number, forMs: number): void {
    this.note(`has stalled connections to port ${port} for ${forMs} ms`);
    this.world.scheduler.at(forMs, 'stall ends', this.network.stall(port + this.portsAbove));
  }

  /** Never resolves if the process dies. */
  rest(mostMs: number): Promise<void> {
    return this.clock.pause(this.random.below(mostMs), `${this.name} rests`);
  }

  /** Suspends the process, sometimes for longer than its session in a group. */
  freeze(forMs: number): void {
    const { clock, network, world } = this;
    if (clock.isFrozen) return;
    this.note(`is suspended for ${forMs} ms`);
    clock.freeze();
    network.freeze();
    world.scheduler.at(forMs, 'resumes', () => {
      clock.thaw();
      network.thaw();
    });
  }

  die(): void {
    this.note('dies');
    this.clock.stop();
    this.network.kill(this.random.oneIn(2));
  }

  /** Closes the client, and checks that nothing would keep a real process running. */
  async exit(): Promise<void> {
    this.note('exits');
    this.kafka.close();
    await this.world.scheduler.sleep(1);
    demand(this.clock.pending === 0, () => `${this.name}: ${this.clock.pending} timers are left after close`);
    const { openConnections } = this.network;
    demand(openConnections === 0, () => `${this.name}: ${openConnections} connections are left after close`);
    this.clock.stop();
  }
}
