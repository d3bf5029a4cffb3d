/** Delegation tokens: who may create and change them, and how long they last. */
import { expect } from 'chai';
import { createHmac } from 'node:crypto';
import type { CreateTokenRequest } from '../../../src/machine/metadata/delegation-token-operations.ts';
import { runControllerOperation } from '../../../src/machine/metadata/controller.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { Cluster } from './cluster.ts';

const user = (name: string) => ({ type: 'User', name });
const ALI = user('ali');
const MORGIANA = user('morgiana');
const CASSIM = user('cassim');
const KEY = { 'delegation.token.secret.key': 'sesame' };
const LIMITS = { 'delegation.token.max.lifetime.ms': '1000', 'delegation.token.expiry.time.ms': '300' };
const FOREVER = 2n ** 63n - 1n;

/** A cluster whose clock can be set. */
class Vault extends Cluster {
  nowMs = 5000;

  override around() {
    return { ...super.around(), nowMs: this.nowMs };
  }

  issue(wanted: Partial<CreateTokenRequest> = {}) {
    const defaults = { requester: ALI, owner: ALI, renewers: [MORGIANA], maxLifetimeMs: -1n };
    return this.perform('createDelegationToken', { ...defaults, ...wanted });
  }

  change(operation: 'renewDelegationToken' | 'expireDelegationToken', hmac: Buffer, periodMs: number, requester = ALI) {
    const { errorCode, expiryTimestampMs } = this.perform(operation, { requester, hmac, periodMs: BigInt(periodMs) });
    return [errorCode, Number(expiryTimestampMs)];
  }
}

const vault = (more: Readonly<Record<string, string>> = {}) => new Vault({ properties: { ...KEY, ...LIMITS, ...more } });

