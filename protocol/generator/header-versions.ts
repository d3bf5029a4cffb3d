/** Generates the functions that say which version of the header goes with a version of a request or a response. */
import { file, load } from './files.ts';
import { upper } from './names.ts';
import type { Api, HeaderVersions, Side } from './schema.ts';
import { covers, empty, range } from './versions.ts';

type SideName = 'request' | 'response';

/** The first version of each header that has tagged fields. */
const FIRST_FLEXIBLE_HEADER = { request: 2, response: 1 };

export function generateHeaderVersions(apis: readonly Api[]): void {
  const servedApis = apis.filter(({ versions }) => versions !== 'none').toSorted((a, b) => a.key - b.key);
  file('header-versions.ts', [...buildLookup(servedApis, 'request'), ...buildLookup(servedApis, 'response')]);
}

/** APIs with equal ranges share a case, because every start loads this code. */
function buildLookup(apis: readonly Api[], side: SideName): string[] {
  const existingVersions = load<Side>(`${side}-header.json`).versions ?? 'none';
  const apisByExpression = Map.groupBy(apis, (api) => {
    const headerVersions = api[side]?.headerVersions ?? deriveHeaderVersions(api, side);
    return toExpression(headerVersions, existingVersions, api.name + upper(side));
  });

  return [
    `/** The version of the header before version \`v\` of a ${side}. A version without a schema counts as the nearest one. */`,
    `export function get${upper(side)}HeaderVersion(apiKey: number, v: number): number {`,
    '  switch (apiKey) {',
    ...[...apisByExpression].map(
      ([expression, group]) => `    ${group.map(({ key }) => `case ${key}:`).join(' ')} return ${expression};`,
    ),
    "    default: throw new RangeError('no API has the key ' + apiKey);",
    '  }',
    '}',
    '',
  ];
}

/**
 * The rule for a schema without `headerVersions`: flexible versions have a flexible header. Responses of ApiVersions never do,
 * because a client has to read them before it knows the broker's versions (KIP-511).
 */
function deriveHeaderVersions({ name, flexible }: Api, side: SideName): HeaderVersions {
  const flexibleHeader = FIRST_FLEXIBLE_HEADER[side];
  const flexibleVersions = range(flexible);
  const { first } = flexibleVersions;

  if (empty(flexibleVersions) || (name === 'ApiVersions' && side === 'response')) return { '0+': flexibleHeader - 1 };
  return { ...(first > 0 && { [`0-${first - 1}`]: flexibleHeader - 1 }), [`${first}+`]: flexibleHeader };
}

/** Throws unless each version of the message has exactly one header, and that header has a schema. */
function toExpression(headerVersions: HeaderVersions, existingVersions: string, messageName: string): string {
  // An object lists keys such as "3" before keys such as "0-2", so their order says nothing.
  const entries = Object.entries(headerVersions)
    .map(([versions, header]) => ({ ...range(versions), header }))
    .toSorted((a, b) => a.first - b.first);
  const subject = `the headerVersions of ${messageName}, ${JSON.stringify(headerVersions)},`;

  const isContiguous = entries.every(({ first }, index) => first === (entries[index - 1]?.last ?? -1) + 1);
  if (!isContiguous || entries.at(-1)?.last !== Number.POSITIVE_INFINITY) {
    throw new Error(`${subject} must begin with version 0, have no gap or overlap, and end with a range such as "2+"`);
  }

  let expression = '';
  for (const { first, header } of entries) {
    if (!covers(range(existingVersions), { first: header, last: header })) {
      throw new Error(`${subject} name version ${header} of the header, whose schema has only ${existingVersions}`);
    }
    expression = first === 0 ? String(header) : `v >= ${first} ? ${header} : ${expression}`;
  }
  return expression;
}
