/** Every Node.js process loads this file first. It makes Blumfeld and its tests take their branches for macOS. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { declareLibcFunction } from './libc.ts';
import { imposePortRules } from './ports.ts';

const O_NONBLOCK = 0x4;
const O_SHLOCK = 0x10;
const O_EXLOCK = 0x20;
const LOCK_SH = 1;
const LOCK_EX = 2;
const LOCK_NB = 4;

/** Node.js and other people's packages have to find their binaries for Linux. */
function platform(): NodeJS.Platform {
  const { prepareStackTrace, stackTraceLimit }: { prepareStackTrace?: unknown; stackTraceLimit: number } = Error;
  const trace = { stack: '' };
  Object.assign(Error, {
    prepareStackTrace: (_error: Error, [caller]: NodeJS.CallSite[]) => caller?.getFileName() ?? '',
    stackTraceLimit: 1,
  });
  Error.captureStackTrace(trace, platform);
  const isForeign = /^node:|\/node_modules\/(?!blumfeld\/)/.test(trace.stack);
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return isForeign ? 'linux' : 'darwin';
}
Object.defineProperty(process, 'platform', { get: platform });

const { openSync } = fs;
const flock = declareLibcFunction('int flock(int file, int operation)');

/** On macOS, O_SHLOCK and O_EXLOCK take the locks of flock(2). Linux ignores these flags. */
fs.openSync = (path, flags, mode) => {
  if (typeof flags !== 'number' || (flags & (O_SHLOCK | O_EXLOCK)) === 0) return openSync(path, flags, mode);
  const file = openSync(path, flags & ~(O_SHLOCK | O_EXLOCK | O_NONBLOCK), mode);
  const operation = (flags & O_EXLOCK) === 0 ? LOCK_SH : LOCK_EX;
  if (flock(file, (flags & O_NONBLOCK) === 0 ? operation : operation | LOCK_NB) === 0) return file;
  fs.closeSync(file);
  throw Object.assign(new Error(`EAGAIN: resource temporarily unavailable, open '${String(path)}'`), { code: 'EAGAIN' });
};
syncBuiltinESMExports();

imposePortRules();
