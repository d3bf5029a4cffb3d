/** `blumfeld cluster --controllers 3`. */
import assert from 'node:assert/strict';
import type { ControllerList } from '../../src/control/operations/brokers.ts';
import { runCommand } from '../support/child-broker.ts';
import { controlOf } from '../support/control.ts';

describe('blumfeld cluster with three controllers', function () {
  this.timeout(120_000);

  it('continues without the active controller, and says when no majority runs', async () => {
    const counts = ['--brokers', '1', '--controllers', '3'];
    const child = runCommand(['cluster', ...counts, '--port', '0', '--control', '0', '--temporary', '--topic', 'orders:1']);
    try {
      const line = await child.ready;
      assert.match(line, /^blumfeld is ready on localhost:\d+, controllers on (?:localhost:\d+,){3} data in /);
      const [, controlUrl, controlToken] = / control at (\S+)\/\?token=(\S+)$/.exec(line) ?? [];
      const control = controlOf(() => ({ controlUrl, controlToken }));
      const activeId = async () => (await control.ask<{ nodeId: number }>('GET', 'controllers/active')).nodeId;
      const topics = async () =>
        (await control.ask<{ topics: { name: string }[] }>('GET', 'topics')).topics.map(({ name }) => name);

      const first = await activeId();
      await control.ask('PUT', 'snapshots/start');
      process.kill(Number(new RegExp(`\\b${first} is (\\d+)`).exec(line)?.[1]), 'SIGKILL');
      await control.ask('POST', 'topics', { name: 'payments' });
      const second = await activeId();
      assert.notEqual(second, first);
      await control.ask('POST', 'snapshots/start/restore');
      assert.deepEqual(await topics(), ['orders']);

      for (const id of [100, 101, 102]) await control.ask('POST', `brokers/${id}/stop`, { kill: id === second });
      await control.ask('POST', 'brokers/102/restart', {});
      const { controllers } = await control.ask<ControllerList>('GET', 'controllers');
      assert.deepEqual(
        controllers.map(({ isRunning }) => isRunning),
        [false, false, true],
      );
      assert.equal(
        await control.refused('POST', 'reset'),
        '409 no majority of the 3 controllers runs, so none is active; restart 1 of the controllers 100, 101 first',
      );
      await control.ask('POST', 'brokers/101/restart', {});
      await control.ask('POST', 'topics', { name: 'returns' });
      await control.ask('POST', 'reset');
      assert.deepEqual(await topics(), ['orders']);
    } finally {
      child.process.kill('SIGTERM');
    }
    assert.equal((await child.ended).code, 0);
  });
});
