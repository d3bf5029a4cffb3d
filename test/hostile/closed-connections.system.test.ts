/** Only open connections count towards the limit of file descriptors. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectSecurely } from 'node:tls';
import { expect } from 'chai';
import { MAIN, runCommand } from '../support/child-broker.ts';
import { needs } from '../support/skips.ts';

const DESCRIPTORS = 128;
const HOST = '127.0.0.1';
/** Version 0 of ApiVersions, with its size. */
const API_VERSIONS = Buffer.from('0000000a0012000000000001ffff', 'hex');

async function isAnswered(socket: Socket, request: Buffer | string): Promise<boolean> {
  let hasData = false;
  socket.on('error', () => undefined);
  socket.once('data', () => {
    hasData = true;
    socket.end();
  });
  socket.write(request);
  await new Promise((resolve) => socket.once('close', resolve));
  return hasData;
}

describe(`a broker with ${DESCRIPTORS} file descriptors`, function () {
  this.timeout(120_000);

  for (const flags of [[], ['--tls', 'auto']])
    it(`answers more connections than that, one after another${flags.length > 0 ? ', with TLS' : ''}`, async function () {
      needs(this, 'ulimit', process.platform !== 'win32');
      const folder = mkdtempSync(join(tmpdir(), 'blumfeld-closed-'));
      const args = ['start', '--host', HOST, '--port', '0', '--control', '0', '--data-dir', folder, ...flags];
      const broker = runCommand(args, {}, undefined, [], MAIN, DESCRIPTORS);
      try {
        const port = await broker.port();
        const controlPort = Number(/https?:\/\/[\w.]+:(\d+)/.exec(await broker.ready)?.[1]);
        const open = (): Socket =>
          flags.length > 0 ? connectSecurely({ host: HOST, port, rejectUnauthorized: false }) : connect(port, HOST);
        for (let count = 0; count < DESCRIPTORS; count++) {
          expect(await isAnswered(open(), API_VERSIONS), `Kafka, connection ${count}`).to.equal(true);
          const page = 'GET /api/health HTTP/1.1\r\nHost: localhost\r\n\r\n';
          expect(await isAnswered(connect(controlPort, HOST), page), `HTTP, connection ${count}`).to.equal(true);
        }
      } finally {
        const exited = once(broker.process, 'exit');
        broker.process.kill('SIGKILL');
        await exited;
        rmSync(folder, { recursive: true });
      }
    });
});
