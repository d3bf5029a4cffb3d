/** Sends a stream of requests to both brokers in the same order, and reports the differences between their responses. */
import { TOPICS } from './values.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import type { Address } from '../../../../test/support/plain-client.ts';
import { type Both, onBoth } from '../../both.ts';
import { failsAlone, LATE_VIEW_ERRORS } from '../../failures.ts';
import type { Plain } from '../plain.ts';
import { isBefore4, isServed } from '../versions.ts';
import { unexplained } from './differences.ts';
import { isUnsent } from './group-view.ts';
import type { StreamRequest } from './request.ts';
import { type Sent, Side } from './side.ts';
import { pause } from '../../../until.ts';

export interface Brokers {
  readonly kafka: Address;
  readonly blumfeld: Address;
  /** The SASL listeners, for streams of requests by users. */
  readonly forUsers?: { readonly kafka: Address; readonly blumfeld: Address };
}

export interface Difference {
  readonly index: number;
  readonly request: StreamRequest;
  readonly lines: readonly string[];
  /** Identifies the kind of difference. The text is the same for equal differences with other names or indexes. */
  readonly signature: string;
  /**
   * Returns whether Apache Kafka gives Blumfeld's response in another play of the same stream. The difference then lies in
   * Apache Kafka's timing. Undefined if Blumfeld has failed, which nothing excuses.
   */
  readonly isExplainedBy: ((other: Play) => boolean) | undefined;
}

/**
 * If the responses to these requests differ, Apache Kafka is asked again, because its brokers and coordinators apply changes
 * with a delay. Blumfeld's first response always counts.
 */
const READS = new Set([
  'metadata',
  'describeTopicPartitions',
  'describeConfigs',
  'describeLogDirs',
  'listConfigResources',
  'describeGroups',
  'consumerGroupDescribe',
  'shareGroupDescribe',
  'describeShareGroupOffsets',
  'listGroups',
]);
const CHANGES_TOPICS = new Set(['createTopics', 'deleteTopics', 'createPartitions']);
const CHANGES_CONFIGS = new Set(['alterConfigs', 'incrementalAlterConfigs']);
const CHANGES_ACLS = new Set(['createAcls', 'deleteAcls']);
const ENDS_TRANSACTIONS = new Set(['initProducerId', 'endTxn']);
const TRIES = 160;
const PAUSE_MS = 25;

const signatureOf = (request: StreamRequest, lines: readonly string[]): string => {
  const [first = ''] = lines;
  return `${request.api} ${first
    .replaceAll(/\[\d+\]/g, '[]')
    .replaceAll(/s\d+-\d+-\w{4}-/g, '')
    .slice(0, 160)}`;
};

const exchanged = (text: string, one: string, other: string): string =>
  text
    .split(one)
    .map((part) => part.replaceAll(other, one))
    .join(other);

const outcomeOf = (answer: Plain): Plain =>
  answer !== null && typeof answer === 'object' && !Array.isArray(answer) ? (answer.errorCode ?? null) : answer;

type Struct = { readonly [name: string]: Plain };

const hasSession = (answer: Plain): boolean => ((answer as Struct | null)?.sessionId ?? 0) !== 0;

/**
 * Returns whether the broker must verify a transaction for this request. Apache Kafka verifies all waiting transactions with a
 * single request to the coordinator. The version of the first client request then determines the error for all of them:
 * TRANSACTION_ABORTABLE or INVALID_TXN_STATE. Therefore, concurrent streams send such requests one at a time.
 */
const isVerified = ({ api, body }: StreamRequest): boolean =>
  api === 'txnOffsetCommit' || (api === 'produce' && (body.transactionalId ?? null) !== null);
let lastVerified: Promise<unknown> = Promise.resolve();

function inTurn<T>(work: () => Promise<T>): Promise<T> {
  const done = lastVerified.then(work);
  lastVerified = done.catch(() => undefined);
  return done;
}

const ANY_ACL = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
};

interface TopicView {
  readonly name: string;
  readonly error: number;
  readonly partitions: number;
}

