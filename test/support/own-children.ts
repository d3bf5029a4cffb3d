/**
 * Terminates child processes when this process exits for any reason. Signals need no special handling, because they reach the
 * whole process group.
 */
import type { ChildProcess } from 'node:child_process';

const children = new Set<ChildProcess>();

export function endChildren(): void {
  for (const child of children) child.kill('SIGKILL');
}

process.on('exit', endChildren);

export function endsWithThis<C extends ChildProcess>(child: C): C {
  children.add(child);
  child.once('exit', () => children.delete(child));
  return child;
}
