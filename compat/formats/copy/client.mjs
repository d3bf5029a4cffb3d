/** The serializers of @confluentinc/schemaregistry, and the producer of kafkajs. clients.ts describes the requests. */
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { create, createFileRegistry, createMutableRegistry, fromBinary, toJson } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import confluent from '@confluentinc/schemaregistry';
import avro from 'avsc';

// This program runs in the folder of the serializers, and kafkajs is among the packages of the checkout.
const { Kafka, logLevel } = createRequire(resolve('package.json'))('kafkajs');

const PARTS = [confluent.SerdeType.KEY, confluent.SerdeType.VALUE];
const SERDES = {
  AVRO: [confluent.AvroSerializer, confluent.AvroDeserializer],
  JSON: [confluent.JsonSerializer, confluent.JsonDeserializer],
  PROTOBUF: [confluent.ProtobufSerializer, confluent.ProtobufDeserializer],
};

const openRegistry = (url) => new confluent.SchemaRegistryClient({ baseURLs: [url] });
const loadFiles = ({ definitions }) => createFileRegistry(fromBinary(FileDescriptorSetSchema, Buffer.from(definitions, 'base64')));

/** Returns the serializers' config. By default, those for Avro and JSON derive a schema from each value. */
async function registerSchemas(client, { topic, sample, keySchema }) {
  const schemaType = sample.format;
  if (schemaType === 'PROTOBUF' && !sample.isRegisteredAsText) return { autoRegisterSchemas: true };

  const references = [];
  for (const [index, { name, schema }] of sample.references.entries()) {
    await client.register(`${topic}-part${index}`, { schemaType, schema });
    references.push({ name, subject: `${topic}-part${index}`, version: 1 });
  }
  await client.register(`${topic}-key`, { schemaType, schema: keySchema, references: schemaType === 'PROTOBUF' ? references : [] });
  await client.register(`${topic}-value`, { schemaType, schema: sample.schema, references });
  return { useLatestVersion: true };
}

/** Returns functions that make the serializers' input from a key and from the data of a value. */
function loadTypes(sample) {
  if (sample.format === 'JSON') return { toKey: (key) => key, toValue: JSON.parse };
  if (sample.format === 'AVRO') {
    const type = avro.Type.forSchema(JSON.parse(sample.definitions));
    return { toKey: (key) => key, toValue: (data) => type.fromBuffer(Buffer.from(data, 'hex')) };
  }

  const files = loadFiles(sample);
  return {
    registry: createMutableRegistry(files),
    toKey: (key) => create(files.getMessage(`${sample.package}.Key`), key),
    toValue: (data) => fromBinary(files.getMessage(`${sample.package}.Order`), Buffer.from(data, 'hex')),
  };
}

async function write(request) {
  const { servers, topic, sample, records } = request;
  const client = openRegistry(request.registry);
  const config = await registerSchemas(client, request);
  const { toKey, toValue, ...types } = loadTypes(sample);
  const [Serializer] = SERDES[sample.format];
  const [keys, values] = PARTS.map((part) => new Serializer(client, part, { ...config, ...types }));

  const messages = [];
  for (const { key, data, timestamp, headers } of records) {
    const value = data === null ? null : await values.serialize(topic, toValue(data));
    messages.push({ key: await keys.serialize(topic, toKey(key)), value, timestamp: String(timestamp), headers });
  }

  const producer = new Kafka({ brokers: servers.split(','), logLevel: logLevel.NOTHING }).producer();
  await producer.connect();
  await producer.send({ topic, messages }).finally(() => producer.disconnect());
  return null;
}

async function read({ registry, topic, sample, records }) {
  const client = openRegistry(registry);
  const [, Deserializer] = SERDES[sample.format];
  const [keys, values] = PARTS.map((part) => new Deserializer(client, part, {}));
  const files = sample.format === 'PROTOBUF' ? loadFiles(sample) : undefined;
  // This also unpacks each Any, and checks the well-known types.
  const toPlain = (value) => (files === undefined ? value : toJson(files.getMessage(value.$typeName), value, { registry: files }));

  const results = [];
  for (const record of records) {
    try {
      const key = toPlain(await keys.deserialize(topic, Buffer.from(record.key, 'hex')));
      const value = toPlain(await values.deserialize(topic, Buffer.from(record.value, 'hex')));
      results.push({ key, value: JSON.stringify(value) });
    } catch (error) {
      results.push({ error: String(error) });
    }
  }
  return results;
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  const response = await { write, read }[request.action](request).then(
    (result) => ({ result }),
    (error) => ({ error: String(error) }),
  );
  console.log(JSON.stringify(response));
}