export class Play {
  private readonly sides: readonly [Side, Side];
  readonly prefix: string;
  readonly differences: Difference[] = [];
  /** Apache Kafka's last response to each request, by its index. */
  private readonly kafkaAnswers = new Map<number, Plain>();
  /** The topics or ACLs that Apache Kafka has after each request that changes them, by its index. */
  private readonly kafkaViews = new Map<number, string>();

  private readonly user: string | undefined;
  /** The group of the last request, if that was a successful heartbeat of the consumer protocol. */
  private refreshedGroup: unknown;

  /** `user` sends the requests, if the stream is about a user with ACLs. */
  constructor(brokers: Brokers, prefix: string, timestamp: number, user?: string) {
    this.prefix = prefix;
    this.user = user;
    const side = (which: 'kafka' | 'blumfeld'): Side => {
      const to = brokers.forUsers?.[which];
      return new Side(brokers[which], prefix, timestamp, user === undefined || to === undefined ? undefined : { user, to });
    };
    this.sides = [side('kafka'), side('blumfeld')];
  }

  async run(requests: readonly StreamRequest[]): Promise<void> {
    let held: (() => Promise<void>) | undefined;
    if (this.user !== undefined) await this.forgetAcls(`User:${this.user}`);
    for (const [index, request] of requests.entries()) {
      if (await isUnsent(this.sides[1], request, this.refreshedGroup)) continue;

      if (request.held === true) {
        // Both would use the same connection, and the broker's speed would decide which of them gets which response.
        await held?.();
        held = undefined;
      }
      const waiting = await this.send(index, request);
      await held?.();
      held = request.held === true ? waiting : undefined;
      if (request.held !== true) await waiting();
    }
    await held?.();

    await this.clean();
    const last = requests.at(-1);
    if (last !== undefined) this.reportFailures(requests.length - 1, last);
  }

  /** Sends a request to both brokers. Returns a function that waits for both responses and compares them. */
  private async send(index: number, request: StreamRequest): Promise<() => Promise<void>> {
    const sent = await (isVerified(request) ? inTurn(() => this.sentAndAnswered(request)) : this.sent(request));
    return async () => {
      const [kafka = null, blumfeld = null] = await Promise.all(sent.map(({ answer }) => answer));
      await this.compare(index, request, kafka, blumfeld);
      if (request.api === 'fetch' && (outcomeOf(kafka) !== outcomeOf(blumfeld) || hasSession(kafka) !== hasSession(blumfeld)))
        for (const side of this.sides) side.forgetSession();

      const isRefresh = request.api === 'consumerGroupHeartbeat' && Number((blumfeld as Struct | null)?.memberEpoch) > 0;
      this.refreshedGroup = isRefresh ? request.body.groupId : undefined;

      await this.settle(index, request, blumfeld);
      this.reportFailures(index, request);
    };
  }

  private sent(request: StreamRequest): Promise<readonly Sent[]> {
    return Promise.all(this.sides.map((side) => side.send(request)));
  }

  private async sentAndAnswered(request: StreamRequest): Promise<readonly Sent[]> {
    const sent = await this.sent(request);
    await Promise.all(sent.map(({ answer }) => answer));
    return sent;
  }

  private async compare(index: number, request: StreamRequest, firstOfKafka: Plain, blumfeld: Plain): Promise<void> {
    const { kafka, lines } = await this.letKafkaCatchUp(request, firstOfKafka, blumfeld);
    this.kafkaAnswers.set(index, kafka);
    if (lines.length === 0) return;

    const isExplainedBy = (other: Play): boolean => {
      const theirs = other.kafkaAnswers.get(index);
      const ours = JSON.parse(this.renamedFor(other, JSON.stringify(blumfeld))) as Plain;
      return theirs !== undefined && unexplained(request, theirs, ours, other.prefix).length === 0;
    };
    this.report(index, request, lines, failsAlone(kafka, blumfeld) ? undefined : isExplainedBy);
  }

