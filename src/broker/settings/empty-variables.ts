/**
 * Warns of empty variables that change a setting. They are often a mistake, since Docker Compose
 * passes an empty variable for a value that it lacks.
 */
import { resolveListenerProtocols } from '../../config/listener-protocols.ts';

/** The part of a `SettingsSource` that tells where a value comes from. */
interface ValueSource {
  readonly origin: string;
  readonly values: ReadonlyMap<string, string>;
  readonly written?: ReadonlyMap<string, string>;
  readonly isImplied?: boolean;
}

const HOST_NAME_CHECK_SETTING = 'ssl.endpoint.identification.algorithm';

const PROTECTION_BY_SETTING: ReadonlyMap<string, string> = new Map([
  ['log.cleanup.policy', 'retention, so that topics grow without limit'],
  ['ssl.principal.mapping.rules', 'the mapping rules'],
  [HOST_NAME_CHECK_SETTING, "the check of other nodes' host names"],
]);

/**
 * Returns the name of the variable from which the setting takes its value, if that value is empty.
 */
export function findEmptyVariable(
  sources: readonly ValueSource[],
  setting: string,
): string | undefined {
  const source = sources.findLast(({ values }) => values.has(setting));
  return source?.values.get(setting)?.trim() === '' ? source.written?.get(setting) : undefined;
}

export const describeEmptiedValue = (variable: string, origin: string): string =>
  `${variable} is empty, and replaces the value from ${origin}; remove the variable to keep that value`;

export function findEmptyVariableWarnings(sources: readonly ValueSource[]): string[] {
  const settings = sources.flatMap(({ written }) => [...(written?.keys() ?? [])]);

  return settings.flatMap((setting) => {
    const variable = findEmptyVariable(sources, setting);
    if (variable === undefined) return [];

    const baseSetting = setting.replace(/^listener\.name\.[^.]+\.(?:oauthbearer\.)?/, '');
    const origin = findOriginOfValue(sources, setting) ?? findOriginOfValue(sources, baseSetting);
    if (origin !== undefined) return describeEmptiedValue(variable, origin);

    const protection = PROTECTION_BY_SETTING.get(baseSetting);
    if (protection === undefined) return [];
    if (baseSetting === HOST_NAME_CHECK_SETTING && !hasTlsListener(sources)) return [];
    return `${variable} is empty, which turns off ${protection}; remove the variable to keep the default`;
  });
}

function findOriginOfValue(sources: readonly ValueSource[], setting: string): string | undefined {
  const source = sources.findLast(
    ({ values, isImplied }) => isImplied !== true && Boolean(values.get(setting)?.trim()),
  );
  return source?.written?.get(setting) ?? source?.origin;
}

function hasTlsListener(sources: readonly ValueSource[]): boolean {
  const settings = new Map(sources.flatMap(({ values }) => [...values]));
  return [...resolveListenerProtocols(settings).values()].some((name) => name.endsWith('SSL'));
}
