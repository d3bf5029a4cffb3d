/** The versions that a broker of a cluster serves while it imitates an older release. */
import type { Handler, HandlerTable } from '../../api/context.ts';
import { listAdvertisedApis } from '../../api/table.ts';
import { PEER_APIS } from '../../client/connections/peer-apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { getServedApi, type ServedApis } from '../../wire/header.ts';

/** Adds the newest versions of the requests that brokers send to each other, often to the same listener as clients. */
export function withVersionsOfPeers(older: ServedApis): ServedApis {
  const served = new Map(older);
  for (const { key } of Object.values(PEER_APIS)) {
    const newest = getServedApi(key);
    if (newest !== undefined) served.set(key, { ...newest, ...older.get(key), maxVersion: newest.maxVersion });
  }
  return served;
}

/**
 * Advertises the newest versions to the other brokers, which choose the versions of their requests from this list. A broker names
 * Blumfeld as its software, and its node id as its client id.
 */
export function advertisingToPeers(older: HandlerTable, latest: HandlerTable): HandlerTable {
  const { apiVersions: toClients } = older;
  if (toClients === null) return older;
  const apiKeys = listAdvertisedApis(latest);
  const apiVersions: Handler<'apiVersions'> = (request, context) => {
    const isPeer = request.clientSoftwareName === 'blumfeld' && /^\d+$/.test(context.clientId ?? '');
    return isPeer ? { errorCode: ErrorCode.NONE, apiKeys } : toClients(request, context);
  };
  return { ...older, apiVersions };
}
