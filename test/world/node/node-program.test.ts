import { devNull } from 'node:os';
import { expect } from 'chai';
import { runInBackground } from '../../../src/world/node/node-program.ts';

describe('A program beside this process', () => {
  const real = Object.getOwnPropertyDescriptors(process);
  afterEach(() => void Object.defineProperties(process, { kill: real.kill, platform: real.platform }));

  function startUnreachable(platform: NodeJS.Platform) {
    const program = runInBackground(['sh', '-c', 'exit 3'], process.env, devNull, (code) => expect.fail(code));
    Object.defineProperty(process, 'platform', { value: platform });
    process.kill = () => {
      throw Object.assign(new Error('kill EPERM'), { code: 'EPERM' });
    };
    return program;
  }

  it('has not got a signal that macOS answers with EPERM, and reports its status', async () => {
    const program = startUnreachable('darwin');
    expect(program.signal('SIGTERM')).to.equal(undefined);
    expect(await program.exitCodePromise).to.equal(3);
  });

  it('reports EPERM on Linux while it runs, but not for the processes that it leaves', async () => {
    const program = startUnreachable('linux');
    expect(() => program.signal('SIGTERM')).to.throw('EPERM');
    expect(await program.exitCodePromise).to.equal(3);
  });

  it('reports a start that the system refuses at once', async () => {
    const codes: string[] = [];
    const program = runInBackground([`${process.execPath}/program`], process.env, devNull, (code) => void codes.push(code));
    expect([await program.exitCodePromise, codes]).to.deep.equal([126, ['ENOTDIR']]);
  });
});
