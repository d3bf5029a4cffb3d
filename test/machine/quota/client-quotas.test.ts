/** The usage that one request adds to its client's quotas: time, fetched bytes and created partitions. */
import { expect } from 'chai';
import { ClientQuotas, RequestQuotaUsage } from '../../../src/machine/quota/client-quotas.ts';

const WINDOWS = { count: 11, sizeMs: 1000 };
const CLIENT = { user: 'ann', clientId: 'one' };

function charged(values: Record<string, number>) {
  const quotas = new ClientQuotas({ windows: WINDOWS, controllerWindows: WINDOWS });
  const entity = [{ entityType: 'user', entityName: 'ann' }];
  quotas.configure(new Map([['ann', { entity, values: new Map(Object.entries(values)) }]]));
  const clock = { ms: 0 };
  return { quotas, clock, charge: () => new RequestQuotaUsage(quotas, CLIENT, () => clock.ms) };
}

describe('the charge for a request', () => {
  it('exists only while a quota for requests is set', () => {
    expect(charged({ producer_byte_rate: 1 }).quotas.hasAnyQuota).to.equal(true);
    expect(charged({ connection_creation_rate: 1 }).quotas.hasAnyQuota).to.equal(false);
    expect(charged({}).quotas.hasAnyQuota).to.equal(false);
  });

  it('includes the time before the request waits and the time to send its response, each of them once', () => {
    const { clock, charge } = charged({ request_percentage: 10 });
    const first = charge();
    clock.ms = 1000;
    first.pause();
    clock.ms = 5000;
    expect(first.chargeRequestTime(), 'ten percent of ten seconds').to.equal(0);
    clock.ms = 5050;
    first.chargeSendTime();
    const second = charge();
    expect(second.chargeRequestTime(), 'a hundred and five percent in 10.05 seconds').to.equal(450);
    expect(second.chargeRequestTime()).to.equal(0);
    const exempt = charge();
    exempt.exemptFromTimeQuota();
    clock.ms = 9000;
    expect(exempt.chargeRequestTime()).to.equal(0);
  });

  it('leaves out bytes that a throttled client did not get', () => {
    const { clock, charge } = charged({ consumer_byte_rate: 100, request_percentage: 1 });
    expect(charge().maxFetchBytes).to.equal(1000);
    expect(charge().chargeFetchedBytes(1500)).to.equal(5000);
    expect(charge().chargeFetchedBytes(900)).to.equal(0);
    const slow = charge();
    clock.ms = 150;
    expect(slow.chargeFetchedBytes(100), 'for its time').to.be.greaterThan(0);
    expect(charge().chargeFetchedBytes(50)).to.be.greaterThan(0);
  });

  it('refuses strict requests while the mutation quota is exceeded, and throttles older clients afterwards', () => {
    const { clock, charge } = charged({ controller_mutation_rate: 2 });
    const strict = charge().createMutationQuota({ isStrict: true });
    expect([strict.tryConsume(30), strict.getThrottleTimeMs()]).to.deep.equal([true, 0]);
    expect([strict.tryConsume(1), strict.getThrottleTimeMs()]).to.deep.equal([false, 4000]);
    clock.ms = 1000;
    expect(strict.getThrottleTimeMs(), 'time has passed since').to.equal(3000);
    const permissive = charge().createMutationQuota({ isStrict: false });
    expect([permissive.tryConsume(1), permissive.getThrottleTimeMs()]).to.deep.equal([true, 3500]);
    clock.ms = 4500;
    expect(charge().createMutationQuota({ isStrict: true }).tryConsume(1)).to.equal(true);
  });

  it('includes the bytes that a client got', () => {
    const { charge } = charged({ consumer_byte_rate: 100 });
    expect([charge().chargeFetchedBytes(1000), charge().chargeFetchedBytes(100)]).to.deep.equal([0, 1000]);
  });

  it('includes no time to send the response of an exempt request', () => {
    const { clock, charge } = charged({ request_percentage: 1 });
    const exempt = charge();
    exempt.exemptFromTimeQuota();
    clock.ms = 5000;
    exempt.chargeSendTime();
    expect(charge().chargeRequestTime()).to.equal(0);
  });

  it('is not measured for a type of quota that nobody has', () => {
    const { quotas, charge } = charged({});
    expect(charge().maxFetchBytes).to.equal(Infinity);
    charge().chargeProducedBytes(5000);
    quotas.produce.adjust(CLIENT, 5000, 0);

    const entity = [{ entityType: 'client-id', entityName: null }];
    quotas.configure(new Map([['all', { entity, values: new Map([['producer_byte_rate', 1]]) }]]));
    expect(charge().chargeProducedBytes(1)).to.equal(0);
  });
});
