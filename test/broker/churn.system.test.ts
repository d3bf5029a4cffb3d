import { expect } from 'chai';
import { runCommand } from '../support/child-broker.ts';
import type { Churned } from '../support/churn.ts';
import { pathOfModule } from '../support/locations.ts';

describe('a broker whose topics, groups, transactional ids, clients, users, ACLs, tokens and schemas come and go', function () {
  this.timeout(360_000);

  it('retains no more after four rounds than after two', async () => {
    // In so short a run, the optimizing compiler and the collector's threads cost more CPU time than they save.
    const program = runCommand([], {}, undefined, ['--no-opt', '--single-threaded-gc'], pathOfModule('test/support/churn.ts'));
    const { code, stdout, stderr } = await program.ended;
    expect(code, stderr).to.equal(0);
    const { early, late, things } = JSON.parse(stdout) as Churned;
    expect(late.names, 'names of earlier rounds').to.deep.equal([]);
    const before = new Map(Object.entries(early.objects));
    const grown = Object.entries(late.objects).filter(([kind, count]) => count - (before.get(kind) ?? 0) >= things);
    expect(grown, 'kinds with one more object for each thing').to.deep.equal([]);
    expect(late.bufferBytes - early.bufferBytes, 'more bytes in buffers').to.be.below(1024 * 1024);
  });
});