describe('Delegation tokens', () => {
  it('are signed with the secret key, which is not in the log', () => {
    const cluster = vault();
    const { errorCode, tokenId, hmac } = cluster.issue({ owner: CASSIM });
    expect(errorCode).to.equal(ErrorCode.NONE);
    expect(hmac).to.deep.equal(createHmac('sha512', 'sesame').update(tokenId).digest());
    expect(cluster.image.delegationTokens.get(tokenId)).to.deep.equal({
      owner: 'User:cassim',
      requester: 'User:ali',
      renewers: ['User:morgiana'],
      issueTimestamp: 5000n,
      maxTimestamp: 6000n,
      expirationTimestamp: 5300n,
      tokenId,
    });
  });

  const LIFETIMES: readonly (readonly [string, bigint, Readonly<Record<string, string>>, readonly bigint[]])[] = [
    ['no longer than asked for', 200n, {}, [5200n, 5200n]],
    ['no longer than allowed', 9000n, {}, [5300n, 6000n]],
    ['forever where the broker lets them', -1n, { 'delegation.token.max.lifetime.ms': `${FOREVER}` }, [5300n, FOREVER]],
  ];
  for (const [what, maxLifetimeMs, more, ends] of LIFETIMES) {
    it(`last ${what}`, () => {
      const { expiryTimestampMs, maxTimestampMs } = vault(more).issue({ maxLifetimeMs });
      expect([expiryTimestampMs, maxTimestampMs]).to.deep.equal(ends);
    });
  }

  it('can be renewed by their owner and renewers, up to the maximum lifetime', () => {
    const cluster = vault();
    const { hmac } = cluster.issue();
    cluster.nowMs = 5200;
    expect(cluster.change('renewDelegationToken', hmac, -1, CASSIM)).to.deep.equal([
      ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH,
      0,
    ]);
    expect(cluster.change('renewDelegationToken', hmac, -1, MORGIANA)).to.deep.equal([0, 5500]);
    expect(cluster.change('renewDelegationToken', hmac, 100)).to.deep.equal([0, 5300]);
    expect(cluster.change('expireDelegationToken', hmac, 750)).to.deep.equal([0, 5950]);
    cluster.nowMs = 5900;
    expect(cluster.change('renewDelegationToken', hmac, 250)).to.deep.equal([0, 6000]);
  });

  it('can only be removed once they have expired', () => {
    const cluster = vault();
    const { hmac } = cluster.issue();
    cluster.nowMs = 5300;
    expect(cluster.change('renewDelegationToken', hmac, 1)).to.deep.equal([0, 5301]);
    cluster.nowMs = 5302;
    const expired = [ErrorCode.DELEGATION_TOKEN_EXPIRED, 0];
    expect(cluster.change('renewDelegationToken', hmac, 1, CASSIM)).to.deep.equal(expired);
    expect(cluster.change('expireDelegationToken', hmac, 1)).to.deep.equal(expired);
    expect(cluster.change('expireDelegationToken', hmac, -1, CASSIM)).to.deep.equal([
      ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH,
      0,
    ]);
    expect(cluster.change('expireDelegationToken', hmac, -1)).to.deep.equal([0, 5302]);
    expect(cluster.change('expireDelegationToken', hmac, -1)).to.deep.equal([ErrorCode.DELEGATION_TOKEN_NOT_FOUND, 0]);
  });

  it('are deleted once they have expired, but not before', () => {
    const cluster = vault();
    const { tokenId: short } = cluster.issue({ maxLifetimeMs: 100n });
    const { tokenId: long } = cluster.issue();
    cluster.nowMs = 5100;
    expect(cluster.perform('removeExpiredTokens', null)).to.deep.equal([]);
    cluster.nowMs = 5101;
    expect(cluster.perform('removeExpiredTokens', null).map(({ tokenId }) => tokenId)).to.deep.equal([short]);
    expect([...cluster.image.delegationTokens.keys()]).to.deep.equal([long]);
  });

  const REFUSALS: readonly (readonly [string, Vault, number])[] = [
    ['without a secret key', new Vault({ properties: LIMITS }), ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED],
    ['with an empty one', vault({ 'delegation.token.secret.key': '' }), ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED],
    ['in a cluster that is too old', vault(), ErrorCode.UNSUPPORTED_VERSION],
  ];
  REFUSALS[2]?.[1].apply([{ kind: 'FeatureLevelRecord', value: { name: 'metadata.version', featureLevel: 13 } }]);
  for (const [what, cluster, error] of REFUSALS) {
    it(`are refused ${what}`, () => {
      expect(cluster.issue()).to.deep.include({ errorCode: error, issueTimestampMs: 0, principalName: 'ali', tokenId: '' });
      expect(cluster.change('renewDelegationToken', Buffer.alloc(64), -1)).to.deep.equal([error, 0]);
      expect(cluster.change('expireDelegationToken', Buffer.alloc(64), -1)).to.deep.equal([error, 0]);
    });
  }

  it('accept only users as renewers', () => {
    const cluster = vault();
    const request = { requester: ALI, owner: ALI, renewers: [MORGIANA, { type: 'Group', name: 'thieves' }], maxLifetimeMs: -1n };
    const { records, reply } = runControllerOperation('createDelegationToken', request, cluster.around());
    expect([records, reply.errorCode]).to.deep.equal([[], ErrorCode.INVALID_PRINCIPAL_TYPE]);
  });

  it('take a period of 0 as the default, except when they are expired', () => {
    const cluster = vault();
    const { hmac, maxTimestampMs } = cluster.issue({ maxLifetimeMs: 0n });
    expect(maxTimestampMs).to.equal(6000n);
    expect(cluster.change('renewDelegationToken', hmac, 0)).to.deep.equal([0, 5300]);
    expect(cluster.change('expireDelegationToken', hmac, 0)).to.deep.equal([0, 5000]);
    expect(cluster.image.delegationTokens.size).to.equal(1);
  });

  it('are found only by their own HMAC', () => {
    const cluster = vault();
    cluster.issue();
    expect(cluster.change('expireDelegationToken', Buffer.alloc(64), -1)).to.deep.equal([
      ErrorCode.DELEGATION_TOKEN_NOT_FOUND,
      0,
    ]);
  });

  it('are reported as disabled before metadata.version is checked', () => {
    expect(new Vault().finalize('metadata.version', 13).issue().errorCode).to.equal(ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED);
  });
});
