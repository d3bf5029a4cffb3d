/** Generates the list in docs/reference/requests.md from the response to ApiVersions. */
import { listAdvertisedApis, HANDLERS } from '../../src/api/table.ts';
import { APIS, type ApiName } from '../../src/wire/generated/apis.ts';
import { withPart } from './generated-part.ts';

const ONLY_COLLECTED = 'active only while metrics are scraped';
const FIXED_VOTERS = 'refused by a Blumfeld controller';

/** Supported requests that have no effect, or only a part of their usual effect. */
const LIMITED: Partial<Record<ApiName, string>> = {
  saslHandshake: 'every mechanism but GSSAPI',
  addRaftVoter: FIXED_VOTERS,
  removeRaftVoter: FIXED_VOTERS,
  getTelemetrySubscriptions: ONLY_COLLECTED,
  pushTelemetry: ONLY_COLLECTED,
  streamsGroupTopologyDescriptionUpdate: 'refused: no plug-in stores descriptions',
};

function listApis(): string {
  const names = new Map(Object.entries(APIS).map(([name, api]) => [api.key, { name: name as ApiName, shown: api.name }]));
  const entries = listAdvertisedApis(HANDLERS).map(({ apiKey, minVersion, maxVersion }) => {
    const api = names.get(apiKey);
    if (api === undefined) throw new Error(`key ${apiKey} has no schema`);
    const versions = minVersion === maxVersion ? minVersion : `${minVersion}-${maxVersion}`;
    return `${api.shown} ${versions}${api.name in LIMITED ? ` (${LIMITED[api.name]})` : ''}`;
  });
  return `${entries.join(',\n')}.`;
}

/** Returns the text of docs/reference/requests.md with an updated list. */
export function withRequests(document: string): string {
  return withPart(document, 'apis', listApis());
}
