/**
 * Adds to the error about a port in use which Blumfeld has the port, and which flags choose other
 * ones.
 */
import { splitAddress } from '../../basics/host-and-port.ts';
import { HttpPortError, PortInUseError } from '../../config/port-in-use-error.ts';
import {
  type Description,
  findOrigin,
  getFlagName,
} from '../../library/description/description.ts';
import { formatStopCommand } from './local-command.ts';
import { listNotedBrokers } from './noted-brokers.ts';
import { readState } from './occupant.ts';
import { findOwnerWithoutData, findPortOwner } from './port-owner.ts';
import type { ReadyState } from './state-file.ts';

/** The ports that a start asks for. */
interface WantedPorts {
  readonly schemaRegistry?: { readonly port: number } | undefined;
  readonly control?: { readonly port?: number | undefined } | undefined;
}

/** Adds the port's owner and advice to an error about a port in use; returns other errors unchanged. */
export async function explainUsedPort(
  failure: unknown,
  wanted: WantedPorts,
  description: Description,
  isMakeRun = false,
): Promise<unknown> {
  if (!(failure instanceof PortInUseError || failure instanceof HttpPortError)) return failure;

  const { port, problem } = failure;
  const explain = (text: string): Error => new Error(problem + text, { cause: failure });

  const noted = listNotedBrokers().find(({ ready }) => listPorts(ready).has(port));
  const owner = noted?.state ?? (await findPortOwner(port));
  if (owner !== undefined) {
    const [dataDir = ''] = owner.dataDirs;
    const usedPorts = listPorts(readState(dataDir)?.ready).add(port);
    const flags = isMakeRun
      ? 'make run PORT=0'
      : listMovingFlags(wanted, usedPorts, description).join(' ');
    return explain(
      `, the Blumfeld ${owner.kind} of ${noted?.folder ?? dataDir}; take free ports with ${flags}, or stop it: ${formatStopCommand(dataDir)}`,
    );
  }
  if (failure instanceof HttpPortError) return failure;

  const advice = `choose ${failure.alternative} with ${isMakeRun ? 'make run PORT=N' : '--port'}`;
  const abandoned = findOwnerWithoutData(port);
  return explain(
    abandoned === undefined
      ? `; stop that one or ${advice}`
      : `, a Blumfeld ${abandoned.kind} whose data directory ${abandoned.dataDirs[0]} is gone; ${advice}, or end process ${abandoned.owner.pid}`,
  );
}

/**
 * The owner often has several of the ports, and the next start would fail at the next one. Port 0
 * moves all of them, except those that a flag or a variable names.
 */
function listMovingFlags(
  wanted: WantedPorts,
  usedPorts: ReadonlySet<number>,
  description: Description,
): string[] {
  const namedOptions = (['schemaRegistry', 'control'] as const).filter((option) => {
    const origin = findOrigin(description, option);
    return (
      origin !== undefined && origin.kind !== 'file' && usedPorts.has(wanted[option]?.port ?? 0)
    );
  });
  const flags = ['port' as const, ...namedOptions].map((option) => `--${getFlagName(option)} 0`);

  const containerFlag = findOrigin(description, 'forContainers')?.text;
  const hasContainerPort = usedPorts.has(splitAddress(containerFlag ?? '').port ?? 0);
  return hasContainerPort ? [...flags, '--for-containers'] : flags;
}

export function listPorts(ready: ReadyState | undefined): Set<number> {
  const nodeAddresses = ready?.nodes?.map(({ address }) => address) ?? [];
  const addresses = [...Object.values(ready?.addresses ?? {}), ...nodeAddresses].join();
  return new Set(addresses.match(/(?<=:)\d+(?=[,/]|$)/g)?.map(Number));
}
