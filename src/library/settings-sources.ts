/**
 * Puts the sources of a broker's settings in their order of precedence: the defaults of what it
 * imitates, then the user's sources, then options.
 */
import type { OlderRelease } from '../api/context.ts';
import type { SettingsSource } from '../broker/settings/settings.ts';
import type { Files } from '../world/files.ts';
import type { BrokerSources } from './options.ts';
import { buildOptionOverrides } from './setup.ts';

/**
 * Loads the definition of the Apache Kafka release that `like` names; undefined without that
 * option.
 */
export async function loadOlderRelease({
  like,
  imitation,
}: BrokerSources): Promise<OlderRelease | undefined> {
  if (like === undefined) return undefined;
  if (imitation?.release !== undefined) return imitation.release;

  const { parseOlderRelease } = await import('../api/older/release.ts');
  return parseOlderRelease(like);
}

interface SourceInputs {
  readonly olderRelease: OlderRelease | undefined;
  readonly worstCaseDefaults?: SettingsSource | undefined;
  readonly ephemeralDir: string | undefined;
  readonly files: Files;
}

/**
 * Returns the sources, of which later ones override earlier ones. The settings for `tls` and
 * `users` are not included, since they are derived from this result.
 */
export function listSettingsSources(
  options: BrokerSources,
  { olderRelease, worstCaseDefaults, ephemeralDir, files }: SourceInputs,
): readonly SettingsSource[] {
  return [
    olderRelease && { origin: olderRelease.name, values: olderRelease.defaults, isImplied: true },
    ...(options.baseSources ?? []),
    options.imitation?.getSettingsNotOverridden(options.sources),
    worstCaseDefaults,
    ...options.sources,
    buildOptionOverrides(options, ephemeralDir, files),
  ].filter((source) => source !== undefined);
}
