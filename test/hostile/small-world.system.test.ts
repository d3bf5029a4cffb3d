/** The hostile tests must not mistake a slow import from the real disk for a hang. */
import { setTimeout } from 'node:timers/promises';
import { expect } from 'chai';
import { within } from './small-world.ts';

describe('the patience of a small world', () => {
  it('waits for work outside the simulation', async () => {
    expect(await within(setTimeout(500, 'loaded'), 'an import')).to.equal('loaded');
  });

  it('names work that never ends', async () => {
    const failure: unknown = await within(new Promise(() => undefined), 'the start', 1).catch((error: unknown) => error);
    expect(String(failure)).to.equal('Hangs: the start hangs');
  });
});
