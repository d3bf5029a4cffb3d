/** Which limit applies to a client, in the order of KIP-55, and which clients share the limit. */
import { expect } from 'chai';
import type { ClientQuotaImage } from '../../../src/machine/metadata/image.ts';
import { QuotaLimits } from '../../../src/machine/quota/quota-limits.ts';

const KIND = 'producer_byte_rate';

type Name = string | null;

/** Quota entities that apply to user ann with client id one, most specific first. */
const CLOSEST_FIRST: readonly { readonly user?: Name; readonly clientId?: Name }[] = [
  { user: 'ann', clientId: 'one' },
  { user: 'ann', clientId: null },
  { user: 'ann' },
  { user: null, clientId: 'one' },
  { user: null, clientId: null },
  { user: null },
  { clientId: 'one' },
  { clientId: null },
];

function quota({ user, clientId }: { readonly user?: Name; readonly clientId?: Name }, limit: number): ClientQuotaImage {
  const entity = [
    { entityType: 'client-id', entityName: clientId },
    { entityType: 'user', entityName: user },
  ];
  const named = entity.flatMap(({ entityType, entityName }) => (entityName === undefined ? [] : [{ entityType, entityName }]));
  return { entity: named, values: new Map([[KIND, limit]]) };
}

const limitFor = (quotas: readonly ClientQuotaImage[], user: string, clientId: string): number => {
  const limits = new QuotaLimits(quotas, KIND);
  return limits.getLimit(limits.resolveQuotaEntity({ user, clientId }));
};

describe('quota limits', () => {
  it('apply in order of specificity', () => {
    const all = CLOSEST_FIRST.map((one, index) => quota(one, index + 1));
    for (const index of all.keys()) expect(limitFor(all.slice(index), 'ann', 'one'), `from ${index + 1}`).to.equal(index + 1);
  });

  it('apply to the clients that they name, and to all clients only if they are defaults', () => {
    for (const [index, one] of CLOSEST_FIRST.entries()) {
      const alone = [quota(one, 5)];
      expect(limitFor(alone, 'ann', 'one'), `alone ${index}`).to.equal(5);
      const isForAll = Object.values(one).every((name) => name === null);
      expect(limitFor(alone, 'bob', 'two'), `others ${index}`).to.equal(isForAll ? 5 : 2 ** 63);
    }
  });

  it('are shared by all clients of a user or all users of a client id', () => {
    const holder = (quotas: readonly ClientQuotaImage[]) =>
      new QuotaLimits(quotas, KIND).resolveQuotaEntity({ user: 'ann', clientId: 'one' });
    expect(holder([quota({ user: null }, 1)])).to.deep.equal({ user: 'ann', clientId: '' });
    expect(holder([quota({ clientId: null }, 1)])).to.deep.equal({ user: '', clientId: 'one' });
    expect(holder([quota({ user: null, clientId: null }, 1)])).to.deep.equal({ user: 'ann', clientId: 'one' });
    expect(holder([quota({ user: 'bob' }, 1), quota({ clientId: 'two' }, 1)])).to.deep.equal({ user: '', clientId: 'one' });
  });

  it('name the entity for which the limit is set', () => {
    const limits = new QuotaLimits([quota({ user: null }, 1), quota({ user: 'ann', clientId: null }, 2)], KIND);
    expect(limits.findClientQuota({ user: 'ann', clientId: 'one' })).to.deep.equal({ user: 'ann', clientId: null, limit: 2 });
    expect(limits.findClientQuota({ user: 'bob', clientId: 'one' })).to.deep.equal({ user: null, clientId: undefined, limit: 1 });
    expect(new QuotaLimits([], KIND).findClientQuota({ user: 'ann', clientId: 'one' })).to.equal(undefined);
  });

  it('for default client ids do not apply to clients without an id, as in Apache Kafka', () => {
    expect(limitFor([quota({ clientId: null }, 1)], 'ann', '')).to.equal(2 ** 63);
    expect(limitFor([quota({ user: null, clientId: null }, 1)], 'ann', '')).to.equal(2 ** 63);
  });

  it('ignore other quota types and IP addresses', () => {
    const other = { ...quota({ user: 'ann' }, 1), values: new Map([['consumer_byte_rate', 1]]) };
    const address = { entity: [{ entityType: 'ip', entityName: '127.0.0.1' }], values: new Map([[KIND, 1]]) };
    expect(new QuotaLimits([other, address], KIND).isEmpty).to.equal(true);
  });

  it('of a client id apply unless the user has its own limit for that id', () => {
    const quotas = [quota({ user: 'ann', clientId: 'one' }, 1), quota({ clientId: 'one' }, 2)];
    expect(['ann', 'bob'].map((user) => limitFor(quotas, user, 'one'))).to.deep.equal([1, 2]);
  });

  it('of a single kind of entity determine the holder also for clients without a limit', () => {
    const client = { user: 'bob', clientId: 'two' };
    expect(new QuotaLimits([quota({ user: 'ann' }, 1)], KIND).resolveQuotaEntity(client)).to.deep.equal({
      user: 'bob',
      clientId: '',
    });
    expect(new QuotaLimits([quota({ user: 'ann', clientId: 'one' }, 1)], KIND).resolveQuotaEntity(client)).to.deep.equal(client);
    expect(new QuotaLimits([], KIND).resolveQuotaEntity(client)).to.deep.equal({ user: '', clientId: 'two' });
  });
});
