/**
 * Stands in for Docker's volumes if there is no real container engine. Only their descriptions are
 * kept here, and no data.
 */
import type { TextResponse } from '../../world/node/node-http-proxy.ts';
import { VOLUME_NAME_PATTERN } from '../container/mounts.ts';
import { createId } from '../container/container.ts';
import { formatNow } from '../descriptions.ts';
import type { Volume } from '../engine.ts';
import { createUnsupportedError, EngineError } from '../failures.ts';
import { Filters } from '../filters.ts';
import {
  type ContainerConfig,
  type EngineRequest,
  isEnabled,
  NO_CONTENT,
  readJson,
  toJsonResponse,
} from '../messages.ts';

interface VolumeConfig extends Pick<ContainerConfig, 'Labels'> {
  readonly Name?: string;
  readonly Driver?: string;
  readonly DriverOpts?: object | null;
}

const ANONYMOUS_LABEL = 'com.docker.volume.anonymous';

export const buildVolume = ({ Name, Labels, Driver, DriverOpts }: VolumeConfig) => ({
  Name: Name || createId(),
  Labels: Name ? (Labels ?? null) : { ...Labels, [ANONYMOUS_LABEL]: '' },
  Driver: Driver || 'local',
  Options: DriverOpts ?? null,
  CreatedAt: formatNow(),
  Scope: 'local',
  Mountpoint: '',
});

export const readVolumeFilters = (request: EngineRequest): Filters =>
  new Filters(request, ['dangling', 'driver', 'label', 'name']);

/** Applies the filters. For the filter `dangling`, every volume counts as unused. */
export const selectVolumes = (volumes: Iterable<Volume>, filters: Filters): Volume[] =>
  (filters.readBoolean('dangling') === false ? [] : [...volumes]).filter(
    ({ Name, Driver, Labels }) =>
      filters.acceptsByPattern('name', Name) &&
      filters.acceptsOneOf('driver', Driver) &&
      filters.acceptsLabels(Labels),
  );

export function selectPrunedVolumes(volumes: Iterable<Volume>, request: EngineRequest): Volume[] {
  const filters = new Filters(request, ['all', 'label', 'label!']);
  const coversNamed = filters.readBoolean('all') === true || request.isBeforeApi(42);

  return [...volumes].filter(
    ({ Labels }) =>
      (coversNamed || ANONYMOUS_LABEL in (Labels ?? {})) && filters.allowsPrune(Labels),
  );
}

export class StandInVolumes {
  readonly byName = new Map<string, Volume>();

  async answer(request: EngineRequest): Promise<TextResponse> {
    const { route, http } = request;
    const name = route.split('/')[2] ?? '';
    if (route === 'POST /volumes/create') return this.#create(await readJson(request));
    if (route === 'POST /volumes/prune') return this.#prune(request);
    if (route === 'GET /volumes') {
      const volumes = selectVolumes(this.byName.values(), readVolumeFilters(request));
      return toJsonResponse({ Volumes: volumes, Warnings: null });
    }

    const volume = this.byName.get(name);
    if (http.method === 'GET') {
      if (volume !== undefined) return toJsonResponse(volume);
    } else if (http.method !== 'DELETE') {
      throw createUnsupportedError(`answer ${route}`);
    } else if (this.byName.delete(name) || isEnabled(request, 'force')) {
      return NO_CONTENT;
    }
    throw new EngineError(404, `get ${name}: no such volume`);
  }

  #create(config: VolumeConfig): TextResponse {
    const volume = buildVolume(config);
    if (!VOLUME_NAME_PATTERN.test(volume.Name)) {
      throw new EngineError(400, `${volume.Name} is not a valid name for a volume`);
    }
    return toJsonResponse(
      this.byName.getOrInsertComputed(volume.Name, () => volume),
      201,
    );
  }

  #prune(request: EngineRequest): TextResponse {
    const names = selectPrunedVolumes(this.byName.values(), request).map(({ Name }) => Name);
    for (const name of names) this.byName.delete(name);
    return toJsonResponse({ VolumesDeleted: names, SpaceReclaimed: 0 });
  }
}
