/** Chooses the mirror for the system files of each architecture. A mirror of Ubuntu has only one of amd64 and arm64. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { AptError, type AptSettings, debianFiles } from './debian.ts';
import type { Architecture, Entry } from './layer.ts';

export interface System {
  readonly architecture: Architecture;
  readonly files: readonly Entry[];
}

const ARCHITECTURES: readonly Architecture[] = ['amd64', 'arm64'];
const DEBIAN_RELEASE = 'bookworm';
const DEBIAN_KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';

/** Leaves out the other architecture if the machine's mirror does not deliver it. `folder` is a cache. */
export function downloadAvailableSystems(own: Architecture, folder: string, say: (line: string) => void): System[] {
  return ARCHITECTURES.flatMap((architecture) => {
    try {
      return [downloadSystem(architecture, folder)];
    } catch (error) {
      if (!(error instanceof AptError) || architecture === own) throw error;
      say(`The image is only for ${own}, because ${error.message}`);
      return [];
    }
  });
}

/**
 * Downloads amd64 and arm64 from the same mirror, so that a test of one architecture says something
 * about the other. `folder` is a cache.
 */
export function downloadBothSystems(folder: string, say: (line: string) => void, keyring = DEBIAN_KEYRING): System[] {
  try {
    return ARCHITECTURES.map((architecture) => downloadSystem(architecture, folder));
  } catch (error) {
    if (!(error instanceof AptError)) throw error;
    say(`Using the mirror of Debian ${DEBIAN_RELEASE} instead of this machine's, because ${error.message}`);
  }

  const cache = join(folder, DEBIAN_RELEASE);
  const sources = writeDebianSources(join(cache, 'sources'), keyring);
  return ARCHITECTURES.map((architecture) => downloadSystem(architecture, cache, sources));
}

export function downloadSystem(architecture: Architecture, folder: string, sources: AptSettings = {}): System {
  return { architecture, files: debianFiles(architecture, join(folder, architecture, 'debian'), sources) };
}

/** mmdebstrap knows Debian's mirrors, also for security updates. Without packages to extract, it only sets up apt in `root`. */
function writeDebianSources(root: string, keyring: string): AptSettings {
  const advice = 'a release needs amd64 and arm64, so install the packages mmdebstrap and debian-archive-keyring';
  if (!existsSync(keyring)) throw new Error(`${keyring} is missing; ${advice}`);

  rmSync(root, { recursive: true, force: true });
  mkdirSync(root, { recursive: true });
  // The skipped checks only matter when mmdebstrap installs packages, which it does not do here.
  // apt still verifies the signatures when it downloads.
  const options = ['--mode=chrootless', '--variant=extract', '--skip=check/chrootless,check/signed-by,update'];
  const { status, error, stderr } = spawnSync('mmdebstrap', [...options, DEBIAN_RELEASE, root], {
    encoding: 'utf8',
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  if (error !== undefined) throw new Error(`mmdebstrap does not start (${error.message}); ${advice}`);
  if (status !== 0) throw new Error(`mmdebstrap could not list the mirrors of Debian ${DEBIAN_RELEASE}:\n${stderr}`);

  const keys = join(root, 'etc/apt/trusted.gpg.d');
  cpSync(keyring, join(keys, 'debian.gpg'), { dereference: true });
  return {
    'Dir::Etc::SourceList': join(root, 'etc/apt/sources.list'),
    'Dir::Etc::SourceParts': join(root, 'etc/apt/sources.list.d'),
    'Dir::Etc::TrustedParts': keys,
  };
}
