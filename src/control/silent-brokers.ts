/** Sends requests to a cluster, and gives up on brokers and controllers that stay silent. */
import { pingBroker } from '../admin/cluster-state.ts';
import { getOrAdd } from '../basics/map-entries.ts';
import type { ApiResponse, ApiRequest, Kafka, RequestOptions } from '../client/kafka.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { Refusal } from '../wire/refusal.ts';
import { type SilenceTimeout, Questions, waitsInVain, withinShare } from './silence-timeout.ts';

/** What the requests to one cluster share. */
interface Shared {
  /** The answer is false if the connection has failed. */
  readonly signs: Questions<boolean>;
  readonly quorum: Questions<ApiResponse<'describeQuorum'>>;
  /** The broker that has got the last question about the quorum. */
  askedId?: number;
  /** The last answer about the quorum, if it was an error. Such answers take a while. */
  outage?: { readonly answer: ApiResponse<'describeQuorum'>; readonly untilMs: number } | undefined;
}

const OUTAGE_MAX_AGE_MS = 10_000;

const sharedByOwner = new WeakMap<object, Shared>();

const silence = (what: string, verb = 'does'): Refusal =>
  new Refusal('unavailable', `${what} ${verb} not respond`, { what, errorCode: ErrorCode.REQUEST_TIMED_OUT });

/** `owner`: any object that is the same for all requests to this cluster. */
export function withSilenceTimeout(kafka: Kafka, owner: object, timeout: SilenceTimeout | undefined): Kafka {
  if (timeout === undefined) return kafka;
  const shared = getOrAdd(sharedByOwner, owner, (): Shared => ({ signs: new Questions(), quorum: new Questions() }));
  const signOf = (nodeId: number) => shared.signs.ask(nodeId, timeout, () => pingBroker(nodeId, kafka));
  const isSilent = async (nodeId: number): Promise<boolean> => (await signOf(nodeId)) === undefined;

  const respondingId = async (): Promise<number> => {
    const asked = (await kafka.listBrokerIds()).map(async (nodeId) =>
      (await signOf(nodeId)) ? nodeId : Promise.reject(silence(`Broker ${nodeId}`)),
    );
    return Promise.any(asked).catch(() => Promise.reject(silence('The cluster')));
  };

  /** The client does not tell which broker has got the request, so any silent broker is a reason to ask another one. */
  const ofAnyBroker = async <T>(work: Promise<T>, again: (nodeId: number) => Promise<T>): Promise<T> => {
    const isOneSilent = async () => (await Promise.all((await kafka.listBrokerIds()).map(isSilent))).includes(true);
    if (!(await waitsInVain(work, timeout, isOneSilent))) return work;
    kafka.markMetadataSuspect?.();
    return Promise.race([work, respondingId().then(again)]);
  };

  const broker = async <N extends ApiName>(nodeId: number, name: N, request: ApiRequest<N>, options?: RequestOptions) => {
    if (!shared.signs.isOverdue(nodeId, timeout)) {
      const work = kafka.sendToBroker(nodeId, name, request, options);
      if (!(await waitsInVain(work, timeout, () => isSilent(nodeId)))) return work;
    }
    timeout.silentIds.add(nodeId);
    throw silence(`Broker ${nodeId}`);
  };

  /** A broker holds this request while no controller is active, and with it all later requests of the connection. */
  const quorum = async (request: ApiRequest<'describeQuorum'>): Promise<ApiResponse<'describeQuorum'>> => {
    const { askedId } = shared;
    const isStillThere = askedId !== undefined && (await withinShare('slow', timeout, signOf(askedId), false)) === true;
    const nodeId = isStillThere ? askedId : await respondingId();
    shared.askedId = nodeId;
    const clock = kafka.clock.steady;
    const asking = shared.quorum.ask(nodeId, timeout, async () => {
      const answer = await kafka.sendToBroker(nodeId, 'describeQuorum', request, { connectionKey: 'quorum' });
      shared.outage =
        answer.errorCode === ErrorCode.NONE ? undefined : { answer, untilMs: clock.monotonic() + OUTAGE_MAX_AGE_MS };
      return answer;
    });
    const known = shared.outage !== undefined && shared.outage.untilMs > clock.monotonic() ? shared.outage.answer : undefined;
    const answer = await (known === undefined ? asking : withinShare('slow', timeout, asking, undefined));
    return answer ?? known ?? Promise.reject(silence('The controllers', 'do'));
  };

  return {
    clock: kafka.clock,
    random: kafka.random,
    ...(kafka.readRate && { readRate: kafka.readRate }),
    sendToAnyBroker: <N extends ApiName>(name: N, request: ApiRequest<N>): Promise<ApiResponse<N>> =>
      name === 'describeQuorum'
        ? quorum(request as ApiRequest<'describeQuorum'>)
        : ofAnyBroker(kafka.sendToAnyBroker(name, request), (nodeId) => broker(nodeId, name, request)),
    sendToController: (name, request) => kafka.sendToController(name, request),
    sendToBroker: broker,
    // The client keeps looking for a coordinator that has no running broker.
    sendToCoordinator: async (groupId, name, request, options) => {
      const ending = new AbortController();
      const work = kafka.sendToCoordinator(groupId, name, request, { signal: ending.signal, ...options });
      const answer = await withinShare('coordinator', timeout, work, undefined);
      if (answer !== undefined) return answer;
      ending.abort();
      throw silence(`The coordinator of group ${groupId}`);
    },
    listBrokerIds: () => kafka.listBrokerIds(),
    supportsApi: (name, version) => ofAnyBroker(kafka.supportsApi(name, version), () => kafka.supportsApi(name, version)),
  };
}
