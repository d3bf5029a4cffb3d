import { expect } from 'chai';
import { ClusterIdentity, type IdentityConfig } from '../../src/client/cluster-identity.ts';

/** `steps` records each request. The bootstrap servers answer with `bootstrapId`. */
function createIdentity(config: IdentityConfig, firstId: string | null | undefined, bootstrapId = firstId) {
  const steps: string[] = [];
  const identity = new ClusterIdentity(config, 'first:9092', async () => {
    steps.push('bootstrap');
    identity.learn(bootstrapId ?? null);
  });
  if (firstId !== undefined) identity.learn(firstId);

  const connect = async (isBootstrapServer: boolean, id: string | null) => {
    const fetchClusterId = async () => {
      steps.push('id');
      return id;
    };
    await identity
      .verify({ address: 'other:9092', isBootstrapServer, fetchClusterId })
      .catch((error: Error) => steps.push(error.message));
    return steps.join(', ');
  };
  return { identity, connect };
}

describe('the identity of a cluster', () => {
  const STAYS = { staysWithFirstCluster: true };
  const ALLOWS_A = { allowedClusters: { ids: ['a'], reason: 'only a is allowed' } };

  it('reports only an id that replaces another', () => {
    const learn = (config: IdentityConfig) => {
      const { identity } = createIdentity(config, undefined);
      return ['a', 'a', 'b', 'b'].map((id) => identity.learn(id));
    };
    expect(learn({})).to.deep.equal([false, false, true, false]);
    expect(learn(STAYS)).to.deep.equal([false, false, false, false]);
  });

  const BOOTSTRAP_SERVERS: [config: IdentityConfig, firstId: string | undefined, id: string | null, expected: RegExp][] = [
    [{}, 'a', 'b', /^$/],
    [STAYS, undefined, 'b', /^$/],
    [STAYS, 'a', 'a', /^id$/],
    [STAYS, 'a', 'b', /it has id b, and this command began with the cluster with id a/],
    [STAYS, 'a', null, /it has no id,/],
    [ALLOWS_A, undefined, 'a', /^id$/],
    [ALLOWS_A, undefined, 'b', /only a is allowed/],
    [ALLOWS_A, undefined, null, /only a is allowed/],
  ];
  for (const [config, firstId, id, expected] of BOOTSTRAP_SERVERS)
    it(`judges a bootstrap server with ${id} after ${firstId}, with ${JSON.stringify(config)}`, async () => {
      expect(await createIdentity(config, firstId).connect(true, id)).to.match(expected);
    });

  const ADVERTISED: [config: IdentityConfig, bootstrapId: string, id: string, expected: RegExp][] = [
    [{}, 'a', 'a', /^id$/],
    [{}, 'b', 'b', /^id, bootstrap$/],
    [{}, 'a', 'b', /first:9092 \(id a\) advertises other:9092, but the broker there has id b/],
    [STAYS, 'b', 'b', /\(id a\) advertises other:9092/],
  ];
  for (const [config, bootstrapId, id, expected] of ADVERTISED)
    it(`judges an advertised broker with ${id} while the bootstrap servers have ${bootstrapId}, with ${JSON.stringify(config)}`, async () => {
      expect(await createIdentity(config, 'a', bootstrapId).connect(false, id)).to.match(expected);
    });
});
