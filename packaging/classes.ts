/** Exports the public classes of the library. The bundle has one part for them. */
import type { RequestOrigin } from '../src/host/metadata/controller.ts';
import { MetadataLog } from '../src/host/metadata/metadata-log.ts';

export { Broker, Cluster } from './published.ts';

// Lets `services.controller.submit` also take a quota function as its third argument, as programs
// written for earlier releases pass it.
const { submit } = MetadataLog.prototype;
MetadataLog.prototype.submit = function (operation, request, origin?: RequestOrigin | RequestOrigin['mayChangePartitions']) {
  const by = typeof origin === 'function' ? { mayChangePartitions: origin } : origin;
  return (submit<typeof operation>).call(this, operation, request, by);
};
