/** A node of `blumfeld cluster`: runs `blumfeld start`, and stops when the parent process ends. */
import { leaveParent, onParentGone } from '../../world/node-children.ts';
import { START } from '../start/start.ts';

/** Returns the exit code. */
export async function clusterNode(args: readonly string[]): Promise<number> {
  onParentGone(() => void process.emit('SIGTERM'));
  const code = await START.main('start', args);
  leaveParent();
  return code;
}
