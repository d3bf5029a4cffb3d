/**
 * Generates what a broker needs to imitate an older release, in a folder of its own that other brokers do not load: the codecs
 * for the versions that only older releases serve, the versions that each release advertises, and how its brokers behave.
 */
import type { Release } from './facts.ts';
import { file, load } from './files.ts';
import { linesOf } from './message.ts';
import { kebab, lower, upper } from './names.ts';
import type { Api } from './schema.ts';
import { range } from './versions.ts';

const FOLDER = 'older';

/** The types describe all versions, so that one handler can take requests of any version. */
export function generateOlderApis(apis: Api[]): void {
  const table: string[] = [];
  const imports: string[] = [];
  for (const { name, versions, older, flexible = 'none', ...sides } of apis.sort((a, b) => a.key - b.key)) {
    if (older === undefined) continue;
    const { first } = range(older);
    const all = `${first}-${range(versions).last}`;
    const lines = (['request', 'response'] as const).flatMap((side) => {
      const schema = sides[side];
      return schema === undefined ? [] : linesOf(name + upper(side), schema, older, flexible, all);
    });
    file(`${FOLDER}/${kebab(name)}.ts`, lines, '../..');
    const codecs = ['readRequest', 'writeRequest', 'readResponse', 'writeResponse'];
    const functions = codecs.map((codec) => [codec, codec.replace(/(?=Re[qs])/, name)] as const);
    imports.push(`import { ${functions.map(([, own]) => own).join(', ')} } from './${kebab(name)}.ts';`);
    const members = functions.map(([codec, own]) => `${codec}: ${own}`).join(', ');
    table.push(`  ${lower(name)}: { minVersion: ${first}, ${members} },`);
  }
  file(`${FOLDER}/older-apis.ts`, [
    "import type { Api, ApiName } from '../apis.ts';",
    ...imports,
    '',
    '/** The codecs for the versions of an API that come before those of `APIS`. */',
    'export type OlderApi<N extends ApiName = ApiName> = Pick<',
    '  Api<N>,',
    "  'minVersion' | 'readRequest' | 'writeRequest' | 'readResponse' | 'writeResponse'",
    '>;',
    '',
    'export const OLDER_APIS: { readonly [N in ApiName]?: OlderApi<N> } = {',
    ...table,
    '};',
    '',
  ]);
}

export function generateOlderReleases(): void {
  const { releases } = load<{ releases: Release[] }>('releases.json');
  const ranges = (rows: number[][]): string => JSON.stringify(rows);
  file(`${FOLDER}/releases.ts`, [
    '/** What a broker of one release advertises, as `[apiKey, minVersion, maxVersion]`. */',
    'export type AdvertisedRow = readonly [key: number, minVersion: number, maxVersion: number];',
    '',
    '/** All releases, the oldest first. `zooKeeper` is missing from 4.0 on, and `kraft` before 2.8. */',
    'export const OLDER_RELEASES: readonly {',
    '  readonly release: string;',
    '  readonly zooKeeper?: readonly AdvertisedRow[];',
    '  readonly kraft?: readonly AdvertisedRow[];',
    '}[] = [',
    ...releases.map(({ release, broker = [], zkBroker }) => {
      if (zkBroker !== undefined) return `  { release: '${release}', zooKeeper: ${ranges(zkBroker)}, kraft: ${ranges(broker)} },`;
      return `  { release: '${release}', ${Number.parseInt(release, 10) < 4 ? 'zooKeeper' : 'kraft'}: ${ranges(broker)} },`;
    }),
    '];',
    '',
    '/** The patch releases that differ from the last one of their release, with the rows that differ. */',
    'export const EARLIER_PATCHES: readonly {',
    '  readonly release: string;',
    '  readonly patch: string;',
    '  readonly rows: readonly AdvertisedRow[];',
    '}[] = [',
    ...releases.flatMap(({ release, earlierPatches = {} }) =>
      Object.entries(earlierPatches).map(([patch, rows]) => `  ${JSON.stringify({ release, patch, rows })},`),
    ),
    '];',
    '',
  ]);
}

export function generateOlderBehaviour(): void {
  const { behaviour, features, defaults, broker, topic, group, brokerConfigsAdded } = load<{
    behaviour: { name: string; since?: string; before?: string; does: string }[];
    features: object[];
    defaults: object[];
    broker: object[];
    topic: object[];
    group: object[];
    brokerConfigsAdded: Record<string, string[]>;
  }>('older-releases.json');
  const configs = (rows: object[]): string[] => rows.map((row) => `  ${JSON.stringify(row)},`);
  file(`${FOLDER}/behaviour.ts`, [
    "import type { ConfigFact } from '../configs.ts';",
    '',
    '/** What brokers do only from a release on, or only before a release. */',
    'export interface Behaviour {',
    ...behaviour.flatMap(({ name, does }) => [`  /** ${does} */`, `  readonly ${name}: boolean;`]),
    '}',
    '',
    '/** A range of releases of Apache Kafka. Either end may be open. */',
    'export interface Span { readonly since?: string; readonly before?: string }',
    '',
    'export const BEHAVIOUR: { readonly [N in keyof Behaviour]: Span } = {',
    ...behaviour.map(({ name, since, before }) => `  ${name}: ${JSON.stringify({ since, before })},`),
    '};',
    '',
    '/** How a config of older releases differs from today. */',
    'export interface OlderConfig {',
    '  readonly name: string;',
    '  /** The config did not exist before this release. */',
    '  readonly since?: string;',
    '  /** The other properties are only true before this release. */',
    '  readonly before?: string;',
    '  readonly default?: string;',
    '  /** Set if the newest release does not have the config. */',
    "  readonly type?: ConfigFact['type'];",
    '  /** The configs that have replaced it. */',
    '  readonly now?: readonly string[];',
    '  /** The smallest value, which was lower than it is now. */',
    '  readonly least?: number;',
    '  /** Only true of brokers with ZooKeeper. */',
    '  readonly zooKeeper?: true;',
    '  /** Values that brokers refused. */',
    '  readonly without?: readonly string[];',
    '}',
    '',
    '/** The first release that supports a level of a feature. The levels of a feature ascend. */',
    'export const FEATURE_LEVELS_ADDED: readonly { readonly name: string; readonly level: number; readonly since: string }[] = [',
    ...configs(features),
    '];',
    '',
    "/** Values of today's broker configs in a span of releases: their defaults, or what brokers did without the config. */",
    'export const OLDER_DEFAULTS: readonly (Span & { readonly name: string; readonly default: string })[] = [',
    ...configs(defaults),
    '];',
    '',
    'export const OLDER_BROKER_CONFIGS: readonly OlderConfig[] = [',
    ...configs(broker),
    '];',
    '',
    "/** Today's broker configs that a release has added. */",
    'export const BROKER_CONFIGS_ADDED: Readonly<Record<string, readonly string[]>> = {',
    ...Object.entries(brokerConfigsAdded).map(([release, names]) => `  '${release}': ${JSON.stringify(names)},`),
    '};',
    '',
    'export const OLDER_TOPIC_CONFIGS: readonly OlderConfig[] = [',
    ...configs(topic),
    '];',
    '',
    'export const OLDER_GROUP_CONFIGS: readonly OlderConfig[] = [',
    ...configs(group),
    '];',
    '',
  ]);
}
