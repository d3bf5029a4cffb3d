import { execFileSync } from 'node:child_process';
import type { Profiler } from 'node:inspector';
import { expect } from 'chai';
import { findWaits, isReached } from '../../compat/searches/waits.ts';

const CODE = `
const clock = { after: (delayMs, run) => delayMs === 0 && run() };
async function awaited() { await 1; }
async function skipped(isNeeded) { if (isNeeded) await 1; }
async function stuck() { await new Promise(() => {}); await 1; }
async function uncalled() { await 1; }
function resolved() { Promise.resolve().then(() => {}); }
function pending() { new Promise(() => {}).then(() => {}); }
function fired() { clock.after(0, () => {}); }
function unfired() { const run = () => {}; clock.after(1, run); }
for (const run of [awaited, skipped, stuck, resolved, pending, fired, unfired]) run();
`;

/** Coverage would slow down the other tests of this process. */
const MEASUREMENT = `
const session = new (await import('node:inspector/promises')).Session();
session.connect();
await session.post('Profiler.enable');
await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
await (await import('node:vm')).runInThisContext(${JSON.stringify(CODE)}, 'example');
const { result } = await session.post('Profiler.takePreciseCoverage');
console.log(JSON.stringify(result.find(({ url }) => url === 'example').functions));
`;

describe('the reach of a simulation', () => {
  it('counts an await that has begun, and a callback that has run', () => {
    const output = execFileSync(process.execPath, ['--input-type=module', '--eval', MEASUREMENT], { encoding: 'utf8' });
    const functions = JSON.parse(output) as Profiler.FunctionCoverage[];

    expect(findWaits(CODE).map((wait) => [wait.functionName, wait.kind, isReached(wait, functions)])).to.deep.equal([
      ['awaited', 'await', true],
      ['skipped', 'await', false],
      ['stuck', 'await', true],
      ['stuck', 'await', false],
      ['uncalled', 'await', false],
      ['resolved', 'then', true],
      ['pending', 'then', false],
      ['fired', 'timer', true],
      ['unfired', 'timer', false],
    ]);
  });
});
