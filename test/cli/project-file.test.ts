/** What the commands take from `blumfeld.json`, and what a file from a clone cannot do. */
import { symlinkSync } from 'node:fs';
import { Ajv } from 'ajv';
import { expect } from 'chai';
import { CHECK_COMMAND } from '../../src/cli/check/check.ts';
import { parseArguments } from '../../src/cli/framework/arguments.ts';
import type { Command } from '../../src/cli/framework/command.ts';
import { PROJECT_SETTINGS } from '../../src/cli/project/configs.ts';
import { formatProjectJsonSchema } from '../../src/cli/project/format.ts';
import { listInternalTopics } from '../../src/cli/project/internal-topics.ts';
import { climbFolders } from '../../src/cli/project/location.ts';
import { PROVE_COMMAND } from '../../src/cli/prove/prove.ts';
import { RUN_COMMAND } from '../../src/cli/run/run.ts';
import { START_COMMAND } from '../../src/cli/start/start.ts';
import { describeProject } from '../../src/cli/project/description.ts';
import { listOptions, type Project, readFlags } from '../../src/library/description/description.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { needs } from '../support/skips.ts';
import { useProjectFolder } from '../support/project-folder.ts';

const COMMANDS = { start: START_COMMAND, run: RUN_COMMAND, check: CHECK_COMMAND, prove: PROVE_COMMAND };
const FILE = 'repository/app/blumfeld.json';

const FULL = {
  port: 9094,
  dataDir: 'var/kafka',
  brokers: 3,
  topics: { orders: 3, customers: { replicationFactor: 3, configs: { 'cleanup.policy': 'compact, delete' } } },
  schemas: { 'orders-value': '../order.avsc' },
  settings: { 'message.max.bytes': 5_000_000, 'min.insync.replicas': 2, 'log.cleaner.backoff.ms': 100 },
  forContainers: 'kafka:29092',
  schemaRegistry: 8085,
  control: 9085,
};

