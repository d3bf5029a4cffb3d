/**
 * AlterClientQuotas, versions 0 and 1 (KIP-546): sets the limits of users, clients and addresses.
 *
 * Limits of users and clients are in force when the response is sent. Limits of addresses take
 * effect once their host names are resolved.
 */
import type { RequestContext, Handler, Request } from './context.ts';

export const alterClientQuotas: Handler<'alterClientQuotas'> = async (request, context) => {
  const unknownHosts = await findUnresolvableHosts(request, context);
  const entries = await context.controller.submit(
    'alterClientQuotas',
    { ...request, unknownHosts },
    context,
  );
  return { throttleTimeMs: 0, entries };
};

/**
 * Finds host names that do not resolve. Quotas of addresses may contain host names instead of
 * addresses.
 */
async function findUnresolvableHosts(
  { entries }: Request<'alterClientQuotas'>,
  context: RequestContext,
): Promise<ReadonlySet<string>> {
  const hosts = new Set<string>();
  for (const { entityType, entityName } of entries.flatMap(({ entity }) => entity)) {
    if (entityType === 'ip' && entityName !== null) hosts.add(entityName);
  }

  const isUnresolvable = (host: string): Promise<boolean> =>
    context.addressOf(host).then(
      () => false,
      () => true,
    );

  const unresolvableHosts = await Promise.all(
    [...hosts].map(async (host) => ((await isUnresolvable(host)) ? [host] : [])),
  );
  return new Set(unresolvableHosts.flat());
}
