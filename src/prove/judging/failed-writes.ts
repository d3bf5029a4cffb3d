/**
 * Decides whether the overlapping faults that the event `rough-weather` has injected may have
 * failed a write, which would justify a service's dead letters.
 */
import type { ExpectedResults } from '../comparing/expected.ts';
import { CHECK_OUTPUT_PSEUDO_TOPIC } from '../comparing/rows.ts';
import type { WeatherFault } from '../events/weather-faults.ts';
import { getProduceFields } from '../running/requests.ts';
import type { RunResult } from '../running/run.ts';

/**
 * The APIs at which a fault can fail a write: Produce, and the requests with which a client
 * prepares it.
 */
const APIS_OF_WRITE = ['Produce', 'ApiVersions', 'Metadata', 'InitProducerId'];

export function mayWeatherHaveFailedWrite(
  { strikeHits, requests }: RunResult,
  { outputCountByTopic }: ExpectedResults,
): boolean {
  const faults = strikeHits.flatMap(({ weatherHits = [] }) =>
    weatherHits.map(({ fault }) => fault),
  );
  // An application whose only results are the rows that `--check` prints writes to a database,
  // which no fault of the broker reaches.
  const writesRecords = [...outputCountByTopic.keys()].some(
    (topic) => topic !== CHECK_OUTPUT_PSEUDO_TOPIC,
  );
  if (faults.length === 0 || !writesRecords) return false;

  const writes = requests.filter(({ api }) => api === 'Produce');
  const usesTransactions = writes.some(
    (write) => typeof getProduceFields(write).transactionalId === 'string',
  );
  const writeConnectionIds = new Set(writes.map(({ connectionId }) => connectionId));
  const sharesConnectionWithWrites = (api: string): boolean =>
    requests.some((request) => request.api === api && writeConnectionIds.has(request.connectionId));

  const mayFailWrite = (fault: WeatherFault): boolean => {
    if (fault.kind === 'latency') return false;
    // A restart can fail any write. A rebalance or an expiry fails only a transaction, which
    // depends on the generation of the group.
    if (fault.kind !== 'request') return fault.kind === 'restart' || usesTransactions;

    const { api, effect } = fault;
    if (effect.isDelay === true) return false;
    if (usesTransactions || APIS_OF_WRITE.includes(api)) return true;
    return effect.breaksConnection === true && sharesConnectionWithWrites(api);
  };
  return faults.some(mayFailWrite);
}
