import { expect } from 'chai';
import { useCommandBroker } from '../support/command-broker.ts';

describe('blumfeld consume --filter', function () {
  this.timeout(60_000);
  const { run, runQuietly } = useCommandBroker({ schemaRegistry: true, topics: { orders: 1 } });

  it('compares a time with a number in the unit of its schema', async () => {
    const fields = [
      { name: 'at', type: { type: 'long', logicalType: 'timestamp-millis' } },
      { name: 'paid', type: ['null', { type: 'long', logicalType: 'timestamp-micros' }] },
    ];
    await run('schema register orders-value -', JSON.stringify({ type: 'record', name: 'Order', fields }));
    await runQuietly('produce orders {"at":1769867999999,"paid":null} {"at":1769868000000,"paid":1769868000000001}');

    for (const filter of ['value.at>=1769868000000', 'value.paid==1769868000000001', 'value.paid>"2026-01-31T14:00Z"'])
      expect(await runQuietly(`consume orders --format %o --filter ${filter}`), filter).to.equal('1');
  });
});
