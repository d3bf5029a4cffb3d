/** Lists and streams the requests of clients. */
import { type Static, Type } from 'typebox';
import { getOrAdd } from '../../basics/map-entries.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { Laboratory } from '../../lab/laboratory.ts';
import type { RecordedRequest } from '../../lab/requests/recorded-request.ts';
import { RequestSampler } from '../../lab/requests/request-watch.ts';
import { operation, type Sent, stream } from '../operation.ts';

const DEFAULT_LIMIT = 1000;
/** Limits of `requests/live`. */
const [LINES_PER_SECOND, MOST_OF_LINE] = [10, 1000];
/** Limit of `requests/watch`. */
const SAMPLES_PER_SECOND = 2;

const SEEN = {
  id: Type.Integer(),
  nodeId: Type.Integer(),
  timeMs: Type.Number({ description: 'Time of arrival, in milliseconds since the Unix epoch' }),
  connectionId: Type.Integer(),
  clientId: Type.String(),
  clientAddress: Type.String(),
  clientSoftware: Type.String(),
  listener: Type.String(),
  api: Type.String(),
  apiVersion: Type.Integer(),
  correlationId: Type.Integer(),
  topics: Type.Array(Type.String()),
  requestBytes: Type.Integer(),
  responseBytes: Type.Integer({ description: '0 if there is no response' }),
  durationMs: Type.Optional(Type.Number({ description: 'Absent until the request is answered' })),
  error: Type.Optional(Type.String({ description: 'The first error in the response, else `NONE`' })),
  delay: Type.Optional(Type.String({ description: 'In the worst case: the name of the delay that the request has met' })),
  race: Type.Optional(Type.String({ description: 'In the worst case: what the delay did to the request, and the remedy' })),
};

export type SeenRequest = Static<typeof SeenRequest>;
const SeenRequest = Type.Object(SEEN);

export type RequestList = Static<typeof RequestList>;
export const RequestList = Type.Object({ requests: Type.Array(SeenRequest, { description: 'Newest last' }) });

export type RequestNews = Static<typeof RequestNews>;
export const RequestNews = Type.Object({
  requests: Type.Array(SeenRequest),
  skipped: Type.Integer({ description: 'Number of requests that were left out because the client was too slow' }),
});

export type RequestDetails = Static<typeof RequestDetails>;
export const RequestDetails = Type.Object({
  ...SEEN,
  request: Type.Unknown({ description: 'The decoded request, with binary data in base64; null if it was too large to keep' }),
  response: Type.Unknown({ description: 'The decoded response; null if there is none' }),
});

const FILTER = {
  api: Type.Optional(Type.String()),
  clientId: Type.Optional(Type.String()),
  connectionId: Type.Optional(Type.Integer()),
  topic: Type.Optional(Type.String()),
};

export type RequestsSeen = Static<typeof RequestsSeen>;
const RequestsSeen = Type.Object({
  requests: Type.Array(SeenRequest),
  counted: Type.Array(
    Type.Object({ nodeId: Type.Integer(), connectionId: Type.Integer(), api: Type.String(), requests: Type.Integer() }),
    { description: 'Numbers of requests that were not recorded' },
  ),
});

const begins = 'Recording starts with the first call of this operation.';

export const REQUEST_OPERATIONS = [
  operation({
    method: 'GET',
    path: 'requests',
    summary: 'List the latest requests of clients',
    description: begins,
    changes: false,
    parameters: { ...FILTER, limit: Type.Optional(Type.Integer({ minimum: 1, description: `Default: ${DEFAULT_LIMIT}` })) },
    answer: RequestList,
    run: async (laboratory, { parameters: { limit = DEFAULT_LIMIT, ...filter } }) => {
      const recorder = await laboratory.requests();
      return { requests: recorder.list(filter).slice(-limit).map(seen) };
    },
    merge: (answers) => ({
      requests: answers.flatMap(({ requests }) => requests).sort((a, b) => a.timeMs - b.timeMs),
    }),
  }),
  stream({
    method: 'GET',
    path: 'requests/live',
    summary: 'Stream requests as they are answered',
    description: `${begins} Sends at most ${LINES_PER_SECOND} lines a second with ${MOST_OF_LINE} requests each. \`skipped\` is the number of others.`,
    changes: false,
    parameters: FILTER,
    answer: RequestNews,
    run: async function* (laboratory, { parameters, signal }) {
      const recorder = await laboratory.requests();
      for await (const { requests, skipped } of recorder.follow(parameters, signal)) {
        yield {
          requests: requests.slice(-MOST_OF_LINE).map(seen),
          skipped: skipped + Math.max(0, requests.length - MOST_OF_LINE),
        };
        await laboratory.pause(1000 / LINES_PER_SECOND);
      }
    },
  }),
  stream({
    method: 'GET',
    path: 'requests/watch',
    summary: 'Stream a sample of requests',
    description:
      'Sends a few consecutive requests of each connection and API, and the number of all others. This costs a busy broker at most a ' +
      'few percent. Recording stops when the stream ends.',
    changes: false,
    answer: RequestsSeen,
    run: async function* (laboratory, { signal }) {
      for await (const { requests, unsampledCounts: counted } of watchOf(laboratory).follow(signal)) {
        yield { requests: requests.map(seen), counted };
        await laboratory.pause(1000 / SAMPLES_PER_SECOND);
      }
    },
  }),
  operation({
    method: 'GET',
    path: 'requests/watch/{id}',
    summary: 'Get a request from the sample with its response',
    changes: false,
    parameters: { id: Type.Integer() },
    example: { parameters: { id: 1 } },
    answer: RequestDetails,
    run: (laboratory, { parameters: { id } }) => detailsOf(watchOf(laboratory).find(id), id),
  }),
  operation({
    method: 'GET',
    path: 'requests/{id}',
    summary: 'Get a request with its response',
    changes: false,
    parameters: { id: Type.Integer() },
    example: { parameters: { id: 1 } },
    answer: RequestDetails,
    run: async (laboratory, { parameters: { id } }) => {
      const recorder = await laboratory.requests();
      return detailsOf(
        recorder.list().find((one) => one.id === id),
        id,
      );
    },
  }),
];

const watches = new WeakMap<Laboratory, RequestSampler>();

function watchOf(laboratory: Laboratory): RequestSampler {
  return getOrAdd(watches, laboratory, () => new RequestSampler(() => laboratory.running));
}

function detailsOf(found: RecordedRequest | undefined, id: number): Sent<RequestDetails> {
  if (found === undefined) throw new Refusal('missing', `request ${id} was not recorded, or is no longer kept`);
  return { ...seen(found), request: found.request ?? null, response: found.response ?? null };
}

function seen(one: RecordedRequest): SeenRequest {
  const { id, nodeId, timeMs, connectionId, clientId, clientAddress, clientSoftware, listener, api, apiVersion } = one;
  const { correlationId, topics, requestBytes, responseBytes, durationMs, error, delay, race } = one;
  return {
    id,
    nodeId,
    timeMs,
    connectionId,
    clientId,
    clientAddress,
    clientSoftware,
    listener,
    api,
    apiVersion,
    correlationId,
    topics: [...topics],
    requestBytes,
    responseBytes,
    ...(durationMs === undefined ? {} : { durationMs }),
    ...(error === undefined ? {} : { error }),
    ...(delay === undefined || race === undefined ? {} : { delay, race }),
  };
}