describe('blumfeld.json', () => {
  const { at, write } = useProjectFolder();
  beforeEach(() => {
    write('repository/.git/config');
    write('repository/order.avsc', '"string"');
    write('repository/app/package.json', '{}');
    write('outside/secret.json', '{}');
  });

  /** Returns what the command takes from a file with this content, each option with its value. */
  function apply(content: object | string, line = 'start') {
    write(FILE, typeof content === 'string' ? content : JSON.stringify(content, undefined, 2));
    const [name, ...words] = line.split(' ') as [keyof typeof COMMANDS, ...string[]];
    const command: Command = COMMANDS[name];
    const machine = { environment: {}, files: new NodeFiles(), warn: () => undefined };
    const flags = readFlags(name, parseArguments(name, command, words).givenFlags, machine);
    const { entries, project } = describeProject(at(FILE), name, flags, machine);

    const format = (value: unknown): string =>
      typeof value === 'object' && value !== null ? Object.values(value).map(format).join(':') : String(value);
    const taken = entries
      .filter(({ origin }) => origin.kind !== 'flag')
      .map(({ option, value }) => `${option} ${format(value)}`.replace(at(''), ''));
    return { taken, project: project as Project };
  }

  describe('gives', () => {
    const ORDERS = 'topics orders:3:-1:';
    const CUSTOMERS = 'topics customers:-1:3:compact,delete';
    const SCHEMA = 'schemas orders-value:/repository/order.avsc';
    const SETTINGS = [
      'settings message.max.bytes:5000000',
      'settings min.insync.replicas:2',
      'settings log.cleaner.backoff.ms:100',
    ];
    const KAFKA = ['brokers 3', ORDERS, CUSTOMERS, SCHEMA, ...SETTINGS];
    const ONE_BROKER = KAFKA.slice(1).map((text) => text.replace('-1:3', '-1:1').replace('replicas:2', 'replicas:1'));
    const PORTS = [
      'port 9094',
      'forContainers kafka:29092',
      'schemaRegistry 8085',
      'control 9085',
      'dataDir /repository/app/var/kafka',
    ];

    const CASES: [content: object, line: string, taken: string[]][] = [
      [FULL, 'start', [...KAFKA, ...PORTS]],
      [FULL, 'start --brokers 1', [...ONE_BROKER, ...PORTS]],
      [FULL, 'run', KAFKA],
      [FULL, 'check', KAFKA],
      [FULL, 'run --testcontainers', []],
      [{ port: 1, control: 2, topics: { a: 1, b: 2 } }, 'start --port 3 --no-control --topic a:5', ['topics b:2:-1:']],
      [{ port: 1 }, 'start --override listeners=PLAINTEXT://localhost:2', []],
      [{ settings: { 'log.retention.ms': 1 } }, 'start --override log.retention.hours=2', []],
      [{ users: { mallory: 'x' } }, 'start --user alice:y', []],
      [
        { control: false, schemaRegistry: true, requests: false, like: null },
        'start',
        ['control false', 'schemaRegistry 0', 'requests false'],
      ],
      [{ forContainers: true, port: 1 }, 'start --write-settings out', ['port 1']],
      [{ brokers: 1 }, 'run', []],
      [{ users: { alice: '@../../outside/secret.json' } }, 'start', ['users alice:@../../outside/secret.json']],
      [{ schemas: { 'a=/etc/a.json': '../order.avsc' } }, 'start', ['schemas a=/etc/a.json:/repository/order.avsc']],
      [{ topics: { a: { seed: '../order.avsc' } } }, 'start', ['topics a:-1:-1::/repository/order.avsc']],
      [{ topics: { a: { seed: '..\\order.avsc' } } }, 'run', ['topics a:-1:-1::/repository/order.avsc']],
      [{ topics: { a: { seed: 'missing.jsonl' } } }, 'check', ['topics a:-1:-1:']],
      [{ topics: { a: { seed: 'missing.jsonl' } } }, 'prove', ['topics a:-1:-1:']],
      [{ worstCase: 0 }, 'check', []],
      [
        { run: { port: 9092, env: ['KAFKA_A', 'KAFKA_B'] }, check: { port: 9093 } },
        'run',
        ['port 9092', 'env KAFKA_A', 'env KAFKA_B'],
      ],
      [
        { run: { port: 9092, env: 'KAFKA_A' }, check: { port: 9093, testOnly: ['t-*'] } },
        'check',
        ['port 9093', 'env KAFKA_A', 'testOnly t-*'],
      ],
      [{ run: { port: 9092, env: 'KAFKA_A' } }, 'prove', []],
      [{ run: { port: 9092, report: 'build/kafka.json' } }, 'run --port 1', ['report /repository/app/build/kafka.json']],
    ];
    for (const [content, line, taken] of CASES) {
      it(`${line} its share of ${JSON.stringify(content).slice(0, 70)}`, () => {
        expect(apply(content, line).taken).to.have.members(taken);
      });
    }

    it('check nothing that the profile of production decides', () => {
      const schemas = { subjects: {} };
      write('repository/app/production.json', JSON.stringify({ brokers: 2, topics: { orders: 1 }, schemas }));
      expect(apply({ ...FULL, like: 'kafka:3.9', check: { like: 'production.json' } }, 'check').taken).to.have.members([
        'like /repository/app/production.json',
        'brokers 2',
        'topics orders:-1:-1:',
        'topics customers:-1:-1:',
        'settings log.cleaner.backoff.ms:100',
      ]);
    });

    it('all digits of a long number, between comments and trailing commas', () => {
      const text = '// Kafka\r\n{ "settings": { /* forever */ "log.retention.ms": 9223372036854775807, }, }';
      expect(apply(`\ufeff${text}`).taken).to.deep.equal(['settings log.retention.ms:9223372036854775807']);
    });
  });

  describe('is refused, with the place, for', () => {
    const CLONE = 'a file that comes with a clone';
    const setting = (name: string, value = 'x') => [{ settings: { [name]: value } }, `3:5: settings.${name}: ${CLONE}`] as const;

    const CASES: (readonly [content: object | string, message: string, line?: string])[] = [
      ['{\n  "port": 1\n  "brokers": 2 }', '3:3: this is not JSON'],
      ['{ "port": 1,\n"port": 2 }', '2:1: port: this name appears twice'],
      [[], '1:1: write an object, not a list'],
      [{ topic: {} }, '2:3: topic: this key is unknown; did you mean topics?'],
      [{ port: 65536 }, '2:3: port: port of blumfeld.json takes a number from 0 to 65535, not 65536'],
      [{ brokers: 0 }, '2:3: brokers: brokers of blumfeld.json takes a whole number from 1 to 99'],
      [{ worstCase: 'nothing' }, '2:3: worstCase: '],
      [{ topics: { a: 0 } }, '3:5: topics.a: partitions of topic a takes a whole number above 0'],
      [{ topics: { a: 2 ** 31 } }, '3:5: topics.a: '],
      [{ topics: { a: { partition: 1 } } }, '4:7: topics.a.partition: topic a has no option partition'],
      [{ topics: { '../a': 1 } }, '3:5: topics.../a: '],
      [{ topics: { 'a:1': 1 } }, '3:5: topics.a:1: '],
      [{ topics: { __consumer_offsets: 1 } }, '3:5: topics.__consumer_offsets: brokers create this topic'],
      [
        { topics: { a: { configs: { 'retention.m': 1 } } } },
        '5:9: topics.a.configs.retention.m: this name is unknown; did you mean retention.ms?',
      ],
      [{ topics: { a: { configs: { 'retention.ms': '1;a=b' } } } }, '5:9: topics.a.configs.retention.ms: Invalid value'],
      [{ settings: { 'num.partition': 1 } }, '3:5: settings.num.partition: this name is unknown; did you mean num.partitions?'],
      [{ settings: { 'num.partitions': 'many' } }, '3:5: settings.num.partitions: Invalid value many'],
      [{ settings: { 'num.partitions': {} } }, '3:5: settings.num.partitions: '],
      [{ run: { tesstcontainers: true } }, '3:5: run.tesstcontainers: this key is unknown; did you mean testcontainers?'],
      [{ run: { principal: 'a' } }, '3:5: run.principal: this key is unknown'],
      [{ run: { env: [1] } }, '3:5: run.env: write a string, or a list of strings'],
      [{ run: { port: -1 } }, '3:5: run.port: --port -1 is not a port', 'run'],

      // It cannot open the network, or name another machine.
      [{ host: '0.0.0.0' }, `2:3: host: ${CLONE}`],
      [{ control: { host: '0.0.0.0' } }, '3:5: control.host: control has no option host'],
      [{ control: { schemaRegistry: 'http://broker..invalid' } }, `2:3: control: ${CLONE}`],
      [{ control: { schemaRegistryCa: 'ca.pem' } }, `2:3: control: ${CLONE}`],
      [{ schemaRegistry: 'http://broker..invalid' }, '2:3: schemaRegistry: '],
      [{ run: { schemaRegistry: 'http://broker..invalid' } }, '3:5: run.schemaRegistry: write a number'],
      [{ forContainers: 'kafka.example.com:9092' }, '2:3: forContainers: write the name of a service'],
      [{ forContainers: '3221225985:9092' }, '2:3: forContainers: '],
      [{ run: { forContainers: '192.0.2.1:9092' } }, '3:5: run.forContainers: --for-containers=192.0.2.1:9092 is no address'],
      [{ run: { forContainers: 'kafka.example.com:9092' } }, '3:5: run.forContainers: write the name of a service'],
      ...['listeners', 'advertised.listeners', 'listener.security.protocol.map', 'controller.quorum.voters'].map((name) =>
        setting(name),
      ),
      ...['controller.quorum.bootstrap.servers', 'process.roles', 'node.id', 'sasl.oauthbearer.jwks.endpoint.url'].map((name) =>
        setting(name),
      ),
      ...['host.name', 'advertised.host.name', 'zookeeper.connect', 'port', ' listeners', 'LISTENERS'].map(
        (name) => [{ settings: { [name]: 'x' } }, `3:5: settings.${name}: this name is unknown`] as const,
      ),

      // It cannot weaken a login, read a secret, or load a class.
      ...['sasl.enabled.mechanisms', 'listener.name.plaintext.plain.sasl.jaas.config', 'ssl.keystore.location'].map((name) =>
        setting(name),
      ),
      ...['config.providers', 'config.providers.file.class', 'metric.reporters', 'principal.builder.class'].map((name) =>
        setting(name),
      ),
      [{ settings: { 'authorizer.class.name': ' ' } }, '3:5: settings.authorizer.class.name: an empty value would turn off'],
      [{ settings: { 'broker.rack': '${env:SECRET}' } }, '3:5: settings.broker.rack: write the value itself'],
      [{ settings: { 'broker.rack': 'a\nlisteners=PLAINTEXT://:1' } }, '3:5: settings.broker.rack: write the value itself'],
      [{ users: { alice: "'\nPATH=." } }, '3:5: users.alice: remove the line break'],
      [{ run: { user: 'alice:@secret' } }, '3:5: run.user: write it in users'],
      [{ run: { override: 'listeners=PLAINTEXT://:1' } }, '3:5: run.override: write it in settings'],
      [{ run: { env: 'KAFKA_BROKERS,BASH_ENV' } }, '3:5: run.env: BASH_ENV tells programs what to run'],
      [{ run: { env: 'KAFKA$(sh)' } }, '3:5: run.env: write the name of a variable'],
      [{ run: { command: 'sh' } }, '3:5: run.command: this key is unknown'],
      [{ check: { project: 'other.json' } }, '3:5: check.project: this key is unknown'],
      [{ prove: { between: 'sh' } }, '2:3: prove: this key is unknown'],
      [{ onFatal: 'sh' }, '2:3: onFatal: only a program can pass this option'],
      [{ clusterId: 'a\nnode.id=2' }, '2:3: clusterId: '],

      // It cannot read or write outside the project.
      ...['log.dirs', 'log.dir', 'metadata.log.dir'].map((name) => setting(name)),
      [{ schemas: { a: '../../outside/secret.json' } }, '3:5: schemas.a: ../../outside/secret.json leads out of the project'],
      [{ schemas: { a: '..\\..\\outside\\secret.json' } }, 'leads out of the project'],
      [{ schemas: { a: '../.git/config' } }, 'leads out of the project'],
      [{ schemas: { a: '/etc/a.json' } }, '3:5: schemas.a: write a path that starts at this file'],
      [{ schemas: { a: 'missing.avsc' } }, '3:5: schemas.a: there is no file'],
      [
        { topics: { a: { seed: '../../outside/secret.json' } } },
        '3:5: topics.a: ../../outside/secret.json leads out of the project',
      ],
      [{ topics: { a: { seed: '../.git/config' } } }, 'leads out of the project', 'run'],
      [{ topics: { a: { seed: '/etc/a.jsonl' } } }, '3:5: topics.a: write a path that starts at this file'],
      [{ topics: { a: { seed: 'missing.jsonl' } } }, '3:5: topics.a: there is no file'],
      [{ like: '../../outside/secret.json' }, '2:3: like: ../../outside/secret.json leads out'],
      [{ check: { like: '~/a.json' } }, '3:5: check.like: write a path that starts at this file', 'check'],
      [{ run: { report: '../report.json' } }, '3:5: run.report: ../report.json is not among the files below', 'run'],
      [{ run: { report: 'package.json' } }, '3:5: run.report: package.json is no place for a report', 'run'],
      [{ run: { report: '.envrc' } }, '3:5: run.report: .envrc is no place for a report', 'run'],
    ];
    for (const [content, message, line] of CASES) {
      it(JSON.stringify(content), () => {
        expect(() => apply(content, line)).to.throw(message);
      });
    }

    for (const dataDir of ['..', '.', '../data', 'a/../../data', '/data', 'C:\\data', '~/data', '.git/hooks', 'a/.GIT', 'a,/b']) {
      it(`the data directory ${dataDir}`, () => {
        expect(() => apply({ dataDir }).project.resolveDataDir('data')).to.throw(`${at(FILE)}:2:3: dataDir: `);
      });
    }

    const LINK_CASES: [link: string, target: string, content: object][] = [
      ['data', 'outside', {}],
      ['data', 'outside/missing', {}],
      ['data/blumfeld.log', 'outside/secret.json', {}],
      ['data/a-0/00000000000000000000.log', 'outside/secret.json', {}],
      ['data.snapshots', 'outside', {}],
      ['var', 'outside', { dataDir: 'var/kafka' }],
      ['report.json', 'outside/missing.json', { run: { report: 'report.json' } }],
      ['a.json', 'outside/secret.json', { schemas: { a: 'a.json' } }],
      ['profiles', 'outside', { like: 'profiles/secret.json' }],
    ];
    for (const [link, target, content] of LINK_CASES) {
      it(`a link from ${link} to ${target}`, function () {
        needs(this, 'symbolic links', process.platform !== 'win32');
        write(`repository/app/${link}/../.keep`);
        symlinkSync(at(target), at(`repository/app/${link}`));
        expect(() => apply(content, 'run' in content ? 'run' : 'start').project.resolveDataDir('data')).to.throw(
          /is a symbolic link|leads out of the project/,
        );
      });
    }
  });

  it('allows these settings with a text, and no other', () => {
    const textSettings = [...PROJECT_SETTINGS.values()].filter(({ type }) => !/^(?:BOOLEAN|SHORT|INT|LONG|DOUBLE)$/.test(type));
    expect(textSettings.map(({ name }) => name)).to.have.members([
      ...['authorizer.class.name', 'broker.rack', 'compression.type', 'errors.deadletterqueue.topic.name.prefix'],
      ...['group.consumer.assignors', 'group.consumer.migration.policy', 'group.coordinator.rebalance.protocols'],
      ...['group.streams.assignors', 'group.streams.rack.aware.assignment.tags', 'log.cleanup.policy'],
      ...['log.message.timestamp.type', 'super.users'],
    ]);
  });

  it('has a JSON Schema with each option of Broker.start that JSON can hold', () => {
    const schema = JSON.parse(formatProjectJsonSchema()) as { properties: object };
    const lackingNames = listOptions('Broker.start')
      .map(([name]) => name)
      .filter((name) => !(name in schema.properties));
    expect(lackingNames).to.have.members(['clock', 'world', 'log', 'onFatal', 'onTransactionStep']);

    const validate = new Ajv({ strict: false }).compile(schema);
    expect(validate({ ...FULL, check: { testOnly: ['a'] } })).to.equal(true);
    for (const content of [
      { host: '' },
      { settings: { listeners: '' } },
      { topics: { a: { partition: 1 } } },
      { run: { principal: '' } },
    ]) {
      expect(validate(content), JSON.stringify(content)).to.equal(false);
    }
  });

  it('is searched up to the root of the repository', () => {
    expect([...climbFolders(at('repository/app/src'))]).to.deep.equal(
      ['repository/app/src', 'repository/app', 'repository'].map(at),
    );
  });
});

describe('blumfeld init', () => {
  it('takes the topics of Kafka Streams, Connect and other tools for internal', () => {
    const internalNames = [
      ...[
        '_schemas',
        '_confluent-ksql-default__command_topic',
        'app-counts-changelog',
        'app-KSTREAM-KEY-SELECT-0000000002-repartition',
      ],
      ...['app-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic', 'docker-connect-configs', 'my_connect_statuses'],
      ...['dbz.configs', 'dbz.offsets', 'dbz.status'],
    ];
    const ownNames = ['orders', 'user-changelog', 'order-status', 'connection-status', 'device-configs', '_private'];

    const configs = new Map([['cleanup.policy', 'compact']]);
    const topics = new Map([...internalNames, ...ownNames].map((name) => [name, { configs }]));
    expect(listInternalTopics(topics)).to.deep.equal(internalNames);
  });
});
