import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { RequestSampler, type SampledRequestBatch } from '../../src/lab/requests/request-watch.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { batchOf } from '../support/small-broker.ts';

describe('sampled requests', () => {
  let broker: Broker;
  let client: PlainClient;
  before(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    client = new PlainClient({ host: '127.0.0.1', port: Number(broker.bootstrapServers.split(':').at(-1)) });
  });
  after(async () => {
    client.close();
    await broker.stop();
  });

  const metadata = async (times: number): Promise<void> => {
    for (let at = 0; at < times; at++) await client.call('metadata', { topics: [] }, 12, 'looker');
  };

  it('contain a few consecutive requests, and the number of all others', async () => {
    const { running } = await broker.laboratory;
    const watch = new RequestSampler(() => running);
    const ended = new AbortController();
    const seen = watch.streamSampledBatches(ended.signal);
    const first = seen.next();
    await metadata(50);
    let requests = 0;
    let counted = 0;
    for (let next = first; requests + counted < 50;) {
      const told = await next;
      if (told.done === true) break;
      requests += told.value.requests.length;
      counted += told.value.unsampledCounts.reduce((sum, one) => sum + one.requests, 0);
      if (requests + counted < 50) next = seen.next();
    }
    expect(requests + counted).to.equal(50);
    expect(requests).to.be.within(1, 40);
    expect(watch.find(1)).to.include({ api: 'Metadata', clientId: 'looker', error: 'NONE' });
    ended.abort();
    await seen.next();
    await metadata(5);
    expect(watch.find(requests + 1), 'nothing is recorded when nobody looks').to.equal(undefined);
  });

  /** Runs `send` on a new connection, and collects samples until they account for `total` requests. */
  async function sample(total: number, send: (own: PlainClient) => Promise<unknown>): Promise<SampledRequestBatch> {
    const { running } = await broker.laboratory;
    const ended = new AbortController();
    const batches = new RequestSampler(() => running).streamSampledBatches(ended.signal);
    const own = new PlainClient(address(broker.bootstrapServers));
    let next = batches.next();
    await send(own);

    const all: SampledRequestBatch[] = [];
    const count = (): number =>
      all
        .flatMap((batch) => [batch.requests.length, ...batch.unsampledCounts.map(({ requests }) => requests)])
        .reduce((a, b) => a + b, 0);
    for (; count() < total; next = batches.next()) all.push((await next).value as SampledRequestBatch);

    ended.abort();
    await next;
    own.close();
    broker.faults.clear();
    return { requests: all.flatMap(({ requests }) => requests), unsampledCounts: all.flatMap((batch) => batch.unsampledCounts) };
  }

  it('count the errors of the requests that are not recorded', async () => {
    const { requests, unsampledCounts } = await sample(100, async (own) => {
      for (let at = 0; at < 100; at++) {
        await own.call(
          'metadata',
          { topics: at % 2 === 0 ? [] : [{ name: 'missing' }], allowAutoTopicCreation: false },
          9,
          'shop',
        );
      }
    });
    const recordedErrors = requests.filter(({ error }) => error !== 'NONE').length;
    expect(recordedErrors).to.be.below(50);
    expect(unsampledCounts.reduce((sum, { errors }) => sum + errors, recordedErrors)).to.equal(50);
  });

  const produce = (own: PlainClient, name: string, clientId: string) =>
    own.call(
      'produce',
      { acks: 1, timeoutMs: 1000, topicData: [{ name, partitionData: [{ index: 0, records: batchOf(['one']) }] }] },
      9,
      clientId,
    );

  it('contain the few failures of a busy client, with their requests', async () => {
    const { requests } = await sample(150, async (own) => {
      for (let count = 1; count <= 150; count++) await produce(own, count % 50 === 0 ? 'missing' : 'orders', 'shop');
    });
    const failures = requests.filter(({ error }) => error !== 'NONE');
    expect(failures.map(({ topics }) => topics)).to.deep.equal([['missing'], ['missing'], ['missing']]);
  });

  it('contain each client, also beside busy ones that succeed and fail', async () => {
    const clientIds = ['a', 'b', 'c', 'd', 'e', 'f'];
    const { requests } = await sample(6 * 60 + 12, async () => {
      for (const [prefix, topics] of [
        ['busy', Array.from({ length: 60 }, (_, index) => (index < 30 ? 'orders' : 'missing'))],
        ['failing', ['missing']],
        ['quiet', ['orders']],
      ] as const) {
        for (const clientId of clientIds) {
          const own = new PlainClient(address(broker.bootstrapServers));
          for (const topic of topics) await produce(own, topic, `${prefix}-${clientId}`);
          own.close();
        }
      }
    });
    expect(new Set(requests.map(({ clientId }) => clientId)).size).to.equal(18);
    expect(new Set(requests.filter(({ error }) => error !== 'NONE').map(({ clientId }) => clientId)).size).to.equal(12);
  });

  it('contain records that were refused with acks=0', async () => {
    const topicData = [{ name: 'missing', partitionData: [{ index: 0, records: batchOf(['one']) }] }];
    const { requests } = await sample(1, (own) =>
      own.call('produce', { acks: 0, timeoutMs: 1000, topicData }, 9, 'shop').catch(String),
    );
    expect(requests[0]).to.deep.include({ api: 'Produce', topics: ['missing'], error: 'UNKNOWN_TOPIC_OR_PARTITION' });
  });

  for (const effect of ['disconnect', 'silence', 'hold'] as const)
    it(`contain a request that a fault cuts off with ${effect}`, async () => {
      const fault = broker.faults.on('Metadata')[effect]().once();
      const { requests } = await sample(1, async (own) => {
        const answer = own.call('metadata', { topics: [] }, 12, 'shop').catch(String);
        await broker.waitFor({ fault });
        own.close();
        await answer;
      });
      expect(requests.map(({ api, annotations }) => [api, annotations.cutOffBy])).to.deep.equal([['Metadata', effect]]);
    });
});
