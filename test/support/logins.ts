import type { ClientConfig } from '../../src/client/kafka-client.ts';

/** The user name and the password that a client would send with PLAIN. */
export function plainLoginOf({ login }: ClientConfig) {
  const answerTo = login?.createResponder('localhost');
  if (typeof answerTo !== 'function') return undefined;
  const [, username, password] = String(answerTo(Buffer.alloc(0))).split('\0');
  return { mechanism: login?.mechanism, username, password };
}
