import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import type { FaultList } from '../../src/control/operations/faults.ts';
import type { RequestDetails, RequestList, LiveRequestBatch } from '../../src/control/operations/requests.ts';
import { controlOf } from '../support/control.ts';
import { client } from '../support/kafkajs.ts';

describe('the control interface for faults and requests', () => {
  let broker: Broker;
  const { ask, refused } = controlOf(() => broker);

  beforeEach(async () => {
    broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
  });
  afterEach(() => broker.stop());

  const send = async (): Promise<void> => {
    const producer = client(broker.bootstrapServers).producer({ idempotent: true });
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'one' }] });
    await producer.disconnect();
  };

  it('injects a fault that drops a response, lists the fault with its hits, and removes it', async () => {
    const fault = { api: 'Produce', scope: { topic: 'orders' }, when: 'after', effect: 'disconnect' };
    const { faults: set } = await ask<FaultList>('POST', 'faults', fault);
    expect(set).to.have.length(1);
    await send();
    expect(broker.services.partitions.find('orders', 0)?.log.highWatermark).to.equal(1);
    const { faults } = await ask<FaultList>('GET', 'faults');
    expect(faults[0]).to.deep.include({ ...fault, id: set[0]?.id, isOver: true });
    expect(faults[0]?.hits[0]).to.deep.include({ clientId: 'kafkajs', partitions: [{ topic: 'orders', partition: 0 }] });
    expect(await ask('DELETE', `faults/${set[0]?.id}`)).to.deep.equal({ removed: 1 });
    expect(await ask('GET', 'faults')).to.deep.equal({ faults: [] });
  });

  it('holds a request, waits for it, and releases it', async () => {
    const { faults: set } = await ask<FaultList>('POST', 'faults', { api: 'Produce', effect: 'hold' });
    const id = set[0]?.id;
    const sent = send();
    const met = await ask('GET', `wait?fault=${id}`);
    expect(met)
      .to.have.nested.property('fault.partitions')
      .that.deep.equals([{ topic: 'orders', partition: 0 }]);
    expect(await ask<FaultList>('GET', 'faults')).to.have.nested.property('faults[0].held', 1);
    expect(await ask('POST', `faults/${id}/release`)).to.deep.equal({ requests: 1 });
    await sent;
    expect(await ask('POST', `faults/${id}/drop`)).to.deep.equal({ requests: 0 });
    expect(await refused('GET', 'wait?fault=77')).to.equal('404 there is no fault 77');
  });

  it('rejects invalid faults', async () => {
    expect(await refused('POST', 'faults', { api: 'Fetsch', effect: 'silence' })).to.match(/^400 .*did you mean Fetch/);
    expect(await refused('POST', 'faults', { api: 'Fetch', effect: 'error' })).to.match(/^400 give "error" if/);
    expect(await refused('POST', 'faults', { api: 'Fetch', effect: 'silence', times: 2, onCall: 1 })).to.match(
      /^400 give one of/,
    );
  });

  it('lists requests, streams them, and returns their details', async () => {
    await ask('GET', 'requests');
    const response = await fetch(`${broker.controlUrl}/api/requests/live?api=Produce`);
    await send();
    const reader = response.body?.getReader();
    const line = Buffer.from((await reader?.read())?.value ?? []).toString();
    await reader?.cancel();
    const live = JSON.parse(line) as LiveRequestBatch;
    expect(live.requests.map(({ api, topics }) => [api, topics])).to.deep.equal([['Produce', ['orders']]]);
    const { requests } = await ask<RequestList>('GET', 'requests?topic=orders&api=Produce');
    expect(requests).to.deep.equal(live.requests);
    const details = await ask<RequestDetails>('GET', `requests/${requests[0]?.id}`);
    expect(details.response).to.have.nested.property('responses[0].partitionResponses[0].errorCode', 0);
    expect(await refused('GET', 'requests/999999')).to.match(/^404 request 999999 was not recorded/);
  });
});
