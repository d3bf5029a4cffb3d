/**
 * A client that sends arbitrary messages to a listener, either at once or in parts. It can also use TLS, and then damages some of
 * the encrypted bytes.
 */
import { connect, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { connect as connectSecured } from 'node:tls';
import type { CertificateWithKey } from '../../src/security/auto/certificates.ts';
import type { SeededRandom } from '../../test/sim/seeded-random.ts';
import { mutated } from './grammar.ts';

/** How long to wait for a response. After the first timeout on a connection, later ones are shorter. */
const PATIENCE_MS = 400;
const SHORT_PATIENCE_MS = 20;
/** How many times a TLS client sends data during the handshake and shortly afterwards. Any of these writes can be damaged. */
const FLIGHTS = 6;

export class Stranger {
  /** The bytes that were sent over the network. */
  readonly sent: Buffer[] = [];
  readonly #stream: Duplex;
  #heard: Buffer[] = [];
  #isOver = false;
  #isSilent = false;
  #wake: () => void = () => undefined;

  private constructor(open: (sent: Buffer[]) => Duplex) {
    this.#stream = open(this.sent);
    this.#stream.on('data', (chunk: Buffer) => {
      this.#heard.push(chunk);
      this.#wake();
    });
    this.#stream.on('error', () => undefined);
    this.#stream.on('close', () => {
      this.#isOver = true;
      this.#wake();
    });
  }

  static plain(port: number): Stranger {
    return new Stranger((sent) => new Line(port, (bytes) => bytes, sent));
  }

  /**
   * Opens a TLS connection. For every second client, one write during the handshake is damaged. With TLS 1.2, this can be the
   * message with the client certificate.
   */
  static secured(port: number, random: SeededRandom, { certificate, key }: CertificateWithKey): Stranger {
    let left = random.oneIn(2) ? random.below(FLIGHTS) : -1;
    const damage = (bytes: Buffer): Buffer => (left-- === 0 ? mutated(bytes, random) : bytes);
    const shown = random.oneIn(2) ? { cert: certificate, key } : {};
    const maxVersion = random.oneIn(2) ? 'TLSv1.2' : 'TLSv1.3';
    return new Stranger((sent) =>
      connectSecured({ socket: new Line(port, damage, sent), rejectUnauthorized: false, maxVersion, ...shown }),
    );
  }

  /** Sends the bytes. Returns the next response, which is empty after a timeout or if the connection is closed. */
  async exchange(bytes: Buffer, random: SeededRandom): Promise<Buffer> {
    if (this.#isOver) return Buffer.alloc(0);
    const at = random.oneIn(4) ? random.below(bytes.length + 1) : 0;
    this.#heard = [];
    const answered = new Promise<void>((resolve) => {
      const giveUp = (): void => {
        this.#isSilent = true;
        resolve();
      };
      const timer = setTimeout(giveUp, this.#isSilent ? SHORT_PATIENCE_MS : PATIENCE_MS);
      this.#wake = () => {
        clearTimeout(timer);
        this.#isSilent = false;
        resolve();
      };
    });
    for (const piece of [bytes.subarray(0, at), bytes.subarray(at)]) if (piece.length > 0) this.#stream.write(piece);
    await answered;
    return Buffer.concat(this.#heard);
  }

  close(): void {
    this.#stream.destroy();
  }
}

/** A connection that changes some of the bytes that it sends. */
class Line extends Duplex {
  readonly #socket: Socket;
  readonly #change: (bytes: Buffer) => Buffer;
  readonly #sent: Buffer[];

  constructor(port: number, change: (bytes: Buffer) => Buffer, sent: Buffer[]) {
    super();
    this.#change = change;
    this.#sent = sent;
    this.#socket = connect({ host: '127.0.0.1', port, noDelay: true });
    this.#socket.on('data', (chunk) => void this.push(chunk));
    this.#socket.on('error', () => undefined);
    this.#socket.on('close', () => this.destroy());
  }

  override _read(): void {}

  override _write(chunk: Buffer, _: BufferEncoding, done: () => void): void {
    const bytes = this.#change(chunk);
    this.#sent.push(bytes);
    this.#socket.write(bytes);
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#socket.destroy();
    done(error);
  }
}
