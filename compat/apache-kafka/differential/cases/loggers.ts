/** Cases for log levels (KIP-412). Log levels apply to the whole broker, so all cases except one only validate their changes. */
import { LOGGER_LEVELS } from '../../../../src/config/logger-levels.ts';
import { listLoggerNames } from '../../../../src/config/logger-names.ts';
import { type Case, many, one } from '../case.ts';
import { BROKER_LOGGER, describe, increment } from './configs.ts';

const SET = 0;
const DELETE = 1;
const APPEND = 2;
const SUBTRACT = 3;
const SOCKETS = 'kafka.network.SocketServer';

/** Apache Kafka creates the loggers of these classes only when it first uses the classes. */
const LATER =
  /\.(?:ClassicGroup|ConfigUtils|Coordinator(?:Executor|Timer)Impl|DelayedProduce|FetchContext\$\w+|FetchMetadata|GroupCoordinatorShard|MultiRecordsSend|OffsetFetchRequest|OffsetMetadataManager|Partition|ProducerAppendInfo|ReplicaFetcherManager|SnapshottableCoordinator|TopicConfigHandler)$/;

/** The loggers to compare. Excludes those that exist only in Apache Kafka's logging configuration. */
const PARTS = listLoggerNames().filter(
  (name) => name === 'root' || name === 'state.change.logger' || (/[A-Z]/.test(name) && !LATER.test(name)),
);

const checked = (name: string, configs: readonly [string, number, string | null][], broker = '1'): Case =>
  one('incrementalAlterConfigs', `a logger: ${name}`, () => increment(broker, configs, true, BROKER_LOGGER));

export const LOGGER_CASES: readonly Case[] = [
  one('describeConfigs', 'every logger of Blumfeld', () => describe(BROKER_LOGGER, '1', [...PARTS])),
  one('describeConfigs', 'of loggers of a number that is too large', () => describe(BROKER_LOGGER, '9999999999')),
  one('describeConfigs', 'of loggers of a broker with zeros', () => describe(BROKER_LOGGER, '+00000000001', ['root'])),
  ...[...LOGGER_LEVELS, 'info', ' INFO', 'OFF', 'ALL', ''].map((level) => checked(`level "${level}"`, [['root', SET, level]])),
  checked('no level', [['root', SET, null]]),
  checked('the level of the root taken away', [['root', DELETE, null]]),
  checked('a level taken away', [[SOCKETS, DELETE, null]]),
  checked('a level taken away that is named and none', [[SOCKETS, DELETE, 'none']]),
  checked('appends', [['root', APPEND, 'INFO']]),
  checked('subtracts', [['root', SUBTRACT, 'INFO']]),
  checked('an operation that is none', [['root', 9, 'INFO']]),
  checked('an operation below zero', [['root', -1, 'INFO']]),
  checked('one that does not exist', [['no.such.logger', SET, 'INFO']]),
  checked('one that does not exist, without level', [['no.such.logger', DELETE, null]]),
  checked('one that does not exist, appended to', [['no.such.logger', APPEND, 'x']]),
  checked('without name', [['', SET, 'INFO']]),
  checked('the root in capitals', [['Root', SET, 'INFO']]),
  checked('twice', [
    ['root', SET, 'INFO'],
    ['root', SET, 'WARN'],
  ]),
  checked('one good and two bad', [
    ['root', SET, 'INFO'],
    [SOCKETS, SET, 'some'],
    ['no.such.logger', SET, 'INFO'],
  ]),
  checked('none at all', []),
  ...['', 'x', '7', '07', '+1', '9999999999'].map((broker) => checked(`of broker "${broker}"`, [['root', SET, 'INFO']], broker)),
  one('alterConfigs', 'a logger', () => ({
    resources: [{ resourceType: BROKER_LOGGER, resourceName: '1', configs: [{ name: 'root', value: 'INFO' }] }],
    validateOnly: true,
  })),
  {
    ...many('incrementalAlterConfigs', 'a logger: set, seen, and taken away', async (x) => {
      for (const [operation, level] of [
        [SET, 'TRACE'],
        [SET, 'FATAL'],
        [DELETE, null],
      ] as const) {
        await x.call('incrementalAlterConfigs', increment('1', [[SOCKETS, operation ?? SET, level]], false, BROKER_LOGGER));
        await x.call('describeConfigs', describe(BROKER_LOGGER, '1', [SOCKETS, 'root']));
      }
    }),
    alone: true,
  },
];
