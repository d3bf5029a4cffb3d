/** Gives up on a schema registry that stays silent, such as that of a suspended broker. */
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';
import { Failure } from './failure.ts';
import {
  type UnresponsiveNodeTimeout,
  SharedProbes,
  detectUnresponsiveNode,
} from './silence-timeout.ts';

const probesByRegistry = new WeakMap<SchemaRegistry, SharedProbes<unknown>>();

export async function withUnresponsiveRegistryTimeout(
  pendingResponse: unknown,
  registry: SchemaRegistry | undefined,
  timeout: UnresponsiveNodeTimeout | undefined,
) {
  if (registry === undefined || timeout === undefined) return pendingResponse;

  const livenessProbes = probesByRegistry.getOrInsertComputed(registry, () => new SharedProbes());
  // An error response also shows that the registry is alive. The probe does not use this request's
  // abort signal, because other requests share it.
  const probeLiveness = () =>
    Promise.allSettled([registry.getCompatibilityLevel(undefined, new AbortController().signal)]);
  // Probes are shared by node id. The registry counts as a single node, 0.
  const isSilent = async (): Promise<boolean> =>
    (await livenessProbes.probe(0, timeout, probeLiveness)) === undefined;

  const work = Promise.resolve(pendingResponse);
  const isUnresponsive = await detectUnresponsiveNode(work, timeout, isSilent);
  if (!isUnresponsive) return pendingResponse;
  throw new Failure('unavailable', `the schema registry at ${registry.address} does not respond`);
}
