/** Dynamic log levels: the lines that are logged, and the levels that clients see. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import type { ResponseChunks, MutableConnection } from '../../src/server/dispatch.ts';
import type { Logger } from '../../src/server/logger.ts';
import { Loggers } from '../../src/broker/loggers.ts';
import { APIS } from '../../src/wire/generated/apis.ts';
import type { ParsedRequestHeader } from '../../src/wire/header.ts';
import { address, NoAnswer, PlainClient } from '../support/plain-client.ts';
import { handlersOf } from '../support/handlers.ts';
import { found } from '../support/voting-cluster.ts';

const BROKER_LOGGER = 8;
const SET = 0;
const DELETE = 1;
const SOCKETS = 'kafka.network.SocketServer';
const CLEANER = 'org.apache.kafka.storage.internals.log.LogCleaner';

function collected(): { readonly lines: string[]; readonly log: Logger } {
  const lines: string[] = [];
  const at = (level: string) => (sentence: string) => void lines.push(`${level} ${sentence}`);
  return { lines, log: { error: at('error'), warn: at('warn'), info: at('info'), debug: at('debug') } };
}

/** Returns the levels of the lines that a logger writes, the most severe first. */
function said(loggers: Loggers, lines: string[], name: Parameters<Loggers['getLogger']>[0]): string {
  const logger = loggers.getLogger(name);
  lines.length = 0;
  for (const level of ['error', 'warn', 'info', 'debug'] as const) logger[level]('x');
  return lines.map((line) => line.split(' ')[0]).join(' ');
}

