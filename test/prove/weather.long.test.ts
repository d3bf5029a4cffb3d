/** The proofs with `rough-weather` that wait until a service counts as stuck. */
import { expect } from 'chai';
import { planRefusedOffsets, proveInWeather, withoutTimes } from './weather-setups.ts';

describe('Rough weather', () => {
  it('finds a service that stays stuck until the next rebalance', async () => {
    const { verdict, halt, evidence, note } = await proveInWeather('pauses-after-refused-offsets', await planRefusedOffsets(), 2);

    expect([verdict, halt], note).to.deep.equal(['failed', 'stuck']);
    expect(withoutTimes(evidence)).to.include('OffsetFetch got');
  });
});
