/**
 * Calls the request handlers of a running broker without a network connection. Requests and responses are still encoded and
 * decoded.
 */
import { wrapHandlersInGuards } from '../../src/api/access/table.ts';
import type { Authorizer } from '../../src/api/authorizer.ts';
import type { RequestContext } from '../../src/api/context.ts';
import { type Handler, NO_REPLY } from '../../src/api/context.ts';
import { HANDLERS } from '../../src/api/table.ts';
import type { Broker } from '../../src/library/broker.ts';
import { APIS, type Api, type ApiName, type ApiTypes } from '../../src/wire/generated/apis.ts';
import { Reader } from '../../src/wire/reader.ts';
import { Writer } from '../../src/wire/writer.ts';
import { ANONYMOUS_REQUESTER, FakeConnection } from './small-broker.ts';

export type Ask = <N extends ApiName>(
  name: N,
  version: number,
  request: ApiTypes[N]['requestDraft'],
) => Promise<ApiTypes[N]['response']>;

/** Encodes a message in the given version and decodes it again. The result is the message that the receiver would get. */
function through<T>(
  write: (w: Writer, message: never, version: number) => void,
  read: (r: Reader, version: number) => T,
  message: unknown,
  version: number,
): T {
  const w = new Writer();
  write(w, message as never, version);
  const r = new Reader(w.concat());
  const value = read(r, version);
  if (r.remaining > 0) throw new Error(`${r.remaining} bytes left`);
  return value;
}

/** Returns a function that calls the broker's handlers. If there is an authorizer, the broker checks each request with it. */
export function handlersOf(
  broker: Pick<Broker, 'services'>,
  authorizer?: Authorizer,
  handlers = authorizer === undefined ? HANDLERS : wrapHandlersInGuards(HANDLERS),
): Ask {
  return async (name, apiVersion, draft) => {
    const api = APIS[name] as unknown as Api<typeof name>;
    const handler: Handler<typeof name> | null = handlers[name];
    if (handler === null) throw new Error(`${name} has no handler`);
    const request = through(api.writeRequest.bind(api), api.readRequest.bind(api), draft, apiVersion);
    const context: RequestContext = {
      ...broker.services,
      authorizer,
      apiVersion,
      correlationId: 1,
      clientId: 'test',
      connection: new FakeConnection(),
      requester: ANONYMOUS_REQUESTER,
      principal: ANONYMOUS_REQUESTER.principal,
    };
    const reply = await handler(request, context);
    if (reply === NO_REPLY) throw new Error(`${name} was not answered`);
    return through(api.writeResponse.bind(api), api.readResponse.bind(api), reply, apiVersion);
  };
}

/** Returns all versions of an API that the broker supports. */
export function versionsOf(name: ApiName): number[] {
  const { minVersion, maxVersion } = APIS[name];
  return Array.from({ length: maxVersion - minVersion + 1 }, (_unused, i) => minVersion + i);
}
