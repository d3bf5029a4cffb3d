import { once } from 'node:events';
import { request } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { expect } from 'chai';
import { describeNonKafkaPeer } from '../../src/server/closed-clients.ts';

const ignore = (): undefined => undefined;

describe('A client with another protocol', () => {
  let server: Server;

  beforeEach(async () => {
    server = createServer();
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
  });

  afterEach(() => void server.close());

  /** Returns the first bytes that the client created by `start` sends. */
  async function firstBytes(start: (port: number) => { on(event: 'error', listener: () => void): unknown }): Promise<Buffer> {
    const arrived = once(server, 'connection') as Promise<[Socket]>;
    start((server.address() as AddressInfo).port).on('error', ignore);
    const [socket] = await arrived;
    socket.on('error', ignore);
    const [bytes] = (await once(socket, 'data')) as [Buffer];
    socket.destroy();
    return bytes;
  }

  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    it(`is recognised as a TLS client by the first bytes of ${maxVersion}`, async () => {
      const bytes = await firstBytes((port) => connectTls({ port, host: '127.0.0.1', maxVersion }));
      expect(describeNonKafkaPeer(bytes.readInt32BE(0))).to.match(/^a TLS client: .*security\.protocol=PLAINTEXT/);
    });
  }

  for (const method of ['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'OPTIONS', 'PATCH', 'TRACE', 'CONNECT']) {
    it(`is recognised as an HTTP client by the method ${method}`, async () => {
      const bytes = await firstBytes((port) => request({ port, host: '127.0.0.1', method, path: '/' }).end());
      expect(describeNonKafkaPeer(bytes.readInt32BE(0))).to.match(/^a web browser or .*HTTP/);
    });
  }

  it('is recognised as an HTTP client by the preface of HTTP/2', async () => {
    const bytes = await firstBytes((port) => connectHttp2(`http://127.0.0.1:${port}`));
    expect(bytes.toString('latin1', 0, 14)).to.equal('PRI * HTTP/2.0');
    expect(describeNonKafkaPeer(bytes.readInt32BE(0))).to.match(/^a web browser or .*HTTP/);
  });

  it('is recognised as a load balancer by a PROXY protocol header, or as an SSH client by its version string', async () => {
    const said = async (text: string) => {
      const bytes = await firstBytes((port) => {
        const socket = connect(port, '127.0.0.1');
        socket.write(text, 'latin1');
        return socket;
      });
      return describeNonKafkaPeer(bytes.readInt32BE(0));
    };
    expect(await said('PROXY TCP4 10.0.0.1 10.0.0.2 5000 9092\r\n')).to.match(/^a load balancer/);
    expect(await said('\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c')).to.match(/^a load balancer/);
    expect(await said('SSH-2.0-OpenSSH_9.6\r\n')).to.match(/^an SSH client/);
  });

  it('is not recognised if the bytes are a valid request size, or merely similar', () => {
    for (const size of [0, 1, 14, 100 * 1024 * 1024, 2 ** 31 - 1, -1, Buffer.from('get ').readInt32BE(0)])
      expect(describeNonKafkaPeer(size), `${size}`).to.equal(undefined);
    expect(describeNonKafkaPeer(0x16_03_09_00), 'no version of TLS').to.equal(undefined);
  });
});
