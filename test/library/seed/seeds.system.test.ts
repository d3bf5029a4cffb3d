import { existsSync, rmSync } from 'node:fs';
import { expect } from 'chai';
import { SettingsError } from '../../../src/config/settings-error.ts';
import { Broker, type BrokerOptions } from '../../../src/library/broker.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import { fixtureOn, startServer } from '../../support/other-kafka.ts';
import { useProjectFolder } from '../../support/project-folder.ts';

const PRICE_SCHEMA = JSON.stringify({ type: 'record', name: 'Price', fields: [{ name: 'cents', type: 'int' }] });

describe('the seed of a topic', function () {
  this.timeout(30_000);
  const { at, write } = useProjectFolder();

  function writeSeed(...lines: readonly (object | string)[]): string {
    write('seed.jsonl', lines.map((line) => `${typeof line === 'string' ? line : JSON.stringify(line)}\n`).join(''));
    return at('seed.jsonl');
  }

  function declareSchema(): Record<string, string> {
    write('price.avsc', PRICE_SCHEMA);
    return { 'prices-value': at('price.avsc') };
  }

  const readValues = async (kafka: Broker | Cluster): Promise<string[]> =>
    (await kafka.messages('prices')).map(({ valueBytes }) => String(valueBytes)).toSorted();

  async function findRefusal(options: BrokerOptions): Promise<string> {
    const outcome = await Broker.start({ port: 0, dataDir: at('data'), ...options }).then(
      (broker) => broker.stop(),
      (error: unknown) => error,
    );
    expect(outcome).to.be.instanceOf(SettingsError);
    return (outcome as Error).message.replaceAll(at('seed.jsonl'), 'FILE');
  }

  /** Starts on the same data each time, and returns the values and the warnings. */
  async function startAgain(seed: string | undefined, prepare?: (broker: Broker) => Promise<unknown>) {
    const warnings: string[] = [];
    const ignore = (): void => undefined;
    const log = { debug: ignore, info: ignore, error: ignore, warn: (message: string) => void warnings.push(message) };
    const topics = { prices: seed === undefined ? 1 : { seed } };

    await using broker = await Broker.start({ port: 0, dataDir: at('data'), topics, log });
    await prepare?.(broker);
    return { values: await readValues(broker), warnings: warnings.filter((line) => line.includes('seed')) };
  }

  for (const [name, start] of Object.entries({
    'a broker': (options: BrokerOptions) => Broker.start({ port: 0, ...options }),
    'a broker in the worst case': (options: BrokerOptions) => Broker.start({ port: 0, worstCase: true, ...options }),
    'a broker with a virtual clock': (options: BrokerOptions) => Broker.start({ port: 0, clock: 'virtual', ...options }),
    'a cluster': (options: object) => Cluster.start({ brokers: 2, ...options }),
    'a cluster with a virtual clock': (options: object) => Cluster.start({ brokers: 2, clock: 'virtual', ...options }),
  })) {
    it(`is there when ${name} has started, and once after each reset`, async () => {
      const seed = writeSeed(...[1, 2, 3].map((cents) => ({ key: `k${cents}`, timestamp: 1, value: { cents } })));
      await using kafka = await start({ topics: { prices: { partitions: 3, seed } }, schemas: declareSchema() });
      const expectSeed = async (): Promise<void> => {
        const messages = await kafka.messages('prices');
        // The magic byte, the id 1, and the number in zigzag form.
        expect(messages.map(({ valueBytes }) => valueBytes?.toString('hex') ?? '').toSorted()).to.deep.equal(
          ['02', '04', '06'].map((data) => `0000000001${data}`),
        );
        for (const { timestamp } of messages) expect(timestamp).to.be.closeTo(kafka.time.now(), 60_000);
      };
      await expectSeed();

      rmSync(seed);
      await kafka.produce('prices', 'of a test');
      await kafka.time.advance('5m');
      await Promise.all([kafka.reset(), kafka.reset()]);
      await expectSeed();

      await kafka.clear();
      expect(await readValues(kafka)).to.deep.equal([]);
    });
  }

  it('is written once, and again if the topic was deleted', async () => {
    const seed = writeSeed({ value: 'a' }, { value: 'b' });
    await startAgain(seed, (broker) => broker.produce('prices', 'c'));
    expect(await startAgain(seed)).to.deep.equal({ values: ['a', 'b', 'c'], warnings: [] });

    {
      await using withoutTopics = await Broker.start({ port: 0, dataDir: at('data') });
      await withoutTopics.reset();
    }
    expect(await startAgain(seed)).to.deep.equal({ values: ['a', 'b'], warnings: [] });
  });

  it('gets one line for each change, and none on the way back', async () => {
    const warnings = [
      `the seed of topic prices has changed, but only a new topic gets it; to start afresh, delete ${at('data')}`,
    ];
    await startAgain(writeSeed({ value: 'a' }));

    expect(await startAgain(writeSeed({ value: 'b' }))).to.deep.equal({ values: ['a'], warnings });
    expect(await startAgain(writeSeed({ value: 'b' }))).to.deep.equal({ values: ['a'], warnings: [] });
    expect(await startAgain(writeSeed({ value: 'a' }))).to.deep.equal({ values: ['a'], warnings: [] });
    expect(await startAgain(writeSeed({ value: 'b' }))).to.deep.equal({ values: ['a'], warnings });
  });

  it('leaves a topic as it is that was created without one', async () => {
    await startAgain(undefined);
    const { values, warnings } = await startAgain(writeSeed({ value: 'a' }));
    expect(values).to.deep.equal([]);
    expect(warnings).to.have.lengthOf(1);
  });

  it('is refused with the file and the number of a wrong line, before anything is written', async () => {
    const good = { key: 'k', value: { cents: 1 } };
    const cases: [line: object | string, problem: string][] = [
      ['{"value":', 'is not valid JSON'],
      [{ valeu: 'a' }, 'has the unknown member "valeu"; did you mean "value"?'],
      [{ key: 'k', value: { cents: 'many' } }, 'does not match the schema of prices-value: '],
      [{ key: 'k', value: { base64: 'AAAAAAcC' } }, 'has a value that keeps the id of schema 7'],
      [{ decoded: { key: 1 }, value: null }, 'has a decoded key, for which there is no schema; add prices-key to schemas'],
      [{ value: null }, 'has no key, which a compacted topic needs'],
      [{ key: 'k'.repeat(500), value: null }, 'needs 570 bytes, but the topic has max.message.bytes=500'],
    ];

    for (const [line, problem] of cases) {
      const configs = { 'cleanup.policy': 'compact', 'max.message.bytes': '500' };
      const topics = { prices: { seed: writeSeed(good, '', line, good), configs } };
      expect(await findRefusal({ topics, schemas: declareSchema() })).to.contain(`Line 3 of FILE (seed of prices) ${problem}`);
      expect(existsSync(at('data')), problem).to.equal(false);
    }

    rmSync(at('seed.jsonl'));
    expect(await findRefusal({ topics: { prices: { seed: at('seed.jsonl') } } })).to.match(/^The file FILE .* cannot be read/);
  });

  it("writes no record if the broker's settings refuse one, and all once the line is corrected", async () => {
    const topics = { prices: { seed: writeSeed({ value: 'a' }, { value: 'b'.repeat(2_000_000) }) } };
    expect(await findRefusal({ topics })).to.match(/^Line 2 of FILE .* max\.message\.bytes=1048588/);

    expect(await startAgain(writeSeed({ value: 'a' }, { value: 'b' }))).to.deep.equal({ values: ['a', 'b'], warnings: [] });
  });

  it('comes with a topic that a running broker gains, also after a reset', async () => {
    await using broker = await Broker.start({ port: 0, dataDir: at('data'), topics: { orders: 1 } });
    const counts = { partitions: 2, replicationFactor: -1, configs: {} };
    const topics = ['orders', 'prices'].map((name) => ({ name, ...counts, seed: writeSeed({ value: 'a' }, { value: 'b' }) }));

    expect(await broker.seedTopics({ topics })).to.deep.equal(['prices']);
    expect(await broker.seedTopics({ topics })).to.deep.equal([]);
    expect(await readValues(broker)).to.deep.equal(['a', 'b']);
    expect(await broker.messages('orders')).to.deep.equal([]);

    await broker.reset();
    expect(await readValues(broker)).to.deep.equal(['a', 'b']);
  });

  it("gets the id of the file's schema, and not that of a client's later version or of an id in a header", async () => {
    const seed = writeSeed({
      value: { base64: 'Ag==' },
      headers: [['__value_schema_id', { base64: 'AAAAAAc=' }]],
      decoded: { value: { cents: 1 } },
    });
    const schemas = declareSchema();
    {
      await using broker = await Broker.start({ port: 0, dataDir: at('data'), schemas });
      const schema = PRICE_SCHEMA.replace('[', '[{"name":"tax","type":"int","default":0},');
      const response = await fetch(`${broker.schemaRegistryUrl}/subjects/prices-value/versions`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ schema }),
      });
      expect(await response.json()).to.include({ id: 2 });
    }

    await using broker = await Broker.start({ port: 0, dataDir: at('data'), schemas, topics: { prices: { seed } } });
    const [message] = await broker.messages('prices');
    expect([message?.valueBytes?.toString('hex'), message?.headerBytes]).to.deep.equal(['000000000102', []]);
  });

  it("takes the partitions and the schema of a profile, with the profile's id", async () => {
    const subjects = { 'prices-value': { versions: [{ version: 4, id: 9, schema: PRICE_SCHEMA }] } };
    write('profile.json', JSON.stringify({ topics: { prices: 2 }, schemas: { subjects } }));
    const seed = writeSeed({ value: { cents: 1 } }, { value: { cents: 1 } });
    await using broker = await Broker.start({ port: 0, like: at('profile.json'), topics: { prices: { seed } } });

    for (let round = 0; round < 2; round++) {
      const messages = await broker.messages('prices');
      expect(messages.map(({ partition, valueBytes }) => `${partition} ${valueBytes?.toString('hex')}`)).to.have.members([
        '0 000000000902',
        '1 000000000902',
      ]);
      await broker.reset();
    }
  });

  it('is written to the Kafka of BLUMFELD_KAFKA, too', async () => {
    await using server = await startServer();
    const topics = { prices: { seed: writeSeed({ value: { cents: 1 } }) } };
    await using fixture = await fixtureOn(server.bootstrapServers, { topics, schemas: declareSchema(), logLevel: 'error' });
    await fixture.produce('prices', 'of a test');

    await fixture.reset();
    expect(await readValues(fixture)).to.deep.equal(['\0\0\0\0\x01\x02']);
  });

  it('follows the state as it was first stored, and refuses a damaged one', async () => {
    const seed = writeSeed({ value: 'a' });
    await startAgain(undefined);
    write('data/blumfeld.seeds', '{"topics":[{"topic":"prices","isPending":true,"digest":"0f","partitionCount":1}]}\n');
    expect(await startAgain(seed)).to.deep.equal({ values: ['a'], warnings: [] });

    write('data/blumfeld.seeds', '{"topics":[{"top');
    expect(await findRefusal({ topics: { prices: { seed } } })).to.contain('blumfeld.seeds is damaged');
  });

  it('is refused by createTopic, which no reset would repeat', async () => {
    await using broker = await Broker.start({ port: 0 });
    const error = await broker.createTopic('prices', { seed: 'seed.jsonl' }).catch((thrown: unknown) => thrown);
    expect(String(error)).to.contain('createTopic takes no seed');
  });
});
