/**
 * Keeps copies on this machine unless the command line names another one. The variables for the
 * other commands often name a shared cluster, which must not get production's records by accident.
 */
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { namesOtherMachine } from '../../basics/other-machine.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { EXIT_CODE, Failure } from '../client/failure.ts';
import type { Target } from '../client/target.ts';

export function requireNamedTarget({ config, clusterOrigin, registry }: Target): void {
  if (clusterOrigin.kind === 'variable') {
    const servers = config.brokers.map(formatHostAndPort).join();
    refuseOtherMachine(clusterOrigin.name, '--bootstrap-server', servers);
  }
  if (registry?.origin.kind === 'variable') {
    refuseOtherMachine(registry.origin.name, '--schema-registry', registry.client.address);
  }
}

function refuseOtherMachine(variable: string, flag: string, address: string): void {
  if (!namesOtherMachine(address)) return;

  throw new Failure(
    `${variable} names ${address}, which is not this machine; name the target of the copy with ${flag}, as in ${formatShellCommand(flag, address)}`,
    EXIT_CODE.usageError,
  );
}
