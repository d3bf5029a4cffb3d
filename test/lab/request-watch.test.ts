import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { RequestSampler } from '../../src/lab/requests/request-watch.ts';
import { PlainClient } from '../support/plain-client.ts';

describe('sampled requests', () => {
  let broker: Broker;
  let client: PlainClient;
  before(async () => {
    broker = await Broker.start({ port: 0 });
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
    for (let next = first; requests + counted < 50; ) {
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
});