  /** Returns Apache Kafka's last response, and its differences from Blumfeld's. */
  private async letKafkaCatchUp(
    request: StreamRequest,
    firstOfKafka: Plain,
    blumfeld: Plain,
  ): Promise<{ readonly kafka: Plain; readonly lines: readonly string[] }> {
    let kafka = firstOfKafka;
    for (let tried = 0; ; tried++) {
      const lines = unexplained(request, kafka, blumfeld, this.prefix);
      const mayBeLate = lines.length > 0 && READS.has(request.api) && !failsAlone(kafka, blumfeld);
      if (!mayBeLate || tried === TRIES) return { kafka, lines };

      await pause(PAUSE_MS);
      kafka = await (await this.sides[0].send(request)).answer;
    }
  }

  /** Waits until Apache Kafka gives Blumfeld's response to a request that is not part of the stream. */
  private async awaitSameAnswer(asking: StreamRequest): Promise<void> {
    const [firstOfKafka = null, blumfeld = null] = await Promise.all((await this.sent(asking)).map(({ answer }) => answer));
    const { kafka, lines } = await this.letKafkaCatchUp(asking, firstOfKafka, blumfeld);
    if (failsAlone(kafka, blumfeld)) this.sides[1].failures.push(`${asking.api}: ${lines.join(', ')}`);
  }

  private compareViews(index: number, request: StreamRequest, what: string, [kafka, blumfeld]: Both<string>): void {
    this.kafkaViews.set(index, kafka);
    if (kafka === blumfeld) return;

    const isExplainedBy = (other: Play): boolean => other.kafkaViews.get(index) === this.renamedFor(other, blumfeld);
    this.report(index, request, [`${what} afterwards: Kafka ${kafka}, Blumfeld ${blumfeld}`], isExplainedBy);
  }

  /** Reports Blumfeld's failures at requests that are not part of the stream, unless Apache Kafka has had them too. */
  private reportFailures(index: number, request: StreamRequest): void {
    const [kafka = [], blumfeld = []] = this.sides.map(({ failures }) => failures.splice(0));
    const lines = blumfeld
      .filter((failure) => !kafka.includes(failure))
      .map((failure) => `afterwards, Blumfeld fails at ${failure}`);
    if (lines.length > 0) this.report(index, request, lines, undefined);
  }

  private report(
    index: number,
    request: StreamRequest,
    lines: readonly string[],
    isExplainedBy: Difference['isExplainedBy'],
  ): void {
    this.differences.push({ index, request, lines, signature: signatureOf(request, lines), isExplainedBy });
  }

  /** Exchanges the names of this play and another one, because lists contain both. Subscriptions contain them as bytes. */
  private renamedFor(other: Play, text: string): string {
    const hexOf = (name: string): string => Buffer.from(name).toString('hex');
    const renamed = exchanged(text, this.prefix, other.prefix);
    return exchanged(renamed, hexOf(this.prefix), hexOf(other.prefix));
  }

  /** Waits until both brokers have applied the change that a request has caused. */
  private async settle(index: number, request: StreamRequest, answer: Plain): Promise<void> {
    const autoCreated = autoCreatedBy(request, answer).filter((name) => name.startsWith(this.prefix));
    if (CHANGES_TOPICS.has(request.api) || autoCreated.length > 0) {
      this.compareViews(index, request, 'topics', await this.topicsAlike(autoCreated));
      if (isBefore4 && request.api === 'deleteTopics') await this.topicsDeleted();
      // Waits again, because the group coordinator learns about new topics later than all other components.
      await pause(PAUSE_MS);
    }
    if (CHANGES_CONFIGS.has(request.api)) await this.configsAlike(request);
    if (request.api === 'consumerGroupHeartbeat') await this.expressionsResolved(request);
    if (mayInitializeShares(request, answer)) await this.sharesInitialized(request);
    if (this.user !== undefined && CHANGES_ACLS.has(request.api))
      this.compareViews(index, request, 'ACLs', await this.aclsAlike());
    if (ENDS_TRANSACTIONS.has(request.api)) await Promise.all(this.sides.map((side) => this.transactionsEnded(side)));
  }

