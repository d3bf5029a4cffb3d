import { EventEmitter, once } from 'node:events';
import { connect as connectPlain, type Socket } from 'node:net';
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls';
import { expect } from 'chai';
import { createCertificate, type CertificateWithKey } from '../../../src/security/auto/certificates.ts';
import type { FileRange, OpenFile } from '../../../src/world/files.ts';
import type { Connection, ListeningSocket, Network, TlsServerTerms } from '../../../src/world/network.ts';
import { NodeNetwork } from '../../../src/world/node/node-network.ts';
import { InterNodeTrafficTracker } from '../../../src/world/inter-node-traffic.ts';
import { KillableWorld } from '../../../src/world/killable-world.ts';
import { NodeClock } from '../../../src/world/node/node-clock.ts';
import { NodeFiles } from '../../../src/world/node/node-files.ts';
import { NodeRandom } from '../../../src/world/node/node-random.ts';
import { explainHandshakeError } from '../../../src/world/node/node-tls-peer.ts';
import { getSecureContext } from '../../../src/world/node/node-tls.ts';
import { loadTlsOptions } from '../../../src/security/tls-configs.ts';
import { createBrokerConfigs } from '../../support/security.ts';

const DAY_MS = 24 * 60 * 60 * 1000;
const times = { notBeforeMs: Date.now() - DAY_MS, notAfterMs: Date.now() + DAY_MS };
const authority = createCertificate({ subject: [{ CN: 'CA' }], isAuthority: true, ...times });
const server = createCertificate({ subject: [{ CN: 'broker' }], hosts: ['localhost', '127.0.0.1'], issuer: authority, ...times });
const client = createCertificate({ subject: [{ CN: 'alice' }], issuer: authority, ...times });

const termsWith = (more: Partial<TlsServerTerms> = {}): TlsServerTerms => ({
  identities: [{ certificates: server.certificate, key: server.key }],
  trusted: [authority.certificate],
  protocols: ['TLSv1.2', 'TLSv1.3'],
  ciphers: undefined,
  clientAuth: 'none',
  ...more,
});

const shown = ({ certificate, key }: CertificateWithKey): ConnectionOptions => ({ cert: certificate, key });

