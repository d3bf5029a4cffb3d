/** Mocks replace the resolver and the sockets of the system, so these tests reach nothing if the check is broken. */
import { spawnSync } from 'node:child_process';
import { expect } from 'chai';
import { urlOfModule } from './support/locations.ts';

const PREAMBLE = `
  import dns from 'node:dns';
  import net from 'node:net';
  dns.lookup = dns.promises.lookup = () => console.log('passed on');
  net.Socket.prototype.connect = function () {
    console.log('passed on');
    return this;
  };
  await import('${urlOfModule('test/support/only-this-machine.ts')}');
  const { lookup } = await import('node:dns/promises');
  const ignore = () => undefined;
  process.on('uncaughtException', (error) => console.log(error.message));`;

const run = (statements: string): string =>
  spawnSync(process.execPath, ['--input-type=module', '--eval', PREAMBLE + statements], { encoding: 'utf8' }).stdout;

describe('a test', () => {
  for (const [statement, attempt] of [
    ["lookup('broker.invalid').catch(ignore)", 'resolve broker.invalid'],
    ["dns.lookup('broker', ignore)", 'resolve broker'],
    ["net.connect(1, '198.51.100.1').on('error', ignore)", 'connect to 198.51.100.1'],
    ["new net.Socket().on('error', ignore).connect({ host: '2001:db8::1', port: 1 })", 'connect to 2001:db8::1'],
    ["net.connect('/var/run/docker.sock').on('error', ignore)", 'connect to /var/run/docker.sock'],
  ] as const) {
    it(`fails if it tries to ${attempt}, although it handles the error`, () => {
      expect(run(statement)).to.include(`A test has tried to ${attempt}.`).and.not.include('passed on');
    });
  }

  it('fails if its own resolver returns the address of another machine', () => {
    const output = run(`
      const socket = net.connect(1, 'broker').on('error', ignore);
      socket.emit('lookup', null, '198.51.100.1');
      console.log('destroyed:', socket.destroyed);`);
    expect(output).to.include('tried to connect to 198.51.100.1').and.include('destroyed: true');
  });

  it('may use the addresses of this machine, and names that no name server gets', () => {
    const output = run(`
      for (const host of ['127.0.0.2', '::1', '::ffff:127.0.0.1', '0.0.0.0']) net.connect(1, host);
      for (const host of ['localhost', 'broker..invalid', '198.51.100.1']) lookup(host);`);
    expect(output).to.equal('passed on\n'.repeat(7));
  });
});
