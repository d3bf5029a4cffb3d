/** The connections of all users to one of the compared clusters. Repeats requests after errors that pass by themselves. */
import { extractResponseErrors } from '../../src/lab/client-errors.ts';
import { type ApiName, APIS, type ApiTypes } from '../../src/wire/generated/apis.ts';
import { ERROR_NAMES, ErrorCode } from '../../src/wire/generated/errors.ts';
import { address } from '../../test/support/plain-client.ts';
import { fit } from '../apache-kafka/differential/fit.ts';
import { UserClient } from '../apache-kafka/differential/stream/user-client.ts';
import { until } from '../until.ts';
import { ADMIN } from './random-cluster.ts';

export type Draft<N extends ApiName> = ApiTypes[N]['requestDraft'];
export type Answer<N extends ApiName> = ApiTypes[N]['response'];

/** Later versions name topics by their ids, have another shape, or belong to the second version of transactions. */
const LAST_VERSIONS: Partial<Record<ApiName, number>> = {
  produce: 11,
  fetch: 12,
  offsetCommit: 9,
  offsetFetch: 7,
  findCoordinator: 3,
  deleteTopics: 5,
  initProducerId: 4,
  addPartitionsToTxn: 3,
  endTxn: 3,
  txnOffsetCommit: 3,
};

const PASSING = /^(?:COORDINATOR_|NOT_COORDINATOR|NOT_LEADER|NOT_CONTROLLER|CONCURRENT_TRANSACTIONS|OFFSET_NOT_AVAILABLE)/;
const PATIENCE_MS = 60_000;

export const errorsOf = (answer: object): string[] =>
  extractResponseErrors({ ...answer }, {}).map(({ errorCode = ErrorCode.NONE }) => ERROR_NAMES.get(errorCode) ?? `${errorCode}`);

export class Side {
  /** The address of each broker. */
  readonly servers: readonly string[];
  readonly #clients = new Map<string, UserClient>();
  readonly #versions = new Map<number, number>();

  constructor(servers: readonly string[]) {
    this.servers = servers;
  }

  async open(): Promise<this> {
    const { apiKeys } = await this.ask('apiVersions', {});
    for (const { apiKey, maxVersion } of apiKeys) this.#versions.set(apiKey, maxVersion);
    return this;
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
  }

  serves(name: ApiName): boolean {
    return this.#versions.has(APIS[name].key);
  }

  ask<N extends ApiName>(
    name: N,
    draft: Draft<N>,
    server = this.servers[0] ?? '',
    user = ADMIN,
    clientId = 'app',
  ): Promise<Answer<N>> {
    const { key, maxVersion } = APIS[name];
    const version = Math.min(this.#versions.get(key) ?? 0, LAST_VERSIONS[name] ?? maxVersion);
    // ACLs name this address, and localhost may stand for another one.
    const to = { ...address(server), host: '127.0.0.1' };
    const client = this.#clients.getOrInsertComputed(`${server} ${user} ${clientId}`, () => new UserClient(to, user));
    const isFinal = (answer: Answer<N>): boolean => !errorsOf(answer).some((error) => PASSING.test(error));
    return until(
      `${name} of ${user}`,
      () => client.call(name, fit(name, draft, version), version, clientId),
      isFinal,
      PATIENCE_MS,
    );
  }

  /** Resolves when each broker gives an answer that `isShown` accepts. */
  async shows<N extends ApiName>(name: N, draft: Draft<N>, isShown: (answer: Answer<N>) => boolean): Promise<void> {
    for (const server of this.servers)
      await until(`${name} ${JSON.stringify(draft)}`, () => this.ask(name, draft, server), isShown, PATIENCE_MS);
  }

  /** The address of each partition's leader. */
  async leadersOf(name: string): Promise<readonly string[]> {
    const { brokers, topics } = await this.ask('metadata', { topics: [{ name }], allowAutoTopicCreation: false });
    const servers = new Map(brokers.map(({ nodeId, host, port }) => [nodeId, `${host}:${port}`]));
    const partitions = topics.flatMap((topic) => topic.partitions).sort((a, b) => a.partitionIndex - b.partitionIndex);
    return partitions.flatMap(({ leaderId }) => servers.get(leaderId) ?? []);
  }

  /** Resolves when all brokers know the topic, and its leaders serve it. */
  async knows(name: string, leastPartitions = 1): Promise<void> {
    await this.shows(
      'metadata',
      { topics: [{ name }], allowAutoTopicCreation: false },
      (answer) => errorsOf(answer).length === 0 && answer.topics.every(({ partitions }) => partitions.length >= leastPartitions),
    );
    for (const [partitionIndex, leader] of (await this.leadersOf(name)).entries()) {
      const request = { replicaId: -1, topics: [{ name, partitions: [{ partitionIndex, timestamp: -1 }] }] };
      await until(`${name} is served`, async () => errorsOf(await this.ask('listOffsets', request, leader)).length === 0);
    }
  }

  async coordinatorOf(keyType: number, key: string): Promise<string> {
    const { host, port } = await this.ask('findCoordinator', { key, keyType });
    return `${host}:${port}`;
  }
}
