/** Finds out whether the ports of a broker admit a client, without the broker's own client code. */
import { request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';

/** A listener on `localhost` does not serve this address, so it stands for the one that other machines use. */
export const OUTSIDE_ADDRESS = '127.0.0.2';

export interface Credentials {
  /** `user:password`. */
  readonly auth?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly token?: string;
}

/** Resolves with the status of a GET at `host`, or with 0 if the connection fails. */
export function statusAt(host: string, url: string, path: string, { token, ...login }: Credentials = {}): Promise<number> {
  const { protocol, port } = new URL(url);
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const options = { host, port, path, headers, agent: false, rejectUnauthorized: false, ...login };

  return new Promise((resolve) => {
    (protocol === 'https:' ? requestHttps : requestHttp)(options, (response) => resolve(response.resume().statusCode ?? 0))
      .on('error', () => resolve(0))
      .end();
  });
}

function withLength(bytes: Buffer, lengthBytes: number): Buffer {
  const length = Buffer.alloc(lengthBytes);
  length.writeUIntBE(bytes.length, 0, lengthBytes);
  return Buffer.concat([length, bytes]);
}

const encodeRequest = (apiKey: number, version: number, body: Buffer): Buffer =>
  withLength(Buffer.concat([Buffer.from([0, apiKey, 0, version, 0, 0, 0, 1, 0, 0]), body]), 4);

/** Whether a Kafka listener answers a Metadata request, after a login with PLAIN if the client has a password. */
export async function isAdmittedByListener(
  address: { readonly host: string; readonly port: number },
  usesTls: boolean,
  { auth, cert, key }: Credentials,
): Promise<boolean> {
  const requests = [encodeRequest(3, 1, Buffer.alloc(4))];
  if (auth !== undefined) {
    const handshake = encodeRequest(17, 1, withLength(Buffer.from('PLAIN'), 2));
    requests.unshift(handshake, encodeRequest(36, 0, withLength(Buffer.from(`\0${auth.replace(':', '\0')}`), 4)));
  }

  const socket = usesTls ? connectTls({ ...address, cert, key, rejectUnauthorized: false }) : connect(address);
  return new Promise<boolean>((resolve) => {
    let received = Buffer.alloc(0);
    const sendNext = (): void => {
      const request = requests.shift();
      received = Buffer.alloc(0);
      if (request === undefined) resolve(true);
      else socket.write(request);
    };

    socket.on('error', () => resolve(false)).on('close', () => resolve(false));
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      if (received.length >= 4 && received.length === 4 + received.readInt32BE(0)) sendNext();
    });
    sendNext();
  }).finally(() => socket.destroy());
}
