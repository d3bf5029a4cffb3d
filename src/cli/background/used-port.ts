/** Completes the error about a port in use with what the command knows: who has it, and the flag. */
import { getErrorMessage, tryOrUndefined } from '../../basics/thrown.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { findFirstOccupant } from './occupant.ts';
import { formatStopCommand } from './selection.ts';
import { getPortNotePath } from './state-file.ts';

const USED_PORT_PATTERN =
  /^(Port (\d+) \([^)]*\) is in use by another process); stop that one or (choose .*)/;

/** Returns other errors unchanged. `portOption` is how the user sets the port. */
export async function explainUsedPort(failure: unknown, portOption = '--port'): Promise<unknown> {
  const [, problem, port = '', choice = ''] =
    USED_PORT_PATTERN.exec(getErrorMessage(failure)) ?? [];
  if (problem === undefined) return failure;

  const advice = `${choice.replace(/ with --port$/, '')} with ${portOption}`;
  const dataDir = tryOrUndefined(() =>
    new NodeFiles().readFile(getPortNotePath(port)).toString().slice(0, -1),
  );
  // The note may be that of a killed process.
  const occupant = dataDir ? await findFirstOccupant([dataDir]).catch(() => undefined) : undefined;
  const addresses = occupant?.state?.ready?.addresses.bootstrapServers.split(',') ?? [];

  const message =
    occupant !== undefined && addresses.some((address) => address.endsWith(`:${port}`))
      ? `${problem}, a Blumfeld ${occupant.state?.kind}; ${advice}, or stop it: ${formatStopCommand(occupant.dataDir)}`
      : `${problem}; stop that one or ${advice}`;
  return new Error(message, { cause: failure });
}
