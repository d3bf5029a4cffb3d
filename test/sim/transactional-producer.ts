/**
 * A producer with a transactional id. It sends records and offsets in transactions, and commits or aborts them. Sometimes it
 * stops in the middle of a transaction, as if it had crashed. A timeout or another producer with the same id can fence it. If a
 * request gets no response, the producer repeats the request or gives up the transaction.
 */
import type { MetadataImage } from '../../src/machine/metadata/image.ts';
import type { Client } from './client.ts';
import type { PartitionModel, SentRecord } from './partition-model.ts';
import { modelOf, type Target } from './cluster-model.ts';
import type { Ending } from './transaction-log.ts';
import { type Attempt, type Identity, tokenOf, type TransactionalId, type TransactionModel } from './transaction-model.ts';
import {
  askForProducer,
  askToAdd,
  askToAddOffsets,
  askToCommitOffsets,
  askToEnd,
  askToWrite,
  type Batch,
  type Outcome,
  type Protocol,
  worst,
} from './transaction-requests.ts';
import { demand } from './violation.ts';

export interface Plan {
  readonly transactions: TransactionModel;
  readonly id: TransactionalId;
  readonly protocol: Protocol;
  readonly timeoutMs: number;
  readonly targets: readonly Target[];
  /** The number of transactions. */
  readonly rounds: number;
}

const MAX_TRIES = 30;
const PADDING = 'x'.repeat(400);

export const keyOf = ({ group }: TransactionalId, { topic, index }: Target): string => `${group}: ${topic.name}-${index}`;

const coordinatorEpochsIn = (image: MetadataImage | undefined): string =>
  [...(image?.topicsByName.get('__transaction_state')?.partitions.values() ?? [])].map((one) => one.leaderEpoch).join();

type Worked = 'whole' | 'broken' | 'refused';

export class TransactionalProducer {
  private readonly client: Client;
  private readonly plan: Plan;
  private identity: Identity | undefined;
  /** The number that `willAsk` returned for this producer id and epoch. */
  private asked = Number.NaN;
  /** The next sequence number for each partition. */
  private readonly sequences = new Map<PartitionModel, number>();
  /**
   * True if a request may still be in transit. In the older protocol, it can become part of the next transaction, unless
   * InitProducerId first increases the epoch.
   */
  private mayArriveLate = false;

  constructor(client: Client, plan: Plan) {
    this.client = client;
    this.plan = plan;
  }

  async run(): Promise<void> {
    const { client, plan } = this;
    const { random, world } = client;
    for (let round = 0; round < plan.rounds; round++) {
      const identity = await this.identify();
      const attempt = plan.transactions.begin(plan.id, identity, plan.timeoutMs, this.asked);
      const worked = await this.work(attempt);
      if (worked === 'refused') {
        await this.tryWhenFenced(attempt);
        await world.scheduler.sleep(random.below(2000));
      } else if (random.oneIn(10)) {
        // Simulates a crash. The open transaction is aborted when the next producer with this id starts, or when it times out.
        this.identity = undefined;
        await world.scheduler.sleep(random.below(random.oneIn(2) ? 100 : 2 * plan.timeoutMs));
      } else await this.end(attempt, worked === 'whole' && !random.oneIn(4) ? 'Commit' : 'Abort', worked);
      await client.rest();
    }
  }

  private async identify(): Promise<Identity> {
    const { client, plan } = this;
    const { random } = client;
    const { id, transactions } = plan;
    if (this.identity !== undefined && !(this.mayArriveLate && plan.protocol === 'explicit')) return this.identity;
    let expected = random.oneIn(2) ? this.identity : undefined;
    for (;;) {
      const { newest } = id;
      const asked = transactions.willAsk(id);
      const { outcome, identity } = await askForProducer(client, id, plan.timeoutMs, expected);
      transactions.answered(id, outcome !== 'unknown');
      if (outcome === 'done') {
        transactions.identified(id, identity, newest);
        this.become(identity);
        this.asked = asked;
        return identity;
      }
      if (outcome === 'refused') {
        demand(expected !== undefined, () => `${client.name}: InitProducerId without a producer id was refused`);
        expected = undefined;
      }
      client.refreshMetadata();
      await client.world.scheduler.sleep(random.between(5, 60));
    }
  }

  private become(identity: Identity | undefined): void {
    if (identity?.producerEpoch !== this.identity?.producerEpoch) this.sequences.clear();
    this.identity = identity;
    this.mayArriveLate = false;
  }

