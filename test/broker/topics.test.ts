/** The topics that a broker creates for itself. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { PlainClient } from '../support/plain-client.ts';

describe('An internal topic that needs more brokers', () => {
  it('causes one warning with a remedy, however often clients retry', async () => {
    const warnings: string[] = [];
    const silent = (): void => undefined;
    const log = { error: silent, warn: (sentence: string) => void warnings.push(sentence), info: silent, debug: silent };
    await using broker = await Broker.start({ port: 0, kafkaDefaults: true, log });
    const client = new PlainClient({ host: '127.0.0.1', port: Number(broker.bootstrapServers.split(':').at(-1)) });
    for (let retry = 0; retry < 3; retry++) await client.call('findCoordinator', { key: 'billing', keyType: 0 }, 3, 'test');
    client.close();
    await broker.stop();
    const ofTopic = warnings.filter((sentence) => sentence.includes('__consumer_offsets'));
    expect(ofTopic).to.have.length(1);
    expect(ofTopic[0]).to.match(/only 1 broker.* Start more brokers, or lower offsets\.topic\.replication\.factor$/);
  });
});
