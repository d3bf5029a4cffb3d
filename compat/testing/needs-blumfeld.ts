/** With `mocha --require`: skips the tests of test/lab that need Blumfeld, while BLUMFELD_KAFKA selects another Kafka. */
import kafkajs, { type Consumer } from 'kafkajs';
import { type Context, Runnable } from 'mocha';

/** These tests get no error that says so. The beginnings of their full titles, by reason. */
const OF_BLUMFELD = {
  'they compare the error of a function that needs Blumfeld': ['waitFor describes the current state after a timeout'],
  'clients that stay connected do not recover from a reset of Apache Kafka': [
    'reset lets a connected group member',
    'reset aborts an open transaction',
  ],
  'Apache Kafka does not guide the clients that a clear has left behind': [
    'clear keeps a group at the end after a late commit',
    'clear tells a consumer that was behind',
    'clear moves a share group with a member',
  ],
  'their second process waits for the lock of the first': ['waitFor sees a request that arrives'],
  'they would be skipped only after their groups have members, for whose sessions the next test has to wait': [
    'clear after many tests with their own groups moves groups whose offsets exceed a batch',
    'clear after many tests with their own groups lets few offsets wait',
  ],
  'they measure Blumfeld': ['reset takes less time', 'reset succeeds while a producer is sending'],
};

/** The consumers of the current test or hook. Those of a skipped or failed test would disturb the next one on the same Kafka. */
let consumers: Consumer[] = [];
const { consumer } = kafkajs.Kafka.prototype;
kafkajs.Kafka.prototype.consumer = function (config) {
  const created = consumer.call(this, config);
  consumers.push(created);
  return created;
};

const { run } = Runnable.prototype;
Runnable.prototype.run = function (this: Runnable, done) {
  const work = this.fn as ((this: Context) => unknown) | undefined;
  const isListed = Object.values(OF_BLUMFELD).some((titles) => titles.some((title) => this.fullTitle().startsWith(title)));
  if (work?.length === 0)
    this.fn = async function (this: Context) {
      if (isListed) this.skip();
      consumers = [];
      try {
        await work.call(this);
      } catch (error) {
        await Promise.all(consumers.map((one) => one.disconnect()));
        // Some tests call the control interface, and get only the text of the error.
        if (String(error).includes('needs Blumfeld, but BLUMFELD_KAFKA')) this.skip();
        throw error;
      }
    };
  run.call(this, done);
};
