/** Operations that work with any Kafka cluster return the same results within the broker's process and over TCP. */
import { expect } from 'chai';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import type { Kafka } from '../../src/client/kafka.ts';
import { produce } from '../../src/admin/producing.ts';
import { Broker } from '../../src/library/broker.ts';
import { loadClientConfig, createKafkaClient } from '../../src/cli/client/client-config.ts';
import { CONTROL_OPERATIONS } from '../../src/control/table.ts';
import { createKafkaClientInspectionSource } from '../../src/lab/sources/kafka-source.ts';

const ADMINISTRATION = CONTROL_OPERATIONS.filter(
  (one) => one.runsOn === 'kafka' || one.runsOn === 'brokerOrKafka' || one.runsOn === 'inspectionSource',
).filter(({ isOmittedByConsoleCommand }) => isOmittedByConsoleCommand !== true);
const CHANGES = ADMINISTRATION.filter(({ isMutating, path }) => isMutating && path !== 'acls');
const WRITES = CHANGES.filter(({ method }) => method !== 'DELETE');
const DELETIONS = CHANGES.filter(({ method }) => method === 'DELETE');

function run(kafka: Kafka, operation: (typeof ADMINISTRATION)[number]): unknown {
  const { parameters = {}, body } = operation.example ?? {};
  const input = { parameters, body, signal: new AbortController().signal, accept: undefined };
  if (operation.runsOn === 'inspectionSource')
    return operation.run(createKafkaClientInspectionSource(kafka, { pollIntervalMs: 1000 }), input);
  return operation.runsOn === 'kafka' ? operation.run(kafka, input) : operation.runOnExternalKafka(kafka, input);
}

describe('administrative operations', () => {
  let broker: Broker;
  let client: KafkaClient;
  let own: Kafka;

  async function start(): Promise<void> {
    broker = await Broker.start({ port: 0, topics: { orders: 2 }, settings: { 'offsets.topic.num.partitions': 1 } });
    const config = loadClientConfig({ servers: broker.bootstrapServers, file: undefined }, {});
    client = createKafkaClient(config);
    own = (await broker.laboratory).kafka;
    const record = { key: null, value: Buffer.from('first'), headers: [], partition: 0 };
    for (const offset of [0, 1]) expect(await produce('orders', record, client)).to.deep.equal({ partition: 0, offset });
    await client.sendToCoordinator('billing', 'offsetCommit', {
      groupId: 'billing',
      memberId: '',
      generationIdOrMemberEpoch: -1,
      topics: [
        {
          name: 'orders',
          partitions: [
            {
              partitionIndex: 0,
              committedOffset: 0,
              committedMetadata: '',
            },
          ],
        },
      ],
    });
  }

  async function stop(): Promise<void> {
    client.close();
    await broker.stop();
  }

  /** Gives the questions and deletions something to find, such as a user and a quota. */
  async function runAllWrites(): Promise<void> {
    for (const write of WRITES) await run(client, write);
  }

  describe('that change the cluster', () => {
    beforeEach(start);
    afterEach(stop);

    for (const write of WRITES)
      it(`run ${write.method} ${write.path} over TCP`, async () => {
        expect(await run(client, write)).to.be.an('object');
      });

    for (const deletion of DELETIONS)
      it(`run ${deletion.method} ${deletion.path} over TCP`, async () => {
        await runAllWrites();
        expect(await run(client, deletion)).to.deep.equal({});
      });
  });

  describe('that only read', () => {
    before(start);
    before(runAllWrites);
    after(stop);

    for (const question of ADMINISTRATION.filter(({ isMutating, format }) => !isMutating && format === 'json'))
      it(`return the same response to ${question.path} over TCP and in process`, async () => {
        const answer = await run(client, question);
        expect(answer).to.deep.equal(await run(own, question));
        expect(JSON.stringify(answer)).to.match(
          /billing|orders|alice|retention.ms|isEnabled|isInSync|controllerId|transactions|messages/,
        );
      });
  });
});
