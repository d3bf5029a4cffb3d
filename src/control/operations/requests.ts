/** Lists and streams the requests of clients. */
import { type Static, Type } from 'typebox';
import { Refusal } from '../../wire/refusal.ts';
import type { Laboratory } from '../../lab/laboratory.ts';
import type { RecordedRequest } from '../../lab/requests/recorded-request.ts';
import { RequestSampler } from '../../lab/requests/request-watch.ts';
import { defineOperation, type ResponseValue, defineStreamOperation } from '../operation.ts';

const DEFAULT_LIMIT = 1000;
/**
 * `requests/live` sends at most this many lines per second, each with at most MAX_REQUESTS_PER_LINE
 * requests.
 */
const LINES_PER_SECOND = 10;
const MAX_REQUESTS_PER_LINE = 1000;
/** `requests/watch` sends at most this many lines per second. */
const SAMPLES_PER_SECOND = 2;

const REQUEST_SUMMARY_PROPERTIES = {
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
  error: Type.Optional(
    Type.String({ description: 'The first error in the response, else `NONE`' }),
  ),
  isInjected: Type.Optional(Type.Boolean({ description: 'True if a fault has injected an error' })),
  cutOffBy: Type.Optional(
    Type.String({
      description: 'Only in samples: the effect of the fault that left it without a response',
    }),
  ),
  delay: Type.Optional(
    Type.String({
      description: 'In the worst case: the name of the delay that the request has met',
    }),
  ),
  race: Type.Optional(
    Type.String({
      description: 'In the worst case: what the delay did to the request, and the remedy',
    }),
  ),
  reason: Type.Optional(
    Type.String({ description: 'Why its records were refused, or which field is unreadable' }),
  ),
};

export type RequestSummary = Static<typeof RequestSummary>;
const RequestSummary = Type.Object(REQUEST_SUMMARY_PROPERTIES);

export type RequestList = Static<typeof RequestList>;

export const RequestList = Type.Object({
  requests: Type.Array(RequestSummary, { description: 'Newest last' }),
});

export type LiveRequestBatch = Static<typeof LiveRequestBatch>;

export const LiveRequestBatch = Type.Object({
  requests: Type.Array(RequestSummary),
  skipped: Type.Integer({
    description: 'Number of requests that were left out because the client was too slow',
  }),
});

export type RequestDetails = Static<typeof RequestDetails>;

export const RequestDetails = Type.Object({
  ...REQUEST_SUMMARY_PROPERTIES,
  request: Type.Unknown({
    description:
      'The decoded request, with binary data in base64; null if it was too large to keep',
  }),
  response: Type.Unknown({ description: 'The decoded response; null if there is none' }),
  topicNameById: Type.Record(Type.String(), Type.String(), {
    description: 'The names that the ids of its topics had when the request arrived',
  }),
});

const FILTER_PARAMETERS = {
  api: Type.Optional(Type.String()),
  clientId: Type.Optional(Type.String()),
  connectionId: Type.Optional(Type.Integer()),
  topic: Type.Optional(Type.String()),
};

export type RequestSample = Static<typeof RequestSample>;

const RequestSample = Type.Object({
  requests: Type.Array(RequestSummary),
  counted: Type.Array(
    Type.Object({
      nodeId: Type.Integer(),
      connectionId: Type.Integer(),
      clientAddress: Type.String(),
      api: Type.String(),
      requests: Type.Integer(),
      errors: Type.Integer({ description: 'How many of them failed, or were cut off' }),
    }),
    { description: 'Numbers of requests that were not recorded' },
  ),
});

const RECORDING_NOTE = 'Recording starts with the first call of this operation.';

