/**
 * Keeps copies on this machine unless the command line names another one. The variables for the
 * other commands often name a shared cluster, which must not get production's records by accident.
 */
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { namesOtherMachine } from '../../basics/other-machine.ts';
import { EXIT_CODE, Failure } from '../client/failure.ts';
import { formatConfirmingFlags, listVariableServers, type Target } from '../client/target.ts';

export function requireNamedTarget({ config, clusterOrigin, registry }: Target): void {
  const cluster = { value: config.brokers.map(formatHostAndPort).join(), origin: clusterOrigin };
  const remoteServers = listVariableServers(cluster, registry).filter(({ addresses }) =>
    namesOtherMachine(addresses),
  );
  if (remoteServers.length === 0) return;

  const problems = remoteServers.map(
    ({ variable, addresses }) => `${variable} names ${addresses}, which is not this machine`,
  );
  throw new Failure(
    `${problems.join('; ')}; name the target of the copy with ${formatConfirmingFlags(remoteServers)}`,
    EXIT_CODE.usageError,
  );
}
