/** The API versions that a broker of a cluster serves while it imitates an older Kafka release. */
import type { Handler, HandlerTable } from '../../api/context.ts';
import { listAdvertisedApis } from '../../api/table.ts';
import { PEER_APIS } from '../../client/connections/peer-apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { getServedApi, type ServedApis } from '../../wire/header.ts';

/**
 * Extends the older release's APIs by the newest versions of the requests that brokers send to each
 * other. Brokers often send these to the same listener that clients use.
 */
export function withInterBrokerVersions(olderApis: ServedApis): ServedApis {
  const servedApis = new Map(olderApis);
  for (const { key } of Object.values(PEER_APIS)) {
    const newestApi = getServedApi(key);
    if (newestApi !== undefined) {
      servedApis.set(key, {
        ...newestApi,
        ...olderApis.get(key),
        maxVersion: newestApi.maxVersion,
      });
    }
  }

  return servedApis;
}

/**
 * Wraps the ApiVersions handler, so that other brokers are offered the newest versions, and clients
 * those of the older release. A broker is recognized by the software name `blumfeld` and a numeric
 * client id, which is its node id.
 */
export function withPeerApiVersionsHandler(
  olderHandlers: HandlerTable,
  latestHandlers: HandlerTable,
): HandlerTable {
  const { apiVersions: clientHandler } = olderHandlers;
  if (clientHandler === null) return olderHandlers;

  const apiKeys = listAdvertisedApis(latestHandlers);
  const apiVersions: Handler<'apiVersions'> = (request, context) => {
    const isPeer =
      request.clientSoftwareName === 'blumfeld' && /^\d+$/.test(context.clientId ?? '');
    if (!isPeer) return clientHandler(request, context);

    context.connection.clientSoftwareName = request.clientSoftwareName;
    return { errorCode: ErrorCode.NONE, apiKeys };
  };

  return { ...olderHandlers, apiVersions };
}
