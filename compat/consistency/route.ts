/**
 * Finds the broker to which a request must be sent. A single broker processes all requests. In a cluster, each request goes to
 * the leader of its partition, or to the coordinator of its group or transactional id.
 */
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { NoAnswer, PlainClient, type Address } from '../../test/support/plain-client.ts';
import { atMost } from './versions.ts';

export interface Route {
  /** Returns the address of the right broker. Rejects with NoAnswer if no broker knows the leader or coordinator. */
  to<N extends ApiName>(name: N, draft: ApiTypes[N]['requestDraft']): Promise<Address>;
  /** Called if the broker is no longer the leader or coordinator, or does not respond. */
  forget<N extends ApiName>(name: N, draft: ApiTypes[N]['requestDraft']): void;
  /**
   * True if fetch responses may not list all aborted transactions. This happens with brokers of Apache Kafka that were followers
   * before: see FINDINGS.md.
   */
  readonly omitsAborted?: boolean;
}

type Advertised = Address & { readonly nodeId: number };

/** Returns the address at which the test reaches a broker. It may differ from the advertised one, as with a published port. */
export type Reach = (broker: Advertised) => Address;

export const straight = (address: Address): Route => ({ to: () => Promise.resolve(address), forget: () => undefined });

type Place =
  | { readonly kind: 'partition'; readonly topic: string; readonly index: number }
  | { readonly kind: 'coordinator'; readonly keyType: number; readonly key: string }
  | undefined;

const GROUP = 0;
const TRANSACTION = 1;

type Drafts = { readonly [N in ApiName]?: (draft: ApiTypes[N]['requestDraft']) => Place };

const partition = (topic: string | undefined, index: number | undefined): Place => ({
  kind: 'partition',
  topic: topic ?? '',
  index: index ?? 0,
});
const transaction = (key: string | null | undefined): Place =>
  key ? { kind: 'coordinator', keyType: TRANSACTION, key } : undefined;
const group = (key: string | undefined): Place => ({ kind: 'coordinator', keyType: GROUP, key: key ?? '' });

/** Determines the partition, group or transactional id of a request. APIs that every broker can process are missing here. */
const PLACES: Drafts = {
  produce: ({ topicData }) => partition(topicData?.[0]?.name, topicData?.[0]?.partitionData?.[0]?.index),
  fetch: ({ topics }) => partition(topics?.[0]?.topic, topics?.[0]?.partitions?.[0]?.partition),
  listOffsets: ({ topics }) => partition(topics?.[0]?.name, topics?.[0]?.partitions?.[0]?.partitionIndex),
  initProducerId: ({ transactionalId }) => transaction(transactionalId),
  addPartitionsToTxn: ({ v3AndBelowTransactionalId }) => transaction(v3AndBelowTransactionalId),
  addOffsetsToTxn: ({ transactionalId }) => transaction(transactionalId),
  endTxn: ({ transactionalId }) => transaction(transactionalId),
  txnOffsetCommit: ({ groupId }) => group(groupId),
  offsetFetch: ({ groupId }) => group(groupId),
};

const PATIENCE_MS = 1500;

/** The route to the brokers of a cluster. All clients share its cache, so that they look up each new leader only once. */
export class ClusterRoute implements Route {
  readonly omitsAborted: boolean;
  private readonly bootstrap: readonly Address[];
  private readonly known = new Map<string, Promise<Address>>();
  private readonly reach: Reach;
  private next = 0;

  constructor(bootstrap: readonly Address[], omitsAborted = false, reach: Reach = (broker) => broker) {
    this.reach = reach;
    this.bootstrap = bootstrap;
    this.omitsAborted = omitsAborted;
  }

  to<N extends ApiName>(name: N, draft: ApiTypes[N]['requestDraft']): Promise<Address> {
    const place = PLACES[name]?.(draft);
    if (place === undefined) return Promise.resolve(this.any());
    const key = JSON.stringify(place);
    const known = this.known.get(key);
    if (known !== undefined) return known;
    const asked = this.ask(place);
    this.known.set(key, asked);
    asked.catch(() => {
      if (this.known.get(key) === asked) this.known.delete(key);
    });
    return asked;
  }

  forget<N extends ApiName>(name: N, draft: ApiTypes[N]['requestDraft']): void {
    const place = PLACES[name]?.(draft);
    if (place === undefined) this.next++;
    else this.known.delete(JSON.stringify(place));
  }

  private any(): Address {
    const address = this.bootstrap[this.next % this.bootstrap.length];
    if (address === undefined) throw new Error('the cluster has no brokers');
    return address;
  }

  private async ask(place: NonNullable<Place>): Promise<Address> {
    const client = new PlainClient(this.any(), PATIENCE_MS);
    try {
      return this.reach(await (place.kind === 'partition' ? leaderOf(client, place) : coordinatorOf(client, place)));
    } catch (error) {
      this.next++;
      throw error;
    } finally {
      client.close();
    }
  }
}

async function leaderOf(client: PlainClient, { topic, index }: { topic: string; index: number }): Promise<Advertised> {
  const request = { topics: [{ name: topic }], allowAutoTopicCreation: false };
  const { brokers, topics } = await client.call('metadata', request, atMost('metadata', 12), 'route');
  const leader = topics[0]?.partitions.find(({ partitionIndex }) => partitionIndex === index)?.leaderId;
  const broker = brokers.find(({ nodeId }) => nodeId === leader);
  if (broker === undefined) throw new NoAnswer(`${topic}-${index} has no leader`);
  return broker;
}

async function coordinatorOf(client: PlainClient, { keyType, key }: { keyType: number; key: string }): Promise<Advertised> {
  const found = await client.call('findCoordinator', { keyType, key }, 3, 'route');
  if (found.errorCode !== 0) throw new NoAnswer(`${key} has no coordinator`);
  return found;
}
