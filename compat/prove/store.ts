/** A database over HTTP for `--dependency`, and the flags of the programs that call it or are called. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

export const CALLER_FLAGS = [
  '--caller',
  'for n in $(seq 60); do curl --fail -s -o /dev/null -d "{\\"id\\":$n}" localhost:$BLUMFELD_INSTANCE_PORT && echo $n; done',
];

export interface Store {
  readonly flags: readonly string[];
  stop(): void;
}

/** The path is a row. POST adds it, and PUT adds it unless it is there. GET lists the rows that begin with the path. */
export async function startStore(): Promise<Store> {
  let rows: string[] = [];
  const server = createServer(({ method, url = '' }, response) => {
    if (method === 'DELETE') rows = [];
    if (method === 'POST' || (method === 'PUT' && !rows.includes(url))) {
      rows.push(url);
      response.statusCode = 201;
    }
    response.end(method === 'GET' ? rows.filter((row) => row.startsWith(url)).join('\n') : '');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  return {
    flags: [
      ...['--dependency', `STORE_URL=http://127.0.0.1:${(server.address() as AddressInfo).port}`],
      ...['--between', 'curl -fsS -X DELETE $STORE_URL', '--check', 'curl -fsS $STORE_URL/orders/'],
    ],
    stop: () => void server.close(),
  };
}
