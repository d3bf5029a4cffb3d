/**
 * Resolves the option `like`, the Kafka release or cluster profile to imitate. Only a file loads
 * the code for profiles.
 */
import type { BrokerSources } from './options.ts';
import type { OwnRegistryConfig } from './registry/own-registry-config.ts';
import { isVirtualClockOption } from './laboratory/clock-option.ts';

const RELEASE_PATTERN = /^\s*(?:kafka:|v?\d+(?:\.\d+)*(?:-[a-z]+)?\s*$)/i;

/** `blumfeld check` gives its brokers a copy of the profile in a folder with this name. */
export const CHECKED_PROFILE_FOLDER = 'blumfeld-checked-profile';

export const isProfilePath = (like: string | undefined): like is string =>
  like !== undefined && !RELEASE_PATTERN.test(like);

/**
 * Reads the profile, if there is one. In the result, `like` is its release, so forks and restarts
 * do not read the file again. `registry` serves the profile's schemas, unless the options have a
 * registry. Rejects with SettingsError.
 */
export async function withLoadedClusterProfile<
  Options extends Pick<BrokerSources, 'like' | 'imitation' | 'schemaRegistry' | 'clock'>,
>(options: Options, registry?: OwnRegistryConfig): Promise<Options> {
  if (!isProfilePath(options.like)) return options;

  // With a virtual clock, the profile's initial rebalance delay is dropped, because a new group
  // would wait forever.
  const keepsInitialRebalanceDelay = !isVirtualClockOption(options.clock);
  const { loadProfile } = await import('../broker/like/imitation.ts');
  const isChecked = options.like.split(/[\\/]/).at(-2) === CHECKED_PROFILE_FOLDER;
  const loadedProfile = await loadProfile(options.like, { keepsInitialRebalanceDelay, isChecked });

  const runDirectory = process.env['BLUMFELD_REPORT_DIR'];
  const warningsModule = runDirectory ? await import('./shared-warnings.ts') : undefined;
  const claimWarning = warningsModule?.createWarningClaimer(runDirectory ?? '', options.like);

  const { release, profile } = loadedProfile;
  return {
    ...(profile.schemas && registry && { schemaRegistry: registry }),
    ...options,
    like: release?.name,
    imitation: { ...loadedProfile, ...(claimWarning && { claimWarning }) },
  };
}
