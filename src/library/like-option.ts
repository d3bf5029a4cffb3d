/**
 * Resolves the option `like`: a Kafka release to imitate, or the path of a profile, which describes
 * a real cluster. The code for profiles is loaded only for a path.
 */
import type { LoadedProfile } from '../broker/like/imitation.ts';
import type { BrokerOptions } from './broker-options.ts';
import type { OwnRegistryConfig } from './registry/own-registry-config.ts';
import { isVirtualClockOption } from './laboratory/clock-option.ts';

const RELEASE_PATTERN = /^\s*(?:kafka:|v?\d+(?:\.\d+)*(?:-[a-z]+)?\s*$)/;

/**
 * `blumfeld check` gives its brokers a copy of the profile in a folder with this name. The brokers
 * recognize by this name that they run under `check`.
 */
export const CHECKED_PROFILE_FOLDER = 'blumfeld-checked-profile';

export const isProfilePath = (like: string | undefined): like is string =>
  like !== undefined && !RELEASE_PATTERN.test(like.toLowerCase());

/**
 * If `like` is the path of a profile, reads it into `imitation`, and replaces `like` by the
 * profile's Kafka release, so that forks and restarts do not read the file again. If the profile
 * has schemas and the options have no registry, `registry` becomes their registry. Rejects with
 * SettingsError.
 */
export async function withLoadedClusterProfile<
  Options extends Pick<BrokerOptions, 'like' | 'clock'> & {
    readonly imitation?: LoadedProfile | undefined;
    readonly schemaRegistry?: OwnRegistryConfig;
  },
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
