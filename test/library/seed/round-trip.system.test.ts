/**
 * The output of `consume --json` as a seed. Avro's and Protobuf's libraries encode random records,
 * and kafkajs chooses their partitions. The source's registry has other ids than the seeded one.
 */
import avro from 'avsc';
import { expect } from 'chai';
import * as fc from 'fast-check';
import kafkajs from 'kafkajs';
import protobuf from 'protobufjs';
import { Broker } from '../../../src/library/broker.ts';
import { runClient } from '../../support/client-command.ts';
import { client } from '../../support/kafkajs.ts';
import { useProjectFolder } from '../../support/project-folder.ts';
import { SEED, THOROUGH } from '../../support/property.ts';

const RECORD_COUNT = THOROUGH ? 5000 : 300;
const YEAR_MS = 365 * 86_400_000;

const MONEY: avro.Schema = { type: 'record', name: 'Money', fields: [{ name: 'cents', type: 'long' }] };
const createPriceSchema = (money: avro.Schema): avro.Schema => ({
  type: 'record',
  name: 'Price',
  fields: [
    { name: 'amount', type: money },
    { name: 'note', type: ['null', 'string'] },
    { name: 'rate', type: 'double' },
    { name: 'image', type: 'bytes' },
    { name: 'counts', type: { type: 'array', items: 'int' } },
  ],
});
const PROTO = `syntax = "proto3";
message Created { string name = 1; sint64 total = 2; bytes image = 3; }
message Deleted { message Reason { string name = 1; } string name = 1; }`;

const FILES = {
  Money: ['money.avsc', JSON.stringify(MONEY)],
  'avro-key': ['key.avsc', '"string"'],
  'avro-value': ['price.avsc', JSON.stringify(createPriceSchema('Money'))],
  'proto-value': ['event.proto', PROTO],
  'json-value': ['note.json', '{"type":"object","properties":{"text":{"type":"string"}}}'],
} as const;

const texts = fc.string({ unit: 'binary' });
const bytes = fc.uint8Array().map((array) => Buffer.from(array));
const plainParts = fc.oneof(
  bytes,
  fc.oneof(texts, fc.json(), fc.constant('{"base64":"AA=="}')).map((text) => Buffer.from(text)),
);
// Other bytes that begin with a zero may read as a record of one of the source's schemas.
const partsWithoutId = fc.oneof(
  plainParts.filter((part) => part[0] !== 0),
  fc.nat(2 ** 24 - 1).map((number) => Buffer.from(number.toString(16).padStart(16, '0'), 'hex')),
);

const PRICE_TYPE = avro.Type.forSchema(createPriceSchema(MONEY));
const avroData = fc
  .record({
    amount: fc.record({ cents: fc.integer({ min: -(2 ** 50), max: 2 ** 50 }) }),
    note: fc.option(texts),
    rate: fc.double({ noNaN: true }),
    image: bytes,
    counts: fc.array(fc.integer()),
  })
  .map((price) => PRICE_TYPE.toBuffer(price));

const { root } = protobuf.parse(PROTO);
const encodeMessage = (indexes: readonly number[], type: string, fields: object): Buffer =>
  Buffer.concat([Buffer.from(indexes), root.lookupType(type).encode(root.lookupType(type).fromObject(fields)).finish()]);
const names = fc.string({ unit: 'binary', minLength: 1 });
const protoData = fc.oneof(
  fc
    .record({ name: names, total: fc.bigInt(1n, 2n ** 63n - 1n).map(String), image: bytes.filter(({ length }) => length > 0) })
    .map((fields) => encodeMessage([0], 'Created', fields)),
  names.map((name) => encodeMessage([2, 2], 'Deleted', { name })),
  names.map((name) => encodeMessage([4, 2, 0], 'Deleted.Reason', { name })),
);
/** JSON is printed anew, as by Confluent's serializer, which writes the digits of an escape in upper case. */
const printLikeJackson = (text: string): string =>
  JSON.stringify(text).replaceAll(/\\(?:u(....)|.)/g, (escape, digits?: string) =>
    digits ? `\\u${digits.toUpperCase()}` : escape,
  );
const jsonData = fc
  .tuple(texts, fc.bigInt())
  .map(([text, number]) => Buffer.from(`{"text":${printLikeJackson(text)},"number":${number}}`));

