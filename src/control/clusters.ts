/** Serves several Kafka clusters at one address: each has its pages and its API below `/clusters/NAME`. */
import { safeDecodeUriComponent } from '../basics/url-decoded.ts';
import type { Kafka } from '../client/kafka.ts';
import type { HttpAnswer, HttpHandler, HttpRequest } from '../world/http.ts';
import { FAILURES } from './failure.ts';
import { type CommonOptions, control } from './control.ts';
import { isPage, type ShownCluster } from './pages.ts';
import { actorOfKafka } from './reading.ts';
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';

const BELOW = /^\/clusters\/([^/?]+)(\/[^?]*)?(\?.*)?$/s;
/** These are the same for all clusters. */
const SHARED = /^\/(?:assets\/.*|api\/clusters|openapi\.json|health)(?:\?|$)/s;

const baseOf = (name: string): string => `/clusters/${encodeURIComponent(name)}`;

export interface KafkaCluster extends ShownCluster {
  readonly kafka: Kafka;
  readonly registry: SchemaRegistry;
}

/** Serves `blumfeld console`. A single cluster has its pages at the root. */
export function consoleOf(
  clusters: readonly KafkaCluster[],
  { allowsChanges, byteRate }: { readonly allowsChanges: boolean; readonly byteRate: number },
  common: CommonOptions,
): HttpHandler {
  const names = clusters.length === 1 ? undefined : clusters.map(({ name, colour }) => ({ name, colour }));
  const handlers = clusters.map(({ name, kafka, registry }) => {
    const anyKafka = { allowsChanges, clusters: names };
    return [name, control({ ...common, actors: [actorOfKafka(kafka, byteRate)], isCluster: false, anyKafka, registry })] as const;
  });
  const [first] = handlers;
  if (first === undefined) throw new Error('there is no cluster');
  return names === undefined ? first[1] : controlOfClusters(...first, new Map(handlers));
}

/** `main` is the first cluster. Its pages open if the address names no cluster, or one that does not exist. */
function controlOfClusters(main: string, first: HttpHandler, clusters: ReadonlyMap<string, HttpHandler>): HttpHandler {
  return async (request) => {
    const { target } = request;
    const [, given, path = '/', search = ''] = BELOW.exec(target) ?? [];
    const name = given === undefined ? undefined : safeDecodeUriComponent(given);
    const handler = name === undefined ? undefined : clusters.get(name);
    if (name !== undefined && handler !== undefined) {
      const answer = await handler(below(request, path + search));
      const { location } = answer.headers;
      return location === undefined ? answer : movedTo(answer, baseOf(name) + location);
    }
    if (SHARED.test(target)) return first(request);
    if (!isPage(given === undefined ? target.replace(/\?.*/s, '') : path)) return unnamed();
    const answer = await first(request);
    // The other responses are errors, and the redirection that follows a sign-in.
    return answer.status === 200
      ? movedTo({ ...answer, status: 303 }, baseOf(main) + (given === undefined ? target : '/'))
      : answer;
  };
}

/** The server computes the properties of a request when they are read. */
const below = (request: HttpRequest, target: string): HttpRequest => ({
  method: request.method,
  target,
  headers: request.headers,
  localHost: request.localHost,
  signal: request.signal,
  body: (maxBytes) => request.body(maxBytes),
});

const movedTo = ({ status, headers }: HttpAnswer, location: string): HttpAnswer => ({
  status,
  headers: { ...headers, location },
  body: '',
});

function unnamed(): HttpAnswer {
  const message = 'name the cluster, as in /clusters/production/api/topics; /api/clusters lists all names';
  return {
    status: FAILURES.missing.status,
    headers: { 'content-type': 'application/json' },
    body: `${JSON.stringify({ error: { code: 'missing', message } })}\n`,
  };
}
