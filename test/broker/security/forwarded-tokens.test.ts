/** Delegation tokens in a cluster. The broker checks the client's listener, and the controller checks everything else. */
import { expect } from 'chai';
import type { Chunk } from '../../../src/world/files.ts';
import type { MutableConnection } from '../../../src/server/dispatch.ts';
import { createForwarder } from '../../../src/broker/cluster-node/forwarding.ts';
import { APIS } from '../../../src/wire/generated/apis.ts';
import type { CreateDelegationTokenResponse } from '../../../src/wire/generated/create-delegation-token.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { writeRequestHeader } from '../../../src/wire/generated/request-header.ts';
import { parseRequestHeader } from '../../../src/wire/header.ts';
import { Reader } from '../../../src/wire/reader.ts';
import type { Requester } from '../../../src/wire/requester.ts';
import { Writer } from '../../../src/wire/writer.ts';
import { BrokerProperties } from '../../machine/metadata/cluster.ts';
import { FakeConnection } from '../../support/small-broker.ts';
import { SmallCluster } from '../../support/small-cluster.ts';
import { userAt } from '../../support/token-broker.ts';

const { createDelegationToken } = APIS;
const VERSION = 3;
const REQUEST = { renewers: [], maxLifetimeMs: -1 };

describe('Delegation tokens in a cluster', () => {
  let cluster: SmallCluster;
  before(async () => {
    cluster = await SmallCluster.start(1, { 'delegation.token.secret.key': 'sesame' });
  });
  after(() => cluster.stop());

  /** Forwards a request as broker 1 does for a client that its listener has identified as `requester`. */
  async function create(requester: Requester): Promise<CreateDelegationTokenResponse> {
    const services = cluster.brokers.get(1)?.services;
    const forward = services && createForwarder(services, new BrokerProperties());
    if (forward === undefined) throw new Error('broker 1 forwards nothing');
    const w = new Writer();
    writeRequestHeader(
      w,
      { requestApiKey: createDelegationToken.key, requestApiVersion: VERSION, correlationId: 7, clientId: '' },
      2,
    );
    createDelegationToken.writeRequest(w, REQUEST, VERSION);
    const connection: MutableConnection = Object.assign(new FakeConnection(), {
      requester,
      mute: () => undefined,
      destroy: () => undefined,
    });
    const answer = await forward(parseRequestHeader(w.concat()), connection);
    const r = new Reader(Buffer.concat((answer ?? []).map((chunk: Chunk) => chunk as Buffer)));
    expect([r.int32() > 0, r.int32(), r.uvarint()]).to.deep.equal([true, 7, 0]);
    return createDelegationToken.readResponse(r, VERSION);
  }

  it("are created by the controller for the broker's client", async () => {
    const { errorCode, principalName, tokenId } = await create(userAt('alice'));
    expect([errorCode, principalName]).to.deep.equal([ErrorCode.NONE, 'alice']);
    expect(cluster.controller.services.image.delegationTokens.get(tokenId)?.owner).to.equal('User:alice');
  });

  it('are refused to clients that are not authenticated, or that used another token to authenticate', async () => {
    const principal = { type: 'User', name: 'alice', tokenAuthenticated: true };
    for (const requester of [userAt('alice', { principal }), userAt('ANONYMOUS', { securityProtocol: 0 })]) {
      expect((await create(requester)).errorCode).to.equal(ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
    }
  });
});
