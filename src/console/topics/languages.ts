/** Code that produces a first record, in several languages. */

interface Language {
  readonly name: string;
  /** Command or package that installs the client library. */
  readonly needs?: string;
  write(bootstrapServers: string): string;
}

export const LANGUAGES: readonly Language[] = [
  { name: 'Shell', write: (servers) => `blumfeld produce greetings 'hello' --bootstrap-server ${servers}` },
  {
    name: 'Node.js',
    needs: 'npm install kafkajs',
    write: (servers) =>
      `const { Kafka } = require('kafkajs');
const producer = new Kafka({ brokers: ['${servers}'] }).producer();
producer.connect().then(() => producer.send({ topic: 'greetings', messages: [{ key: 'one', value: 'hello' }] }));`,
  },
  {
    name: 'Python',
    needs: 'pip install confluent-kafka',
    write: (servers) =>
      `from confluent_kafka import Producer
producer = Producer({'bootstrap.servers': '${servers}'})
producer.produce('greetings', key='one', value='hello'); producer.flush()`,
  },
  {
    name: 'Java',
    needs: 'org.apache.kafka:kafka-clients',
    write: (servers) =>
      `var configs = Map.<String, Object>of("bootstrap.servers", "${servers}");
try (var producer = new KafkaProducer<>(configs, new StringSerializer(), new StringSerializer())) {
  producer.send(new ProducerRecord<>("greetings", "one", "hello"));
}`,
  },
  { name: 'kcat', write: (servers) => `echo 'hello' | kcat -b ${servers} -t greetings -P` },
];