describe('NodeNetwork with TLS', () => {
  let listening: ListeningSocket;
  let sockets: Socket[] = [];
  let accepted: Connection[] = [];
  const failures: (string | undefined)[] = [];
  let failed: (() => void) | undefined;

  /** Echoes all data. */
  async function listen(terms: { terms: TlsServerTerms }, network: Network = new NodeNetwork()): Promise<void> {
    const tls = {
      get terms() {
        return terms.terms;
      },
      failed: (_: Connection, reason: string | undefined) => {
        failures.push(reason);
        failed?.();
      },
    };
    const accept = (connection: Connection): void => {
      accepted.push(connection);
      connection.start({
        data: (chunk) => void connection.write([Buffer.from(chunk)]),
        drain: () => undefined,
        closed: () => undefined,
      });
    };
    listening = await network.listen('127.0.0.1', 0, accept, tls);
  }

  async function call(options: ConnectionOptions = {}): Promise<TLSSocket> {
    const socket = connect({
      port: listening.port,
      host: '127.0.0.1',
      ca: authority.certificate,
      servername: 'localhost',
      ...options,
    });
    sockets.push(socket);
    await once(socket, 'secureConnect');
    return socket;
  }

  async function echoed(socket: Socket, text = 'hello'): Promise<string> {
    const answer = once(socket, 'data') as Promise<[Buffer]>;
    socket.write(text);
    return (await answer)[0].toString();
  }

  const failure = (): Promise<void> => new Promise((resolve) => (failed = resolve));

  afterEach(async () => {
    for (const socket of sockets) socket.destroy();
    for (const connection of accepted) connection.destroy();
    [sockets, accepted] = [[], []];
    failures.length = 0;
    await listening.close();
  });

  it("reports the client's certificate and the host name that the client requested", async () => {
    await listen({ terms: termsWith({ clientAuth: 'requested' }) });
    expect(await echoed(await call())).to.equal('hello');
    expect(accepted[0]?.tlsPeer).to.deep.equal({ certificates: [], serverName: 'localhost' });
    expect(await echoed(await call({ ...shown(client), servername: '' }))).to.equal('hello');
    const { certificates, serverName } = accepted[1]?.tlsPeer ?? {};
    expect(certificates?.[0]?.toString('base64')).to.equal(client.certificate.replaceAll(/-----.*-----|\n/g, ''));
    expect(serverName).to.equal(undefined);
  });

  it("reports the client's certificate to a node that can be killed", async () => {
    const threads = { start: () => expect.fail('no thread is needed') };
    const world = {
      clock: new NodeClock(),
      files: new NodeFiles(),
      network: new NodeNetwork(),
      random: new NodeRandom(),
      threads,
    };
    await listen(
      { terms: termsWith({ clientAuth: 'required' }) },
      new KillableWorld(world, new InterNodeTrafficTracker()).network,
    );

    await echoed(await call(shown(client)));

    expect(accepted[0]?.tlsPeer?.serverName).to.equal('localhost');
    expect(accepted[0]?.tlsPeer?.certificates[0]?.includes('alice')).to.equal(true);
  });

  it('keeps the order of chunks that are written at once, and reports once when they are sent', async () => {
    await listen({ terms: termsWith() });
    const socket = await call();
    await echoed(socket);
    const [connection] = accepted;
    if (connection === undefined) throw new Error('no connection');
    const sizes = [1, 20, 9000, 700_000, 3, 20_000, 300_000, 5];
    const sent = sizes.map((size, index) => Buffer.alloc(size, `${index} `));
    const taken: number[] = [];
    const results = sent.map((chunk, index) => connection.write([chunk], () => taken.push(index)));
    expect(results.at(-1)).to.equal(false);
    const whole = Buffer.concat(sent);
    const received: Buffer[] = [];
    for (let left = whole.length; left > 0;) {
      const [chunk] = (await once(socket, 'data')) as [Buffer];
      received.push(chunk);
      left -= chunk.length;
    }
    expect(Buffer.concat(received).equals(whole)).to.equal(true);
    expect(taken).to.deep.equal(sizes.map((_, index) => index));
  });

  it('keeps the order of buffers and file ranges, both from memory and from the disk', async () => {
    await listen({ terms: termsWith() });
    const socket = await call();
    await echoed(socket);
    const content = Buffer.from(Array.from({ length: 400_000 }, (_, at) => (at * 31 + (at >> 8)) & 0xff));
    const read = (target: Buffer, position: number): number => content.copy(target, 0, position);
    const rangeOf = (position: number, length: number, isCached: boolean): FileRange => {
      const file = { isInMemory: () => isCached, read, readLater: (to: Buffer, at: number) => Promise.resolve(read(to, at)) };
      return { position, length, hold: () => ({ file: file as unknown as OpenFile, giveBack: () => undefined }) };
    };
    const sent: Buffer[] = [];
    const chunks = [0, 1, 5, 163_500, 163_519, 163_520, 163_521, 390_000].flatMap((length, index) => {
      const head = Buffer.alloc(100 + index * 1500, 'h');
      const tail = Buffer.alloc(3, 't');
      sent.push(head, content.subarray(index, index + length), tail, head, content.subarray(index, index + length));
      return [head, rangeOf(index, length, true), tail, head, rangeOf(index, length, false)];
    });
    const whole = Buffer.concat(sent);
    accepted[0]?.write(chunks);
    const received: Buffer[] = [];
    for (let left = whole.length; left > 0;) {
      const [chunk] = (await once(socket, 'data')) as [Buffer];
      received.push(chunk);
      left -= chunk.length;
    }
    expect(Buffer.concat(received).equals(whole)).to.equal(true);
  });

  it('refuses clients without a valid certificate if a certificate is required', async () => {
    await listen({ terms: termsWith({ clientAuth: 'required' }) });
    const expired = { notBeforeMs: times.notBeforeMs - DAY_MS, notAfterMs: times.notBeforeMs };
    const cases: [ConnectionOptions, RegExp, RegExp][] = [
      [{}, /no certificate/, /alert certificate required/],
      [{ maxVersion: 'TLSv1.2' }, /no certificate/, /alert handshake failure/],
      [shown(createCertificate({ subject: [{ CN: 'alice' }], ...times })), /self-signed/, /alert certificate unknown/],
      [
        shown(createCertificate({ subject: [{ CN: 'alice' }], issuer: authority, ...expired })),
        /expired/,
        /alert certificate unknown/,
      ],
    ];
    for (const [options, reason, told] of cases) {
      const failing = failure();
      const socket = connect({ port: listening.port, ca: authority.certificate, servername: 'localhost', ...options });
      let shownError = '';
      socket.on('error', (error: Error) => void (shownError = error.message));
      const closing = new Promise((resolve) => socket.once('close', resolve));
      socket.resume();
      await Promise.all([failing, closing]);
      expect(failures.pop()).to.match(reason);
      expect(shownError).to.match(told);
    }
    expect(await echoed(await call(shown(client)))).to.equal('hello');
  });

  it('uses new certificates for new connections', async () => {
    const current = { terms: termsWith() };
    await listen(current);
    const before = await call();
    const renewed = createCertificate({ subject: [{ CN: 'renewed' }], hosts: ['localhost'], issuer: authority, ...times });
    current.terms = termsWith({ identities: [{ certificates: renewed.certificate, key: renewed.key }] });
    expect((await call()).getPeerCertificate().subject.CN).to.equal('renewed');
    expect(before.getPeerCertificate().subject.CN).to.equal('broker');
    expect(await echoed(before)).to.equal('hello');
  });

  it('reports a client that does not use TLS, and sends it an alert', async () => {
    await listen({ terms: termsWith() });
    const failing = failure();
    const socket = connectPlain(listening.port, '127.0.0.1');
    sockets.push(socket);
    const closing = new Promise((resolve) => socket.once('close', resolve));
    const answer: Buffer[] = [];
    socket.on('data', (chunk: Buffer) => answer.push(chunk)).write(Buffer.from([0, 0, 0, 24, 0, 18, 0, 4]));
    await Promise.all([failing, closing]);
    expect(failures).to.have.length(1);
    expect(failures[0]).to.include('security.protocol=SSL');
    // As in Apache Kafka, a fatal internal_error tells clients that the listener needs TLS.
    expect(Buffer.concat(answer).toString('hex')).to.equal('15030300020250');
  });

  it('offers only the enabled versions', async () => {
    const current = { terms: termsWith({ protocols: ['TLSv1.2'] }) };
    await listen(current);
    expect((await call()).getProtocol()).to.equal('TLSv1.2');

    current.terms = termsWith({ protocols: ['TLSv1.3'] });
    expect(await call({ maxVersion: 'TLSv1.2' }).catch(String)).to.include('alert protocol version');
  });

  it('offers only the enabled cipher suites, in its own order', async () => {
    const suites = ['ECDHE-ECDSA-AES256-GCM-SHA384', 'ECDHE-ECDSA-CHACHA20-POLY1305'];
    await listen({ terms: termsWith({ protocols: ['TLSv1.2'], ciphers: suites.join(':') }) });

    expect((await call({ ciphers: suites.toReversed().join(':') })).getCipher().name).to.equal(suites[0]);
    expect(await call({ ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256' }).catch(String)).to.include('alert handshake failure');
  });

  it('takes no certificate that it would not verify', async () => {
    await listen({ terms: termsWith() });
    await echoed(await call(shown(client)));
    expect(accepted[0]?.tlsPeer?.certificates).to.deep.equal([]);
  });

  it('verifies an optional certificate with TLS 1.2, and insists on a required one', async () => {
    const current = { terms: termsWith({ protocols: ['TLSv1.2'], clientAuth: 'requested' }) };
    await listen(current);
    expect(await echoed(await call())).to.equal('hello');

    const stranger = await call(shown(createCertificate({ subject: [{ CN: 'alice' }], ...times })));
    await once(stranger.resume(), 'close');
    expect(failures.pop()).to.include('self-signed');

    current.terms = { ...current.terms, clientAuth: 'required' };
    expect(await call().catch(String)).to.include('alert handshake failure');
  });

  it('sends pending data before it ends a connection, and reports no failure', async () => {
    await listen({ terms: termsWith() });
    const socket = await call();
    await echoed(socket);

    accepted[0]?.write([Buffer.alloc(500_000)]);
    accepted[0]?.end();
    expect(Buffer.concat((await socket.toArray()) as Buffer[])).to.have.length(500_000);
    expect(failures).to.deep.equal([]);
  });

  it('reports a client that leaves during the handshake, without a reason', async () => {
    await listen({ terms: termsWith() });
    const failing = failure();
    sockets.push(connectPlain(listening.port, '127.0.0.1').end(), connectPlain(listening.port, '127.0.0.1').end('\x16'));
    await failing;

    expect(failures).to.deep.equal([undefined]);
    for (const code of ['ECONNRESET', 'EPIPE'])
      expect(explainHandshakeError(Object.assign(new Error(code), { code }))).to.equal(undefined);
  });

  it('closes a connection that is ended before its handshake', async () => {
    const accept = (connection: Connection): void => connection.end();
    listening = await new NodeNetwork().listen('127.0.0.1', 0, accept, { terms: termsWith(), failed: () => undefined });
    expect(await connectPlain(listening.port, '127.0.0.1').toArray()).to.deep.equal([]);
  });

  it('reports no failed handshake if an established connection breaks', async () => {
    const closed = new EventEmitter();
    const accept = (connection: Connection): void =>
      connection.start({
        data: (chunk) => void connection.write([Buffer.from(chunk)]),
        drain: () => undefined,
        closed: () => void closed.emit('close'),
      });
    listening = await new NodeNetwork().listen('127.0.0.1', 0, accept, {
      terms: termsWith(),
      failed: (_, reason) => void failures.push(reason),
    });
    const socket = connectPlain(listening.port, '127.0.0.1');
    await echoed(await call({ socket }));

    socket.resetAndDestroy();
    await once(closed, 'close');
    expect(failures).to.deep.equal([]);
  });

  it('loads its certificates once, and enables no other version or cipher suite for a weak one', async () => {
    const configs = createBrokerConfigs({
      'ssl.keystore.location': 'test/fixtures/stores/sha1.p12',
      'ssl.keystore.password': 'secret1',
    });
    const { identities } = loadTlsOptions(configs, new NodeFiles());
    const current = { terms: termsWith({ identities, ciphers: 'ECDHE-RSA-AES256-GCM-SHA384' }) };
    const options: ConnectionOptions = { rejectUnauthorized: false, maxVersion: 'TLSv1.2' };
    await listen(current);

    expect(getSecureContext(current.terms)).to.equal(getSecureContext(current.terms));
    expect(await echoed(await call(options))).to.equal('hello');
    expect(await call({ ...options, ciphers: 'ECDHE-RSA-AES128-GCM-SHA256' }).catch(String)).to.include('alert');

    current.terms = termsWith({ identities, ciphers: 'TLS_AES_256_GCM_SHA384' });
    expect(await call(options).catch(String)).to.include('alert');
  });
});
