/** A node of `blumfeld cluster`: runs `blumfeld start`, and stops when the parent process ends. */
import { disconnectFromParent, onParentDisconnect } from '../../world/node/node-children.ts';
import { START_COMMAND } from '../start/start.ts';

/** Returns the exit code. */
export async function runClusterNode(args: readonly string[]): Promise<number> {
  onParentDisconnect(() => void process.emit('SIGTERM'));
  const exitCode = await START_COMMAND.main('start', args);
  disconnectFromParent();
  return exitCode;
}