const TOPICS = {
  plain: { key: partsWithoutId, value: partsWithoutId },
  avro: { key: texts.map((text) => avro.Type.forSchema('string').toBuffer(text)), value: avroData },
  proto: { key: partsWithoutId, value: protoData },
  json: { key: partsWithoutId, value: jsonData },
};

/** Returns a function that puts the id of the subject before the data, if the registry has that subject. */
async function fetchFramer({ schemaRegistryUrl }: Broker, subject: string) {
  const response = await fetch(`${schemaRegistryUrl}/subjects/${subject}/versions/latest`);
  const { id } = (await response.json()) as { readonly id?: number };
  const prefix = Buffer.from(id === undefined ? [] : [0, 0, 0, 0, id]);
  return (data: Buffer | null): Buffer | null => data && Buffer.concat([prefix, data]);
}

describe('the output of consume --json as a seed', function () {
  this.timeout(120_000);
  const { at, write } = useProjectFolder();

  for (const [topic, parts] of Object.entries(TOPICS)) {
    it(`gives the records of topic ${topic}, with this registry's ids and the present time (SEED=${SEED})`, async () => {
      const records = await fc.sample(
        fc.record({
          key: fc.option(parts.key),
          value: fc.option(parts.value),
          headers: fc.dictionary(fc.constantFrom('a', 'é', 'trace id'), fc.array(plainParts, { minLength: 2, maxLength: 3 })),
        }),
        { numRuns: RECORD_COUNT },
      );
      for (const [file, text] of Object.values(FILES)) write(file, text);
      write('other.avsc', '"int"');
      const schemas = Object.fromEntries(Object.entries(FILES).map(([subject, [file]]) => [subject, at(file)]));

      /** Writes the records as an application would, with the ids of this broker's registry. */
      const produceWithKafkajs = async (broker: Broker, timestampMs: number): Promise<void> => {
        const frameKey = await fetchFramer(broker, `${topic}-key`);
        const frameValue = await fetchFramer(broker, `${topic}-value`);
        const producer = client(broker.bootstrapServers).producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
        await producer.connect();
        const messages = records.map(({ key, value, headers }) => ({
          key: frameKey(key),
          value: frameValue(value),
          headers,
          timestamp: String(timestampMs),
        }));
        await producer.send({ topic, messages });
        await producer.disconnect();
      };

      /** The records of each key in their order. Those without a key have neither an order nor a partition. */
      const readByKey = async (broker: Broker) => {
        const messages = await broker.messages(topic, { limit: RECORD_COUNT + 1 });
        const lines = messages
          .toSorted((a, b) => a.offset - b.offset)
          .map(({ keyBytes, valueBytes, headerBytes, partition }) => ({
            place: keyBytes === null ? 'no key' : `${partition} ${keyBytes.toString('hex')}`,
            content: JSON.stringify([valueBytes?.toString('hex'), headerBytes]),
          }));
        const contentsByPlace = Array.from(
          Map.groupBy(lines, ({ place }) => place),
          ([place, group]) => {
            const contents = group.map(({ content }) => content);
            return [place, place === 'no key' ? contents.toSorted() : contents] as const;
          },
        );
        return { contents: Object.fromEntries(contentsByPlace), timestamps: messages.map(({ timestamp }) => timestamp) };
      };

      await using source = await Broker.start({
        port: 0,
        topics: { [topic]: { partitions: 5, configs: { 'retention.ms': '-1' } } },
        schemas: { other: at('other.avsc'), ...schemas },
      });
      await produceWithKafkajs(source, Date.now() - YEAR_MS);
      const { code, stdout, stderr } = await runClient(source.bootstrapServers, ['consume', topic, '--json']);
      expect([code, stderr]).to.deep.equal([0, '']);
      write('seed.jsonl', stdout.toString());

      const startMs = Date.now();
      await using seeded = await Broker.start({
        port: 0,
        topics: { [topic]: { partitions: 3, seed: at('seed.jsonl') } },
        schemas,
      });
      await using expected = await Broker.start({ port: 0, topics: { [topic]: 3 }, schemas });
      await produceWithKafkajs(expected, startMs);

      const { contents, timestamps } = await readByKey(seeded);
      expect(timestamps).to.have.lengthOf(RECORD_COUNT);
      expect(Math.min(...timestamps)).to.be.at.least(startMs);
      expect(contents).to.deep.equal((await readByKey(expected)).contents);
    });
  }
});
