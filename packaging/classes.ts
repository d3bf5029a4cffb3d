/** Exports the public classes of the library. The bundle has one part for them. */
import type { RequestOrigin } from '../src/host/metadata/controller.ts';
import { MetadataLog } from '../src/host/metadata/metadata-log.ts';

export { Broker, Cluster } from './published.ts';

// Released programs pass only the quota to `services.controller.submit`.
const { submit } = MetadataLog.prototype;
MetadataLog.prototype.submit = function (operation, request, origin?: RequestOrigin | RequestOrigin['mayChangePartitions']) {
  const by = typeof origin === 'function' ? { mayChangePartitions: origin } : origin;
  return (submit<typeof operation>).call(this, operation, request, by);
};