  /** Waits until all transactions that were committed or aborted have their markers. */
  private async transactionsEnded(side: Side): Promise<void> {
    if (!isServed('describeTransactions')) return pause(PAUSE_MS);
    const transactionalIds = [0, 1].map((id) => `${this.prefix}tx${id}`);
    for (let tried = 0; tried < TRIES; tried++) {
      const { transactionStates } = await side.quiet('describeTransactions', 0, { transactionalIds });
      if (!transactionStates.some(({ transactionState }) => transactionState.startsWith('Prepare'))) return;
      await pause(PAUSE_MS);
    }
  }

  /** Waits until both brokers have the same topics, including those that they create in the background. Returns their views. */
  private async topicsAlike(autoCreated: readonly string[]): Promise<Both<string>> {
    const names = Array.from({ length: TOPICS }, (_, i) => `${this.prefix}t${i}`);
    for (let tried = 0; ; tried++) {
      const views = await onBoth(this.sides, (side) => this.view(side, names));
      const kafka = JSON.stringify(views[0].topics);
      const blumfeld = JSON.stringify(views[1].topics);
      const isCreating = views[1].topics.some(({ name, error }) => error !== 0 && autoCreated.includes(`${this.prefix}${name}`));
      const isSettled = kafka === blumfeld && !isCreating && views.every(({ ready }) => ready);
      if (isSettled || tried === TRIES * 2) return [kafka, blumfeld];
      await pause(PAUSE_MS);
    }
  }

