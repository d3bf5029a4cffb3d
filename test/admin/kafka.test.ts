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

  before(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 2 } });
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
  });
  after(async () => {
    client.close();
    await broker.stop();
  });

  for (const change of CHANGES.filter(({ method }) => method !== 'DELETE'))
    it(`run ${change.method} ${change.path} over TCP`, async () => {
      expect(await run(client, change)).to.be.an('object');
    });

  for (const question of ADMINISTRATION.filter(({ isMutating, format }) => !isMutating && format === 'json'))
    it(`return the same response to ${question.path} over TCP and in process`, async () => {
      const answer = await run(client, question);
      expect(answer).to.deep.equal(await run(own, question));
      expect(JSON.stringify(answer)).to.match(
        /billing|orders|alice|retention.ms|isEnabled|isInSync|controllerId|transactions|messages/,
      );
    });

  for (const change of CHANGES.filter(({ method }) => method === 'DELETE').toReversed())
    it(`run ${change.method} ${change.path} over TCP`, async () => {
      expect(await run(client, change)).to.deep.equal({});
    });
});
