/** A reset or an administrator may delete `_schemas` at any step of a change. */
import { expect } from 'chai';
import { deleteTopic } from '../../src/admin/topic-changes.ts';
import { Broker } from '../../src/library/broker.ts';
import { SchemasTopic } from '../../src/registry/topic/schemas-topic.ts';
import { adminOf } from '../support/other-kafka.ts';

const TOPIC = '_schemas';
const RECORD = { key: 'change', value: 'stored' };

describe("the registry's topic, if it is deleted", () => {
  let broker: Broker;
  let kafka: ReturnType<typeof adminOf>;
  let topic: SchemasTopic;

  beforeEach(async () => {
    broker = await Broker.start({ port: 0 });
    kafka = adminOf(broker.bootstrapServers);
    topic = new SchemasTopic({ kafka, name: TOPIC }, { apply: () => undefined, restart: () => undefined });
  });
  afterEach(async () => {
    kafka.close();
    await broker.stop();
  });

  async function deleteDuring<T>(write: () => Promise<T>): Promise<T> {
    const fault = broker.faults.on('Produce').hold().once();
    const result = write();
    await broker.waitFor({ fault });

    const admin = adminOf(broker.bootstrapServers);
    await deleteTopic(TOPIC, admin).finally(() => admin.close());
    fault.release();
    return result;
  }

  const countStoredRecords = async (): Promise<number> =>
    (await broker.messages(TOPIC)).filter(({ key }) => String(key) === RECORD.key).length;

  it('is created again during a takeover', async () => {
    await deleteDuring(() => topic.prepareForWriting());

    expect(await topic.write([RECORD])).to.equal(true);
    expect(await countStoredRecords()).to.equal(1);
  });

  it('gets no record that was planned for the deleted one', async () => {
    await topic.prepareForWriting();
    expect(await deleteDuring(() => topic.write([RECORD]))).to.equal(false);

    await topic.prepareForWriting();
    expect(await topic.write([RECORD])).to.equal(true);
    expect(await countStoredRecords()).to.equal(1);
  });
});
