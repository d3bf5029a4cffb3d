/**
 * Lets the client library's producer work with releases from 2.1 on. The library lacks the early versions of some
 * requests, which therefore use the broker's own codecs.
 */
import { callbackify, promisify } from 'node:util';
import { type Base, kGetApi, kListApis, NetworkError, protocolAPIsById, ResponseError } from '@platformatic/kafka';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { APIS } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { messageOf } from '../../wire/thrown.ts';

interface Substitute {
  readonly api: 'metadata' | 'initProducerId';
  /** The first version from which on the library's own request works. */
  readonly until: number;
  /** `args` are those of the library's function. */
  ask(client: KafkaClient, args: readonly unknown[]): Promise<readonly [response: object, errorCodes: readonly number[]]>;
}

const SUBSTITUTES: Readonly<Record<string, Substitute>> = {
  Metadata: {
    api: 'metadata',
    // Brokers cannot read version 11 as the library writes it.
    until: 12,
    async ask(client, [names]) {
      const topics = (names as readonly string[]).map((name) => ({ name }));
      const response = await client.any('metadata', { topics, allowAutoTopicCreation: false });
      return [response, response.topics.map(({ errorCode }) => errorCode)];
    },
  },
  InitProducerId: {
    api: 'initProducerId',
    until: 3,
    async ask(client) {
      const response = await client.any('initProducerId', {
        transactionalId: null,
        transactionTimeoutMs: client.config.timeoutMs,
      });
      return [response, [response.errorCode]];
    },
  },
};

export function addOlderRequests(library: Pick<Base, typeof kGetApi | typeof kListApis>, client: KafkaClient): void {
  const ownApi = promisify(library[kGetApi].bind(library));
  library[kListApis] = callbackify(async () => {
    const ranges = await client.versions().catch(failRetriably);
    return [...ranges].map(([apiKey, range]) => ({ ...range, apiKey, name: protocolAPIsById[apiKey] ?? '' }));
  });
  library[kGetApi] = callbackify(async (name: string) => {
    const substitute = SUBSTITUTES[name];
    if (substitute === undefined || (await client.takes(substitute.api, substitute.until).catch(failRetriably)))
      return ownApi(name);
    return callbackify((_connection: unknown, ...args: unknown[]) => send(substitute, client, args));
  }) as Base[typeof kGetApi];
}

async function send({ api, ask }: Substitute, client: KafkaClient, args: readonly unknown[]): Promise<object> {
  const [response, errorCodes] = await ask(client, args).catch(failRetriably);
  const index = errorCodes.findIndex((code) => code !== ErrorCode.NONE);
  const code = errorCodes[index];
  if (code !== undefined) throw new ResponseError(APIS[api].key, 0, { [`/topics/${index}`]: [code, null] }, response);
  return response;
}

/** The library decides by the type of an error whether it tries again. */
function failRetriably(error: unknown): never {
  throw new NetworkError(messageOf(error));
}
