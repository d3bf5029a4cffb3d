/** Derives from a description what the library and all commands pass to a broker alike. */
import type { SettingsSource } from '../../broker/settings/settings.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { formatDelaySelection } from '../../lab/worst-case/selection.ts';
import type { OwnRegistryConfig } from '../registry/own-registry-config.ts';
import type { NamedText } from './declaration.ts';
import type { Description, OptionName, OptionValues, Origin } from './description.ts';

/** Leaves out the members that are undefined, as optional members demand. */
export function withoutUndefined<T extends object>(members: T) {
  const defined: Partial<T> = {};
  for (const name in members) if (members[name] !== undefined) defined[name] = members[name];
  return defined as { readonly [Name in keyof T]?: Exclude<T[Name], undefined> };
}

/** Returns the scale for the usual delays, a text for any other selection, and undefined for none. */
export function resolveWorstCase({
  worstCase,
  worstCaseScale,
}: OptionValues): number | string | undefined {
  const selection = worstCase ?? worstCaseScale;
  if (selection === undefined) return undefined;

  const { scale } = worstCaseScale ?? selection;
  const text = formatDelaySelection({ ...selection, scale });
  if (text === '0') return undefined;
  return text === String(scale) ? scale : text;
}

/** The options that a cluster passes on to each of its nodes. */
export const toNodeOptions = (values: OptionValues) =>
  withoutUndefined({
    kafkaDefaults: values.kafkaDefaults,
    like: values.like,
    worstCase: resolveWorstCase(values),
    requests: values.requests,
  });

export function toSecurityOptions({ tls, users }: OptionValues) {
  const names = users.map(([name]) => name);
  const repeatedName = names.find((name, index) => names.indexOf(name) < index);
  if (repeatedName !== undefined) {
    throw new SettingsError(`--user ${repeatedName} is given twice; remove one`);
  }

  return withoutUndefined({
    tls,
    users: users.length === 0 ? undefined : Object.fromEntries(users),
  });
}

/** All but the settings and the HTTP servers, whose defaults differ between the takers. */
export function toBrokerOptions(description: Description) {
  const { values } = description;
  const { port, logLevel, clusterId, log, world, onFatal, onTransactionStep } = values;
  const forContainers = values.forContainers || undefined;

  return {
    ...toNodeOptions(values),
    ...toSecurityOptions(values),
    ...withoutUndefined({ port, logLevel, clusterId, forContainers }),
    ...withoutUndefined({ log, world, onFatal, onTransactionStep }),
    topics: values.topics,
    description,
  };
}

/** Undefined unless a port or schemas ask for the broker's own registry. */
export function toOwnRegistry(
  { schemaRegistry, schemas }: OptionValues,
  defaultPort: number,
): OwnRegistryConfig | undefined {
  const hasPort = typeof schemaRegistry === 'number';
  if (schemas.length === 0) return hasPort ? { port: schemaRegistry } : undefined;
  return { port: hasPort ? schemaRegistry : defaultPort, schemas: Object.fromEntries(schemas) };
}

/** The settings of `blumfeld.json`, of `--property` and of `--override`. */
export function toSettingsSources({ entries, project }: Description) {
  const collect = (origin: string, option: OptionName, kind: Origin['kind']): SettingsSource => {
    const settings = entries.filter(
      (entry) => entry.option === option && entry.origin.kind === kind,
    );
    return { origin, values: new Map(settings.map(({ value }) => value as NamedText)) };
  };

  return {
    ofProject: project === undefined ? [] : [collect(project.file, 'settings', 'file')],
    properties: { ...collect('--property', 'properties', 'flag'), isFound: true },
    overrides: collect('--override', 'settings', 'flag'),
  };
}
