/** Logs how to enable a group protocol that a client has requested, once for each protocol. */
import type { OlderRelease } from '../api/context.ts';
import type { RefusedProtocol } from '../host/groups/group-coordinator.ts';
import {
  GROUP_VERSION_FEATURE,
  SHARE_VERSION_FEATURE,
  STREAMS_VERSION_FEATURE,
  SUPPORTED_FEATURES,
} from '../machine/metadata/features.ts';
import type { MetadataImage } from '../machine/metadata/image.ts';
import type { Logger } from '../server/logger.ts';

const FEATURE_BY_PROTOCOL: { readonly [protocol in RefusedProtocol]: string } = {
  consumer: GROUP_VERSION_FEATURE,
  share: SHARE_VERSION_FEATURE,
  streams: STREAMS_VERSION_FEATURE,
};

export function createRefusedGroupProtocolLogger(
  image: MetadataImage,
  log: Logger,
  release?: OlderRelease,
): (protocol: RefusedProtocol) => void {
  const loggedProtocols = new Set<RefusedProtocol>();
  return (protocol) => {
    if (loggedProtocols.has(protocol)) return;
    loggedProtocols.add(protocol);

    const feature = FEATURE_BY_PROTOCOL[protocol];
    const maxLevel = (release?.features.get(feature) ?? SUPPORTED_FEATURES.get(feature))?.max ?? 0;
    const storedLevel = image.featureLevel(feature);
    const effectiveLevel = release?.getEffectiveFeatureLevel(feature, storedLevel) ?? storedLevel;

    const remedy =
      effectiveLevel > 0
        ? `add '${protocol}' to group.coordinator.rebalance.protocols`
        : `run kafka-features --bootstrap-server HOST:PORT upgrade --feature ${feature}=${maxLevel}`;
    const client =
      protocol === 'share' ? 'a share consumer' : `a client with group.protocol=${protocol}`;
    log.warn(`${client} was refused: to serve it, ${remedy}`);
  };
}
