/**
 * Adds to the error about a port in use which Blumfeld has the port, and which flags choose other
 * ones.
 */
import { HttpPortError, PortInUseError } from '../../config/port-in-use-error.ts';
import { formatStopCommand } from './local-command.ts';
import { listNotedBrokers } from './noted-brokers.ts';
import { readState } from './occupant.ts';
import { findOwnerWithoutData, findPortOwner } from './port-owner.ts';
import type { PortNote, ReadyState } from './state-file.ts';

/** The ports that a start asks for. */
interface WantedPorts {
  readonly port: number;
  readonly schemaRegistry?: { readonly port: number } | undefined;
  readonly control?: { readonly port?: number | undefined } | undefined;
}

const HTTP_PORT_OPTIONS = {
  'schema registry': '--schema-registry',
  'control interface': '--control',
};

/**
 * Adds the port's owner and advice to an error about a port in use; returns other errors unchanged.
 * `portOption` is the flag or setting with which the user chooses the broker's port.
 */
export async function explainUsedPort(
  failure: unknown,
  wanted: WantedPorts,
  portOption = '--port',
): Promise<unknown> {
  if (!(failure instanceof PortInUseError || failure instanceof HttpPortError)) return failure;

  const { port, problem } = failure;
  const isHttp = failure instanceof HttpPortError;
  const failedOption = isHttp ? HTTP_PORT_OPTIONS[failure.server] : portOption;
  const advice = `choose ${isHttp ? 'another port' : failure.alternative} with ${failedOption}`;
  const explain = (text: string): Error => new Error(problem + text, { cause: failure });

  const owner = (await findPortOwner(port)) ?? (isHttp ? findNotedOwner(port) : undefined);
  if (owner !== undefined) {
    const [dataDir = ''] = owner.dataDirs;
    // The owner often has several of the ports, and the next start would fail at the next one.
    const usedPorts = listPorts(readState(dataDir)?.ready);
    const options = Object.entries({
      [portOption]: wanted.port,
      [HTTP_PORT_OPTIONS['schema registry']]: wanted.schemaRegistry?.port,
      [HTTP_PORT_OPTIONS['control interface']]: wanted.control?.port,
    })
      .filter(([option, wantedPort = 0]) => option === failedOption || usedPorts.has(wantedPort))
      .map(([option]) => option);

    const choice = options.length > 1 ? `choose other ports with ${options.join(' and ')}` : advice;
    return explain(
      `, a Blumfeld ${owner.kind}; ${choice}, or stop it: ${formatStopCommand(dataDir)}`,
    );
  }
  if (isHttp) return failure;

  const abandoned = findOwnerWithoutData(port);
  return explain(
    abandoned === undefined
      ? `; stop that one or ${advice}`
      : `, a Blumfeld ${abandoned.kind} whose data directory ${abandoned.dataDirs[0]} is gone; ${advice}, or end process ${abandoned.owner.pid}`,
  );
}

/** Only Kafka's ports have a note of their own. */
const findNotedOwner = (port: number): PortNote | undefined =>
  listNotedBrokers().find(({ ready }) => listPorts(ready).has(port))?.state;

function listPorts(ready: ReadyState | undefined): Set<number> {
  const { bootstrapServers, schemaRegistryUrl, controlUrl } = ready?.addresses ?? {};
  const addresses = [bootstrapServers, schemaRegistryUrl, controlUrl].join();
  return new Set(addresses.match(/(?<=:)\d+(?=[,/]|$)/g)?.map(Number));
}
