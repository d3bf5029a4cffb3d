/** Mocha loads this file. It reports the arguments of each process that a test starts. */
import childProcess, { type ChildProcess } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const children: Pick<ChildProcess, 'spawnargs'>[] = [];

// Node.js publishes a process before it has its arguments, and only if the start is asynchronous.
subscribe('child_process', (message) => children.push((message as { process: ChildProcess }).process));
for (const name of ['spawnSync', 'execFileSync'] as const) {
  const start = childProcess[name] as (...args: unknown[]) => unknown;
  Reflect.set(childProcess, name, (...args: unknown[]) => {
    children.push({ spawnargs: args.flat().filter((word) => typeof word === 'string') });
    return start(...args);
  });
}
syncBuiltinESMExports();

const report = process.env['RELEASED_PROCESSES'] ?? '';
process.on('exit', () => writeFileSync(report, JSON.stringify(children.map(({ spawnargs }) => spawnargs))));
