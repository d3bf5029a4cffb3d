import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { runCommand } from '../support/child-broker.ts';
import type { Churned } from '../support/churn.ts';

describe('a broker whose topics, groups, transactional ids, clients and users come and go', function () {
  this.timeout(180_000);

  it('retains no more after many rounds than after two', async () => {
    const program = runCommand([], {}, undefined, [], fileURLToPath(new URL('../support/churn.js', import.meta.url)));
    const { code, stdout, stderr } = await program.ended;
    expect(code, stderr).to.equal(0);
    const { early, late, things } = JSON.parse(stdout) as Churned;
    // Client ids are part of member ids, of which the broker remembers the last 1,000.
    expect(
      late.names.filter((name) => /(?<!CLIENT)-[0-4]-\d+$/.test(name)),
      'names of earlier rounds',
    ).to.deep.equal([]);
    expect(late.objects - early.objects, 'more objects').to.be.below(things);
    expect(late.bufferBytes - early.bufferBytes, 'more bytes in buffers').to.be.below(1024 * 1024);
  });
});