  private async work(attempt: Attempt): Promise<Worked> {
    const { random } = this.client;
    const added = new Set<PartitionModel | 'offsets'>();
    const steps = random.between(1, 4);
    for (let step = 0; step < steps; step++) {
      const worked = random.oneIn(3) ? await this.sendOffsets(attempt, added) : await this.send(attempt, added);
      if (worked !== 'whole') return worked;
      await this.client.rest();
    }
    return 'whole';
  }

  /** Repeats the request until it succeeds, is rejected, or has failed too often. */
  private async insist(attempt: Attempt, ask: () => Promise<Outcome>): Promise<Worked> {
    const { random, world, name } = this.client;
    const { transactions } = this.plan;
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      const wasNewest = transactions.isNewest(attempt);
      const wasOutdated = this.hasOutdatedCoordinator;
      this.mayLoseConnection();
      const outcome = await ask();
      if (outcome === 'done') {
        demand(wasNewest, () => `${name}: transaction ${attempt.number} continues although its producer is fenced`);
        return 'whole';
      }
      if (outcome === 'refused') {
        demand(this.mayBeRefused(attempt, wasOutdated), () => `${name}: transaction ${attempt.number} is refused for no reason`);
        return 'refused';
      }
      if (outcome === 'unknown') {
        this.mayArriveLate = true;
        if (random.oneIn(5)) return 'broken';
      }
      this.client.refreshMetadata();
      await world.scheduler.sleep(random.between(5, 60));
    }
    this.mayArriveLate = true;
    return 'broken';
  }

  /** As in Apache Kafka, a broker with old metadata still acts as the coordinator, and has outdated producer epochs. */
  private get hasOutdatedCoordinator(): boolean {
    const epochs = this.client.world.brokers.flatMap(({ broker }) => (broker ? coordinatorEpochsIn(broker.services.image) : []));
    return epochs.some((one) => one !== coordinatorEpochsIn(this.client.world.image));
  }

  private mayBeRefused(attempt: Attempt, wasOutdated: boolean): boolean {
    return wasOutdated || this.hasOutdatedCoordinator || this.plan.transactions.mayBeFenced(attempt);
  }

  /** Sometimes closes the connection after a request was sent, so that the response is lost. */
  private mayLoseConnection(): void {
    const { client } = this;
    if (client.random.oneIn(15)) client.world.scheduler.at(client.random.below(30), 'connection lost', () => client.close());
  }

  private async send(attempt: Attempt, added: Set<PartitionModel | 'offsets'>): Promise<Worked> {
    const { client, plan } = this;
    const { random } = client;
    const targets = plan.targets.filter(() => random.oneIn(2));
    if (targets.length === 0) targets.push(random.pick(plan.targets));
    if (plan.protocol === 'explicit') {
      const wanted = targets.filter((target) => !added.has(modelOf(target)));
      const worked = wanted.length === 0 ? 'whole' : await this.insist(attempt, () => askToAdd(client, attempt, wanted));
      if (worked !== 'whole') return worked;
      for (const target of wanted) added.add(modelOf(target));
    }
    const pending = new Set(targets.map((target) => this.draft(attempt, target)));
    const unknown = new Set<Batch>();
    return this.insist(attempt, async () => {
      const answers = await askToWrite(client, plan.protocol, attempt, [...pending]);
      for (const { batch, outcome, baseOffset } of answers) {
        if (outcome === 'done') {
          pending.delete(batch);
          this.written(attempt, batch, baseOffset);
        } else if (outcome === 'unknown') unknown.add(batch);
        else if (outcome === 'refused' && !unknown.has(batch)) modelOf(batch.target).refuse(batch.records);
      }
      return worst(answers.map(({ outcome }) => outcome));
    });
  }

  private draft(attempt: Attempt, target: Target): Batch {
    const { random, name, world } = this.client;
    const { id } = this.plan;
    const model = modelOf(target);
    const records = Array.from({ length: random.oneIn(3) ? random.between(2, 5) : 1 }, (): SentRecord => {
      const number = id.records++;
      return {
        value: `${name}:${number} ${tokenOf(attempt)} ${PADDING.slice(0, random.below(random.oneIn(6) ? PADDING.length : 40))}`,
        key: target.topic.configs.get('cleanup.policy') === 'compact' ? `key-${random.below(10)}` : null,
        timestamp: world.scheduler.wallMs(),
        headers: 0,
        order: { producer: id.name, number },
      };
    });
    model.willSend(records);
    return { target, records, baseSequence: this.sequences.get(model) ?? 0 };
  }

  private written(attempt: Attempt, { target, records, baseSequence }: Batch, baseOffset: number): void {
    const model = modelOf(target);
    const values = records.map(({ value }) => value);
    this.sequences.set(model, baseSequence + records.length);
    model.acknowledge(records, baseOffset);
    this.plan.transactions.recordsAcknowledged(attempt, model, values, baseOffset);
  }

  private async sendOffsets(attempt: Attempt, added: Set<PartitionModel | 'offsets'>): Promise<Worked> {
    const { client, plan } = this;
    if (plan.protocol === 'explicit' && !added.has('offsets')) {
      const worked = await this.insist(attempt, () => askToAddOffsets(client, attempt));
      if (worked !== 'whole') return worked;
      added.add('offsets');
    }
    const targets = plan.targets.filter(() => client.random.oneIn(2));
    if (targets.length === 0) targets.push(client.random.pick(plan.targets));
    const offsets = targets.map((target) => {
      return { target, offset: plan.transactions.willCommitOffset(attempt), metadata: tokenOf(attempt) };
    });
    const worked = await this.insist(attempt, () => askToCommitOffsets(client, plan.protocol, attempt, offsets));
    if (worked === 'whole') for (const { target, offset } of offsets) attempt.offsets.set(keyOf(plan.id, target), offset);
    return worked;
  }

  private async end(attempt: Attempt, ending: Ending, worked: Worked): Promise<void> {
    const { client, plan } = this;
    const { id, protocol, transactions } = plan;
    attempt.isEnding = true;
    for (;;) {
      const wasNewest = transactions.isNewest(attempt);
      const wasOutdated = this.hasOutdatedCoordinator;
      const { newest } = id;
      if (ending === 'Commit') attempt.commits++;
      this.mayLoseConnection();
      const { outcome, identity } = await this.requestEnd(attempt, ending);
      if (outcome === 'done') {
        demand(wasNewest, () => `${client.name}: transaction ${attempt.number} is ended by a producer that is fenced`);
        transactions.acknowledgeEnd(attempt, ending);
        if (ending === 'Commit') transactions.offsetsCommitted(attempt);
        if (protocol === 'implicit') {
          transactions.identified(id, identity, newest);
          this.become(identity);
        }
        return;
      }
      if (outcome === 'unknown') this.mayArriveLate = true;
      else if (ending === 'Commit') attempt.commits--;
      if (outcome === 'refused') {
        // In the older protocol, a transaction without partitions cannot be aborted.
        const isEmpty = protocol === 'explicit' && worked === 'broken';
        demand(
          isEmpty || this.mayBeRefused(attempt, wasOutdated),
          () => `${client.name}: the end of transaction ${attempt.number} is refused`,
        );
        return this.tryWhenFenced(attempt);
      }
      client.refreshMetadata();
      await client.world.scheduler.sleep(client.random.between(5, 60));
    }
  }

  /** A request that the coordinator mistakes for a retry counts as refused, so the model checks that it has no effect. */
  private async requestEnd(attempt: Attempt, ending: Ending): ReturnType<typeof askToEnd> {
    const { protocol, transactions } = this.plan;
    if (protocol === 'explicit') transactions.willEndWithoutBump(attempt, ending);

    const { outcome, identity } = await askToEnd(this.client, protocol, attempt, ending);
    const isMistakenForRetry =
      outcome === 'done' &&
      identity.producerEpoch === attempt.identity.producerEpoch + 1 &&
      transactions.resemblesRetry(attempt, ending);
    return { outcome: isMistakenForRetry ? 'refused' : outcome, identity };
  }

  /** Sends requests after the producer was fenced. They must have no effect. */
  private async tryWhenFenced(attempt: Attempt): Promise<void> {
    const { client, plan } = this;
    const { random, name } = client;
    this.become(undefined);
    if (plan.transactions.isNewest(attempt) || random.oneIn(2)) return;
    attempt.isEnding = true;
    let outcome: Outcome;
    if (random.oneIn(2)) outcome = (await this.requestEnd(attempt, 'Abort')).outcome;
    else {
      const batch = this.draft(attempt, random.pick(plan.targets));
      modelOf(batch.target).refuse(batch.records);
      outcome = worst((await askToWrite(client, plan.protocol, attempt, [batch])).map((one) => one.outcome));
    }
    demand(outcome !== 'done', () => `${name}: transaction ${attempt.number} continues although its producer is fenced`);
  }
}