describe('Loggers', () => {
  for (const [level, expected] of [
    ['FATAL', ''],
    ['ERROR', 'error'],
    ['WARN', 'error warn'],
    ['INFO', 'error warn info'],
    ['DEBUG', 'error warn info debug'],
    ['TRACE', 'error warn info debug'],
  ] as const) {
    it(`write at level ${level}: ${expected === '' ? 'nothing' : expected}`, () => {
      const { lines, log } = collected();
      const loggers = new Loggers(log, 'warn');
      loggers.setLevel('root', level);
      expect(said(loggers, lines, SOCKETS)).to.equal(expected);
    });
  }

  it('inherit the level of their nearest ancestor', () => {
    const { lines, log } = collected();
    const loggers = new Loggers(log, 'warn');
    loggers.setLevel('org.apache.kafka', 'INFO');
    expect([said(loggers, lines, CLEANER), said(loggers, lines, SOCKETS)]).to.deep.equal(['error warn info', 'error warn']);
    loggers.setLevel(CLEANER, 'ERROR');
    expect([said(loggers, lines, CLEANER), loggers.levels().get(CLEANER)]).to.deep.equal(['error', 'ERROR']);
    loggers.setLevel(CLEANER, null);
    expect(said(loggers, lines, CLEANER)).to.equal('error warn info');
  });

  it('have the same names as in Kafka, and each controls its part of the broker', () => {
    const { lines, log } = collected();
    const loggers = new Loggers(log, 'warn');
    for (const [name, part] of [
      ['kafka.server.KafkaApis', SOCKETS],
      ['kafka.log.LogCleaner', CLEANER],
      ['kafka.server.ControllerServer', 'kafka.server.BrokerServer'],
      [`${CLEANER}$CleanerThread`, CLEANER],
      ['state.change.logger', 'org.apache.kafka.storage.internals.log.LogManager'],
      ['org.apache.kafka.controller', 'org.apache.kafka.server.DefaultAutoTopicCreationManager'],
    ] as const) {
      loggers.setLevel(name, 'DEBUG');
      expect([loggers.levels().get(name), said(loggers, lines, part)]).to.deep.equal(['DEBUG', 'error warn info debug']);
      loggers.setLevel(name, 'ERROR');
      expect(said(loggers, lines, part)).to.equal('error');
      loggers.setLevel(name, null);
      expect([loggers.levels().get(name), said(loggers, lines, part)]).to.deep.equal(['WARN', 'error warn']);
    }
  });

  it('keep their level even if they control no part of the broker', () => {
    const loggers = new Loggers(collected().log, 'warn');
    const name = 'org.apache.kafka.timeline.SnapshotRegistry';
    loggers.setLevel(name, 'TRACE');
    expect([loggers.levels().get(name), loggers.levels().get('org.apache.kafka.timeline')]).to.deep.equal(['TRACE', undefined]);
    expect([...loggers.levels().values()].filter((level) => level !== 'WARN')).to.deep.equal(['TRACE']);
  });

  it('log each answered request if kafka.request.logger is at DEBUG', async () => {
    const { lines, log } = collected();
    const loggers = new Loggers(log, 'debug');
    const head = {
      servedApi: { api: APIS.metadata },
      apiVersion: 12,
      correlationId: 7,
      clientId: 'c',
    } as unknown as ParsedRequestHeader;
    const connection = { remoteHost: '127.0.0.1' } as MutableConnection;
    const answers: ResponseChunks[] = [[Buffer.alloc(3)], undefined];
    const ask = loggers.logRequests(() => Promise.resolve(answers.shift()), { monotonic: () => 0 });
    expect(await ask(head, connection)).to.deep.equal([Buffer.alloc(3)]);
    expect(lines).to.deep.equal([]);
    loggers.setLevel('kafka.request.logger', 'TRACE');
    lines.length = 0;
    expect(await ask(head, connection)).to.equal(undefined);
    expect(lines).to.deep.equal(['debug answered Metadata']);
  });

  it('warn of a transaction marker with an old producer epoch, which a former coordinator may send', async () => {
    const { lines, log } = collected();
    await using broker = await Broker.start({ log, topics: { orders: 1 } });
    const ask = handlersOf(broker);
    const transactionalId = 'payments';
    await ask('findCoordinator', 3, { key: transactionalId, keyType: 1 });
    const { producerId, producerEpoch } = await found(async () => {
      const answer = await ask('initProducerId', 2, { transactionalId, transactionTimeoutMs: 60_000 });
      return answer.errorCode === 0 && answer;
    });
    const producer = { v3AndBelowProducerId: producerId, v3AndBelowProducerEpoch: producerEpoch };
    const v3AndBelowTopics = [{ name: 'orders', partitions: [0] }];
    await ask('addPartitionsToTxn', 3, { v3AndBelowTransactionalId: transactionalId, ...producer, v3AndBelowTopics });
    const topics = [{ name: 'orders', partitionIndexes: [0] }];
    const ofSuccessor = { producerId, producerEpoch: producerEpoch + 1, transactionResult: false, coordinatorEpoch: 1, topics };
    await ask('writeTxnMarkers', 1, { markers: [ofSuccessor] });
    await ask('endTxn', 3, { transactionalId, producerId, producerEpoch, committed: false });
    expect(await found(() => lines.find((line) => line.includes('marker')))).to.equal(
      'warn orders-0 refuses the transaction marker of payments: INVALID_PRODUCER_EPOCH',
    );
  });

  it('change immediately when clients change their level', async () => {
    const { lines, log } = collected();
    await using broker = await Broker.start({ port: 0, log, logLevel: 'warn' });
    const ask = handlersOf(broker);
    const change = async (
      configOperation: number,
      value: string | null,
      validateOnly = false,
      name = SOCKETS,
    ): Promise<unknown> => {
      const configs = [{ name, configOperation, value }];
      const resources = [{ resourceType: BROKER_LOGGER, resourceName: '1', configs }];
      return (await ask('incrementalAlterConfigs', 1, { resources, validateOnly })).responses[0]?.errorCode;
    };
    const level = async (): Promise<unknown> => {
      const resources = [{ resourceType: BROKER_LOGGER, resourceName: '1', configurationKeys: [SOCKETS] }];
      return (await ask('describeConfigs', 4, { resources })).results[0]?.configs.map(({ value }) => value);
    };
    /** Returns the log line for one request, if kafka.request.logger is at DEBUG. */
    const answered = async (): Promise<readonly string[]> => {
      lines.length = 0;
      const client = new PlainClient(address(broker.bootstrapServers));
      await client.call('metadata', { topics: [] }, 12, 'test');
      client.close();
      return lines.filter((line) => line.includes('answered'));
    };
    /** Returns whether the broker logs that it closes a connection because of an invalid request. */
    const tells = async (): Promise<boolean> => {
      lines.length = 0;
      const [host = '', port] = broker.bootstrapServers.split(':');
      const client = new PlainClient({ host, port: Number(port) });
      const refused = await client.call('metadata', { topics: [] }, 99, 'test').catch((error: unknown) => error);
      client.close();
      expect(refused).to.be.instanceOf(NoAnswer);
      return lines.some((line) => line.startsWith('info closing a connection'));
    };
    expect([await level(), await tells()]).to.deep.equal([['WARN'], false]);
    expect(await answered()).to.deep.equal([]);
    expect(await change(SET, 'DEBUG', false, 'kafka.request.logger')).to.equal(0);
    expect(await answered()).to.deep.equal(['debug answered Metadata']);
    expect([await change(SET, 'INFO', true), await level()]).to.deep.equal([0, ['WARN']]);
    expect([await change(SET, 'INFO'), await level(), await tells()]).to.deep.equal([0, ['INFO'], true]);
    expect([await change(DELETE, null), await level(), await tells()]).to.deep.equal([0, ['WARN'], false]);
  });
});