  /** Waits until missing topics can be created. With ZooKeeper, the names of deleted topics remain in use for a while. */
  private async topicsDeleted(): Promise<void> {
    const names = Array.from({ length: TOPICS }, (_, i) => `${this.prefix}t${i}`);
    const request = { allowAutoTopicCreation: false, topics: names.map((name) => ({ name })) };
    await Promise.all(
      this.sides.map(async (side) => {
        const metadata = await side.quiet('metadata', 12, request);
        const missing = metadata.topics.filter(({ errorCode }) => errorCode !== 0).map(({ name }) => String(name));
        const topics = missing.map((name) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }));
        for (let tried = 0; topics.length > 0 && tried < TRIES; tried++) {
          const answer = await side.quiet('createTopics', 7, { topics, timeoutMs: 10_000, validateOnly: true });
          if (answer.topics.every(({ errorCode }) => errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS)) return;
          await pause(PAUSE_MS);
        }
      }),
    );
  }

  /** Returns the number of partitions of each topic, and whether all partitions have a leader. */
  private async view(side: Side, names: readonly string[]): Promise<{ topics: readonly TopicView[]; ready: boolean }> {
    const metadata = await side.quiet('metadata', 12, { topics: names.map((name) => ({ name })), allowAutoTopicCreation: false });
    const topics = metadata.topics.map((one) => ({ name: one.name, error: one.errorCode, partitions: one.partitions.length }));
    for (const one of metadata.topics) if (one.name !== null && one.errorCode === 0) side.learnTopic(one.name, one.topicId);
    const there = metadata.topics.filter((one) => one.errorCode === 0);
    const offsets = await side.quiet('listOffsets', 7, {
      replicaId: -1,
      topics: there.map((one) => ({
        name: String(one.name),
        partitions: one.partitions.map(({ partitionIndex }) => ({ partitionIndex, timestamp: -1 })),
      })),
    });
    const ready = offsets.topics.every((topic) => topic.partitions.every((one) => one.errorCode === 0));
    topics.sort((a, b) => (String(a.name) < String(b.name) ? -1 : 1));
    return { topics: topics.map((one) => ({ ...one, name: String(one.name).slice(this.prefix.length) })), ready };
  }

  /** Deletes the ACLs that an earlier stream created for the same user. */
  private async forgetAcls(principalFilter: string): Promise<void> {
    const filters = [{ ...ANY_ACL, principalFilter }];
    await Promise.all(this.sides.map((side) => side.quiet('deleteAcls', 3, { filters })));
    await this.aclsAlike();
  }

  /** Waits until both brokers apply the ACLs that their controllers have stored. Returns their views. */
  private async aclsAlike(): Promise<Both<string>> {
    for (let tried = 0; ; tried++) {
      const views = await onBoth(this.sides, (side) => this.aclsOf(side));
      if (views[0] === views[1] || tried === TRIES) return views;
      await pause(PAUSE_MS);
    }
  }

  private async aclsOf(side: Side): Promise<string> {
    const { resources } = await side.quiet('describeAcls', 3, ANY_ACL);
    const own = resources.flatMap(({ acls, ...resource }) =>
      acls
        .filter(({ principal }) => principal === `User:${this.user}` || resource.resourceName.startsWith(this.prefix))
        .map((acl) => JSON.stringify({ ...resource, ...acl })),
    );
    return own.toSorted().join();
  }

  /** Waits until the coordinator has resolved a new regular expression, which happens after the response. */
  private async expressionsResolved({ body }: StreamRequest): Promise<void> {
    if ((body.subscribedTopicRegex ?? '') === '') return;
    await pause(PAUSE_MS);
    const asking: StreamRequest = { api: 'consumerGroupDescribe', version: 1, body: { groupIds: [body.groupId ?? ''] } };
    await this.awaitSameAnswer(asking);
  }

  /**
   * Waits until the share coordinator has initialized the requested partitions and the group coordinator knows this. This happens
   * after the response, and affects the next heartbeat.
   */
  private async sharesInitialized({ body }: StreamRequest): Promise<void> {
    const which = /^\$g:(\d+)$/.exec(String(body.groupId))?.[1];
    if (which === undefined) return;
    const groupId = `${this.prefix}g${which}`;
    await Promise.all(
      this.sides.map(async (side) => {
        const { groups } = await side.quiet('shareGroupDescribe', 1, { groupIds: [groupId], includeAuthorizedOperations: false });
        const names = new Set(groups.flatMap(({ members }) => members.flatMap((member) => member.subscribedTopicNames)));
        const { topics } = await this.view(
          side,
          [...names].filter((name) => name.startsWith(this.prefix)),
        );
        for (let tried = 0; tried < TRIES; tried++) {
          const offsets = await side.quiet('describeShareGroupOffsets', 0, { groups: [{ groupId, topics: null }] });
          const known = new Map(offsets.groups[0]?.topics.map((topic) => [topic.topicName, topic.partitions.length]));
          if (topics.every(({ name, partitions }) => (known.get(`${this.prefix}${name}`) ?? 0) >= partitions)) return;
          await pause(PAUSE_MS);
        }
      }),
    );
  }

  private async configsAlike(request: StreamRequest): Promise<void> {
    const resources = (request.body.resources as readonly { resourceType: number; resourceName: string }[]).map(
      ({ resourceType, resourceName }) => ({ resourceType, resourceName, configurationKeys: null }),
    );
    const asking: StreamRequest = {
      api: 'describeConfigs',
      version: 4,
      body: { resources, includeSynonyms: true, includeDocumentation: false },
    };
    await this.awaitSameAnswer(asking);
  }

  private async clean(): Promise<void> {
    const names = Array.from({ length: TOPICS }, (_, i) => `${this.prefix}t${i}`);
    await Promise.all(
      this.sides.map(async (side) => {
        await side.quiet('deleteTopics', 5, { topicNames: names, timeoutMs: 10_000 }).catch(() => undefined);
        side.close();
      }),
    );
  }
}

/** A refused request and a member that leaves initialize nothing, so a wait for new partitions would last until its limit. */
const mayInitializeShares = ({ api, body }: StreamRequest, answer: Plain): boolean =>
  (api === 'shareGroupHeartbeat' || api === 'alterShareGroupOffsets') &&
  outcomeOf(answer) === ErrorCode.NONE &&
  body.memberEpoch !== -1;

/** Returns the missing topics that a Metadata request has asked the broker to create. */
function autoCreatedBy({ api, version, body }: StreamRequest, answer: Plain): string[] {
  if (api !== 'metadata' || (version >= 4 && body.allowAutoTopicCreation !== true) || typeof answer === 'string') return [];
  const { topics } = answer as unknown as {
    readonly topics: readonly { readonly name: string | null; readonly errorCode: number }[];
  };
  return topics.filter(({ errorCode }) => LATE_VIEW_ERRORS.has(errorCode)).map(({ name }) => name ?? '');
}