export const REQUEST_OPERATIONS = [
  defineOperation({
    method: 'GET',
    path: 'requests',
    summary: 'List the latest requests of clients',
    description: RECORDING_NOTE,
    isMutating: false,
    parameters: {
      ...FILTER_PARAMETERS,
      limit: Type.Optional(Type.Integer({ minimum: 1, description: `Default: ${DEFAULT_LIMIT}` })),
    },
    responseSchema: RequestList,
    run: async (laboratory, { parameters: { limit = DEFAULT_LIMIT, ...filter } }) => {
      const recorder = await laboratory.requests();
      return { requests: recorder.list(filter).slice(-limit).map(toRequestSummary) };
    },
    merge: (responses) => ({
      requests: responses.flatMap(({ requests }) => requests).sort((a, b) => a.timeMs - b.timeMs),
    }),
  }),
  defineStreamOperation({
    method: 'GET',
    path: 'requests/live',
    summary: 'Stream requests as they are answered',
    description: `${RECORDING_NOTE} Sends at most ${LINES_PER_SECOND} lines a second with ${MAX_REQUESTS_PER_LINE} requests each. \`skipped\` is the number of others.`,
    isMutating: false,
    parameters: FILTER_PARAMETERS,
    responseSchema: LiveRequestBatch,
    run: async function* (laboratory, { parameters, signal }) {
      const recorder = await laboratory.requests();
      for await (const { requests, skipped: skippedCount } of recorder.follow(parameters, signal)) {
        yield {
          requests: requests.slice(-MAX_REQUESTS_PER_LINE).map(toRequestSummary),
          skipped: skippedCount + Math.max(0, requests.length - MAX_REQUESTS_PER_LINE),
        };
        // Limit the rate of lines. This pauses only the stream, not the broker.
        await laboratory.pause(1000 / LINES_PER_SECOND);
      }
    },
  }),
  defineStreamOperation({
    method: 'GET',
    path: 'requests/watch',
    summary: 'Stream a sample of requests',
    description:
      'Sends a few consecutive requests of each connection and API, a few more failures, and the number of all others. This costs a busy broker at most a ' +
      'few percent. Recording stops when the stream ends.',
    isMutating: false,
    responseSchema: RequestSample,
    run: async function* (laboratory, { signal }) {
      const samples = getOrCreateSampler(laboratory).streamSampledBatches(signal);
      for await (const { requests, unsampledCounts } of samples) {
        yield { requests: requests.map(toRequestSummary), counted: unsampledCounts };
        await laboratory.pause(1000 / SAMPLES_PER_SECOND);
      }
    },
  }),
  defineOperation({
    method: 'GET',
    path: 'requests/watch/{id}',
    summary: 'Get a request from the sample with its response',
    isMutating: false,
    parameters: { id: Type.Integer() },
    example: { parameters: { id: 1 } },
    responseSchema: RequestDetails,
    run: (laboratory, { parameters: { id } }) =>
      toRequestDetails(getOrCreateSampler(laboratory).find(id), id),
  }),
  defineOperation({
    method: 'GET',
    path: 'requests/{id}',
    summary: 'Get a request with its response',
    isMutating: false,
    parameters: { id: Type.Integer() },
    example: { parameters: { id: 1 } },
    responseSchema: RequestDetails,
    run: async (laboratory, { parameters: { id } }) => {
      const recorder = await laboratory.requests();
      const recordedRequest = recorder.list().find((request) => request.id === id);
      return toRequestDetails(recordedRequest, id);
    },
  }),
];

const samplerByLaboratory = new WeakMap<Laboratory, RequestSampler>();

function getOrCreateSampler(laboratory: Laboratory): RequestSampler {
  return samplerByLaboratory.getOrInsertComputed(
    laboratory,
    // Ids begin at the time, because a page that outlives this process must not get another request
    // for an id that it shows.
    () => new RequestSampler(() => laboratory.running, laboratory.machineClock.now() * 1000),
  );
}

function toRequestDetails(
  recordedRequest: RecordedRequest | undefined,
  id: number,
): ResponseValue<RequestDetails> {
  if (recordedRequest === undefined) {
    throw new Refusal('missing', `request ${id} was not recorded, or is no longer kept`);
  }

  return {
    ...toRequestSummary(recordedRequest),
    request: recordedRequest.request ?? null,
    response: recordedRequest.response ?? null,
    topicNameById: recordedRequest.topicNameById,
  };
}

function toRequestSummary(recordedRequest: RecordedRequest): RequestSummary {
  const {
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
    topics,
    requestBytes,
    responseBytes,
    durationMs,
    error,
    reason,
    delay,
    race,
    annotations: { cutOffBy, errorSource },
  } = recordedRequest;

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
    ...(errorSource === 'fault' ? { isInjected: true } : {}),
    ...(reason === undefined ? {} : { reason }),
    ...(cutOffBy === undefined ? {} : { cutOffBy }),
    ...(delay === undefined || race === undefined ? {} : { delay, race }),
  };
}
