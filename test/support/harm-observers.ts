/** Lets the running brokers look for harm, as `blumfeld run` does. */
import { type HarmObserver, observeHarms } from '../../src/lab/harm/harm-observer.ts';
import type { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';

export async function startHarmObservers(kafka: Broker | Cluster): Promise<HarmObserver[]> {
  const brokers = kafka instanceof Cluster ? kafka.brokers : [kafka];
  const laboratories = await Promise.all(brokers.flatMap(({ laboratory }) => laboratory ?? []));
  return laboratories.map(({ running }) => observeHarms(running));
}
