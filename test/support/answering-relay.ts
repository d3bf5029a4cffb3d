/**
 * Simulates a controller of another kind: answers some requests itself, and forwards all others to a real controller, if there is
 * one.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { FrameReader } from '../../src/wire/frame.ts';
import { type Api, APIS, type ApiName, type ApiTypes } from '../../src/wire/generated/apis.ts';
import { getRequestHeaderVersion } from '../../src/wire/generated/header-versions.ts';
import { readRequestHeader } from '../../src/wire/generated/request-header.ts';
import { encodeResponseFrame } from '../../src/wire/header.ts';
import { Reader } from '../../src/wire/reader.ts';
import { type Address, PlainClient } from './plain-client.ts';

/** The functions that answer requests, by API. If a function returns undefined, the request is forwarded. */
export type Answers = { readonly [N in ApiName]?: (request: ApiTypes[N]['request']) => ApiTypes[N]['responseDraft'] | undefined };

export class AnsweringRelay {
  readonly #server: Server;

  private constructor(server: Server) {
    this.#server = server;
  }

  static async start(answers: Answers, to?: Address, port = 0): Promise<AnsweringRelay> {
    const server = createServer((socket) => {
      const behind = to && new PlainClient(to);
      const reader = new FrameReader(1 << 20, () => true, 1 << 20);
      let before: Promise<unknown> = Promise.resolve();
      socket.on('error', () => undefined);
      socket.on('close', () => behind?.close());
      socket.on('data', (chunk: Buffer) => {
        reader.push(Buffer.from(chunk));
        for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
          const content = Buffer.from(frame);
          before = before
            .then(async () => {
              const answer = own(content, answers) ?? (behind && framed(await behind.exchange(content)));
              if (answer === undefined) throw new Error('no response for this request');
              socket.write(answer);
            })
            .catch(() => socket.destroy());
        }
      });
    });
    server.listen(port, '127.0.0.1');
    await once(server, 'listening');
    return new AnsweringRelay(server);
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Closes the server. The clients must already be disconnected. */
  async stop(): Promise<void> {
    this.#server.close();
    await once(this.#server, 'close');
  }
}

function own(content: Buffer, answers: Answers): Buffer | undefined {
  const [name, api] = BY_KEY.get(content.readInt16BE(0)) ?? [];
  const answer = name && (answers[name] as ((request: unknown) => object | undefined) | undefined);
  if (api === undefined || answer === undefined) return undefined;
  const apiVersion = content.readInt16BE(2);
  const body = new Reader(content);
  const { correlationId } = readRequestHeader(body, getRequestHeaderVersion(api.key, apiVersion));
  const response = answer(api.readRequest(body, apiVersion));
  return response && Buffer.concat(encodeResponseFrame(api, apiVersion, correlationId, response as never) as Buffer[]);
}

const BY_KEY = new Map(Object.entries(APIS).map(([name, api]) => [api.key, [name as ApiName, api as Api]] as const));

function framed(content: Buffer): Buffer {
  const size = Buffer.alloc(4);
  size.writeInt32BE(content.length);
  return Buffer.concat([size, content]);
}
