/**
 * Injects errors into every request in Apache Kafka's golden data: for each topic, partition or group in the request, and for the
 * whole request.
 */
import { expect } from 'chai';
import type { BrokerServices } from '../../src/api/context.ts';
import type { ResponseChunks } from '../../src/api/dispatching.ts';
import { buildErrorResponse } from '../../src/api/refusals/table.ts';
import { decodeRequestBody, decodeResponseBody } from '../../src/lab/decoding.ts';
import { respondWithError } from '../../src/lab/faults/error-answers.ts';
import type { Fault, FaultScope } from '../../src/lab/faults/fault.ts';
import { isResourceInFaultScope, type MessageResource, filterMessageResources } from '../../src/lab/faults/message-resources.ts';
import { BROKER_APIS } from '../../src/wire/generated/release.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { PLACES } from '../../src/wire/generated/places.ts';
import { SCOPES } from '../../src/wire/generated/scopes.ts';
import { type ParsedRequestHeader, encodeResponseFrame, type ServedApi, getServedApi } from '../../src/wire/header.ts';
import { ProtocolViolation } from '../../src/wire/protocol-violation.ts';
import { Reader } from '../../src/wire/reader.ts';
import { vectors } from '../support/protocol-data.ts';

interface Golden {
  readonly type: string;
  readonly version: number;
  readonly variant: string;
  readonly bytes: string;
}

const ERROR = ErrorCode.UNKNOWN_SERVER_ERROR;
const served = BROKER_APIS.flatMap(({ key }): ServedApi[] => {
  const api = getServedApi(key);
  return api === undefined ? [] : [api];
});

/** Maps every topic id to a topic with the same text as its name. */
const image = {
  topicsById: { get: (id: string) => (id === '' ? undefined : { name: id }) },
  topicsByName: { get: () => undefined },
} as unknown as BrokerServices['image'];
const services = {
  image,
  fetchSessions: { partitionsOf: () => [], closeIfEndedBy: () => undefined },
} as unknown as BrokerServices;

/** A broker that accepts every request. */
const succeed = (head: ParsedRequestHeader): ResponseChunks => {
  const { name, api } = head.servedApi;
  const request = decodeRequestBody(head) as never;
  if (name === 'produce' && (request as { readonly acks: number }).acks === 0) return undefined;
  return encodeResponseFrame(
    api,
    head.apiVersion,
    head.correlationId,
    buildErrorResponse(name, request, ErrorCode.NONE, head.apiVersion),
  );
};

function scopesOf(head: ParsedRequestHeader): {
  readonly scopes: readonly FaultScope[];
  readonly parts: readonly MessageResource[];
} {
  const parts: MessageResource[] = [];
  filterMessageResources(
    decodeRequestBody(head),
    PLACES[head.servedApi.name].request,
    { version: head.apiVersion, topicLookup: image },
    (part) => {
      parts.push(part);
      return true;
    },
  );
  const { topic, partition, groupId, transactionalId } = parts[0] ?? {};
  const scopes: FaultScope[] = [{}, { topic }, { topic, partition }, { groupId }, { transactionalId }];
  return { scopes: scopes.filter((scope) => Object.values(scope).every((value) => value !== undefined)), parts };
}

const errorsIn = (value: unknown): number => {
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return 0;
  return Object.entries(value).reduce(
    (sum, [field, one]) => sum + (/errorCode$/i.test(field) && one === ERROR ? 1 : errorsIn(one)),
    0,
  );
};

describe('injected errors', () => {
  for (const api of served) {
    it(`fit the response schema of ${api.api.name}`, async () => {
      const requests = vectors<Golden>('messages', `${api.api.name}.jsonl`).filter(
        ({ type, version }) =>
          type === 'request' && version >= Math.max(api.minVersion, SCOPES[api.name][1]) && version <= api.maxVersion,
      );
      expect(requests).not.to.deep.equal([]);
      for (const { bytes, version: apiVersion, variant } of requests) {
        const body = new Reader(Buffer.from(bytes, 'hex'));
        const head: ParsedRequestHeader = { servedApi: api, apiVersion, correlationId: 1, clientId: 'test', body };
        const request = decodeRequestBody(head);
        const { scopes, parts } = scopesOf(head);
        for (const scope of scopes) {
          for (const isAfter of [false, true]) {
            const what = `version ${apiVersion}, ${variant}, ${JSON.stringify(scope)}, ${isAfter ? 'after' : 'before'}`;
            const hit = parts.filter((part) => isResourceInFaultScope(scope, part));
            const fault = { scope, isAfter } as Fault;
            const answer = await Promise.resolve()
              .then(() =>
                respondWithError({ header: head, request, matchedResources: hit, forward: succeed }, fault, ERROR, services),
              )
              .catch((error: unknown) => error);
            if (request['acks'] === 0) {
              expect(answer, what).to.be.instanceOf(ProtocolViolation);
              continue;
            }
            if (!Array.isArray(answer)) throw new Error(what, { cause: answer });
            const response = await decodeResponseBody(head, answer as Buffer[]);
            const hasPlace = parts.length > 0 && Object.keys(parts[0] ?? {}).length > 0;
            if (hasPlace) expect(errorsIn(response), what).to.be.greaterThan(0);
          }
        }
      }
    });
  }
});
